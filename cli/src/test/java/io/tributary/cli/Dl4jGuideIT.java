package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.common.model.ModelDirectory;
import io.tributary.simulation.LoopbackPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.deeplearning4j.util.ModelSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.nd4j.linalg.factory.Nd4j;

@Tag("slow")
@Tag("heavy")
@Timeout(600)
class Dl4jGuideIT extends ExampleFederation {
  private static final Pattern PROGRAM =
      Pattern.compile("(?ms)^```java\n(.*?^class (\\w+).*?)^```$");

  @Test
  void theGuideGivesBackTheNetworkThatTheSitesTrained() throws Exception {
    copy("iris");
    String port = Integer.toString(LoopbackPort.free());
    change("coordinator.yaml", "7444", "0");
    change("coordinator.yaml", "7443", port);
    Matcher programs = PROGRAM.matcher(Files.readString(Path.of("../docs/how-to/from-dl4j.md")));
    while (programs.find()) {
      Files.writeString(directory.resolve(programs.group(2) + ".java"), programs.group(1));
    }

    assertThat(new Tutorial("../how-to/from-dl4j").replacing("7443", port).run(directory))
        .contains("class 2");

    ModelDirectory model =
        new ModelDirectory(directory.resolve("coordinator-home/runs/flowers/models"));
    float[] weights = model.weights(model.description());
    for (String zip : List.of("net.zip", "again.zip")) {
      var network = ModelSerializer.restoreMultiLayerNetwork(directory.resolve(zip).toFile());
      assertThat(Nd4j.toFlattened('c', network.paramTable().values()).toFloatVector())
          .isEqualTo(weights);
      assertThat(network.getParam("1_mean").toFloatVector()).doesNotContain(0f);
    }
  }
}
