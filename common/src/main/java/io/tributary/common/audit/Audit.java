package io.tributary.common.audit;

import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The audit of one home: lines of JSON in {@code audit/000001.jsonl} and the files after it. Each
 * line ends with the SHA-256 of the hash before it and of its own text. Any thread and any process
 * may append; nothing is ever rewritten, and a damaged line stays to be found.
 */
public final class Audit implements AutoCloseable {
  /** Of simulations: it writes nothing. */
  public static final Audit NONE = new Audit(null, null, null, Clock.systemUTC());

  private static final Logger LOG = LoggerFactory.getLogger(Audit.class);
  private static final ObjectMapper JSON =
      JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  /** A file that has reached this size is followed by the next. */
  static final int FILE_BYTES = 16 << 20;

  private static final int PAGE_BYTES = 256 << 10;
  private static final int HOURLY_BYTES_OF_SITE = 32 << 20;
  private static final int MAX_WAITING_EVENTS = 64;
  private static final int MAX_REMEMBERED = 1_024;
  private static final long REPEAT_MILLIS = 60_000;
  private static final long LOCK_MILLIS = 2_000;
  private static final String NO_HASH = "0".repeat(64);
  private static final Pattern END = Pattern.compile(",\"hash\":\"([0-9a-f]{64})\"}\n");
  private static final int END_BYTES = end(NO_HASH).length();

  /** A file lock keeps other processes out, but not other threads. */
  private static final Object WRITER = new Object();

  private final Path home;
  private final EventCommand onEvent;
  private final InetSocketAddress syslog;
  private final Clock clock;
  private final ExecutorService events =
      new ThreadPoolExecutor(
          0, 1, 1, TimeUnit.SECONDS, new ArrayBlockingQueue<>(MAX_WAITING_EVENTS));
  private final Map<String, Long> notedMillis = new ConcurrentHashMap<>();
  private final Map<String, long[]> usedOfHour =
      new ConcurrentHashMap<>(); // by site: hour and bytes
  private long newest; // guarded by WRITER, as the next
  private long lost;

  /**
   * Writes nothing yet.
   *
   * @param onEvent or null
   * @param syslog {@code HOST:PORT} that gets each line by UDP too; or null
   */
  public Audit(Path home, EventCommand onEvent, String syslog, Clock clock) {
    this.home = home;
    this.onEvent = onEvent;
    this.clock = clock;
    Matcher parts = Pattern.compile("(?s)(.*?)(?::(\\d{1,5}))?").matcher(String.valueOf(syslog));
    int port = parts.matches() && parts.group(2) != null ? Integer.parseInt(parts.group(2)) : 514;
    this.syslog = syslog == null ? null : new InetSocketAddress(parts.group(1), port & 0xffff);
    if (syslog != null && (port < 1 || port > 0xffff || this.syslog.isUnresolved())) {
      throw UserErrorException.usage(
          "syslog is " + syslog + " but there is no such address: write HOST or HOST:PORT");
    }
  }

  /**
   * Who gives a command on this machine, as the system says. Linux keeps the login through sudo,
   * where a variable could be made up.
   */
  public static String user() {
    String user =
        "user " + ProcessHandle.current().info().user().orElse(System.getProperty("user.name"));
    return user
        + kernel("self/loginuid")
            .filter(uid -> !uid.equals("4294967295"))
            .map(uid -> " (login " + uid + ")")
            .orElse("");
  }

  private static Optional<String> kernel(String file) {
    try (Stream<String> lines = Files.lines(Path.of("/proc", file))) {
      return lines.findFirst();
    } catch (IOException | UncheckedIOException e) {
      return Optional.empty();
    }
  }

