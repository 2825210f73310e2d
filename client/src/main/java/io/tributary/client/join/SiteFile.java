package io.tributary.client.join;

import static io.tributary.common.config.UserErrorException.refused;
import static io.tributary.common.config.UserErrorException.usage;

import io.tributary.client.SiteConfig;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.config.SiteTraining;
import io.tributary.client.data.DataSource;
import io.tributary.client.data.files.SourceKeys;
import io.tributary.client.data.images.ImageColumns;
import io.tributary.client.data.texts.TextColumns;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.Requirement;
import io.tributary.common.store.DurableFiles;
import io.tributary.common.tls.CertificateFiles;
import io.tributary.common.usage.Require;
import io.tributary.common.wire.Route;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The {@code client.yaml} of a site that joins. */
final class SiteFile {
  static final String NAME = "client.yaml";

  private static final String HEADER =
      """
      # policy.require is differential-privacy, secure-aggregation or nothing. Without that key,
      # the site requires what TRIBUTARY_REQUIRE says, or else differential privacy.
      # This site approves every job that its policy allows, unless policy.approval is steward.
      # Then a person here approves each job first: docs/how-to/governance.md.
      """;

  private final JoinRequest request;
  private final Path directory;
  private final JoinListener listener;
  private @Nullable Requirement chosen;

  SiteFile(JoinRequest request, Path directory, JoinListener listener) {
    this.request = request;
    this.directory = directory;
    this.listener = listener;
  }

  SiteConfig configuration(Route route) {
    boolean hasTrainer = request.ownTrainer() || !request.trainers().isEmpty();
    if (request.data() == null && (!hasTrainer || !request.dataKeys().isEmpty())) {
      throw usage(
          "--data is missing: name this site's table, or a directory of its texts. If its own trainers load the data, give only --trainers, or --own-trainer for a Java program");
    }

    chosen = request.require() != null ? request.require() : listener.requirement().orElse(null);
    return Require.checked(() ->
        SiteConfig.builder()
            .coordinator(
                coordinator(route, request.proxy() == null ? route.proxy() : request.proxy()))
            .tls(
                Kinds.with(
                    SiteConfig.Tls.in(directory), "require-post-quantum", request.postQuantum()))
            .home(directory.resolve("home").toString())
            .data(data())
            .training(new SiteTraining(null, request.threads()))
            .trainers(request.trainers())
            .policy(SitePolicy.builder().require(chosen).approval(approval()).build())
            .build());
  }

  /** How a site's file states a route. */
  static SiteConfig.Coordinator coordinator(Route route, @Nullable String proxy) {
    String ca = route.httpsCa() == null ? null : absolute(route.httpsCa());
    return route.isIngress()
        ? new SiteConfig.Coordinator(null, null, proxy, route.address(), ca)
        : new SiteConfig.Coordinator(route.host(), route.port(), proxy);
  }

  private SitePolicy.@Nullable Approval approval() {
    return request.steward() ? SitePolicy.Approval.STEWARD : null;
  }

  private @Nullable DataSource data() {
    if (request.data() == null) {
      return null;
    }
    Map<String, Object> keys = new HashMap<>(request.dataKeys());
    keys.put("path", absolute(request.data()));
    DataSource found = withColumns(Kinds.create(DataSource.class, keys));
    return found.person() == null && hasColumns(found)
        ? Kinds.with(found, "person", listener.personColumn().orElse(null))
        : found;
  }

  private static boolean hasColumns(DataSource data) {
    return Files.isRegularFile(Path.of(data.path()))
        && !data.path().matches("(?i).*\\.(txt|conll)");
  }

