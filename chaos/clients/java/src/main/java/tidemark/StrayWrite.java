// SPDX-License-Identifier: Apache-2.0

package tidemark;

/** A write outside its item's home Region, while that served. */
public final class StrayWrite extends Write {
  StrayWrite(Json json) {
    super(json);
  }

  /** Returns the item's home Region. */
  public String home() {
    return json().get("home").asString();
  }

  /** Returns the operation, such as {@code PutItem}. */
  public String operation() {
    return json().get("operation").asString();
  }

  /** Returns what became of the write, such as {@code written} or {@code refused}. */
  public String outcome() {
    return json().get("outcome").asString();
  }
}
