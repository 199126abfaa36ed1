// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The options of a search. They follow those of the command {@code tidemark explore}. */
public final class SearchOptions {
  final Map<String, Object> body = new LinkedHashMap<>();
  Action check;
  Path out;

  SearchOptions(String testName) {
    if (testName != null) {
      body.put("test", testName);
    }
  }

  /** Names the kinds and groups of faults. The default is {@code requests}. */
  public SearchOptions faults(String... kinds) {
    return set("faults", List.of(kinds));
  }

  /** Combines up to this many faults in one run. */
  public SearchOptions depth(int faults) {
    return set("depth", faults);
  }

  /** Tries no further story after this many runs. */
  public SearchOptions runs(int limit) {
    return set("runs", limit);
  }

  /** Tries no further story after this time. */
  public SearchOptions time(Duration limit) {
    return set("time_ms", limit.toMillis());
  }

  /** Sets how late a write is in the group {@code replication}, up to 5 s. */
  public SearchOptions lag(Duration lag) {
    return set("lag_ms", lag.toMillis());
  }

  /** Runs only this story, which a finding has named. */
  public SearchOptions replay(String story) {
    return set("replay", story);
  }

  /** Names a file of findings that do not fail the search. {@link ClusterBuilder} says where it may be. */
  public SearchOptions accept(String file) {
    return set("accept", Session.text(ClusterBuilder.locate(file)));
  }

  /** Lets hazards fail the search too. */
  public SearchOptions strict() {
    return set("strict", true);
  }

  /** Sets assertions that follow each passed run, once all Regions are back and have converged. */
  public SearchOptions check(Action assertions) {
    check = assertions;
    return this;
  }

  /** Writes report.html, junit.xml and explore.json into this directory. */
  public SearchOptions out(Path directory) {
    out = directory.toAbsolutePath();
    return this;
  }

  private SearchOptions set(String name, Object value) {
    body.put(name, value);
    return this;
  }
}
