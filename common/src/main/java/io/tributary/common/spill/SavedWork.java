package io.tributary.common.spill;

import io.tributary.common.config.OneLine;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.store.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a site has computed for one run, so that a restart does not repeat it. A random key encrypts
 * the files. That key is stored encrypted by a digest of the site's data, so only whoever has all
 * the data can read them. Safe on any thread.
 */
public final class SavedWork {
  private static final Logger LOG = LoggerFactory.getLogger(SavedWork.class);
  private static final String KEY_FILE = "key-1"; // the number is the directory's format
  private static final BlockStore.Key KEY = new BlockStore.Key(0, 0);

  private final Map<String, BlockStore> stores = new HashMap<>();
  private volatile @Nullable Path directory;
  private byte[] key = {};
  private String unlockedBy = "";
  private boolean warned;

  /** Nothing is saved before this, since a job may be examined before it has a run. */
  public void keepIn(Path run) {
    directory = run;
  }

  public boolean isKept() {
    return directory != null;
  }

  /** Opens a store, and deletes the others of its kind. */
  synchronized Optional<BlockStore> store(String kind, String identity, String data) {
    String name = kind + "-" + hash(identity);
    return ifUsable(
        data,
        run -> {
          if (!stores.containsKey(name)) {
            discard(other -> other.startsWith(kind) && !other.equals(name));
            stores.put(name, open(run, name, key));
          }
          return stores.get(name);
        });
  }

  boolean has(String name) {
    Path run = directory;
    return run != null && Files.exists(run.resolve(name));
  }

  /** Opens a file that {@link #replace} wrote. The caller closes it. */
  synchronized Optional<BlockStore> read(String name, String data) {
    return ifUsable(data, run -> open(run, name, key));
  }

  /** Writes a file whole and durably, or leaves the earlier one. */
  synchronized void replace(String name, String data, Consumer<BlockStore> content) {
    var unusedWhole = ifUsable(data, run -> write(run, name, key, content));
  }

  private static boolean write(Path run, String name, byte[] secret, Consumer<BlockStore> content)
      throws IOException {
    Path next = run.resolve("next");
    Files.deleteIfExists(next);
    boolean whole;
    try (BlockStore store = open(run, "next", secret)) {
      content.accept(store);
      whole = store.force();
    }
    if (whole) {
      DurableFiles.publish(next, run.resolve(name));
    }
    Files.deleteIfExists(next);
    return whole;
  }

  private static BlockStore open(Path run, String name, byte[] secret) throws IOException {
    BlockStore store = new BlockStore(run, () -> CipherFile.open(run.resolve(name), secret));
    if (Files.exists(run.resolve(name))) {
      store.load();
    }
    return store;
  }

  private interface Use<T> {
    @Nullable T in(Path run) throws IOException;
  }

  private <T> Optional<T> ifUsable(String data, Use<T> use) {
    Path run = directory;
    if (run == null) {
      return Optional.empty();
    }
    try {
      unlock(run, data);
      return Optional.ofNullable(use.in(run));
    } catch (IOException e) {
      if (!warned) {
        LOG.warn(
            "{} cannot be used ({}), so a restart would repeat the work: make room, and check its permissions",
            run,
            OneLine.of(e));
      }
      warned = true;
      return Optional.empty();
    }
  }

  /** The key outlasts a change of the data only while the process knows it. */
  private void unlock(Path run, String data) throws IOException {
    if (data.equals(unlockedBy)) {
      return;
    }
    byte[] secret = data.getBytes(StandardCharsets.UTF_8);
    DurableFiles.createOwnerOnlyDirectories(run);
    if (key.length == 0) {
      try (BlockStore stored = open(run, KEY_FILE, secret)) {
        key = stored.get(KEY).map(ByteBuffer::array).orElse(key);
      }
    }
    if (key.length == 0) {
      discard(any -> true);
      key = CipherFile.random(32);
    }
    boolean unusedWhole = write(run, KEY_FILE, secret, store -> store.put(KEY, key));
    unlockedBy = data;
  }

  /** Deletes the files with such names, durably. */
  synchronized void discard(Predicate<String> names) throws IOException {
    for (String name : stores.keySet().stream().filter(names).toList()) {
      Objects.requireNonNull(stores.remove(name)).close();
    }
    Path run = directory;
    if (run == null || Files.notExists(run)) {
      return;
    }
    try (Stream<Path> files = Files.list(run)) {
      for (Path file :
          files.filter(each -> names.test(String.valueOf(each.getFileName()))).toList()) {
        Files.delete(file);
        DurableFiles.syncDirectory(run);
      }
    }
  }

  /** Closes the files. Work that still runs saves nothing any more. */
  public synchronized void close() {
    directory = null;
    stores.values().forEach(BlockStore::close);
    stores.clear();
  }

  static String hash(String identity) {
    return Sha256.hex(identity.getBytes(StandardCharsets.UTF_8)).substring(0, 24);
  }
}
