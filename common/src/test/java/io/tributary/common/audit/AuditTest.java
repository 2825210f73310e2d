package io.tributary.common.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.config.OneLine;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditTest {
  @TempDir Path home;

  private Audit audit() {
    return new Audit(home, null, null, Clock.systemUTC());
  }

  /** Of each line, whether it holds. */
  private List<Boolean> verify() {
    Audit.Chain chain = new Audit.Chain(null);
    List<Boolean> holds = new ArrayList<>();
    for (long place = 0; place >= 0; ) {
      Audit.Page page = Audit.page(home, place);
      page.lines().forEach(line -> holds.add(chain.holds(line)));
      place = page.next();
    }
    return holds;
  }

  @Test
  @Tag("slow")
  void everyChangedByteIsFoundAlsoAfterMoreWasWritten() throws IOException {
    audit().note("a\n\"ä", "did", "bytes", 1);
    audit().note("b", "did");
    assertThat(verify()).containsExactly(true, true);
    Path file = home.resolve("audit/000001.jsonl");
    byte[] good = Files.readAllBytes(file);
    for (int i = 0; i < good.length; i++) {
      for (int value :
          new int[] {good[i] ^ 1, good[i] ^ 32, good[i] ^ 128, good[i] == '\n' ? '\r' : '\n'}) {
        byte[] bad = good.clone();
        bad[i] = (byte) value;
        Files.write(file, bad, StandardOpenOption.WRITE);
        assertThat(verify()).contains(false);
        audit().note("c", "did");
        assertThat(verify()).contains(false).endsWith(true);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
          channel.truncate(good.length);
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void writersShareOneChainOverSeveralFiles() throws IOException {
    List<Audit> writers = List.of(audit(), audit());
    String text = "ä".repeat(OneLine.MAX_CHARACTERS);
    int lines = Audit.FILE_BYTES / (12 * text.length());
    IntStream.range(0, lines)
        .parallel()
        .forEach(i -> writers.get(i % 2).note(text, "did", "text", text));
    assertThat(verify()).hasSize(lines).containsOnly(true);
    Files.delete(home.resolve("audit/000001.jsonl"));
    assertThat(verify()).startsWith(false, true);
  }

  @Test
  void syslogGetsTheLine() throws IOException {
    try (DatagramSocket server =
        new DatagramSocket(0, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
      server.setSoTimeout(10_000);
      new Audit(home, null, "127.0.0.1:" + server.getLocalPort(), Clock.systemUTC())
          .note("a", "did");
      DatagramPacket packet = new DatagramPacket(new byte[512], 512);
      server.receive(packet);
      assertThat(new String(packet.getData(), 0, packet.getLength(), UTF_8))
          .startsWith("<110>1 ")
          .endsWith(Files.readString(home.resolve("audit/000001.jsonl")).strip());
    }
  }
}
