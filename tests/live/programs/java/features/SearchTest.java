// SPDX-License-Identifier: Apache-2.0

package features;

import static features.Steps.EUROPE;
import static features.Steps.USA;
import static features.Steps.add;
import static features.Steps.count;
import static features.Steps.fails;
import static features.Steps.orders;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.opentest4j.TestAbortedException;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import tidemark.Action;
import tidemark.Json;
import tidemark.TidemarkException;
import tidemark.TidemarkExtension;

class SearchTest {
  @RegisterExtension
  static TidemarkExtension tidemark = orders(TidemarkExtension.builder()).build();

  final DynamoDbClient db = tidemark.client(USA);

  void addOnce() {
    add(db, "a");
    tidemark.withoutFaults(() -> assertEquals(1, count(db, "a"), "with \0 and " + (char) 0xd800));
  }

  @Test
  void findsLateWrite() {
    var found = fails("missed it", () -> tidemark.explore(o -> o.faults("lag").lag(Duration.ofSeconds(5)), () -> {
      add(db, "a");
      assertEquals(1, count(tidemark.client(EUROPE), "a"));
    }));
    assertTrue(found.getMessage().contains("It took 5"), found.getMessage());
  }

  @Test
  void findsReplaysAndAcceptsBug(@TempDir Path out) throws IOException {
    var found = fails("but was: <2>", () -> tidemark.explore(o -> o.faults("lost-answer").out(out), this::addOnce));
    assertTrue(found.getCause().getMessage().contains("but was: <2>"));
    for (String file : List.of("report.html", "junit.xml", "explore.json")) {
      assertTrue(Files.readString(out.resolve(file)).contains("lost-answer"), file);
    }
    assertEquals(0, count(db, "a"));

    String story = found.getMessage().split("replay\\(\"|\"\\)\n")[1];
    fails(story, () -> tidemark.explore(o -> o.replay(story), this::addOnce));

    String line = found.getMessage().split(" accept: ")[1].lines().findFirst().orElseThrow();
    assertTrue(line.contains("SearchTest.findsReplaysAndAcceptsBug"), line);
    Path accepted = Files.writeString(out.resolve("accepted.txt"), line);
    tidemark.explore(o -> o.faults("lost-answer").accept(accepted.toString()), this::addOnce);
  }

  @Test
  void passesAndSparesCallsWithoutFaults() {
    Json report = tidemark.explore(o -> o.faults("refused").depth(2).runs(20).time(Duration.ofMinutes(5)).strict(),
        () -> assertTrue(tidemark.explore(this::addOnce).isEmpty())).orElseThrow();
    assertTrue(report.get("runs").asLong() > 1);
    assertEquals(1, report.get("points").asLong());
    assertEquals(2, report.get("depth").asLong());
    assertTrue(report.get("strict").asBoolean());
  }

  @Test
  void searchOfTheManual() {
    fails("but was: <2>", () -> {
      tidemark.explore(options -> options.faults("lost-answer"), () -> {
        add(db, "a");
        tidemark.withoutFaults(() -> assertEquals(1, count(db, "a")));
      });
    });
  }

  @Test
  void checkFindsBug() {
    Action check = () -> assertEquals(1, count(tidemark.client(EUROPE), "a"));
    fails("but was: <2>", () -> tidemark.explore(o -> o.faults("lost-answer").check(check), () -> add(db, "a")));
  }

  @Test
  void firstRunsErrorIsTheTestsOwn() {
    IOException own = new IOException();
    assertSame(own, assertThrows(IOException.class, () -> tidemark.explore(() -> {
      throw own;
    })));
    assertThrows(TestAbortedException.class, () -> tidemark.explore(() -> assumeTrue(false)));
  }

  @Test
  void skipUnderFaultFails() {
    var skipped = fails("was skipped", () -> tidemark.explore(o -> o.faults("lost-answer"), () -> {
      add(db, "a");
      tidemark.withoutFaults(() -> assumeTrue(count(db, "a") == 1));
    }));
    assertEquals(TestAbortedException.class, skipped.getCause().getClass());
  }

  @Test
  void noVerdictFails() {
    fails("request", () -> tidemark.explore(() -> {}));
    fails(TidemarkException.class, "gremlins", () -> tidemark.explore(o -> o.faults("gremlins"), this::addOnce));
  }

  @Test
  void interruptionEndsTheSearch() {
    Thread runner = Thread.currentThread();
    fails(TidemarkException.class, "interrupted", () -> tidemark.explore(() -> {
      runner.interrupt();
      new Semaphore(0).acquire();
    }));
    assertTrue(Thread.interrupted());
    assertEquals(409, assertThrows(TidemarkException.class, () -> tidemark.request("GET", "/v1/explore")).status());
  }

  @Test
  void hungRunFailsWithItsStoryAndPlace() {
    var hung = fails("To run it alone", () -> tidemark.explore(o -> o.faults("lost-answer"), () -> {
      try {
        addOnce();
      } catch (AssertionError e) {
        new Semaphore(0).acquireUninterruptibly();
      }
    }));
    assertTrue(List.of(hung.getCause().getStackTrace()).toString().contains("acquireUninterruptibly"));
  }
}
