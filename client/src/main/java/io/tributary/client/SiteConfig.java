package io.tributary.client;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.tributary.client.config.Budgets;
import io.tributary.client.config.DatasetChecks;
import io.tributary.client.config.DatasetNames;
import io.tributary.client.config.DatasetReader;
import io.tributary.client.config.ReconnectBounds;
import io.tributary.client.config.SiteBudget;
import io.tributary.client.config.SiteDatasets;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.config.TrainerRules;
import io.tributary.client.config.TrustedSites;
import io.tributary.client.consent.ApprovalFiles;
import io.tributary.client.consent.Approvals;
import io.tributary.client.data.DataSource;
import io.tributary.client.privacy.SpendAccount;
import io.tributary.client.process.EngineRules;
import io.tributary.common.access.SignOnChecks;
import io.tributary.common.audit.Audit;
import io.tributary.common.audit.EventCommand;
import io.tributary.common.config.Checks;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.HttpsConfig;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.ReadAs;
import io.tributary.common.config.SignOnConfig;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.Requirement;
import io.tributary.common.store.HomeLock;
import io.tributary.common.system.HostLibraries;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.tls.CertificateRole;
import io.tributary.common.tls.TlsMaterial;
import io.tributary.common.wire.Route;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The configuration of a site agent, read whole and checked whole before anything starts.
 *
 * <pre>{@code
 * coordinator: {host: federation.example.org, port: 7443}
 * tls: {certificate: site.pem, key: site.key, ca: ca.pem}
 * home: state          # this process's own directory
 * data: texts          # a directory of UTF-8 text files, or what docs/reference/data.md says
 * tokenizer: tokenizer.json                # optional: for jobs that are not byte-level
 * policy: {require: secure-aggregation}    # default: differential-privacy
 * training: {threads: 2, steps: 50}        # optional; steps if the job leaves them to its sites
 * engine: pytorch                          # optional: docs/how-to/gpu.md
 * reconnect: {first-millis: 500, longest-millis: 30000}                 # optional
 * trainers: [{program: net.json, kind: multi-layer-network, data: {path: numbers.csv}}]  # optional
 * }</pre>
 *
 * <p>Paths are relative to the directory of the file. The site's name is not here: it is what the
 * certificate says.
 *
 * @param coordinator where to connect
 * @param tls this site's certificate and key, and the root it trusts
 * @param home state directory of this process alone
 * @param data where the site's texts are, and in what shape; null if its trainers bring their own
 *     data
 * @param policy what a coordinator may ask of this site
 * @param reconnect how the site waits between attempts to connect
 * @param training what the site chooses of its own training
 * @param tokenizer a Hugging Face {@code tokenizer.json} on this site's disk; null for bytes alone
 * @param trainers of networks that are not of the family
 * @param privacy the budget of this site's records; null for the default of its requirement
 * @param admin where the site's page and metrics are; null for a free port
 * @param onEvent runs when a job waits for a person, ends or fails; or null
 * @param syslog host and port that get the audit's lines too; or null
 * @param engine what computes models of texts and pictures; default DL4J
 * @param datasets further data sets, by the names under which jobs ask for them
 */
