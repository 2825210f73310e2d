package io.tributary.lab.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.tributary.training.hub.Hub;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A service's answers beside those of ONNX Runtime for Java, in new JVMs that take turns. */
@Tag("slow")
@Tag("measures")
@Timeout(900)
class ServiceSpeedIT {
  private static final int TURNS = 3;

  @Test
  void measuresTheFirstAnswerAndAWarmOne(@TempDir Path directory) throws Exception {
    UsersMachine machine = new UsersMachine(directory);
    List<String> peersFiles = List.of("onnx/model.onnx", "tokenizer.json");
    Files.createSymbolicLink(
        directory.resolve("peer"),
        Hub.fromEnvironment()
            .fetchFiles(
                "Xenova/all-MiniLM-L6-v2", "751bff37182d3f1213fa05d7196b954e230abad9", peersFiles));
    machine.sh(
        """
        dist='%s'
        "$dist/bin/tributary" simulate --job "$dist/examples/java/job.yaml" --data "$dist/examples/messages/north.csv" --label topic --sites 1 --out run
        "$dist/bin/tributary" model export --model run --format tributary --out deployed
        """
            .formatted(System.getProperty("tributary.dist")));
    double[][] first = new double[2][TURNS];
    double[][] warm = new double[2][TURNS];
    for (int turn = 0; turn < TURNS; turn++) {
      for (int side = 0; side < 2; side++) {
        String[] millis =
            machine
                .sh(
                    "java --add-modules jdk.incubator.vector -Dcalls=2000 -cp '%s' %s %s 2>errors || { cat errors; exit 1; }"
                        .formatted(
                            classPath(),
                            TimedAnswers.class.getName(),
                            side == 0 ? "deployed" : "peer/" + String.join(" peer/", peersFiles)))
                .strip()
                .split(" ", -1);
        assertThat(millis).hasSize(2);
        first[side][turn] = Double.parseDouble(millis[0]);
        warm[side][turn] = Double.parseDouble(millis[1]);
      }
    }
    print("first", first);
    print("warm", warm);
  }

  /** Both sides have the libraries of tributary-predict, and ONNX Runtime. */
  private static String classPath() {
    return Stream.of(System.getProperty("java.class.path").split(":", -1))
        .filter(
            Pattern.compile(
                    "/(test-classes|(common|training|client|tokenizer)/target|jackson|snakeyaml|slf4j|javacpp|dnnl|opencl|onnxruntime|protobuf|commons-math)")
                .asPredicate())
        .collect(Collectors.joining(":"));
  }

  private static void print(String which, double[][] millis) {
    Stream.of(millis).forEach(Arrays::sort);
    double ours = millis[0][TURNS / 2];
    double peer = millis[1][TURNS / 2];
    System.out.println( // printf writes in pieces, and JUnit's warnings would come between them
        String.format(
            Locale.ROOT,
            "BENCHMARK a service's %s answer: %.1f ms, %.2f x ONNX Runtime's %.1f ms",
            which,
            ours,
            ours / peer,
            peer));
  }
}
