// SPDX-License-Identifier: Apache-2.0

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Scanner;
import java.util.stream.Stream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.PutItemRequest;

/**
 * Writes an order for each key on standard input, and prints the outcome.
 *
 * <p>Arguments: ENDPOINT REGION [--fail-fast]. Under --sandbox, ENDPOINT can be "aws", which sets none.
 */
final class PutOrders {
  public static void main(String[] args) {
    String endpoint = args[0];
    String region = args[1];
    var builder = DynamoDbClient.builder().region(Region.of(region));
    if (!endpoint.equals("aws")) {
      builder.endpointOverride(URI.create(endpoint));
    }
    if (List.of(args).contains("--fail-fast")) {
      builder.overrideConfiguration(config -> config
          .retryStrategy(retries -> retries.maxAttempts(1))
          .apiCallAttemptTimeout(Duration.ofMillis(500)));
    }
    // Leave the client open: close() resets its connections, and Tidemark then doubts that the last response arrived.
    var client = builder.build();
    new Scanner(System.in).forEachRemaining(key -> System.out.println(put(client, key)));
  }

  private static String put(DynamoDbClient client, String key) {
    var order = PutItemRequest.builder().tableName("orders").item(Map.of("pk", AttributeValue.fromS(key))).build();
    try {
      client.putItem(order.toBuilder()
          .overrideConfiguration(config -> config.putHeader("x-tidemark-unit", "order-" + key))
          .build());
      return "written";
    } catch (SdkException error) {
      return "failed: " + Stream.<Throwable>iterate(error, Objects::nonNull, Throwable::getCause).toList();
    }
  }
}
