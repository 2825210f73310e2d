package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.simulation.LoopbackPort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The last release against today's build, each way round; then today's takes over the other's home.
 */
@Tag("slow")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class UpgradeIT {
  /** Until there is a release: the last commit without stewards, roles and audit. */
  private static final String BEFORE = "179d1873";

  /** A shell word for the commit that is upgraded from; -Dtributary.before names another. */
  private static final String OLD =
      System.getProperty(
          "tributary.before",
          "$(git describe --tags --abbrev=0 --match 'v*' HEAD^ || echo " + BEFORE + ")");

  private static final Path TODAY =
      Path.of(System.getProperty("tributary.dist"), "bin", "tributary");

  @TempDir Path directory;

  private int shell(String script) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-euxc", script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("said").toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("MAVEN_PROJECTBASEDIR"));
    builder
        .environment()
        .putAll(
            Map.of(
                "checkout",
                Path.of("..").toRealPath().toString(),
                "new",
                TODAY.toString(),
                "old",
                directory + "/old/cli/target/tributary/bin/tributary",
                "port",
                "" + LoopbackPort.free()));
    Process process = builder.start();
    try {
      return process.waitFor();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
    }
  }

  private void succeeds(String script) throws Exception {
    assertThat(shell(script)).as("%s", Files.readString(directory.resolve("said"))).isZero();
  }

  @Test
  void bothVersionsTrainTogetherAndAStewardIsAskedByEither() throws Exception {
    assumeTrue(
        shell("cd \"$checkout\"; git archive --prefix=old/ -o \"$OLDPWD/old.tar\" " + OLD) == 0,
        "this checkout has no history");
    succeeds("tar -xf old.tar; cd old; ./tributary --version");
    succeeds(
        """
        trap 'kill $(jobs -p) || true; wait' EXIT # a client that ends still writes its audit
        cp "$checkout"/examples/patients/*.{yaml,csv} .
        sed -i "s/7443/$port/; s/7444/0/; s/rounds: 15/rounds: 2/; s/cohort: 2/cohort: 2, start-wait-millis: 60000/" *.yaml
        echo 'policy: {approval: steward}' >> north.yaml
        "$old" certs init; "$old" certs issue --site north; "$old" certs issue --site south
        "$new" client start --config north.yaml &
        "$old" client start --config south.yaml & south=$!
        train() {
          sed -i "s/^name: .*/name: $2/" job.yaml
          "$new" client explain --config north.yaml --job job.yaml > /dev/null
          "$new" client approve --config north.yaml $2
          "$1" coordinator start --config coordinator.yaml --job job.yaml | grep '^model ' >> models
        }
        train "$old" first

        # A coordinator without audit does not ask: it offers. The site must refuse by itself.
        if ! "$old" --help | grep '^  audit '; then
          sed 's/^name: .*/name: unapproved/; s/cohort: 2/cohort: 2, quorum: 1/' job.yaml > other.yaml
          "$old" coordinator start --config coordinator.yaml --job other.yaml
          "$new" audit show --config north.yaml --with refused-task unapproved | grep 'has not decided'
          test -z "$("$new" audit show --config north.yaml --with took-task unapproved)"
        fi

        train "$new" second
        kill $south; wait $south || true
        "$new" client start --config south.yaml &
        train "$new" third
        test $(sort -u models | wc -l) = 1
        "$new" client receipts verify --config south.yaml

        # What the old version has signed and published is still good.
        "$new" log verify first --config coordinator.yaml
        "$old" predict --model south-home/finished/first.* --data new.csv > old.answers
        "$new" predict --model south-home/finished/first.* --data new.csv > new.answers
        test -s new.answers; cmp old.answers new.answers
        """);
  }
}
