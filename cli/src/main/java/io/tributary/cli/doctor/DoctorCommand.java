package io.tributary.cli.doctor;

import static io.tributary.common.config.UserErrorException.failed;
import static io.tributary.common.config.UserErrorException.usage;
import static java.util.Objects.requireNonNull;

import io.tributary.cli.Output;
import io.tributary.cli.Verb;
import io.tributary.cli.Version;
import io.tributary.cli.certs.CertsListCommand;
import io.tributary.cli.progress.Activity;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.SiteConfig;
import io.tributary.client.config.ComputeChoices;
import io.tributary.client.data.DataSource;
import io.tributary.client.join.Link;
import io.tributary.client.process.EngineRules;
import io.tributary.client.process.EngineTrials;
import io.tributary.client.process.TorchTrainer;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.tls.Certificates;
import io.tributary.common.tls.TlsContexts;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.tls.TlsProvider;
import io.tributary.common.usage.Require;
import io.tributary.common.wire.ClientMessages;
import io.tributary.common.wire.Route;
import io.tributary.training.DeviceReport;
import io.tributary.training.GpuCard;
import io.tributary.training.ModelEngines;
import io.tributary.training.TrainingEngine;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.Precision;
import io.tributary.training.jobs.JobOutline;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tributary doctor}: what this machine runs Tributary on. */
@Command(
    name = "doctor",
    description = {
      "Check this machine, a connection, or whether a job fits.",
      "Without options: show Java, numerical backend, device, threads, memory, TLS, and which engine can use which GPU.",
      "With --connect, --config or --dir: check a connection and certificates instead.",
      "With --job: tell what a job with model.from needs, and whether it fits this machine."
    },
    footer = {
      "",
      "Examples:",
      "  tributary doctor --python venv/bin/python",
      "  tributary doctor --self-test --python venv/bin/python",
      "  tributary doctor --job job.yaml",
      "  tributary doctor --connect fed.example.org:7443",
      "  tributary doctor --config site-north/client.yaml",
      "  tributary doctor --dir pki"
    })
final class DoctorCommand extends Verb {
  private static final double MEBI = 1 << 20;

  @Mixin private Output output;

