package io.tributary.client.agent;

import static io.tributary.client.agent.SiteTrainers.LOG;
import static io.tributary.common.config.UserErrorException.failed;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.TrainerRules;
import io.tributary.client.config.TrainingChoices;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.site.DataWatch;
import io.tributary.client.data.site.UnstatedPersons;
import io.tributary.client.data.tables.NumericTable;
import io.tributary.client.data.texts.DataReader;
import io.tributary.client.process.ProcessCommand;
import io.tributary.client.process.ProcessTrainer;
import io.tributary.client.process.TorchTrainer;
import io.tributary.client.train.LocalTrainer;
import io.tributary.client.train.NetworkTrainer;
import io.tributary.client.train.ProgramFile;
import io.tributary.client.train.TaskRefusedException;
import io.tributary.client.train.model.ModelTrainer;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.ComparisonJob;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.ExternalConfig;
import io.tributary.training.TrainingEngine;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** The trainers of one data set: it opens them, and knows which of them gets a job. */
final class DatasetTrainers {
  private final Map<String, LocalTrainer> byProgram = new ConcurrentHashMap<>();

  /** By program: makes a network's trainer anew, on its table as that is now. */
  private final Map<String, Network> networks = new HashMap<>();

  /** By program: a network's trainer for private jobs, whose table may have blank rows. */
  private final Map<String, LocalTrainer> privateNetworks = new ConcurrentHashMap<>();

  private boolean demandsPrivacy;
  private Optional<UserErrorException> damageAtStart = Optional.empty();
  private LocalTrainer texts; // null without data
  private LocalTrainer statistics;
  private DataSource source;
  private TorchTrainer onTorch;

  private interface Network {
    LocalTrainer read(boolean underPrivacy);
  }

  /** Takes trainers that are open: one for the family's models, and others by program digest. */
  DatasetTrainers(LocalTrainer textsOrNull, Map<String, LocalTrainer> byProgram) {
    this.texts = textsOrNull;
    this.byProgram.putAll(byProgram);
  }

  /** Reads and checks the data and programs in one data set's view of the site's file. */
  DatasetTrainers(SiteConfig config, String name, TrainingEngine engine, GatedStatistics gated) {
    if ((config.data() != null && !DataReader.holdsTable(config.data()))
        || config.trainers().stream()
            .anyMatch(rules -> rules.kind() != TrainerRules.Kind.PROCESS)) {
      TrainingEngine.missingLibrary()
          .ifPresent(why -> {
            throw failed(why);
          });
    }
    demandsPrivacy = config.budgets().demandsNoise(name);
    for (TrainerRules rules : config.trainers()) {
      ProgramFile program = ProgramFile.of(Path.of(rules.program()));
      if (rules.kind() != TrainerRules.Kind.PROCESS) {
        networks.put(
            program.digest(), underPrivacy -> trainer(rules, program, config, name, underPrivacy));
      }
      if (byProgram.put(program.digest(), trainer(rules, program, config, name, demandsPrivacy))
          != null) {
        throw new UserErrorException(
            UserErrorException.Kind.USAGE,
            "trainers names program %s twice, or a copy of it: a job could not tell them apart"
                .formatted(program.path()));
      }
    }
    if (config.data() == null && byProgram.isEmpty()) {
      throw new UserErrorException(
          UserErrorException.Kind.USAGE,
          "data is missing: the site's file must set data or trainers, unless a Java program gives its own trainer by AgentOptions.with");
    }
    source = config.data();
    statistics = gated.on(config);
    if (source != null) {
      DataWatch watch = DataWatch.openWithBlanks(source, config.tokenizerPath());
      damageAtStart = watch.first().damage();
      texts = new ModelTrainer(engine).on(watch).withLeastCell(config.policy().leastCell());
    }
  }

