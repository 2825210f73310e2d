package io.tributary.client.storage;

import io.tributary.client.config.SiteDatasets;
import io.tributary.client.consent.PolicyChecks;
import io.tributary.client.home.BaseCache;
import io.tributary.client.home.LocalState;
import io.tributary.client.home.ModelCache;
import io.tributary.client.home.SiteHome;
import io.tributary.client.log.SiteLog;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.common.config.BoundedFile;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.history.HistoryFile;
import io.tributary.common.history.ModelHistory;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.ModelConfig;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.ModelDirectory;
import io.tributary.common.model.TableConfig;
import io.tributary.common.receipts.LogEntry;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.FinishedModel;
import io.tributary.common.wire.v1.LogEntries;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the finished model of every completed job in which this site took part into its home, as a
 * model directory {@code finished/RUN}.
 *
 * <pre>
 * Farewell ───────────────────► wanted ─► (log entry is here) ─┬─► from the cache ─┬─► checked ─► kept
 * "completed", on connecting ─► ModelRequest ─┘                └─► piece by piece ─┘
 * </pre>
 *
 * <p>Job and weights must have the digests that the signed log names. The description is written
 * last: a directory without one is made anew on the next connection. Confined to the agent's
 * thread.
 */
public final class FinishedModels {
  private static final Logger LOG = LoggerFactory.getLogger(FinishedModels.class);

  /** Most models that are on their way at once. */
  private static final int MAX_WANTED = 16;

  /** A model on its way. */
  private static final class Wanted {
    private FinishedModel model; // null until the coordinator has named it
    private JobSpec job;
    private String digest; // null until the log's entry is here
    private long bytes;
  }

  private final SiteHome home;
  private final SiteLog log;
  private final SiteDatasets datasets;
  private final LocalTrainer trainer;
  private final Function<String, LocalState> states; // by run
  private final OwnScores scores;
  private final Map<String, Wanted> wanted = new LinkedHashMap<>();
  private volatile Consumer<Path> audience = directory -> {};

  FinishedModels(
      SiteHome home,
      SiteLog log,
      SiteDatasets datasets,
      LocalTrainer trainer,
      Function<String, LocalState> states,
      OwnScores scores) {
    this.states = states;
    this.scores = scores;
    this.home = home;
    this.log = log;
    this.datasets = datasets;
    this.trainer = trainer;
  }

  /** Names who is given the directory of each model that has come. */
  public void whenKept(Consumer<Path> other) {
    audience = other;
  }

  /** Whether a model is on its way. */
  public boolean isOwed() {
    return !wanted.isEmpty();
  }

  /** A connection has opened: what was asked on another one is not answered any more. */
  public void connected() {
    wanted.clear();
  }

  private ModelDirectory directory(String run) {
    return new ModelDirectory(home.finished().resolve(run));
  }

  private boolean lacks(String run) {
    return TaskId.isRunId(run)
        && !wanted.containsKey(run)
        && wanted.size() < MAX_WANTED
        && !Files.exists(directory(run).path().resolve(ModelDirectory.DESCRIPTION_FILE));
  }

  private boolean hasTrained(String run) {
    return Files.exists(home.receipts().resolve(run));
  }

  /** A job has just been completed. */
  public void completed(FinishedModel model, Consumer<Envelope> send) {
    if (lacks(model.getRunId())) {
      wanted.put(model.getRunId(), new Wanted());
      received(model, send);
    }
  }

  /** Entries have been added to a job's log. */
  public void logged(LogEntries entries, Consumer<Envelope> send) {
    String run = entries.getRunId();
    Wanted known = wanted.get(run);
    if (entries.getCompleted() && lacks(run) && hasTrained(run)) {
      wanted.put(run, new Wanted());
      send.accept(ClientMessages.modelRequest(run, 0));
    } else if (known != null && known.model != null && known.digest == null) {
      received(known.model, send);
    }
  }

  /** The coordinator names a model, or sends a piece of it. */
  public void received(FinishedModel message, Consumer<Envelope> send) {
    String run = message.getRunId();
    Wanted known = wanted.get(run);
    try {
      if (known != null
          && message.getOffset() == known.bytes
          && advance(run, known, message, send)) {
        wanted.remove(run);
      }
    } catch (IOException | UserErrorException | TaskRefusedException e) {
      wanted.remove(run);
      LOG.error(
          "run={} the finished model is not kept: {}. It is asked for again on the next connection",
          run,
          OneLine.of(e));
    }
  }

  /** A history that is missing or unreadable must not cost the site its model. */
  private static ModelHistory history(Wanted known, int round) {
    try {
      if (!known.model.getHistoryJson().isEmpty()) {
        return HistoryFile.parse(
                known.model.getHistoryJson().toByteArray(), "the coordinator's message")
            .history();
      }
    } catch (UserErrorException e) {
      LOG.warn("run={} the model's history is not kept: {}", known.model.getRunId(), OneLine.of(e));
    }
    return ModelHistory.statedBy(known.job, round);
  }

