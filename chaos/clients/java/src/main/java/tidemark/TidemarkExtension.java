// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.lang.reflect.Method;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * A cluster for JUnit 5 and 6, which is reset before each test.
 *
 * <pre>
 * &#64;RegisterExtension
 * static TidemarkExtension tidemark = TidemarkExtension.builder().tables("orders.yaml").build();
 * </pre>
 *
 * <p>A static field has one cluster for its class and the nested classes. An instance field has one for each test.
 * Under parallel execution, the tests that share a cluster take turns.
 */
public final class TidemarkExtension extends Cluster
    implements BeforeAllCallback, AfterAllCallback, BeforeEachCallback, AfterEachCallback, InvocationInterceptor {
  private static final String PARALLEL = "junit.jupiter.execution.parallel.enabled";

  private final ClusterBuilder<?> settings;
  /** The ids of the classes and tests under way. The last of them stops the cluster. */
  private final Set<String> users = new HashSet<>();
  private Session session;
  private volatile String testName;

  private TidemarkExtension(ClusterBuilder<TidemarkExtension> settings) {
    this.settings = settings;
  }

  /** Returns a builder. The cluster starts with the test class, or earlier if a method needs it. */
  public static ClusterBuilder<TidemarkExtension> builder() {
    return new ClusterBuilder<>(TidemarkExtension::new);
  }

  @Override
  Session session() {
    return session("an initializer");
  }

  private synchronized Session session(String test) {
    if (session == null) {
      session = new Session(settings, test);
    }
    return session;
  }

  @Override
  String testName() {
    return testName;
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    if (Session.UNDER_EXPLORE && context.getConfigurationParameter(PARALLEL).map(Boolean::valueOf).orElse(false)) {
      throw new IllegalStateException(
          "Under `tidemark explore`, each run needs the same order of calls. Set " + PARALLEL + "=false.");
    }
    users.add(context.getUniqueId());
    session(context.getUniqueId());
    if (settings.setSystemProperties) {
      SystemProperties.set(this, systemProperties());
    }
  }

  @Override
  public synchronized void afterAll(ExtensionContext context) {
    users.remove(context.getUniqueId());
    if (users.isEmpty()) {
      SystemProperties.restore(this);
      if (session != null && !settings.keepRunning) {
        session.close();
        session = null;
      }
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) throws InterruptedException {
    beforeAll(context); // JUnit does not call it for an instance field
    Turn turn = session().turn;
    turn.take(context.getUniqueId());
    context.getStore(Namespace.create(this)).put(Turn.class, turn);
    testName = context.getRequiredTestClass().getName() + "." + context.getRequiredTestMethod().getName();
    reset();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    Turn turn = context.getStore(Namespace.create(this)).remove(Turn.class, Turn.class);
    if (turn != null) { // JUnit calls this method even if beforeEach has failed or was skipped
      turn.release();
    }
    afterAll(context);
  }

  @Override
  public void interceptBeforeAllMethod(
      Invocation<Void> fixture, ReflectiveInvocationContext<Method> method, ExtensionContext context) throws Throwable {
    runFixture(fixture);
  }

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> fixture, ReflectiveInvocationContext<Method> method, ExtensionContext context) throws Throwable {
    runFixture(fixture);
  }

  @Override
  public void interceptAfterEachMethod(
      Invocation<Void> fixture, ReflectiveInvocationContext<Method> method, ExtensionContext context) throws Throwable {
    runFixture(fixture);
  }

  @Override
  public void interceptAfterAllMethod(
      Invocation<Void> fixture, ReflectiveInvocationContext<Method> method, ExtensionContext context) throws Throwable {
    runFixture(fixture);
  }

  private void runFixture(Invocation<Void> fixture) throws Throwable {
    if (Session.UNDER_EXPLORE) {
      withoutFaults(fixture::proceed);
    } else {
      fixture.proceed();
    }
  }
}
