// SPDX-License-Identifier: Apache-2.0

package features;

import static features.Steps.USA;
import static features.Steps.add;
import static features.Steps.count;
import static features.Steps.fails;
import static features.Steps.orders;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import tidemark.Tidemark;
import tidemark.TidemarkExtension;

/** Calls the extension as JUnit does on a waiting thread. A real pool does that only by chance. */
class TurnTest {
  @RegisterExtension
  static TidemarkExtension tidemark = orders(TidemarkExtension.builder()).build();
  @RegisterExtension
  TidemarkExtension sharesTheTurn = attached();
  ExtensionContext own;
  @RegisterExtension
  BeforeEachCallback keepContext = context -> own = context;

  static TidemarkExtension attached() {
    return TidemarkExtension.builder().attach(tidemark.control().toString()).build();
  }

  @Test
  void keepsItsData() {
    var other = (ExtensionContext) Proxy.newProxyInstance(getClass().getClassLoader(),
        new Class<?>[] {ExtensionContext.class},
        (proxy, method, arguments) -> method.getName().equals("getUniqueId") ? "other" : method.invoke(own, arguments));
    add(tidemark.client(USA), "a");
    Tidemark.builder().attach(tidemark.control().toString()).build().close();
    fails(IllegalStateException.class, "keepsItsData", () -> sharesTheTurn.beforeEach(other));
    fails(IllegalStateException.class, "keepsItsData", () -> attached().beforeAll(other));
    assertEquals(1, count(tidemark.client(USA), "a"));
  }
}
