import io.tributary.certs.*;
import io.tributary.client.*;
import io.tributary.client.data.*;
import io.tributary.client.train.*;
import io.tributary.common.job.*;
import io.tributary.common.model.*;
import io.tributary.common.tls.*;
import io.tributary.coordinator.*;
import io.tributary.transformer.network.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import org.nd4j.linalg.dataset.DataSet;
import org.nd4j.linalg.factory.Nd4j;

/** Trains a network of the user's own in a federation, and a text model by hand. */
public class Trainers {
  private static final Path IRIS = Path.of("../examples/iris");
  private static final TaskControl GO_ON =
      new TaskControl() {
        public void progress(long done, long total) {}

        public void checkNotCancelled() {}
      };

  public static List<Object> answers(Path home) throws Exception {
    List<Object> out = new ArrayList<>();
    network(home, out);
    text(home, out);
    return out;
  }

  private static void network(Path home, List<Object> out) throws Exception {
    JobSpec iris = JobSpec.read(IRIS.resolve("job.yaml"));
    JobSpec job = iris.with(1, 2, iris.round().withCohort(1, 1));
    ProgramFile program = ProgramFile.of(IRIS.resolve("iris.json"));
    NumericTable table =
        NumericTable.read(new NumericSource(IRIS.resolve("north.csv").toString(), "species", null));
    try (LocalTrainer trainer =
        new JobTrainers(
            null,
            Map.of(
                program.digest(),
                new NetworkTrainer(program, NetworkKind.MULTI_LAYER_NETWORK, table)))) {
      out.add(trainer.plan(job).exampleCount() + trainer.plan(job).evaluationBytes());
    }
    List<DataSet> sets = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      sets.add(
          new DataSet(
              Nd4j.create(new float[][] {{i / 40f, 1, 0, 1}}),
              Nd4j.create(new float[][] {{1, 0, 0}})));
    }
    AgentOptions options =
        AgentOptions.with(
                config ->
                    new NetworkTrainer(
                        program,
                        NetworkKind.MULTI_LAYER_NETWORK,
                        NetworkExamples.ofDataSets(sets::iterator)))
            .withCancelBoundMillis(20_000)
            .withClock(java.time.Clock.systemUTC());
    AgentOptions watched =
        options
            .withLimits(options.limits())
            .withSessionBounds(options.sessionBounds())
            .withCrashPoint(moment -> {})
            .withVerifiers(
                root -> {
                  out.add("own verifier");
                  return options.verifiers().of(root);
                });
    SiteName west = new SiteName("west");
    CertificateAuthority authority = CertificateAuthority.local(home.resolve("certs"));
    authority.issueSite(west, false);
    try (CoordinatorServer coordinator =
        CoordinatorServer.start(
            CoordinatorConfig.local(home.resolve("certs"), home.resolve("coordinator")))) {
      SiteConfig config =
          new SiteConfig(
              new SiteConfig.Coordinator("localhost", coordinator.port()),
              SiteConfig.Tls.in(authority.siteDirectory(west)),
              home.resolve("west").toString(),
              null,
              null,
              null);
      UpdateExplanation told = UpdateExplanation.of(config, job, options);
      out.add(
          List.of(
              told.updateBytes(),
              told.exampleCount() + told.evaluationBytes(),
              watched.cancelBoundMillis()));
      try (SiteAgent agent = SiteAgent.open(config, watched)) {
        agent.start();
        ModelDirectory model =
            new ModelDirectory(Path.of(coordinator.run(job).join().modelDirectory()));
        JobDesk desk = coordinator.jobs();
        out.add(
            List.of(agent.site(), model.description().round(), desk.spec("iris").join().task()));
      }
      Path file =
          Files.writeString(
              home.resolve("hosted.yaml"),
              """
          coordinator: {host: localhost, port: %d}
          tls: {certificate: %s, key: %s, ca: %s}
          home: hosted
          data: %s
          """
                  .formatted(
                      coordinator.port(),
                      config.tls().certificate(),
                      config.tls().key(),
                      config.tls().ca(),
                      Files.writeString(home.resolve("a.txt"), "to be ".repeat(99))));
      SiteHost.open(List.of(file), true).close();

      SiteSetup setup =
          new SiteSetup(
              west,
              config.policy(),
              config.reconnect(),
              options.limits(),
              options.sessionBounds(),
              true,
              0);
      WorkBench idle =
          new WorkBench() {
            public <R> Ticket submit(
                String name,
                Work<R> work,
                ProgressListener progress,
                java.util.function.Consumer<Ending<R>> ended) {
              return () -> {};
            }
          };
      var root =
          (java.security.cert.X509Certificate)
              java.security.cert.CertificateFactory.getInstance("X.509")
                  .generateCertificate(
                      new java.io.ByteArrayInputStream(
                          Files.readAllBytes(Path.of(config.tls().ca()))));
      SitePorts ports =
          new SitePorts(
              Runnable::run,
              (delay, action) -> () -> {},
              listener -> {
                out.add("dialled");
                return new CompletableFuture<>();
              },
              idle,
              options.clock(),
              options.verifiers().of(root),
              options.crash());
      SiteCore core =
          SiteCore.open(
              setup,
              new JobTrainers(null, Map.of()),
              Files.createDirectory(home.resolve("core")),
              ports);
      core.start();
      core.stop();
      out.add(List.of(core.ending().join().kind(), core.isDead()));
    }
  }

  private static void text(Path home, List<Object> out) throws Exception {
    JobSpec job =
        JobSpec.fromYaml(
            """
        {name: a, rounds: 1, model: {preset: gpt-tiny}, round: {cohort: 1},
         local: {learning-rate: 0.01, steps: 1, batch-size: 1}}
        """);
    Path file = Files.writeString(home.resolve("text.txt"), "to be or not to be\n".repeat(200));
    float[] weights = InitialWeights.create(job.model().config().layout(), 1);
    TrainingTask task = new TrainingTask(job, 1, new SiteName("west"), weights);
    TextDataset texts = TextDataset.read(file);
    SiteData data = SiteData.of(texts);
    DataSource source = DataSource.of(file.toString());
    try (ModelWork work = new ModelWork();
        ModelTrainer sharing = ModelTrainer.sharing(work, source, null);
        ModelTrainer watching = ModelTrainer.watching(source, null)) {
      LocalEvaluation loss = work.evaluate(new EvaluationTask(job, 1, weights), data, GO_ON);
      Collections.addAll(
          out,
          texts.source().getFileName(),
          watching.plan(job).equals(ModelWork.plan(job, data)),
          Math.round(10 * loss.natsTotal() / loss.byteCount()),
          Arrays.equals(work.train(task, data, GO_ON).delta(), sharing.train(task, GO_ON).delta()),
          work.trainPooled(task, List.of(data, data), GO_ON).delta().length);
    }
  }
}
