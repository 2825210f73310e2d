package io.tributary.training.hub;

import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * The Hugging Face hub, read with the variables and the cache of {@code huggingface_hub}. Threads
 * and processes may fetch at the same time. See docs/reference/pretrained.md.
 */
public final class Hub {
  private static final String NAME_PART = "\\w([\\w.-]{0,94}\\w)?";
  private static final Pattern NAME = Pattern.compile("(" + NAME_PART + "/)?" + NAME_PART);
  private static final Pattern REVISION =
      Pattern.compile("\\w[\\w.+@-]{0,199}(/\\w[\\w.+@-]{0,199}){0,9}");
  private static final Duration USUAL_PATIENCE = Duration.ofMinutes(5);

  /** Hears how a fetch goes, in the thread that fetches. */
  @FunctionalInterface
  public interface Progress {
    /** Called often while a file comes, and never for a cached one. */
    void at(String file, long doneBytes, long totalBytes);

    /** Called before a wait for a hub that throttles or has failed. */
    default void waiting(Duration time) {}
  }

  private final HubSettings settings;
  private final Web web;
  private final Duration patience;
  private final Backoff.Sleeper sleeper;

  private Hub(HubSettings settings, Web web, Duration patience, Backoff.Sleeper sleeper) {
    this.settings = settings;
    this.web = web;
    this.patience = patience;
    this.sleeper = sleeper;
  }

  /** The hub that this process's environment describes. */
  public static Hub fromEnvironment() {
    return of(System.getenv());
  }

  /** The hub that these variables describe. */
  public static Hub of(Map<String, String> environment) {
    return of(environment, time -> Thread.sleep(time.toMillis()));
  }

  static Hub of(Map<String, String> environment, Backoff.Sleeper sleeper) {
    return new Hub(new HubSettings(environment), new Web(environment), USUAL_PATIENCE, sleeper);
  }

  /** The same hub, with another bound than five minutes on all waits between a fetch's requests. */
  public Hub waitingAtMost(Duration time) {
    return new Hub(settings, web, time, sleeper);
  }

  /**
   * Whether a text has the form {@code OWNER/MODEL} or {@code MODEL}, as a relative path may too.
   */
  public static boolean isName(String text) {
    return text != null
        && NAME.matcher(text).matches()
        && !text.contains("--")
        && !text.contains("..");
  }

  /**
   * Brings a model's configuration, tokenizer files and weights into the cache.
   *
   * @param revision a branch, tag or commit; null for {@code main}
   * @throws UserErrorException with the name, the cause and what to do
   */
  public Snapshot fetch(String name, String revision, Progress progress) {
    return fetch(name, revision, progress, directory -> {});
  }

  /**
   * The same, with a look at the model before its weights are fetched.
   *
   * @param beforeWeights gets the snapshot's directory once, also of a cached model; what it throws
   *     ends the fetch
   */
  public Snapshot fetch(
      String name, String revision, Progress progress, Consumer<Path> beforeWeights) {
    return explaining(name, revision, wanted -> resolve(name, wanted, progress, beforeWeights));
  }

  /**
   * Brings only a model's {@code config.json} into the cache, and returns its directory. The hub is
   * not asked about a model that is cached whole.
   */
  public Path fetchConfig(String name, String revision) {
    return explaining(
        name,
        revision,
        wanted -> {
          ModelCache cache = new ModelCache(settings.cache(), name);
          Optional<Path> cached = cache.commit(wanted).map(cache::snapshot);
          if (cached.isPresent() && ModelFiles.usable(cached.get())) {
            return cached.get();
          } else if (settings.offline()) {
            return cached
                .filter(snapshot -> Files.isRegularFile(snapshot.resolve(ModelFiles.CONFIG)))
                .orElseThrow(() -> notCached(wanted));
          }
          Progress silent = (file, done, total) -> {};
          Backoff backoff = new Backoff(patience, sleeper, silent);
          Repository repository = new Repository(name, settings, web, backoff);
          return cache.snapshot(
              new SnapshotFetch(repository, cache, backoff, silent).outline(wanted));
        });
  }

