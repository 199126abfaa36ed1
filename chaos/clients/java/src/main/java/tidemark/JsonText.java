// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import software.amazon.awssdk.regions.Region;

/**
 * Converts between the control API's JSON and maps, lists, strings, numbers and booleans. Neither the JDK nor the SDK
 * has a public JSON parser, and the jar adds no library to a user's class path.
 */
final class JsonText {
  private static final int DEPTH_MAX = 512;
  private static final String ESCAPED = "\"\\\b\f\n\r\t/";
  private static final String ESCAPES = "\"\\bfnrt/";

  private final String text;
  private int at;

  private JsonText(String text) {
    this.text = text;
  }

  /** Parses a text, or throws IllegalArgumentException. Each number is a BigDecimal. */
  static Object parse(String text) {
    JsonText parser = new JsonText(text);
    Object value = parser.readValue(0);
    parser.skip(" \t\r\n");
    parser.require(parser.at == text.length());
    return value;
  }

  private Object readValue(int depth) {
    require(depth <= DEPTH_MAX);
    if (take("{")) {
      Map<String, Object> members = new LinkedHashMap<>();
      while (!take("}")) {
        require((members.isEmpty() || take(",")) && take("\""));
        String name = readString();
        require(take(":"));
        members.put(name, readValue(depth + 1));
      }
      return members;
    }
    if (take("[")) {
      List<Object> elements = new ArrayList<>();
      while (!take("]")) {
        require(elements.isEmpty() || take(","));
        elements.add(readValue(depth + 1));
      }
      return elements;
    }
    return take("\"") ? readString()
        : take("true") ? Boolean.TRUE
        : take("false") ? Boolean.FALSE
        : take("null") ? null : readNumber();
  }

  private BigDecimal readNumber() {
    int start = at;
    skip("0123456789+-.eE");
    require(at > start);
    return new BigDecimal(text.substring(start, at));
  }

  /** Reads the rest of a string, after its opening quote. */
  private String readString() {
    StringBuilder string = new StringBuilder();
    for (char c = next(); c != '"'; c = next()) {
      string.append(c == '\\' ? readEscape(next()) : c);
    }
    return string.toString();
  }

  private char readEscape(char kind) {
    if (kind == 'u') {
      return (char) Integer.parseUnsignedInt(new String(new char[] {next(), next(), next(), next()}), 16);
    }
    require(ESCAPES.indexOf(kind) >= 0);
    return ESCAPED.charAt(ESCAPES.indexOf(kind));
  }

  private char next() {
    require(at < text.length());
    return text.charAt(at++);
  }

  /** Skips white space, and then the token if it is next. */
  private boolean take(String token) {
    skip(" \t\r\n");
    boolean found = text.startsWith(token, at);
    at += found ? token.length() : 0;
    return found;
  }

  private void skip(String characters) {
    while (at < text.length() && characters.indexOf(text.charAt(at)) >= 0) {
      at++;
    }
  }

  private void require(boolean valid) {
    if (!valid) {
      throw new IllegalArgumentException("The JSON is broken or too deep at character " + at + ".");
    }
  }

  static String encode(Object value) {
    if (value == null || value instanceof Json || value instanceof Boolean || value instanceof Number) {
      return String.valueOf(value);
    } else if (value instanceof Map<?, ?> members) {
      return members.entrySet().stream()
          .map(member -> quote(member.getKey().toString()) + ":" + encode(member.getValue()))
          .collect(Collectors.joining(",", "{", "}"));
    } else if (value instanceof Collection<?> elements) {
      return elements.stream().map(JsonText::encode).collect(Collectors.joining(",", "[", "]"));
    } else if (value instanceof Duration duration) {
      return quote(duration.toMillis() + "ms");
    } else if (value instanceof String || value instanceof Region) {
      return quote(value.toString());
    }
    throw new IllegalArgumentException("A " + value.getClass().getTypeName() + " cannot be sent as JSON.");
  }

  /** Quotes a string. It escapes surrogates, because UTF-8 would silently turn a lone one into a question mark. */
  private static String quote(String string) {
    StringBuilder quoted = new StringBuilder("\"");
    for (char c : string.toCharArray()) {
      if (c != '/' && ESCAPED.indexOf(c) >= 0) {
        quoted.append('\\').append(ESCAPES.charAt(ESCAPED.indexOf(c)));
      } else if (c < ' ' || Character.isSurrogate(c)) {
        quoted.append(String.format("\\u%04X", (int) c));
      } else {
        quoted.append(c);
      }
    }
    return quoted.append('"').toString();
  }
}
