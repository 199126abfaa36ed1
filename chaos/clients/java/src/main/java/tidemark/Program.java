// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** One process of the program {@code tidemark}. */
final class Program implements AutoCloseable {
  private static final int LOG_TAIL_BYTES = 64 * 1024;
  private static final long STOP_SECONDS = 30; // `up` itself kills its Regions after 5 s

  private final String name;
  private final Process process;
  private final RandomAccessFile log;
  private String lastLog;

  Program(Path program, List<String> words, List<String> arguments) throws IOException {
    name = "tidemark " + words.get(0);
    ProcessBuilder builder = new ProcessBuilder(program.toString());
    builder.command().addAll(words);
    builder.command().addAll(arguments);
    // Drop the variables that are meant for a cluster that the user starts by hand.
    builder.environment().keySet().removeIf(variable -> variable.startsWith("TIDEMARK_UP_"));
    // Log to a file without a name. A pipe would block the Regions once it is full.
    Path file = Files.createTempFile("tidemark-", ".log");
    try {
      process = builder.redirectError(ProcessBuilder.Redirect.appendTo(file.toFile())).start();
      log = new RandomAccessFile(file.toFile(), "r");
    } finally {
      Files.delete(file);
    }
    process.getOutputStream().close();
  }

  /** Looks in the named directory, or without one on the PATH. */
  static Optional<Path> find(String named) throws IOException {
    boolean onPath = named == null || named.isEmpty() || named.equals("none");
    String path = System.getenv().getOrDefault("PATH", "");
    for (String folder : onPath ? path.split(File.pathSeparator) : new String[] {named}) {
      File program = new File(folder, "tidemark");
      // Skip the launchers of the pip and npm packages, which have no tidemark-region beside them.
      if (program.isFile() && Files.exists(program.toPath().toRealPath().resolveSibling("tidemark-region"))) {
        return Optional.of(program.toPath().toRealPath());
      }
    }
    if (onPath) {
      return Optional.empty();
    }
    throw new TidemarkException(named + " does not hold the programs tidemark and tidemark-region.");
  }

  /** Reads the output until the line {@code last}, or if that is null until the program has succeeded. */
  List<String> await(String last, Duration timeout) {
    FutureTask<List<String>> reading = new FutureTask<>(() -> read(last));
    new Thread(reading, name).start();
    try {
      return reading.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new TidemarkException(name + " was not ready after " + timeout.toMillis() + " ms:\n" + log());
    } catch (ExecutionException e) {
      throw new TidemarkException(e.getCause().getMessage());
    } catch (InterruptedException e) {
      throw TidemarkException.interrupted(e);
    }
  }

  private List<String> read(String last) throws IOException, InterruptedException {
    var output = process.inputReader(StandardCharsets.UTF_8);
    List<String> lines = new ArrayList<>();
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.equals(last)) {
        return lines;
      }
      lines.add(line);
    }
    if (process.waitFor() != 0 || last != null) {
      throw new IOException(ending());
    }
    return lines;
  }

  /** Describes how the process has ended. The text is empty while it runs. */
  String ending() {
    return process.isAlive() ? "" : name + " has ended with exit code " + process.exitValue() + ":\n" + log();
  }

  synchronized String log() {
    if (lastLog != null) {
      return lastLog;
    }
    try {
      long length = log.length();
      byte[] tail = new byte[(int) Math.min(length, LOG_TAIL_BYTES)];
      log.seek(length - tail.length);
      log.readFully(tail);
      return new String(tail, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void close() {
    process.toHandle().destroy(); // unlike Process.destroy, it leaves the output open for the last lines
    process.onExit().completeOnTimeout(process, STOP_SECONDS, TimeUnit.SECONDS).join();
    process.destroyForcibly();
    try (log) {
      lastLog = log();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