  /** Brings further small files of a commit into the cache, and returns its directory. */
  public Path fetchFiles(String name, String commit, List<String> files) {
    return explaining(
        name,
        commit,
        wanted -> {
          ModelCache cache = new ModelCache(settings.cache(), name);
          if (!settings.offline()) {
            Progress silent = (file, done, total) -> {};
            Backoff backoff = new Backoff(patience, sleeper, silent);
            SnapshotFetch fetch =
                new SnapshotFetch(
                    new Repository(name, settings, web, backoff), cache, backoff, silent);
            for (String file : files) {
              fetch.obtain(wanted, file);
            }
          }
          return cache.snapshot(wanted);
        });
  }

  private interface Request<T> {
    T of(String revision) throws IOException, HubException;
  }

  /** Checks a name and a revision, and turns what fails into an error for the user. */
  private <T> T explaining(String name, String revision, Request<T> request) {
    if (!isName(name)) {
      throw UserErrorException.usage(
          "the model's name is '%s' but must have the form OWNER/MODEL"
              .formatted(OneLine.of(String.valueOf(name))));
    }
    if (revision != null && !REVISION.matcher(revision).matches()) {
      throw UserErrorException.usage(
          "the revision of %s is '%s' but must be a branch, tag or commit"
              .formatted(name, OneLine.of(revision)));
    }
    String failed = "the model " + name + " cannot be fetched: ";
    try {
      return request.of(revision == null ? "main" : revision);
    } catch (HubException e) {
      String hint = ". If you meant a directory, none has that name here";
      throw UserErrorException.failed(failed + e.getMessage() + hint, e);
    } catch (IOException e) {
      throw UserErrorException.failed(
          failed
              + "the cache %s cannot take it (%s). Make room, or set HF_HUB_CACHE to another directory"
                  .formatted(settings.cache(), OneLine.of(e)),
          e);
    }
  }

  private Snapshot resolve(
      String name, String revision, Progress progress, Consumer<Path> beforeWeights)
      throws IOException, HubException {
    ModelCache cache = new ModelCache(settings.cache(), name);
    String commit = cache.commit(revision).orElse(null);
    boolean cached = commit != null && ModelFiles.usable(cache.snapshot(commit));
    if (!cached && settings.offline()) {
      throw notCached(revision);
    }
    // Nobody should wait out a throttle for a model that is here.
    Backoff backoff = new Backoff(cached ? Duration.ZERO : patience, sleeper, progress);
    SnapshotFetch fetch =
        new SnapshotFetch(new Repository(name, settings, web, backoff), cache, backoff, progress);
    boolean settled = cached && revision.equals(commit) && knowsEveryFile(cache, commit);
    boolean online = !settings.offline();
    if (!settled && online) {
      try {
        commit = fetch.smallFiles(revision);
      } catch (HubException e) {
        if (!cached || e.kind() != HubException.Kind.UNAVAILABLE) {
          throw e;
        }
        online = false;
      }
    }
    beforeWeights.accept(cache.snapshot(commit));
    if (cached) {
      backoff.allow(patience); // the revision may have moved to weights that are not here
    }
    fetch.weights(commit, online);
    cache.remember(revision, commit);
    return new Snapshot(name, commit, cache.snapshot(commit));
  }

  private HubException notCached(String revision) {
    return HubException.unavailable(
        ("HF_HUB_OFFLINE is set, and %s does not hold its revision %s."
                + " Unset HF_HUB_OFFLINE, or copy the model there")
            .formatted(settings.cache(), revision));
  }

  private static boolean knowsEveryFile(ModelCache cache, String commit) {
    return ModelFiles.optional(cache.snapshot(commit)).stream()
        .allMatch(file -> cache.has(commit, file) || cache.knownAbsent(commit, file));
  }
}
