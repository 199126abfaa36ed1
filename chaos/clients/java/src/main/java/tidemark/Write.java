// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Collectors;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** A write that the cluster has listed: a {@link MissingWrite} or a {@link StrayWrite}. */
public abstract class Write {
  private final Json json;

  Write(Json json) {
    this.json = json;
  }

  /** Returns the table's name. */
  public String table() {
    return json().get("table").asString();
  }

  /** Returns the item's key, as GetItem takes it. */
  public Map<String, AttributeValue> key() {
    return json.get("key").asMap().entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, attribute -> keyValue(attribute.getValue())));
  }

  /** Returns the Region in which the write was made. */
  public String region() {
    return json().get("region").asString();
  }

  /** Returns when the write was made. */
  public Instant time() {
    return Instant.ofEpochMilli(json.get("at_ms").asLong());
  }

  /** Returns all members, as the control API gave them. */
  public Json json() {
    return json;
  }

  /** Returns all members as JSON text. */
  @Override
  public String toString() {
    return json.toString();
  }

  private static AttributeValue keyValue(Json value) {
    return !value.get("S").isNull() ? AttributeValue.fromS(value.get("S").asString())
        : !value.get("N").isNull() ? AttributeValue.fromN(value.get("N").asString())
        : AttributeValue.fromB(SdkBytes.fromByteArray(Base64.getDecoder().decode(value.get("B").asString())));
  }
}