  private static LocalTrainer trainer(
      TrainerRules rules,
      ProgramFile program,
      SiteConfig config,
      String dataset,
      boolean underPrivacy) {
    if (rules.kind() != TrainerRules.Kind.PROCESS) {
      String person = config.data() == null ? null : config.data().person();
      NumericTable table =
          underPrivacy
              ? NumericTable.readWithBlanks(rules.data(), person)
              : NumericTable.read(rules.data(), person);
      UnstatedPersons.require(
          table
              .repeatedId()
              .filter(_ -> config.data() == null || config.data().independentRows() == null)
              .map(column -> UnstatedPersons.problem(rules.data().path(), column)));
      return new NetworkTrainer(
          program,
          rules.kind().network(),
          table,
          TrainingChoices.threadsOrAllCores(config.training()));
    }
    return new ProcessTrainer(
            program,
            ProcessCommand.of(
                rules.command(), Path.of(rules.directory()), rules.environment(), System.getenv()),
            rules.limits(),
            config
                .homePath()
                .resolve(SiteEngines.EXCHANGE)
                .resolve(program.digest() + (dataset.isEmpty() ? "" : "-" + dataset)),
            System::nanoTime)
        .deployed(Boolean.TRUE.equals(rules.publicSeed()));
  }

  /** Throws for damaged records, unless every job here is private and so reads them as blank. */
  void requireUndamaged() {
    if (!demandsPrivacy && damageAtStart.isPresent()) {
      throw damageAtStart.get();
    }
  }

  /** The trainer that reads the data; null if there is none. */
  LocalTrainer reader() {
    return texts;
  }

  Optional<DataSource> table() {
    return Optional.ofNullable(source).filter(DataReader::holdsTable);
  }

  /** Its refusals follow from the site's file and its engines alone. */
  LocalTrainer trainerFor(JobSpec job, SiteEngines engines) {
    if (job.asksStatistics()) {
      return statistics;
    }
    if (job.compare() != null && texts != null) {
      ComparisonJob.readings(job).forEach(engines::requireAble);
      return texts;
    }
    if (job.compare() != null || !(job.modelConfig() instanceof ExternalConfig external)) {
      if (texts == null) {
        throw new TaskRefusedException(
            "this site has no texts and no table: its own file names no data, so it takes jobs"
                + " with model.external alone");
      }
      engines.requireAble(job);
      return textsOn(engines.torch());
    }
    LocalTrainer trainer = byProgram.get(external.program());
    if (trainer == null) {
      throw new TaskRefusedException(
          ("model.external.program is %s but none of this site's %s trainers has that program: the"
                  + " site must name the file as a program under %strainers in its own file")
              .formatted(
                  external.program(),
                  byProgram.size(),
                  job.dataset() == null ? "" : "datasets." + job.dataset() + "."));
    }
    return isPrivate(job) ? privateNetworks.getOrDefault(external.program(), trainer) : trainer;
  }

  /** A data set may be opened before or after the site has chosen its engine. */
  private synchronized LocalTrainer textsOn(TorchTrainer torchOrNull) {
    if (onTorch == null && torchOrNull != null) {
      onTorch = torchOrNull.on((ModelTrainer) texts);
    }
    return onTorch == null ? texts : onTorch;
  }

  /** Reads the table of a job's network anew. Returns false if the job names no such network. */
  boolean reloadNetwork(JobSpec job) {
    ExternalConfig external = job.model().external();
    if (external == null || !networks.containsKey(external.program())) {
      return false;
    }
    try {
      (isPrivate(job) ? privateNetworks : byProgram)
          .put(external.program(), networks.get(external.program()).read(isPrivate(job)));
      return true;
    } catch (UserErrorException e) {
      LOG.warn("job={} {}", job.name(), e.getMessage());
      throw new TaskRefusedException("this site's table cannot be read now: its log says why", e);
    }
  }

  private boolean isPrivate(JobSpec job) {
    return demandsPrivacy || job.protectsRecords();
  }

  void close() {
    byProgram.values().forEach(LocalTrainer::close);
    if (texts != null) {
      texts.close();
    }
  }
}
