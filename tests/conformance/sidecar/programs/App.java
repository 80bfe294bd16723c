// SPDX-License-Identifier: Apache-2.0
// The service of languages_test.py in Java.
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.Executors;

public class App {
  static final String SIDECAR = System.getenv("SKERRY_SIDECAR_URL");
  static final String NEXT = System.getenv("NEXT");
  static final HttpClient CLIENT = HttpClient.newHttpClient();

  static String post(HttpExchange cause, String path, String body) throws IOException {
    HttpRequest request = HttpRequest.newBuilder(URI.create(SIDECAR + path))
        .header("traceparent", cause.getRequestHeaders().getFirst("traceparent"))
        .header("content-type", "text/plain")
        .POST(HttpRequest.BodyPublishers.ofString(body)).build();
    HttpResponse<String> response = CLIENT.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    if (response.statusCode() >= 300) throw new IOException(response.body());
    return response.body();
  }

  static void handle(HttpExchange exchange) throws IOException {
    String body = new String(exchange.getRequestBody().readAllBytes());
    if (exchange.getRequestURI().getPath().equals("/events")) {
      post(exchange, "/publish/to-" + NEXT + "?type=signed", post(exchange, "/call/" + NEXT + "/sign", body));
    }
    exchange.sendResponseHeaders(200, 0);
    exchange.getResponseBody().write((body + " java").getBytes());
    exchange.close();
  }

  public static void main(String[] arguments) throws IOException {
    int port = Integer.parseInt(System.getenv("PORT"));
    HttpServer server = HttpServer.create(new InetSocketAddress(System.getenv("HOST"), port), 0);
    server.createContext("/", App::handle);
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
  }
}