  @Option(
      names = "--connect",
      paramLabel = "HOST:PORT|URL",
      description = "Test the TLS handshake with a coordinator.")
  private String connect;

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      description = "With --connect: the root to verify it against.")
  private Path ca;

  @Option(
      names = "--https-ca",
      paramLabel = "FILE",
      description =
          "Behind an HTTPS ingress: your organisation's CA, as PEM. Default: the site's, or the system's.")
  private Path httpsCa;

  @Option(
      names = "--proxy",
      description =
          "http://[USER:PASSWORD@]HOST:PORT, or none. Default: the site's, or HTTPS_PROXY.")
  private String proxy;

  @Option(
      names = "--config",
      description =
          "A site's YAML file: check its certificate, its engine, its connection and its clock. A running client is not disturbed.")
  private Path config;

  @Option(
      names = "--dir",
      description = "The directory of `certs init`: show when its certificates expire.")
  private Path directory;

  @Option(
      names = "--python",
      paramLabel = "PROGRAM",
      description = "The Python whose PyTorch is asked. Default: python3, if there is a GPU.")
  private String python;

  @Option(
      names = "--self-test",
      description =
          "Load every native library, run a job over TLS on loopback, train with each engine on the CPU and on each GPU, and compare. With --config: with that site's PyTorch.")
  private boolean selfTest;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description =
          "With --self-test: also time wide layers on each GPU, and write the results to a new file, without paths, user or host names.")
  private Path reportFile;

  @Option(
      names = "--job",
      description =
          "A job's YAML file: estimate its memory from its model's config.json, without the weights. With --config: on that site's engine.")
  private Path job;

  private final EngineTrials trials;
  private final Supplier<DeviceReport> reader;
  private final Supplier<List<GpuCard>> cards;

  DoctorCommand() {
    this(DeviceReport::read, GpuCard::installed, EngineTrials.INSTALLED);
  }

  DoctorCommand(Supplier<DeviceReport> reader, Supplier<List<GpuCard>> cards, EngineTrials trials) {
    this.trials = trials;
    this.reader = reader;
    this.cards = cards;
  }

  @Override
  public Integer call() {
    if (reportFile != null) {
      if (!selfTest) {
        throw usage("--report goes with --self-test");
      }
      ReportFile.requireNew(reportFile);
    }
    if (job != null) {
      return examineJob();
    }
    Map<String, Object> facts = new LinkedHashMap<>();
    if ((ca != null && (connect == null || config != null))
        || ((proxy != null || httpsCa != null) && connect == null && config == null)) {
      throw usage(
          "--ca goes with --connect alone, --proxy with --connect or --config, as does --https-ca");
    }
    if (selfTest
        && (connect != null
            || directory != null
            || proxy != null
            || httpsCa != null
            || (config != null && python != null))) {
      throw usage(
          "--self-test goes with either --python or --config, and with no option of a link");
    }
    if (!selfTest && (connect != null || config != null || directory != null)) {
      if (python != null) {
        throw usage("--python does not go with --connect, --config or --dir");
      }
      List<String> warnings = new ArrayList<>();
      if (directory != null) {
        for (CertsListCommand.Row row : CertsListCommand.rows(directory)) {
          facts.putIfAbsent(row.name(), row.state() + ", ends at " + row.until());
          Optional.ofNullable(row.warning()).ifPresent(warnings::add);
        }
      }
      boolean good = (connect == null && config == null) || examineLink(facts, warnings);
      print(facts, warnings.stream().distinct().map(warning -> "WARNING: " + warning).toList());
      return good ? 0 : UserErrorException.Kind.FAILED.exitCode();
    }
    facts.put("tributary", Version.SOFTWARE);
    facts.put("java", Runtime.version() + " (" + System.getProperty("java.vendor") + ")");
    facts.put("system", System.getProperty("os.name") + " " + System.getProperty("os.arch"));
    facts.put("cores", Runtime.getRuntime().availableProcessors());
    facts.put("machine memory", memory(machineMemoryBytes()));
    facts.put("java heap", "at most " + memory(Runtime.getRuntime().maxMemory()));
    facts.put("tls", TlsProvider.describePreferred());
    if (TrainingEngine.missingLibrary().isEmpty()) {
      describeFineTuning(config == null ? null : SiteConfig.read(config), facts);
    }
    LiveLine.show(() -> Activity.waiting("waiting up to 20 s for nvidia-smi"));
    EngineReport engines = new EngineReport(trials, engine(), cards.get(), selfTest);
    if (reportFile != null) {
      engines.timeFineTuning();
    }
    int exitCode = 0;
    if (TrainingEngine.missingLibrary().isPresent()) {
      facts.put("backend", "none: " + TrainingEngine.missingLibrary().get());
    } else if (engines.dl4jFailed()) {
      // What has ended the trial's process would end this one.
      facts.put("backend", "none: DL4J does not work here, see below");
      exitCode = UserErrorException.Kind.FAILED.exitCode();
    } else {
      try {
        describe(reader.get(), facts);
      } catch (IllegalStateException e) {
        // The machine for which a doctor is called: say what is known, and what is wrong.
        facts.put("backend", "none: " + e.getMessage());
        exitCode = UserErrorException.Kind.FAILED.exitCode();
      }
    }
    facts.putAll(engines.facts());
    if (selfTest) {
      List<String> failures = new ArrayList<>(engines.failures());
      if (exitCode != 0 && failures.isEmpty()) {
        failures.add("backend");
      }
      InstallationTrials.run()
          .forEach((name, trial) -> {
            facts.put(name, trial.toString());
            if (!trial.passed()) {
              failures.add(name);
            }
          });
      facts.put(
          "self-test",
          failures.isEmpty()
              ? "passed" + (engines.hasCards() ? "" : ", on the CPU only: no GPU was tried")
              : "FAILED: " + String.join(", ", failures));
      exitCode = failures.isEmpty() ? 0 : UserErrorException.Kind.FAILED.exitCode();
    }
    List<String> advice = new ArrayList<>(engines.advice());
    if (reportFile != null) {
      ReportFile.write(reportFile, facts, engine().map(EngineRules::python));
      advice.add("The report is in " + reportFile + ". Nothing was sent.");
    }
    print(facts, advice);
    return exitCode;
  }

  private int examineJob() {
    if (selfTest || Stream.of(connect, ca, proxy, directory, python).anyMatch(Objects::nonNull)) {
      throw usage("--job goes only with --config; TRIBUTARY_PYTHON names the Python for it");
    }
    Optional<SiteConfig> site = Optional.ofNullable(config).map(SiteConfig::read);
    LiveLine.show(() -> Activity.working("reading the model's config.json"));
    JobOutline outline =
        JobOutline.read(job)
            .orElseThrow(() ->
                usage(
                    job
                        + " has no model.from, and only a pretrained model's memory is estimated: try the job with `tributary simulate`"));
    JobMemory report =
        site.map(own -> JobMemory.atSite(outline, own)).orElseGet(() -> JobMemory.of(outline));
    output.print(report, report::print);
    return report.exitCode();
  }

  private static void describeFineTuning(@Nullable SiteConfig site, Map<String, Object> facts) {
    BackendKind backend = JobMemory.backend(site);
    facts.put(
        "fine-tuning",
        "DL4J's back end %s, on the %s".formatted(backend, backend.onGpu() ? "GPU" : "CPU"));
    if (backend == BackendKind.CPU && TrainingEngine.missingLibrary().isEmpty()) {
      Precision precision =
          ComputeChoices.precision(site == null ? null : site.training().precision());
      facts.put("kernels", ModelEngines.describe(backend, precision));
    }
  }

  /** The PyTorch that the user has named, if any. */
  private Optional<EngineRules> engine() {
    if (config != null) {
      return Optional.of(SiteConfig.read(config).engine())
          .filter(rules -> rules.kind() != EngineRules.Kind.DL4J);
    }
    return python == null ? Optional.empty() : Optional.of(withPython());
  }

  private EngineRules withPython() {
    return Require.checked(
            () -> new EngineRules(EngineRules.Kind.PYTORCH, python, null, null, null, null, null))
        .resolvedAgainst(Path.of("").toAbsolutePath());
  }

  /** Returns whether all that could be checked holds. */
  private boolean examineLink(Map<String, Object> facts, List<String> warnings) {
    SiteConfig site = config == null ? null : SiteConfig.read(config);
    Route named = connect == null ? requireNonNull(site).coordinator().route() : Route.to(connect);
    boolean takesSitesCa = httpsCa == null && site != null && named.isIngress();
    Route route =
        named
            .trusting(takesSitesCa ? requireNonNull(site).coordinator().route().httpsCa() : httpsCa)
            .through(
                proxy == null && site != null ? site.coordinator().proxy() : proxy,
                System.getenv());
    facts.put("coordinator", route.toString());
    LiveLine.show(() -> Activity.asking(route));
    Link link;
    if (site == null) {
      link =
          Link.ask(
              route,
              ca == null
                  ? TlsContexts.forGuest(any -> true, TlsProvider.preferred(), false)
                  : TlsContexts.forGuest(TlsMaterial.loadRoot(ca), TlsProvider.preferred()),
              ClientMessages.certificate(false));
    } else {
      X509Certificate own = site.tls().load(Clock.systemUTC()).chain().get(0);
      facts.put(
          "site",
          "%s, until %s, renewed from %s on"
              .formatted(
                  Certificates.owner(own), Certificates.end(own), Certificates.renewal(own)));
      Certificates.warning(own, Instant.now()).ifPresent(warnings::add);
      if (site.data() == null && site.trainers().isEmpty() && site.datasets().isEmpty()) {
        warnings.add(
            config
                + " names no data, so only a Java program with its own trainer can start this site");
      }
      for (DataSource data :
          Stream.concat(
                  Stream.of(site.data()),
                  site.datasets().values().stream().map(SiteConfig.Dataset::data))
              .toList()) {
        if (data != null && !Files.isReadable(Path.of(data.path()))) {
          throw failed(
              "data path " + data.path() + " is missing or cannot be read: mend it in " + config);
        }
      }
      if (site.engine().kind() != EngineRules.Kind.PYTORCH) {
        describeFineTuning(site, facts);
      }
      if (site.engine().kind() != EngineRules.Kind.DL4J) {
        LiveLine.show(() -> Activity.working("trying the engine"));
        facts.put("engine", TorchTrainer.describe(site.engine()));
      }
      link = Link.of(route, site.tls());
    }
    if (link.tls() == null) {
      facts.put("verified", "no: " + link.problem());
      return false;
    }
    facts.put("protocol", link.tls().protocol());
    facts.put("cipher", link.tls().cipher());
    facts.put("group", link.tls().group());
    facts.put("certificate", Certificates.fingerprint(link.tls().chain().get(0)));
    facts.put("valid until", Certificates.end(link.tls().chain().get(0)).toString());
    facts.put("root", Certificates.fingerprint(link.tls().root()));
    facts.put(
        "verified",
        site == null && ca == null
            ? "only under the root that it sent itself: compare that with the invitation, or pass"
                + " --ca"
            : "yes");
    link.tls()
        .chain()
        .forEach(each -> Certificates.warning(each, Instant.now()).ifPresent(warnings::add));
    if (site != null) {
      facts.put("site accepted", link.failure() == null ? "yes" : "no: " + link.problem());
      if (link.failure() == null) {
        facts.put("clock", link.clock());
      }
    }
    return site == null || link.failure() == null;
  }

  private static void describe(DeviceReport device, Map<String, Object> facts) {
    facts.put("nd4j", device.nd4jVersion());
    facts.put("backend", device.backend());
    facts.put("device", device.device());
    facts.put(
        "blas",
        device.blasVendor() + ", " + threads(device.blasThreads()) + ", for ND4J's own operations");
    facts.put("loops", threads(device.openMpThreads()) + " here (TRIBUTARY_THREADS)");
    facts.put(
        "site's training",
        threads(device.cores()) + ", unless training.threads in its file says another number");
    facts.put(
        "off-heap arrays",
        memory(device.offHeapUsedBytes()) + " of " + limit(device.offHeapLimitBytes()));
    facts.put("resident limit", limit(device.physicalLimitBytes()));
  }

  private void print(Map<String, Object> facts, List<String> advice) {
    if (output.json()) {
      facts.put("advice", advice);
    }
    output.print(
        facts,
        out -> {
          facts.forEach((name, value) -> out.printf(Locale.ROOT, "%-17s %s%n", name, value));
          advice.forEach(out::println);
        });
  }

  private static long machineMemoryBytes() {
    return ManagementFactory.getOperatingSystemMXBean()
            instanceof com.sun.management.OperatingSystemMXBean system
        ? system.getTotalMemorySize()
        : 0;
  }

  private static String threads(int count) {
    return count + (count == 1 ? " thread" : " threads");
  }

  private static String limit(long bytes) {
    return bytes == 0 ? "no limit" : memory(bytes);
  }

  private static String memory(long bytes) {
    return String.format(Locale.ROOT, "%,.0f MiB", bytes / MEBI);
  }
}
