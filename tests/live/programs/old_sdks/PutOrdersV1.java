// SPDX-License-Identifier: Apache-2.0

import com.amazonaws.ClientConfiguration;
import com.amazonaws.SdkClientException;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDBClientBuilder;
import com.amazonaws.services.dynamodbv2.model.AttributeValue;
import java.util.Map;
import java.util.Scanner;

/**
 * Writes an order for each key on standard input, and prints the outcome. Outside a sandbox it would call AWS.
 *
 * <p>Argument: REGION
 */
final class PutOrdersV1 {
  public static void main(String[] args) {
    var client = AmazonDynamoDBClientBuilder.standard().withRegion(args[0])
        .withClientConfiguration(new ClientConfiguration().withMaxErrorRetry(0)).build();
    new Scanner(System.in).forEachRemaining(key -> {
      try {
        client.putItem("orders", Map.of("pk", new AttributeValue(key)));
        System.out.println("written");
      } catch (SdkClientException error) {
        System.out.println("failed: " + error + " from " + error.getCause());
      }
    });
  }
}
