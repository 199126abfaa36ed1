// SPDX-License-Identifier: Apache-2.0

package shop;

import io.awspring.cloud.autoconfigure.dynamodb.DynamoDbClientCustomizer;
import java.time.Duration;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** A shop that takes orders in its own Region. It sets no endpoint, so run it with {@code --sandbox}. */
@SpringBootApplication
@RestController
public class Shop {
  private final DynamoDbClient db;

  Shop(DynamoDbClient db) {
    this.db = db;
  }

  @Bean
  static DynamoDbClientCustomizer failFast() {
    return builder -> builder.overrideConfiguration(builder.overrideConfiguration().toBuilder()
        .retryStrategy(retries -> retries.maxAttempts(1))
        .apiCallAttemptTimeout(Duration.ofSeconds(5))
        .build());
  }

  @PostMapping("/orders/{id}")
  void place(@PathVariable("id") String id) {
    db.putItem(put -> put.tableName("orders").item(Map.of("id", AttributeValue.fromS(id))));
  }

  /** Reads the table, so that the check fails when DynamoDB does. */
  @GetMapping("/health")
  void health() {
    db.getItem(get -> get.tableName("orders").key(Map.of("id", AttributeValue.fromS("health"))));
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }
}