@ReadAs(SiteConfig.InheritedPolicies.class)
public record SiteConfig(
    Coordinator coordinator,
    Tls tls,
    String home,
    DataSource data,
    SitePolicy policy,
    ReconnectBounds reconnect,
    SiteTraining training,
    String tokenizer,
    List<TrainerRules> trainers,
    SiteBudget privacy,
    Admin admin,
    EventCommand onEvent,
    String syslog,
    EngineRules engine,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, Dataset> datasets) {

  private static final int MAX_TRAINERS = 64;

  /**
   * One of a site's named data sets. In a file it is a path alone, or the keys of {@code data}
   * beside the others here.
   *
   * @param data null if only its trainers read it
   * @param policy the whole policy for this data set, or null for the site's. A file states only
   *     the keys that differ
   * @param privacy a budget of its own, if its persons are in no other data set; null for the
   *     site's
   * @param trainers of networks that learn from this data set
   */
  @JsonDeserialize(using = Dataset.Reader.class)
  public record Dataset(
      @JsonUnwrapped DataSource data,
      SitePolicy policy,
      SiteBudget privacy,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<TrainerRules> trainers) {
    static final class Reader extends DatasetReader<Dataset> {
      Reader() {
        super(Dataset.class);
      }
    }

    public Dataset {
      trainers = trainers == null ? List.of() : List.copyOf(trainers);
      Checks.range("the number of trainers", trainers.size(), 0, MAX_TRAINERS);
      if (data == null && trainers.isEmpty()) {
        throw new IllegalArgumentException("data.path is missing: name a file or a directory");
      }
    }

    /** A budget of its own means differential privacy, whatever the rest of the site requires. */
    private Dataset within(SitePolicy site) {
      Requirement unstated = privacy == null ? site.require() : Requirement.DIFFERENTIAL_PRIVACY;
      if (policy != null) {
        return new Dataset(data, policy.orRequiring(unstated), privacy, trainers);
      }
      return privacy == null
          ? this
          : new Dataset(data, Kinds.with(site, "require", unstated), privacy, trainers);
    }

    private Dataset resolvedAgainst(Path directory) {
      return new Dataset(
          data == null ? null : data.resolvedAgainst(directory),
          policy == null ? null : resolve(directory, policy),
          privacy,
          trainers.stream().map(trainer -> trainer.resolvedAgainst(directory)).toList());
    }
  }

  /**
   * Gives a data set's policy every key that the site's policy states and it does not. Only stated
   * keys are merged, because some defaults depend on other keys.
   */
  record InheritedPolicies() implements ReadAs.Reading {
    @Override
    public Object meant(Object read, JsonNode stated) {
      SiteConfig site = (SiteConfig) read;
      Map<String, Dataset> datasets = new TreeMap<>(site.datasets());
      datasets.replaceAll((name, dataset) -> {
        if (dataset.policy() == null) {
          return dataset;
        }
        Map<String, Object> keys = statedKeys(site.policy(), stated);
        keys.remove("require"); // the constructor hands it down
        keys.putAll(statedKeys(dataset.policy(), stated.path("datasets").path(name)));
        return Kinds.with(dataset, "policy", Kinds.create(SitePolicy.class, keys));
      });
      return Kinds.with(site, "datasets", datasets);
    }

    private static Map<String, Object> statedKeys(SitePolicy policy, JsonNode owner) {
      Map<String, Object> keys = Kinds.parameters(policy);
      keys.keySet()
          .removeIf(key ->
              !owner.path("policy").hasNonNull(key)
                  || "".equals(owner.path("policy").path(key).textValue()));
      return keys;
    }
  }

  /**
   * Where the coordinator listens.
   *
   * @param host name or address; must stand in the coordinator's certificate
   * @param port 1 to 65535
   * @param proxy {@code http://[USER:PASSWORD@]HOST:PORT}, or {@code none}; default: {@code
   *     HTTPS_PROXY}
   * @param url of an HTTPS ingress, in place of host and port; or null
   * @param httpsCa PEM file with the authority of that ingress; null for the system's
   */
  public record Coordinator(String host, Integer port, String proxy, String url, String httpsCa) {
    private static final int MAX_HOST_CHARACTERS = 253;
    private static final int MAX_PORT = 65_535;

    /** Checks that it names either a host and a port, or a URL. */
    public Coordinator {
      if (url == null) {
        required("coordinator.host", host);
        if (host.length() > MAX_HOST_CHARACTERS
            || host.chars().anyMatch(c -> c <= ' ' || c == '/')) {
          throw new IllegalArgumentException(
              "coordinator.host is %s but must be a host name or an address, without scheme or port. An ingress goes into coordinator.url"
                  .formatted(host));
        }
        required("coordinator.port", port);
        Checks.range("coordinator.port", port, 1, MAX_PORT);
        if (httpsCa != null) {
          throw new IllegalArgumentException(
              "coordinator.https-ca is set without coordinator.url: leave it out");
        }
      } else if (host != null || port != null) {
        throw new IllegalArgumentException(
            "coordinator.url takes the place of coordinator.host and coordinator.port: leave those out");
      }
      if (httpsCa != null && (httpsCa.isBlank() || httpsCa.contains("\0"))) {
        throw new IllegalArgumentException(
            "coordinator.https-ca is no path: name a PEM file, or leave it out");
      }
      var unusedChecked = destination(host, port, url).through(proxy, Map.of());
    }

    /** The coordinator's own port. */
    public Coordinator(String host, Integer port, String proxy) {
      this(host, port, proxy, null, null);
    }

    private static Route destination(String host, Integer port, String url) {
      return url == null ? new Route(host, port, null) : Route.toIngress("coordinator.url", url);
    }

    /** The way there from this process. */
    public Route route() {
      return destination(host, port, url)
          .trusting(httpsCa == null ? null : Path.of(httpsCa))
          .through(proxy, System.getenv());
    }

    /** The same as it may be printed. */
    public Coordinator withoutPassword() {
      return new Coordinator(
          host, port, proxy == null ? null : Route.withoutPassword(proxy), url, httpsCa);
    }

    private Coordinator resolvedAgainst(Path directory) {
      return httpsCa == null
          ? this
          : new Coordinator(host, port, proxy, url, resolve(directory, httpsCa));
    }
  }

  /**
   * The PEM files of this site.
   *
   * @param certificate issued for this site by the federation's root
   * @param key its private key
   * @param ca the federation's root
   * @param requirePostQuantum whether a coordinator without the hybrid key exchange is refused;
   *     default false
   */
  public record Tls(String certificate, String key, String ca, Boolean requirePostQuantum) {
    /** Reads and checks the files. */
    public TlsMaterial load(Clock clock) {
      return TlsMaterial.load(
          CertificateRole.SITE, Path.of(certificate), Path.of(key), Path.of(ca), clock);
    }

    /** The files of a directory that {@code tributary certs issue} made. */
    public static Tls in(Path directory) {
      return new Tls(
          directory.resolve(CertificateFiles.SITE).toString(),
          directory.resolve(CertificateFiles.SITE_KEY).toString(),
          directory.resolve(CertificateFiles.ROOT).toString(),
          null);
    }

    /** Checks that all are named. */
    public Tls {
      requirePostQuantum = Boolean.TRUE.equals(requirePostQuantum);
      required("tls.certificate", certificate);
      required("tls.key", key);
      required("tls.ca", ca);
    }
  }

  /**
   * The site's page.
   *
   * @param port on loopback; 0, the default, takes a free one
   * @param https the page for other machines; or null
   * @param signOn single sign-on at the page; or null
   */
  public record Admin(Integer port, HttpsConfig https, SignOnConfig signOn) {

    Admin resolvedAgainst(Path directory) {
      return new Admin(
          port,
          https == null ? null : https.resolvedAgainst(directory),
          signOn == null ? null : signOn.resolvedAgainst(directory));
    }

    /** Checks it. */
    public Admin {
      port = port == null ? 0 : port;
      Checks.range("admin.port", port, 0, 65_535);
      if (signOn != null) {
        SignOnChecks.atSite(signOn, port, https);
      }
    }
  }

  /** Fills defaults and checks that everything is there. */
  public SiteConfig {
    required("coordinator", coordinator);
    required("tls", tls);
    required("home", home);
    trainers = trainers == null ? List.of() : List.copyOf(trainers);
    if (trainers.size() > MAX_TRAINERS) {
      throw new IllegalArgumentException(
          "trainers has " + trainers.size() + " entries but at most " + MAX_TRAINERS + " are used");
    }
    policy = (policy == null ? SitePolicy.DEFAULT : policy).beside(privacy);
    reconnect = reconnect == null ? ReconnectBounds.DEFAULT : reconnect;
    engine = engine == null ? EngineRules.DL4J : engine;
    Map<String, Dataset> named = new TreeMap<>(datasets == null ? Map.of() : datasets);
    DatasetNames.requireNames(named);
    for (Map.Entry<String, Dataset> entry : named.entrySet()) {
      entry.setValue(entry.getValue().within(policy));
    }
    datasets = Collections.unmodifiableMap(named);
    if (Stream.concat(Stream.of(policy), named.values().stream().map(Dataset::policy))
        .anyMatch(each ->
            each != null
                && Boolean.TRUE.equals(each.sharedNoise())
                && each.trustedSites() == null)) {
      throw new IllegalArgumentException(
          "policy.shared-noise needs policy.trusted-sites: list the sites whose noise this site may rely on");
    }
    if (data == null
        && datasets.values().stream().allMatch(each -> each.data() == null)
        && engine.kind() != EngineRules.Kind.DL4J) {
      throw new IllegalArgumentException(
          "engine is %s but data is missing: trainers bring their own engine, so leave it out"
              .formatted(engine.kind()));
    }
    training = training == null ? SiteTraining.AS_THE_JOB_SAYS : training;
    if (tokenizer != null && tokenizer.isBlank()) {
      throw new IllegalArgumentException(
          "tokenizer is empty: name a tokenizer.json, or leave it out for jobs that read bytes");
    }
  }

  /**
   * A site in a program that brings its own trainers, beside its coordinator on this machine.
   *
   * @param port of the coordinator
   * @param certificates directory of the site's certificate, its key and the root
   * @param home state directory of this site alone
   */
  public static SiteConfig local(int port, Path certificates, Path home) {
    return local(port, certificates, home, null);
  }

  /** The same with its {@code policy.require}; null for the default. */
  public static SiteConfig local(int port, Path certificates, Path home, Requirement require) {
    return builder()
        .require(require)
        .coordinator(new Coordinator("127.0.0.1", port, null))
        .tls(Tls.in(certificates))
        .home(home.toString())
        .build();
  }

  /**
   * Reads a site's YAML file; the paths in the result are absolute.
   *
   * @throws io.tributary.common.config.UserErrorException naming file, key, value and what to do
   */
  public static SiteConfig read(Path file) {
    HostLibraries.requireForSite();
    var unusedChecked = Requirement.ofEnvironment(); // so that its error does not blame the file
    SiteConfig config =
        ConfigReader.readYaml(file, SiteConfig.class)
            .resolvedAgainst(file.toAbsolutePath().normalize().getParent());
    config.checkDatasets(file);
    return config;
  }

  /** Checks what depends on other files, once the paths are absolute. */
  private void checkDatasets(Path file) {
    List<SitePolicy> policies = new ArrayList<>();
    Map<String, DataSource> sources = new TreeMap<>();
    if (hasDefaultDataset()) {
      policies.add(policy);
      sources.put(DatasetNames.DEFAULT, data);
    }
    datasets.forEach((name, dataset) -> {
      policies.add(Objects.requireNonNullElse(dataset.policy(), policy));
      sources.put(name, dataset.data());
    });
    policies.stream().filter(each -> each.trustedSites() != null).forEach(TrustedSites::trusted);
    datasets.keySet().stream()
        .filter(name -> datasets.get(name).privacy() != null)
        .forEach(name -> DatasetChecks.requireOwnFiles(file, name, sources));
  }

  /**
   * This site as a job on one data set finds it, for reports: {@code data}, {@code policy} and
   * {@code trainers} are those of that data set.
   *
   * @param name null for the default data set
   * @throws UserErrorException if the site has no such data set
   */
  public SiteConfig forDataset(String name) {
    String key = Objects.requireNonNullElse(name, DatasetNames.DEFAULT);
    if (key.equals(DatasetNames.DEFAULT) && hasDefaultDataset()) {
      return this;
    }
    Dataset dataset = datasets.get(key);
    if (dataset == null) {
      throw UserErrorException.refused(
          "%s: its file has %s"
              .formatted(
                  DatasetNames.lackOf(key),
                  datasets.isEmpty()
                      ? "no datasets"
                      : "the datasets " + String.join(", ", datasets.keySet())));
    }
    Map<String, Object> keys = Kinds.parameters(this);
    keys.put("data", dataset.data());
    keys.put("policy", Objects.requireNonNullElse(dataset.policy(), policy));
    keys.put("trainers", dataset.trainers());
    if (dataset.data() == null) {
      keys.remove("engine"); // trainers bring their own
    }
    return Kinds.create(SiteConfig.class, keys);
  }

  /** This site without its other data sets, so that they are not read, and may be broken. */
  public SiteConfig withOnly(String name) {
    SiteConfig view = forDataset(name);
    Map<String, Object> keys = Kinds.parameters(view);
    Dataset dataset = datasets.get(name);
    keys.put("datasets", dataset == null ? Map.of() : Map.of(name, dataset));
    if (dataset != null) {
      keys.keySet().removeAll(Set.of("data", "trainers"));
    }
    if (view.data() == null) {
      keys.remove("engine"); // trainers bring their own
    }
    return Kinds.create(SiteConfig.class, keys);
  }

  /** All data sets, the default one too, each with its policy. */
  public SiteDatasets offeredDatasets() {
    Map<String, SiteDatasets.Entry> all = new TreeMap<>();
    if (hasDefaultDataset()) {
      all.put(DatasetNames.DEFAULT, new SiteDatasets.Entry(policy, data, null));
    }
    datasets.forEach((name, dataset) ->
        all.put(
            name,
            new SiteDatasets.Entry(
                Objects.requireNonNullElse(dataset.policy(), policy),
                dataset.data(),
                dataset.privacy())));
    return new SiteDatasets(policy, all);
  }

  public Budgets budgets() {
    return new Budgets(privacy, offeredDatasets());
  }

  /** Reads what this site has spent, also while its client runs. */
  public SpendAccount readAccount() {
    return SpendAccount.read(homePath(), budgets());
  }

  /** The jobs that this site knows, and the decisions on them. */
  public Approvals approvals() {
    HomeLock.requireOwner(homePath());
    return new Approvals(new ApprovalFiles(homePath(), audit(Clock.systemUTC())));
  }

  private boolean hasDefaultDataset() {
    return data != null || !trainers.isEmpty() || datasets.isEmpty();
  }

  /** Where this site writes down who did what. */
  public Audit audit(Clock clock) {
    return new Audit(homePath(), onEvent, syslog, clock);
  }

  /** {@link #home} as a path. */
  public Path homePath() {
    return Path.of(home);
  }

  /** {@link #tokenizer} as a path, or null. */
  public Path tokenizerPath() {
    return tokenizer == null ? null : Path.of(tokenizer);
  }

  private SiteConfig resolvedAgainst(Path directory) {
    Map<String, Dataset> resolved = new TreeMap<>(datasets);
    resolved.replaceAll((name, dataset) -> dataset.resolvedAgainst(directory));
    return new SiteConfig(
        coordinator.resolvedAgainst(directory),
        new Tls(
            resolve(directory, tls.certificate()),
            resolve(directory, tls.key()),
            resolve(directory, tls.ca()),
            tls.requirePostQuantum()),
        resolve(directory, home),
        data == null ? null : data.resolvedAgainst(directory),
        resolve(directory, policy),
        reconnect,
        training,
        tokenizer == null ? null : resolve(directory, tokenizer),
        trainers.stream().map(trainer -> trainer.resolvedAgainst(directory)).toList(),
        privacy,
        admin == null ? null : admin.resolvedAgainst(directory),
        onEvent == null ? null : onEvent.resolvedAgainst(directory),
        syslog,
        engine.resolvedAgainst(directory),
        resolved);
  }

  private static SitePolicy resolve(Path directory, SitePolicy policy) {
    return policy.trustedSites() == null
        ? policy
        : Kinds.with(policy, "trusted-sites", resolve(directory, policy.trustedSites()));
  }

  private static String resolve(Path directory, String path) {
    return directory.resolve(path).normalize().toString();
  }

  private static void required(String key, Object value) {
    if (value == null || (value instanceof String text && text.isBlank())) {
      throw new IllegalArgumentException(key + " is missing: the site's file must set it");
    }
  }

  /** Returns a builder, whose callers need no change when this record gets another component. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Sets the components of {@link SiteConfig} by name. A key that is not set gets the default that
   * it has in a file.
   */
  public static final class Builder {
    private Coordinator coordinator;
    private Tls tls;
    private String home;
    private DataSource data;
    private SitePolicy policy;
    private Requirement require;
    private ReconnectBounds reconnect;
    private SiteTraining training;
    private String tokenizer;
    private List<TrainerRules> trainers;
    private SiteBudget privacy;
    private Admin admin;
    private EventCommand onEvent;
    private String syslog;
    private EngineRules engine;
    private Map<String, Dataset> datasets;

    private Builder() {}

    public Builder coordinator(Coordinator coordinator) {
      this.coordinator = coordinator;
      return this;
    }

    public Builder tls(Tls tls) {
      this.tls = tls;
      return this;
    }

    public Builder home(String home) {
      this.home = home;
      return this;
    }

    public Builder data(DataSource data) {
      this.data = data;
      return this;
    }

    public Builder policy(SitePolicy policy) {
      this.policy = policy;
      return this;
    }

    /** Sets {@code policy.require}, unless the policy states it. */
    public Builder require(Requirement require) {
      this.require = require;
      return this;
    }

    public Builder reconnect(ReconnectBounds reconnect) {
      this.reconnect = reconnect;
      return this;
    }

    public Builder training(SiteTraining training) {
      this.training = training;
      return this;
    }

    public Builder tokenizer(String tokenizer) {
      this.tokenizer = tokenizer;
      return this;
    }

    public Builder trainers(List<TrainerRules> trainers) {
      this.trainers = trainers;
      return this;
    }

    public Builder privacy(SiteBudget privacy) {
      this.privacy = privacy;
      return this;
    }

    public Builder admin(Admin admin) {
      this.admin = admin;
      return this;
    }

    /** Sets the shell command, which runs in the working directory. */
    public Builder onEvent(String command) {
      this.onEvent = command == null ? null : EventCommand.of(command);
      return this;
    }

    public Builder syslog(String syslog) {
      this.syslog = syslog;
      return this;
    }

    /** Chooses dl4j, pytorch or auto, with the defaults of that engine. */
    public Builder engine(String kind) {
      this.engine = kind == null ? null : EngineRules.of(kind);
      return this;
    }

    public Builder datasets(Map<String, Dataset> datasets) {
      this.datasets = datasets;
      return this;
    }

    /** Makes the record, with the checks of its constructor. */
    public SiteConfig build() {
      return new SiteConfig(
          coordinator,
          tls,
          home,
          data,
          require == null
              ? policy
              : Objects.requireNonNullElse(policy, SitePolicy.DEFAULT).orRequiring(require),
          reconnect,
          training,
          tokenizer,
          trainers,
          privacy,
          admin,
          onEvent,
          syslog,
          engine,
          datasets);
    }
  }
}
