// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * The loop over the routes /v1/explore, which plan the runs and judge them. A run that hangs is interrupted, but may
 * ignore that, and its calls would count as those of the next run. So such a run is the search's last.
 */
final class Search {
  private static final String ROUTE = "/v1/explore";
  private static final int MESSAGE_MAX = 4000; // characters; the report keeps fewer
  private static final Duration WAIT_MAX = Duration.ofDays(10); // the cluster ends the wait for a run
  private static final long INTERRUPT_GRACE_MS = 1000;
  private static final Set<String> SKIPS = Set.of(
      "org.opentest4j.TestAbortedException", "org.junit.AssumptionViolatedException", "org.testng.SkipException");

  private final Session session;
  private final Control control;
  private final SearchOptions options;
  private final Action test;
  /** Why the search has ended before the cluster's plan did. */
  private String ending = "";
  /** The error that explains the verdict best. */
  private Throwable cause;
  private boolean throwCause;

  Search(Session session, SearchOptions options, Action test) {
    this.session = session;
    this.control = session.control;
    this.options = options;
    this.test = test;
  }

  /** Runs the test and the check as a part of another search's run. */
  void runOnce() {
    try {
      test.run();
    } catch (Throwable e) {
      throw TidemarkException.rethrow(e);
    }
    if (options.check != null) {
      session.withoutFaults(options.check);
    }
  }

  Json run() {
    return conclude(search());
  }

  private Json search() {
    Cleanup search = this::end;
    try (search) {
      control.send("POST", ROUTE, options.body);
      loop();
      return control.send("GET", ROUTE + "?format=all", null);
    } catch (InterruptedException e) {
      throw TidemarkException.interrupted(e);
    }
  }

  /** Ends the search even after JUnit's timeout has interrupted a request, with which the cluster may still be busy. */
  private void end() {
    boolean interrupted = Thread.interrupted();
    try {
      control.retry("DELETE", ROUTE, Set.of(409));
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void loop() throws InterruptedException {
    boolean found = false;
    for (Json run = next(); !run.get("done").asBoolean(); run = next()) {
      Outcome outcome = play(run);
      if (outcome.error != null && !found) {
        cause = outcome.error;
      }
      if (outcome.error != null && SKIPS.contains(outcome.error.getClass().getName())) {
        ending = "Run " + run.get("run") + " (story " + run.get("story") + ") was skipped, "
            + "so the search is incomplete. Check assumptions before the search, or within withoutFaults.\n\n";
        throwCause = run.get("run").asLong() == 1;
        return;
      }
      Map<String, String> result = Map.of("end", outcome.end, "message", outcome.message());
      found = control.send("POST", ROUTE + "/result", result).get("findings").asLong() > 0;
      String story = run.get("story").asString();
      if (outcome.timedOut()) {
        cause = outcome.error;
        ending = "Run " + run.get("run") + " did not end within " + run.get("timeout_ms") + " ms. "
            + "Its later calls would disturb other runs, so the search has ended."
            + (story.isEmpty() ? "" : " To run it alone, " + replayAdvice(story) + ".") + "\n\n";
        return;
      }
      throwCause = outcome.error != null && story.isEmpty() && run.get("run").asLong() == 1;
    }
  }

  private Json next() {
    return control.send("POST", ROUTE + "/next", null);
  }

  private Outcome play(Json run) throws InterruptedException {
    Duration timeout = Duration.ofMillis(run.get("timeout_ms").asLong());
    // Let the cluster decide when the test is overdue. Only it knows how long the SDK has retried a dead Region.
    Outcome outcome = attempt(test, "failed", timeout,
        () -> control.send("GET", ROUTE + "/wait?run=" + run.get("run"), null, WAIT_MAX));
    if (outcome.error != null || options.check == null) {
      return outcome;
    }
    control.send("POST", ROUTE + "/heal", null, timeout);
    return attempt(options.check, "check_failed", timeout, () -> {});
  }

  /** Runs a part in its own thread. It has timed out when {@code timeout} and then {@code extraTime} are over. */
  private static Outcome attempt(Action part, String failure, Duration timeout, Action extraTime)
      throws InterruptedException {
    BlockingQueue<Outcome> outcomes = new LinkedBlockingQueue<>();
    Thread thread = spawn(part, "passed", failure, outcomes);
    try {
      Outcome outcome = outcomes.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
      if (outcome == null) {
        spawn(extraTime, Outcome.TIMED_OUT, Outcome.TIMED_OUT, outcomes);
        outcome = outcomes.take();
      }
      if (!outcome.timedOut()) {
        return outcome;
      }
      Throwable place = new Throwable("The run was here when its time was over.", outcome.error);
      place.setStackTrace(thread.getStackTrace());
      return new Outcome(outcome.end, place);
    } finally {
      thread.interrupt();
      thread.join(INTERRUPT_GRACE_MS);
    }
  }

  private static Thread spawn(Action part, String success, String failure, BlockingQueue<Outcome> outcomes) {
    Thread thread = new Thread(() -> {
      try {
        part.run();
        outcomes.add(new Outcome(success, null));
      } catch (Throwable e) {
        outcomes.add(new Outcome(failure, e));
      }
    }, "tidemark-search");
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  private Json conclude(Json verdict) {
    String text = ending
        + verdict.get("text").asString().replaceAll("(?m)^( +)story: (.*)$", "$1again: " + replayAdvice("$2"));
    if (options.out != null) {
      text += "report: " + save(verdict);
    }
    if (throwCause) {
      throw TidemarkException.rethrow(cause);
    }
    if (verdict.get("exit_code").asLong() != 0 || !ending.isEmpty()) {
      throw new AssertionError(text.strip(), cause);
    }
    if (verdict.get("warn").asBoolean()) {
      Session.LOGGER.log(System.Logger.Level.WARNING, text.strip());
    }
    return verdict.get("report");
  }

  /** Writes the reports, and returns the path of the page. */
  private Path save(Json verdict) {
    try {
      Files.createDirectories(options.out);
      Files.writeString(options.out.resolve("junit.xml"), verdict.get("junit").asString());
      Files.writeString(options.out.resolve("explore.json"), verdict.get("report").toString());
      return Files.writeString(options.out.resolve("report.html"), verdict.get("html").asString());
    } catch (IOException e) {
      throw new TidemarkException("The search's reports cannot be written", e);
    }
  }

  private static String replayAdvice(String story) {
    return "add the option replay(\"" + story + "\")";
  }

  /** A last step whose failure does not hide an earlier error. */
  private interface Cleanup extends AutoCloseable {
    @Override
    void close();
  }

  /** How a test or its check has ended. */
  private static final class Outcome {
    static final String TIMED_OUT = "timed_out";

    final String end;
    final Throwable error;

    Outcome(String end, Throwable error) {
      this.end = end;
      this.error = error;
    }

    boolean timedOut() {
      return end.equals(TIMED_OUT);
    }

    /** Words the error without NULs and lone surrogates, which the control API refuses. */
    String message() {
      String text = error == null || timedOut() ? "" : error.toString();
      return text.substring(0, Math.min(text.length(), MESSAGE_MAX)).replaceAll("[\\x00\\p{Cs}]", "?");
    }
  }
}
