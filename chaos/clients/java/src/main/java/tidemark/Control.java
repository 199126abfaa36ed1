// SPDX-License-Identifier: Apache-2.0

package tidemark;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;

/** Sends requests to one control API, never through a proxy. */
final class Control {
  private static final int ASSERTION_FAILED = 417;
  private static final long POLL_MS = 50;
  private static final HttpClient HTTP =
      HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).version(HttpClient.Version.HTTP_1_1).build();

  final URI url;
  private final Duration timeout;
  private final Supplier<String> whySilent;

  Control(String address, Duration timeout, Supplier<String> whySilent) {
    this.url = urlOf(address);
    this.timeout = timeout;
    this.whySilent = whySilent;
  }

  static URI urlOf(String address) {
    String host = address.replaceAll("^http://|/$", "");
    if (!host.matches("[^/?#@\\s]+")) {
      throw new IllegalArgumentException("'" + address + "' is no address: expected HOST:PORT or http://HOST:PORT.");
    }
    return URI.create("http://" + host);
  }

  /** Replaces each %s with a percent-encoded value. */
  static String path(String format, Object... values) {
    return String.format(Locale.ROOT, format, Arrays.stream(values)
        .map(value -> URLEncoder.encode(value.toString(), StandardCharsets.UTF_8).replace("+", "%20")).toArray());
  }

  Json send(String method, String path, Object body) {
    return send(method, path, body, Duration.ZERO);
  }

  /** Sends a request to a route that may itself wait for {@code wait}. */
  Json send(String method, String path, Object body, Duration wait) {
    if (!path.startsWith("/")) {
      throw new IllegalArgumentException("'" + path + "' is no path: expected one such as /v1/status.");
    }
    HttpRequest request = HttpRequest.newBuilder(URI.create(url + path))
        .timeout(timeout.plus(wait)).header("Content-Type", "application/json")
        .method(method, body == null ? BodyPublishers.noBody() : BodyPublishers.ofString(JsonText.encode(body)))
        .build();
    try {
      return read(method + " " + path, HTTP.send(request, HttpResponse.BodyHandlers.ofString()));
    } catch (IOException e) {
      throw new TidemarkException(
          method + " " + path + ": no response from " + url + " (" + e + "). " + whySilent.get(), 0, e);
    } catch (InterruptedException e) {
      throw TidemarkException.interrupted(e);
    }
  }

  private static Json read(String what, HttpResponse<String> response) {
    int status = response.statusCode();
    Json json;
    try {
      json = Json.parse(response.body());
    } catch (RuntimeException e) {
      throw new TidemarkException(what + ": the response is not JSON (status " + status + ")", status, e);
    }
    if (status / 100 == 2) {
      return json;
    }
    String error = json.get("error").isNull() ? response.body() : json.get("error").asString();
    if (status == ASSERTION_FAILED) {
      throw new AssertionError(error);
    }
    throw new TidemarkException(what + ": " + error + " (status " + status + ")", status, null);
  }

  /** Repeats a request while it fails with one of these statuses, until the timeout. */
  void retry(String method, String path, Set<Integer> statuses) {
    long began = System.nanoTime();
    while (true) {
      try {
        send(method, path, null);
        return;
      } catch (TidemarkException e) {
        if (!statuses.contains(e.status()) || System.nanoTime() - began > timeout.toNanos()) {
          throw e;
        }
      }
      try {
        Thread.sleep(POLL_MS);
      } catch (InterruptedException e) {
        throw TidemarkException.interrupted(e);
      }
    }
  }
}
