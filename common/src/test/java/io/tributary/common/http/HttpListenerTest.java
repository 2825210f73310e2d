package io.tributary.common.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HttpListenerTest {
  private final List<Socket> sockets = new ArrayList<>();
  private HttpListener listener;

  @BeforeEach
  void start() throws IOException {
    listener = HttpListener.onLoopback(0);
    listener.serve(HttpListenerTest::answer);
  }

  private static void answer(Exchange exchange) {
    try {
      switch (exchange.target()) {
        case "/count" -> exchange.send(200, "text/plain", "got " + exchange.body().length);
        case "/much" -> exchange.send(200, "text/plain", "x".repeat(16 << 20));
        case "/stream" -> {
          try (OutputStream out = exchange.stream(Map.of())) {
            out.write('x');
          }
        }
        default -> exchange.send(401, "text/plain", "no");
      }
    } catch (IOException e) {
      exchange.send(413, "text/plain", e.toString());
    }
  }

  @AfterEach
  void stop() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    listener.close();
  }

  private Socket send(String text) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), listener.port());
    sockets.add(socket);
    socket.setSoTimeout(50_000);
    socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    return socket;
  }

  private static String read(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  private static String post(String path, int bytes) {
    return "POST "
        + path
        + " HTTP/1.1\r\nContent-Length: "
        + bytes
        + "\r\n\r\n"
        + "x".repeat(bytes);
  }

  @Test
  void aBodyIsBoundedAndItsSenderStillGetsTheAnswer() throws IOException {
    assertThat(read(send(post("/count", 1 << 20)))).endsWith("got 1048576");
    assertThat(read(send(post("/count", (1 << 20) + 1)))).contains("more than 1048576 bytes");
    assertThat(read(send(post("/other", 8 << 20)))).startsWith("HTTP/1.1 401");
  }

  @Test
  void whatIsNoRequestGets400() throws IOException {
    for (String text :
        List.of("hello\r\n\r\n", "GET / HTTP/1.1\r\nA: " + "x".repeat(40_000) + "\r\n\r\n")) {
      assertThat(send(text).getInputStream().readNBytes(12))
          .asString(StandardCharsets.UTF_8)
          .isEqualTo("HTTP/1.1 400");
    }
  }

  @Test
  void aStreamHasChunksUnlessAProxyAsksInHttp10() throws IOException {
    assertThat(read(send("GET /stream HTTP/1.1\r\n\r\n"))).endsWith("\r\n1\r\nx\r\n0\r\n\r\n");
    assertThat(read(send("GET /stream HTTP/1.0\r\n\r\n"))).endsWith("\r\n\r\nx");
  }

  @Test
  void halfSentRequestsKeepNobodyOut() throws IOException {
    for (int i = 0; i < HttpListener.MAX_CONNECTIONS + 20; i++) {
      send("POST /count HTTP/1.1\r\nContent-Length: 1\r\n\r\n");
    }
    Socket slow = sockets.get(sockets.size() - 1);
    assertThat(read(send(post("/count", 3)))).endsWith("got 3");
    slow.getOutputStream().write('x');
    assertThat(read(slow)).as("it was still waiting").endsWith("got 1");
  }

  @Test
  @Tag("slow")
  void anUnreadAnswerAndAnUnfinishedRequestAreCutOff() throws IOException {
    Socket deaf = send("GET /much HTTP/1.1\r\n\r\n");
    assertThat(deaf.getInputStream().read()).isPositive();
    assertThat(read(send("GET / HT"))).isEmpty(); // its time began later
    assertThat(read(deaf).length()).isLessThan(16 << 20);
  }
}
