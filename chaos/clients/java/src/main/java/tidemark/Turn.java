// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.util.concurrent.locks.ReentrantLock;

/**
 * The right to reset one cluster. It belongs to a test, and not to a thread: while a test waits for a ForkJoinTask,
 * JUnit may run another test on the same thread. That test is refused, because it would wait for ever.
 */
final class Turn {
  private final ReentrantLock lock = new ReentrantLock(true);
  private String holder;

  /** Waits for the turn. {@code test} is JUnit's id, or null for a caller that may share its thread's turn. */
  void take(String test) {
    if (lock.isHeldByCurrentThread() && test != null && !test.equals(holder)) {
      throw new IllegalStateException("This thread is still running " + holder + ", which uses the cluster. "
          + "JUnit starts other tests on a thread that waits for a ForkJoinTask. "
          + "Give the waiting test @Timeout(value = 60, threadMode = SEPARATE_THREAD), or a cluster of its own.");
    }
    try {
      lock.lockInterruptibly();
    } catch (InterruptedException e) {
      throw TidemarkException.interrupted(e);
    }
    if (lock.getHoldCount() == 1) {
      holder = test;
    }
  }

  void release() {
    lock.unlock();
  }
}
