// SPDX-License-Identifier: Apache-2.0

package tidemark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.protocols.jsoncore.JsonNode;

/** Compares the helper's JSON with the SDK's. It is in the helper's package, because that code is not public. */
class JsonTextTest {
  @Test
  void everyCharacterSurvives() {
    String all = IntStream.range(0, 0x10000).mapToObj(Character::toString).collect(Collectors.joining());
    assertEquals(all, JsonNode.parser().parse(JsonText.encode(all)).asString());
    assertEquals(all, JsonText.parse(JsonText.encode(all)));
  }

  @Test
  void everyTypeSurvives() {
    String text = " {\"a\\/\\u00e9\" : [true, false,null, -0.5, 1E+30, 9007199254740993, [ ], {}],\r\n\t\"\": \"\"}\n";
    assertEquals(JsonNode.parser().parse(text), JsonNode.parser().parse(Json.parse(text).toString()));
  }

  @Test
  void brokenTextsAreRefused() {
    for (String text : List.of("<html>", "[1,]", "[,1]", "[1 2]", "{\"a\" 1}", "{a:1}", "{\"a\":1", "\"a", "\"\\x\"",
        "\"\\u12", "1-", "nul", "{}{}", "[".repeat(100_000))) {
      assertThrows(IllegalArgumentException.class, () -> JsonText.parse(text), text);
    }
  }
}
