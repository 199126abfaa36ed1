// SPDX-License-Identifier: Apache-2.0

package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.Test;

public class PointsTest {
  @Test
  public void givesTen() {
    assumeTrue(Shop.ENDPOINT != null);
    assertEquals(10, new Shop().welcome("ann"));
  }
}