  /**
   * Writes a line before something is done, and forces it to disk.
   *
   * @param facts names and values in turn; a value that is null or empty is left out
   * @throws UserErrorException if it cannot: then the caller must not go on
   */
  public void require(String who, String did, Object... facts) {
    try {
      append(true, who, did, facts);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "the audit cannot be written, so nothing was done (%s): make room, or check its permissions"
              .formatted(OneLine.of(e)),
          e);
    }
  }

  /**
   * Writes a line of what has happened. If it cannot, the log says so, and the next line counts the
   * loss.
   */
  public void note(String who, String did, Object... facts) {
    synchronized (WRITER) {
      try {
        append(false, who, did, facts);
      } catch (IOException e) {
        if (lost++ == 0) {
          LOG.error(
              "the audit of {} cannot be written ({}): make room, or check its permissions",
              home,
              OneLine.of(e));
        }
      }
    }
  }

  /** Whether something that repeats is to be written now: once a minute. */
  public boolean isDue(String what) {
    if (notedMillis.size() >= MAX_REMEMBERED) {
      notedMillis.clear();
    }
    long now = clock.millis();
    notedMillis.computeIfPresent(
        what, (any, last) -> Math.abs(now - last) < REPEAT_MILLIS ? last : null);
    return notedMillis.putIfAbsent(what, now) == null;
  }

  /**
   * Whether a connection may still have lines in this hour: a peer must not fill the disk. The
   * audit says when it may not.
   */
  public boolean admits(String site, List<Object> facts) {
    long hour = TimeUnit.MILLISECONDS.toHours(clock.millis());
    long bytes =
        2L * END_BYTES
            + facts.stream()
                .mapToLong(fact -> Math.min(OneLine.MAX_CHARACTERS, fact.toString().length()))
                .sum();
    long[] used =
        usedOfHour.merge(
            site,
            new long[] {hour, bytes},
            (old, now) -> old[0] == hour ? new long[] {hour, old[1] + bytes} : now);
    if (used[1] > HOURLY_BYTES_OF_SITE && used[1] - bytes <= HOURLY_BYTES_OF_SITE) {
      note(
          "audit",
          "leaves-out",
          "site",
          site,
          "reason",
          "too many messages: until the full hour, only connections and what a site gives away are written down");
    }
    return used[1] <= HOURLY_BYTES_OF_SITE;
  }

  /** Runs {@code on-event}, later, and one at a time. */
  public void event(String event, String job, String message) {
    Consumer<String> failed =
        why -> {
          LOG.error("on-event failed, {}: {}", why, OneLine.of(message));
          note("on-event", "failed", "event", event, "job", job, "reason", why);
        };
    try {
      if (onEvent != null) {
        events.execute(() -> onEvent.run(event, job, OneLine.of(message)).ifPresent(failed));
      }
    } catch (RejectedExecutionException e) {
      failed.accept("too many events wait, or the process ends");
    }
  }

  /** Waits for the commands of the last events. */
  @Override
  public void close() {
    events.shutdown();
    try {
      var unused = events.awaitTermination(EventCommand.LONGEST_SECONDS + 1, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void append(boolean force, String who, String did, Object[] facts) throws IOException {
    if (home == null) {
      return;
    }
    synchronized (WRITER) {
      if (!Files.isDirectory(home.resolve("audit"))) {
        DurableFiles.createOwnerOnlyDirectories(home.resolve("audit"));
        DurableFiles.syncDirectory(home);
      }
      try (RandomAccessFile lock =
          new RandomAccessFile(home.resolve("audit/lock").toFile(), "rw")) {
        for (long waited = 0; lock.getChannel().tryLock() == null; waited++) {
          if (waited > LOCK_MILLIS || (lost > 0 && !force)) {
            throw new IOException("another process holds audit/lock");
          }
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        String at = clock.instant().truncatedTo(ChronoUnit.MILLIS).toString();
        ObjectNode line =
            JSON.createObjectNode().put("at", at).put("who", OneLine.of(who)).put("did", did);
        for (int i = 0; i < facts.length; i += 2) {
          if (facts[i + 1] instanceof Number number) {
            line.put((String) facts[i], number.longValue());
          } else if (facts[i + 1] != null && !facts[i + 1].toString().isEmpty()) {
            line.put((String) facts[i], OneLine.of(facts[i + 1].toString()));
          }
        }
        String text = JSON.writeValueAsString(lost == 0 ? line : line.put("lost-lines", lost));
        copy(at, write(text.substring(0, text.length() - 1), force));
        lost = 0;
      }
    }
  }

  private String write(String text, boolean force) throws IOException {
    newest = newest > 0 ? newest : numbers(home).reduce(1, Math::max);
    while (file(home, newest).length() >= FILE_BYTES) {
      newest++;
    }
    try (RandomAccessFile file = new RandomAccessFile(file(home, newest), "rw")) {
      long size = file.length();
      File before = file(home, size > 0 ? newest : newest - 1);
      String last =
          before.exists() ? text(before, Math.max(0, before.length() - END_BYTES), END_BYTES) : "";
      String line = text + end(hash(hashOf(last), text));
      try {
        file.seek(size);
        file.writeBytes(size == 0 || last.endsWith("\n") ? line : " (cut)\n" + line);
      } catch (IOException e) {
        file.setLength(size);
        throw e;
      }
      if (size == 0) {
        DurableFiles.syncDirectory(home.resolve("audit"));
      }
      if (force || file.length() >= FILE_BYTES) {
        file.getFD().sync();
      }
      return line;
    }
  }

  /** RFC 5424, with the facility "log audit". */
  private void copy(String at, String line) {
    if (syslog != null) {
      byte[] bytes =
          ("<110>1 "
                  + at
                  + " "
                  + kernel("sys/kernel/hostname").orElse("-")
                  + " tributary - - - "
                  + line.strip())
              .getBytes(StandardCharsets.US_ASCII);
      try (DatagramSocket socket = new DatagramSocket()) {
        socket.send(new DatagramPacket(bytes, bytes.length, syslog));
      } catch (IOException e) {
        if (isDue("syslog")) {
          LOG.warn("syslog {} gets no lines: {}", syslog, OneLine.of(e));
        }
      }
    }
  }

  private static String end(String hash) {
    return ",\"hash\":\"" + hash + "\"}\n";
  }

  private static String hash(String before, String text) {
    return Sha256.hex((before + text).getBytes(StandardCharsets.ISO_8859_1));
  }

  private static String hashOf(String line) {
    Matcher end = END.matcher(line.substring(Math.max(0, line.length() - END_BYTES)));
    return end.matches() ? end.group(1) : NO_HASH;
  }

  private static File file(Path home, long number) {
    return home.resolve(String.format(Locale.ROOT, "audit/%06d.jsonl", number)).toFile();
  }

  private static LongStream numbers(Path home) throws IOException {
    try (Stream<Path> files = Files.list(home.resolve("audit"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.matches("\\d{6}\\.jsonl"))
          .toList()
          .stream()
          .mapToLong(name -> Long.parseLong(name.substring(0, 6)));
    }
  }

  private static String text(File file, long offset, int most) throws IOException {
    try (RandomAccessFile in = new RandomAccessFile(file, "r")) {
      byte[] bytes = new byte[(int) Math.max(0, Math.min(most, in.length() - offset))];
      in.seek(offset);
      in.readFully(bytes);
      return new String(bytes, StandardCharsets.ISO_8859_1);
    }
  }

  /**
   * Some lines as they stand, each with its line break; a character is a byte.
   *
   * @param next where the next page begins; −1 after the last
   * @param whole false if lines were left out for this reader
   */
  public record Page(List<String> lines, long next, boolean whole) {}

  /** Reads the page at a place: 0, or the {@link Page#next} of another. */
  public static Page page(Path home, long place) {
    try {
      long number = place >>> Integer.SIZE;
      File file = file(home, number);
      String text = file.exists() ? text(file, place & Integer.MAX_VALUE, PAGE_BYTES) : "";
      long next;
      if (text.length() == PAGE_BYTES) {
        text = text.contains("\n") ? text.substring(0, text.lastIndexOf('\n') + 1) : text;
        next = place + text.length();
      } else {
        next =
            numbers(home)
                .filter(later -> later > number)
                .map(later -> later << Integer.SIZE)
                .min()
                .orElse(-1);
      }
      return new Page(
          Pattern.compile("[^\n]*\n|[^\n]+")
              .matcher(text)
              .results()
              .map(MatchResult::group)
              .toList(),
          next,
          true);
    } catch (IOException e) {
      throw UserErrorException.failed(
          "no audit can be read in %s (%s): its first start makes it, and only its user may read it"
              .formatted(home, OneLine.of(e)),
          e);
    }
  }

  /**
   * Hands over every whole line from a place on, and returns the place after the last. A line that
   * is being written is left for the next call.
   */
  public static long follow(Path home, long from, Consumer<String> reader) {
    long place = from;
    while (true) {
      Page page = page(home, place);
      for (String line : page.lines()) {
        if (line.endsWith("\n")) {
          reader.accept(line);
          place += line.length();
        }
      }
      if (page.next() < 0) {
        return place;
      }
      place = page.next();
    }
  }

  /** Follows the lines of an audit from its first. */
  public static final class Chain {
    private String head;

    /** Begins after the line with that hash; null for the very first. */
    public Chain(String after) {
      head = after == null ? NO_HASH : after;
    }

    /** Whether the next line is as it was written, and follows the one before. */
    public boolean holds(String line) {
      String before = head;
      head = hashOf(line);
      return head.equals(hash(before, line.substring(0, Math.max(0, line.length() - END_BYTES))));
    }

    /** The hash of the last line. */
    public String head() {
      return head;
    }
  }
}
