// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.util.Optional;

/** An acknowledged write that is lost or overwritten. */
public final class MissingWrite extends Write {
  MissingWrite(Json json) {
    super(json);
  }

  /** Returns {@code put} if the write left an item, and {@code delete} if it removed one. */
  public String operation() {
    return json().get("operation").asString();
  }

  /** Returns the reason, such as {@code lost_with_disk} or {@code overwritten}. */
  public String why() {
    return json().get("why").asString();
  }

  /** Returns whether a Region may still have the write, so that no measurement counts it. */
  public boolean doubtful() {
    return json().get("doubtful").asBoolean();
  }

  /** Returns the write's unit of work, if its request had one. */
  public Optional<String> unit() {
    return Optional.of(json().get("unit")).filter(unit -> !unit.isNull()).map(Json::asString);
  }
}
