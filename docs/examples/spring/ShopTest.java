// SPDX-License-Identifier: Apache-2.0

package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import software.amazon.awssdk.services.dynamodb.model.InternalServerErrorException;
import tidemark.TidemarkExtension;

@SpringBootTest
class ShopTest {
  @RegisterExtension
  static TidemarkExtension tidemark = TidemarkExtension.builder().tables("orders.yaml").keepRunning().build();

  @DynamicPropertySource
  static void useTidemark(DynamicPropertyRegistry properties) {
    properties.add("spring.cloud.aws.dynamodb.endpoint", tidemark::endpoint);
    properties.add("spring.cloud.aws.region.static", () -> "us-east-1");
    properties.add("spring.cloud.aws.credentials.access-key", () -> "any");
    properties.add("spring.cloud.aws.credentials.secret-key", () -> "any");
  }

  @Test
  void theHealthCheckFailsAfterOneTry(@Autowired Shop shop) {
    tidemark.failApi("us-east-1");
    assertEquals(1, assertThrows(InternalServerErrorException.class, shop::health).numAttempts());
  }

  @Test
  void anOrderIsLostWithItsRegion(@Autowired Shop shop) {
    tidemark.cut("us-east-1", "eu-west-1");
    shop.place("o-1");
    tidemark.wipe("us-east-1");
    assertEquals("o-1", tidemark.missingWrites().get(0).key().get("id").s());
  }
}
