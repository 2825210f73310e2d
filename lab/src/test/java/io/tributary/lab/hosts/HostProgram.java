package io.tributary.lab.hosts;

import io.tributary.certs.CertificateAuthority;
import io.tributary.client.AgentOptions;
import io.tributary.client.ClientAgent;
import io.tributary.client.SiteConfig;
import io.tributary.client.predict.Prediction;
import io.tributary.client.predict.TrainedModel;
import io.tributary.common.job.JobSpec;
import io.tributary.common.tls.SiteName;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.CoordinatorServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import javax.imageio.ImageIO;
import javax.xml.stream.XMLInputFactory;

/**
 * The code of each host project. It trains the example in its directory at two sites, predicts with
 * a text model, and says what has changed in its process.
 */
public final class HostProgram {
  private HostProgram() {}

  public static void main(String[] textModel) throws Exception {
    Properties before = (Properties) System.getProperties().clone();
    train();
    try (var predictor =
        TrainedModel.open(Path.of(textModel[0])).textPredictor(Prediction.Classification.class)) {
      System.out.println("label: " + predictor.predict("Move my appointment").label());
    }
    System.out.println(
        "oneDNN: " + Files.readString(Path.of("/proc/self/maps")).contains("libjnidnnl"));
    // Java itself sets the time zone, at its first use.
    System.out.println(
        "changed: "
            + System.getProperties().entrySet().stream()
                .filter(each ->
                    !before.entrySet().contains(each) && !each.getKey().equals("user.timezone"))
                .toList());
    System.out.println("XML: " + XMLInputFactory.newFactory().getClass().getModule());
    System.out.println(
        "JPEG: " + ImageIO.getImageReadersByFormatName("JPEG").next().getClass().getModule());
    System.out.println(
        "DJL: " + HostProgram.class.getResource("/META-INF/services/ai.djl.engine.EngineProvider"));
  }

  private static void train() throws Exception {
    CertificateAuthority authority = CertificateAuthority.local(Path.of("pki"));
    try (var coordinator =
            CoordinatorServer.start(CoordinatorConfig.local(Path.of("pki"), Path.of("home")));
        var north = site("north", authority, coordinator.port());
        var south = site("south", authority, coordinator.port())) {
      north.start();
      south.start();
      System.out.println(
          "job: "
              + coordinator
                  .run(JobSpec.read(Path.of("job.yaml")))
                  .get(5, TimeUnit.MINUTES)
                  .outcome());
      URLConnection page =
          URI.create("http://127.0.0.1:" + coordinator.adminPort() + "/metrics")
              .toURL()
              .openConnection();
      page.setRequestProperty(
          "Authorization", "Bearer " + Files.readString(Path.of("home/admin-token")).strip());
      try (InputStream in = page.getInputStream()) {
        in.transferTo(System.out);
      }
    }
  }

  private static ClientAgent site(String name, CertificateAuthority authority, int port)
      throws IOException {
    authority.issueSite(new SiteName(name), false);
    String text =
        Files.readString(Path.of(name + ".yaml")).replaceAll("port: \\d+", "port: " + port);
    return ClientAgent.open(
        SiteConfig.read(Files.writeString(Path.of(name + ".yaml"), text)), AgentOptions.standard());
  }
}
