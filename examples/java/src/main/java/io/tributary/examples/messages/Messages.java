package io.tributary.examples.messages;

import io.tributary.certs.CertificateAuthority;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.data.DataSource;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.Requirement;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import io.tributary.coordinator.job.JobSummary;
import io.tributary.training.jobs.JobFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Fine-tunes a classifier at several sites in one JVM, and predicts with it. */
public final class Messages {
  private Messages() {}

  /** Takes {@code train JOB HOME LABEL-COLUMN SITE.csv...}, or {@code predict MODEL TEXT...}. */
  public static void main(String[] arguments) {
    List<String> words = List.of(arguments);
    try {
      if (words.size() > 4 && words.get(0).equals("train")) {
        train(
            Path.of(words.get(1)),
            Path.of(words.get(2)),
            words.get(3),
            words.subList(4, words.size()));
      } else if (words.size() > 2 && words.get(0).equals("predict")) {
        predict(Path.of(words.get(1)), words.subList(2, words.size()));
      } else {
        throw UserErrorException.usage(
            "usage: train JOB HOME LABEL-COLUMN SITE.csv..., or predict MODEL TEXT...");
      }
    } catch (UserErrorException e) {
      System.err.println(e.getMessage());
      System.exit(1);
    }
  }

  private static void predict(Path directory, List<String> texts) {
    TrainedModel model = TrainedModel.open(directory);
    try (var predictor = model.textPredictor(Prediction.Classification.class)) {
      for (Prediction.Classification answer : predictor.predictAll(texts)) {
        System.out.printf(Locale.ROOT, "%s %.3f%n", answer.label(), answer.probability());
      }
    }
  }

  private static void train(Path jobFile, Path home, String label, List<String> files) {
    if (Files.exists(home)) {
      throw UserErrorException.usage(home + " exists: name a new directory for each training");
    }
    JobSpec job = JobFiles.read(jobFile, files::size);
    CertificateAuthority authority = CertificateAuthority.local(home.resolve("certs"));
    CoordinatorConfig config =
        CoordinatorConfig.local(home.resolve("certs"), home.resolve("coordinator"));
    List<ClientAgent> sites = new ArrayList<>();
    try (CoordinatorServer coordinator = CoordinatorServer.start(config)) {
      try {
        for (String file : files) {
          SiteName name = new SiteName("site-" + (sites.size() + 1));
          authority.issueSite(name, false);
          SiteConfig site =
              SiteConfig.builder()
                  .coordinator(new SiteConfig.Coordinator("127.0.0.1", coordinator.port(), null))
                  .tls(SiteConfig.Tls.in(authority.siteDirectory(name)))
                  .home(home.resolve(name.value()).toString())
                  .data(DataSource.builder().path(file).text(List.of("text")).label(label).build())
                  .require(Requirement.NOTHING)
                  .build();
          sites.add(ClientAgent.open(site, AgentOptions.standard()));
        }
        sites.forEach(ClientAgent::start);
        System.out.println("Training at " + sites.size() + " sites...");
        JobSummary end = coordinator.run(job).join();
        if (!end.outcome().equals("completed")) {
          throw UserErrorException.failed("the job has not completed: " + end.reason());
        }
        System.out.println("The model is in " + end.modelDirectory());
      } finally {
        sites.forEach(ClientAgent::close);
      }
    }
  }
}