  /** Does what can be done now, and says whether that was all. */
  private boolean advance(String run, Wanted known, FinishedModel message, Consumer<Envelope> send)
      throws IOException {
    ModelDirectory directory = directory(run);
    Path unsealed = directory.unsealedFile("new");
    if (known.digest == null) {
      known.model = message;
      if (log.hasForked(run)) {
        throw new IOException("the coordinator has signed two histories");
      }
      if (message.getRound() >= log.next(run)) {
        return false;
      }
      LogEntry entry = log.entry(run, message.getRound());
      byte[] jobJson = message.getJobJson().toByteArray();
      if (!entry.jobDigest().equals(Digest.sha256(jobJson))) {
        throw new IOException("its job is not the one that the signed log names");
      }
      known.job = JobSpec.fromJson(jobJson);
      known.digest = entry.resultDigest().hex();
      Optional<Path> cached =
          ModelCache.find(home.models(), known.digest, PolicyChecks.modelBytes(known.job));
      if (known.job.hasNoModel()
          || datasets.lackFor(known.job).isPresent()
          || PolicyChecks.objectionToModel(datasets.policyFor(known.job), known.job).isPresent()
          || (cached.isEmpty() && !hasTrained(run))) {
        return true; // this site had no part in it
      }
      DurableFiles.createOwnerOnlyDirectories(home.finished());
      SiteHome.requireRoom(home.finished(), "models", "*");
      DurableFiles.createOwnerOnlyDirectories(directory.path());
      directory.keepOnly(Set.of());
      try (FileChannel out =
          FileChannel.open(unsealed, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        if (cached.isPresent()) {
          Files.copy(cached.get(), Channels.newOutputStream(out));
          known.bytes =
              out.truncate(PolicyChecks.modelBytes(known.job))
                  .size(); // an algorithm's vector may follow
        }
      }
    } else if (message.getPiece().isEmpty()) {
      throw new IOException("the coordinator cannot read it");
    }
    long total = PolicyChecks.modelBytes(known.job);
    if (known.bytes < total) {
      try (FileChannel file = FileChannel.open(unsealed, StandardOpenOption.WRITE)) {
        message.getPiece().writeTo(Channels.newOutputStream(file.position(known.bytes)));
      }
      known.bytes += message.getPiece().size();
    }
    if (known.bytes < total) {
      send.accept(ClientMessages.modelRequest(run, known.bytes));
      return false;
    }
    if (!directory.seal(unsealed, total / Float.BYTES).equals(known.digest)) {
      directory.keepOnly(Set.of());
      throw new IOException("its weights are not those that the signed log names");
    }
    DurableFiles.writeOwnerOnly(
        directory.path().resolve(ModelDirectory.JOB_FILE), known.model.getJobJson().toByteArray());
    trainer.equip(known.job, directory.path());
    BaseModel base = known.job.model().base();
    if (base != null) {
      BaseFiles.place(
          new BaseCache(home.bases()).has(base) ? base.in(home.bases()) : BaseFiles.locate(base),
          directory.path());
    }
    Path scaling = home.scaling(run);
    ModelConfig config =
        Files.exists(scaling)
            ? ConfigReader.readJson(
                BoundedFile.read(scaling, ConfigReader.MAX_CONFIG_BYTES),
                TableConfig.class,
                scaling.toString())
            : known.job.modelConfig();
    int round = known.model.hasJobRound() ? known.model.getJobRound() : known.model.getRound();
    ModelDescription description =
        ModelDescription.of(known.job.name(), round, known.digest, config);
    Optional<float[]> own =
        known.job.hasOwnModels()
            ? states.apply(run).ownModel(round, known.job, directory.weights(description))
            : Optional.empty();
    if (own.isPresent()) {
      ModelDirectory.write(unsealed, own.get());
      description =
          ModelDescription.of(
              known.job.name(), round, directory.seal(unsealed, own.get().length), config);
    }
    if (ModelHistory.isKeptFor(known.job)) {
      new HistoryFile(description.digest(), history(known, round)).writeInto(directory.path());
    }
    scores.writeBeside(directory.path(), run, description.digest());
    directory.describe(description.naming(known.job.data().classes()));
    scores.forget(run);
    LOG.info(
        "run={} the finished model is kept: that of round {}, {}",
        run,
        round,
        own.isPresent() ? "with this site's own values" : "as the signed log has it");
    if (known.job.keepsStateAtSites()
        && !known.job.hasOwnModels()) { // else it is needed if the model is fetched again
      states.apply(run).delete();
    }
    audience.accept(directory.path());
    return true;
  }
}
