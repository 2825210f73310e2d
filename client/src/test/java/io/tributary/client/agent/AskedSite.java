package io.tributary.client.agent;

import com.google.protobuf.ByteString;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.wire.Digest;
import io.tributary.common.wire.TaskId;
import io.tributary.common.wire.v1.Catalogue;
import io.tributary.common.wire.v1.CatalogueRequest;
import io.tributary.common.wire.v1.Consent;
import io.tributary.common.wire.v1.Envelope;
import io.tributary.common.wire.v1.Envelope.MessageCase;
import io.tributary.common.wire.v1.JobNews;
import io.tributary.common.wire.v1.UploadOffer;
import io.tributary.common.wire.v1.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** A real site that is read from its file, and a coordinator that asks it about jobs on tables. */
abstract class AskedSite {
  @TempDir Path directory;
  SiteConfig config;
  ClientAgent agent;
  FakeCoordinator.Peer peer;
  boolean untilDone;
  private FakeCoordinator coordinator;
  private TestFederation federation;

  @AfterEach
  void stop() {
    if (agent != null) {
      agent.close();
      coordinator.close();
    }
  }

  Path table(String file, int rows, int seed) throws IOException {
    CounterRandom random = new CounterRandom(seed, 0);
    return Files.writeString(
        directory.resolve(file),
        IntStream.range(0, rows)
            .mapToObj(row ->
                String.format(
                    Locale.ROOT, "%.4f,%s%n", 9 * random.nextDouble(), row % 2 == 0 ? "a" : "b"))
            .collect(Collectors.joining("", "x,kind\n", "")));
  }

  SiteConfig read(String keys) throws IOException {
    return SiteConfig.read(
        Files.writeString(
            directory.resolve("site.yaml"),
            """
            coordinator: {host: 127.0.0.1, port: %d, proxy: none}
            tls: {certificate: north.pem, key: north-key.pem, ca: ca.pem}
            home: home
            %s
            """
                .formatted(coordinator == null ? 1 : coordinator.port(), keys)));
  }

  void start(String keys) throws Exception {
    stop();
    federation = federation == null ? new TestFederation(directory) : federation;
    coordinator = new FakeCoordinator(federation);
    SiteConfig unusedWithCertificates = federation.site("north", coordinator.port());
    config = read(keys);
    agent =
        ClientAgent.open(
            config,
            Kinds.with(AgentOptions.standard().untilDone(untilDone), "limits", TestJobs.LIMITS));
    agent.start();
    peer = coordinator.awaitSite();
  }

  static JobSpec job(String name, String keys) {
    return JobSpec.fromYaml(
        """
        name: %s
        rounds: 3
        model: {preset: logistic-regression}
        data: {features: [{name: x, range: [0, 9]}], label: {name: kind, classes: [a, b]}, held-out-share: 0.2}
        local: {learning-rate: 0.1, batch-size: 16, steps: 2}
        round: {cohort: 1}
        %s
        """
            .formatted(name, keys));
  }

  static JobSpec privateJob(String name, String keys) {
    return job(name, "privacy: {protect: record, epsilon: 3, delta: 1.0e-5}\n" + keys);
  }

  static String run(JobSpec job) {
    return job.name() + ".0123abcd";
  }

  /** Announces a job, and returns the site's verdict and reason. */
  String ask(JobSpec job) throws InterruptedException {
    return ask(job, run(job));
  }

  String ask(JobSpec job, String run) throws InterruptedException {
    peer.send(
        Envelope.newBuilder()
            .setJobNews(
                JobNews.newBuilder()
                    .setRunId(run)
                    .setState("running")
                    .setSubmittedBy("ada")
                    .setJobDigest(Digest.sha256(job.toJson()).toProto())
                    .setJobJson(ByteString.copyFrom(job.toJson()))));
    return answer();
  }

  /** On a slow machine a site may first say that it is reading. */
  String answer() throws InterruptedException {
    Consent consent = peer.expect(MessageCase.CONSENT).getConsent();
    return consent.getVerdict() == Verdict.VERDICT_RESTS
        ? answer()
        : (consent.getVerdict().name().replace("VERDICT_", "") + " " + consent.getReason()).strip();
  }

  static TaskId task(JobSpec job, int round) {
    return new TaskId(run(job), round, 1, TaskId.Kind.TRAIN);
  }

  static byte[] model(JobSpec job) {
    return TestJobs.bytes(InitialWeights.create(job.modelConfig().layout(), 1));
  }

  UploadOffer train(JobSpec job, int round) throws Exception {
    peer.give(task(job, round), job, model(job));
    UploadOffer offer = peer.expect(MessageCase.UPLOAD_OFFER).getUploadOffer();
    peer.sendReceipt(offer);
    return offer;
  }

  /** Its answer also shows that the site has handled all earlier messages. */
  Catalogue catalogue() throws InterruptedException {
    peer.send(Envelope.newBuilder().setCatalogueRequest(CatalogueRequest.getDefaultInstance()));
    Catalogue told;
    do {
      told = peer.expect(MessageCase.CATALOGUE).getCatalogue();
    } while (told.getReading());
    return told;
  }
}
