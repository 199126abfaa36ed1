// SPDX-License-Identifier: Apache-2.0

package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.Test;

public class StockTest {
  @Test
  public void countsAll() {
    assumeTrue(Shop.ENDPOINT != null);
    Shop shop = new Shop();
    shop.fill("top", "jam", "oil", "tea");
    assertEquals(3, shop.count("top"));
  }
}