  private DataSource withColumns(DataSource stated) {
    Optional<ImageColumns> images =
        ImageColumns.of(stated)
            .filter(ImageColumns::isPlainlyImages)
            .or(() -> ImageColumns.besideFolders(stated));
    if (images.isPresent()) {
      DataSource found = images.get().completed(List.of(), null);
      listener.found(
          "columns",
          OneLine.of(
              "%s is taken as a list of images: client.yaml gets data.image: %s, data.label: %s and %s"
                  .formatted(
                      Path.of(found.path()).getFileName(),
                      found.image(),
                      found.label(),
                      found.person() == null
                          ? "no data.person; set it if a column names the patients"
                          : "data.person: " + found.person()),
              Integer.MAX_VALUE));
      return found;
    } else if (SourceKeys.holdsImages(stated)) {
      return stated;
    }
    Optional<DataSource> texts = TextColumns.detect(stated);
    texts.ifPresent(found ->
        listener.found(
            "columns",
            found.text() == null
                ? "taken as words with tags: client.yaml gets data.format: conll"
                : "taken as texts: client.yaml gets data.text: %s and %s"
                    .formatted(
                        String.join(", ", found.text()),
                        found.label() == null ? "no data.label" : "data.label: " + found.label())));
    return texts.orElse(stated);
  }

  /**
   * The file of an earlier join stays as its owner has left it.
   *
   * @param moves whether the site moves to a new root, and so gets a new address
   */
  SiteConfig unchanged(Path file, Route route, boolean moves) {
    SiteConfig config = SiteConfig.read(file);
    if (!moves && route.isIngress() && config.coordinator().url() == null) {
      listener.found(
          "address",
          "%s keeps coordinator.host. To use the ingress, replace host and port there by url: %s"
              .formatted(file, route.address()));
    }
    DataSource kept = config.data() == null ? DataSource.of("none") : config.data();
    requireSame(
        file, "data.path", request.data() == null ? null : absolute(request.data()), kept.path());
    request
        .dataKeys()
        .forEach((key, value) ->
            requireSame(file, "data." + key, value, Kinds.parameters(kept).get(key)));
    if (!config.trainers().containsAll(request.trainers())) {
      throw refused(
          "trainers in %s differ from those of --trainers: change the file, or leave the option out. Nothing was changed"
              .formatted(file));
    }
    requireSame(file, "policy.require", request.require(), config.policy().require());
    requireSame(file, "policy.approval", approval(), config.policy().approval());
    requireSame(file, "training.threads", request.threads(), config.training().threads());
    requireSame(file, "coordinator.proxy", request.proxy(), config.coordinator().proxy());
    if (!moves && request.httpsCa() != null) {
      requireSame(
          file,
          "coordinator.https-ca",
          absolute(request.httpsCa()),
          config.coordinator().httpsCa());
    }
    requireSame(
        file,
        "tls.require-post-quantum",
        request.postQuantum() ? true : null,
        config.tls().requirePostQuantum());
    return config;
  }

  private static void requireSame(
      Path file, String key, @Nullable Object stated, @Nullable Object kept) {
    if (stated != null && !stated.equals(kept)) {
      throw refused(
          "%s in %s is %s, but the command says %s: change the file, or leave the option out. Nothing was changed"
              .formatted(
                  key,
                  file,
                  Route.withoutPassword(Objects.toString(kept, "absent")),
                  Route.withoutPassword(stated.toString())));
    }
  }

  /**
   * For its owner alone, because of the proxy's password; with relative paths, so that the
   * directory can move.
   */
  void write(Path file, SiteConfig config) throws IOException {
    Map<String, Object> keys = new LinkedHashMap<>();
    keys.put("coordinator", config.coordinator());
    keys.put(
        "tls",
        new SiteConfig.Tls(
            CertificateFiles.SITE,
            CertificateFiles.SITE_KEY,
            CertificateFiles.ROOT,
            request.postQuantum()));
    keys.put("home", "home");
    if (config.data() != null) {
      keys.put("data", config.data());
    }
    if (!config.trainers().isEmpty()) {
      keys.put("trainers", config.trainers());
    }
    Map<String, Object> policy = Kinds.parameters(config.policy());
    if (chosen == null) {
      policy.remove("require"); // a default is no choice
    }
    keys.put("policy", policy);
    if (request.threads() != null) {
      keys.put("training", config.training());
    }
    DurableFiles.writeOwnerOnly(
        file, (HEADER + ConfigReader.toYaml(keys)).getBytes(StandardCharsets.UTF_8));
  }

  private static String absolute(Path path) {
    return path.toAbsolutePath().normalize().toString();
  }
}
