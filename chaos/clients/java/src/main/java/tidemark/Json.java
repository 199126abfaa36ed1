// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.math.BigDecimal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A value in a response of the control API. Reading a null, an absent member or another type throws
 * {@link AssertionError}, so an unknown figure never reads as 0.
 */
public final class Json {
  private static final Object ABSENT = new Object();

  private final String path;
  private final Object node;

  private Json(String path, Object node) {
    this.path = path;
    this.node = node;
  }

  static Json parse(String text) {
    return new Json("response", text.isEmpty() ? ABSENT : JsonText.parse(text));
  }

  /** Returns a member of this object. An absent member {@link #isNull is null}. */
  public Json get(String name) {
    Map<?, ?> members = node instanceof Map<?, ?> object ? object : Map.of();
    return new Json(path + "." + name, members.containsKey(name) ? members.get(name) : ABSENT);
  }

  /** Returns whether the value is null or absent. */
  public boolean isNull() {
    return node == null || node == ABSENT;
  }

  /** Returns this string. */
  public String asString() {
    return expect(String.class, "a string");
  }

  /** Returns this whole number. */
  public long asLong() {
    return asNumber().longValueExact();
  }

  /** Returns this number. A time that has not ended, which the API writes as "never", is infinite. */
  public double asDouble() {
    return "never".equals(node) ? Double.POSITIVE_INFINITY : asNumber().doubleValue();
  }

  /** Returns this boolean. */
  public boolean asBoolean() {
    return expect(Boolean.class, "a boolean");
  }

  /** Returns the elements of this array. */
  public List<Json> asList() {
    List<?> elements = expect(List.class, "an array");
    return elements.stream().map(element -> new Json(path + "[]", element)).collect(Collectors.toList());
  }

  /** Returns the members of this object. */
  public Map<String, Json> asMap() {
    Map<String, Json> members = new LinkedHashMap<>();
    Map<?, ?> object = expect(Map.class, "an object");
    object.keySet().forEach(name -> members.put((String) name, get((String) name)));
    return members;
  }

  /** Returns the value as JSON text. */
  @Override
  public String toString() {
    return JsonText.encode(isNull() ? null : node);
  }

  private BigDecimal asNumber() {
    return expect(BigDecimal.class, "a number");
  }

  private <T> T expect(Class<T> type, String name) {
    if (!type.isInstance(node)) {
      throw new AssertionError(path + " is " + (node == ABSENT ? "absent" : this) + ": expected " + name + ".");
    }
    return type.cast(node);
  }
}
