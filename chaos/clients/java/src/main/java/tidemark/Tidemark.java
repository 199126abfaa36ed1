// SPDX-License-Identifier: Apache-2.0

package tidemark;

/**
 * A cluster for any test runner or program. It ends with {@link #close} or with the JVM, even after SIGKILL.
 *
 * <pre>{@code
 * try (Tidemark tidemark = Tidemark.builder().tables("orders.yaml").build()) {
 *   tidemark.kill("us-east-1");
 * }
 * }</pre>
 */
public final class Tidemark extends Cluster implements AutoCloseable {
  private final Session session;

  private Tidemark(ClusterBuilder<Tidemark> settings) {
    session = new Session(settings, null);
    try {
      if (settings.setSystemProperties) {
        SystemProperties.set(this, systemProperties());
      }
    } catch (IllegalStateException e) {
      session.close();
      throw e;
    }
  }

  /** Returns a builder whose {@code build()} starts a cluster on free ports, or attaches to one. */
  public static ClusterBuilder<Tidemark> builder() {
    return new ClusterBuilder<>(Tidemark::new);
  }

  @Override
  Session session() {
    return session;
  }

  /** Ends the cluster and removes its temporary data. An attached cluster goes on. */
  @Override
  public void close() {
    SystemProperties.restore(this);
    session.close();
  }
}
