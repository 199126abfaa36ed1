// SPDX-License-Identifier: Apache-2.0

import java.time.Instant;
import java.util.stream.IntStream;
import tidemark.Operations;

/** Records operations for sdks/java_test.py. The argument names the case to run. */
public final class Recorder {
  static final class Declined extends Exception {
    private static final long serialVersionUID = 1;

    Declined() {
      super("card 4242");
    }
  }

  public static void main(String[] arguments) throws Declined, InterruptedException {
    switch (arguments[0]) {
      case "works":
        System.out.println(Operations.record("a \"caf\u00e9\"\n", id -> id).toString());
        break;
      case "fails":
        Operations.run("charge", Instant.ofEpochMilli(1700000000125L), id -> {
          throw new Declined();
        });
        break;
      case "hangs":
        Operations.run("charge", id -> Thread.sleep(600_000));
        break;
      case "many":
        IntStream.range(0, 2000).parallel().forEach(count -> Operations.record("charge", id -> count));
        break;
      case "interrupted":
        Thread.currentThread().interrupt();
        Operations.run("charge", id -> Thread.sleep(600_000));
        break;
      case "aborted": // as the SDK reports an interruption
        Operations.run("charge", id -> {
          Thread.currentThread().interrupt();
          throw new Declined();
        });
        break;
      default:
        throw new IllegalArgumentException(arguments[0]);
    }
  }
}
