package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The archive, the wheels and pip's own build, outside the checkout, in a path with a space. */
@Tag("slow")
@Timeout(1200)
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
class InstallationIT {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final String PRELUDE =
      """
      pip() { "$PYTHON" -m pip --python env/bin/python -q --no-cache-dir --disable-pip-version-check "$@"; }
      fails() { "$@" && exit 1; echo "exit code $?"; }
      export TRIBUTARY_CACHE=$PWD/cache HF_HUB_CACHE=$PWD/hub HF_HUB_OFFLINE=1
      version=$(cd "$DIST/python" && echo *.whl | cut -d- -f2)
      wheel=$DIST/../tributary-$version-py3-none-linux_x86_64.whl
      """;

  private Path directory;

  @BeforeEach
  void makeAnEnvironment(@TempDir Path temporary) throws Exception {
    directory = Files.createDirectory(temporary.resolve("my things"));
    assumeTrue(
        sh("\"$PYTHON\" -m venv --without-pip env && pip --version || echo none").startsWith("pip"),
        "needs Python with pip 22.3 or later");
  }

  @Test
  @Tag("heavy")
  void theArchiveRunsTheDemo() throws Exception {
    sh(
        """
        "$ROOT/cli/src/main/assembly/archives" "$DIST" 1 linux-x86_64 out
        tar -xzf out/tributary-1-linux-x86_64.tar.gz
        "$PYTHON" -m zipfile -l out/*.whl | grep licenses/bundled/libraries.md
        """);
    runsTheDemo("tributary-1");
  }

  @Test
  @Tag("heavy")
  void theWheelRunsTheDemoAndLeavesNothingBehind() throws Exception {
    sh("cp \"$wheel\" .; pip install --no-index --no-deps *.whl; rm *.whl; touch installed");
    sh("env/bin/tributary prepare; find cache -name '*.jsa' | grep .");
    assertThat(sh("find env -newer installed")).isEmpty();
    runsTheDemo("env");
    assertThat(sh("pip uninstall -y tributary 2>/dev/null; find env -name '*tributary*'"))
        .isEmpty();
  }

  @Test
  @Tag("heavy")
  void whatPipBuildsFromGitRunsTheDemo() throws Exception {
    assumeTrue(Files.exists(ROOT.resolve(".git")), "needs a clone");
    sh("pip install --no-index --no-deps \"git+" + ROOT.toUri() + "\"");
    runsTheDemo("env");
  }

  @Test
  void theWheelNeedsJavaButNoPath() throws Exception {
    sh("pip install \"$wheel\"; env/bin/python -c 'import cloudpickle'");
    assertThat(sh("fails env -u JAVA_HOME PATH=env/bin tributary demo"))
        .startsWith("tributary: no Java is on the PATH: install JDK 25")
        .endsWith("exit code 1\n");
    assertThat(
            sh(
                """
                mkdir -p old/bin; cp /bin/true old/bin/java; echo 'JAVA_RUNTIME_VERSION="21.0.2"' >old/release
                JAVA_HOME=old fails env/bin/tributary demo
                """))
        .contains("is version 21.0.2, older than Java 25");
    assertThat(sh("PATH=/nowhere fails env/bin/python -m tributary job 'two words'"))
        .contains("two words")
        .endsWith("exit code 2\n");
    assertThat(
            sh(
                """
                cp "$DIST"/examples/patients/{job.yaml,north.csv} .
                PATH=/nowhere env/bin/python -c 'if 1:
                  import pickle, tributary
                  run = tributary.simulate("job.yaml", 2, data="north.csv", quiet=True)
                  print(pickle.loads(pickle.dumps(type(run))), run["auc"][-1] > 0.7)'
                """))
        .endsWith("<class 'tributary.Run'> True\n");
  }

  @Test
  void theSmallWheelRunsItsArchiveOrTheNextCommandOrSaysWhatToDo() throws Exception {
    Files.writeString(
        Files.createDirectories(directory.resolve("dist/bin")).resolve("tributary"),
        "#!/bin/sh\necho \"$0 on ${TRIBUTARY_PYTHON:-python3}\"; kill -PIPE $$");
    sh(
        "chmod +x dist/bin/*; cp -r \"$DIST/python\" dist; pip install --no-index --no-deps dist/python/*");
    assertThat(sh("fails env/bin/tributary"))
        .endsWith("dist/bin/tributary on python3\nexit code 141\n");
    sh("mv dist moved; cd env/lib/*/site-packages; touch torch.py");
    assertThat(sh("PATH=env/bin:moved/bin fails tributary"))
        .contains("moved/bin/tributary on " + directory.resolve("env/bin/python"));
    assertThat(sh("TRIBUTARY=env/bin/tributary PATH=env/bin fails tributary"))
        .contains("came without the program", "pip install --force-reinstall");
  }

  @Test
  @Tag("heavy")
  void theSdistHoldsTheSourcesAndAsksForAJdk() throws Exception {
    assumeTrue(Files.exists(ROOT.resolve(".git")), "needs a clone");
    assertThat(
            sh(
                """
                PYTHONPATH=$ROOT/python/build-backend "$PYTHON" -Bc 'import maven_backend as b; b.build_sdist(".")'
                tar -tzf tributary-$version.tar.gz
                JAVA_HOME=/nowhere fails pip install --no-index --no-deps tributary-$version.tar.gz
                """))
        .contains("/PKG-INFO", "/mvnw", "/_core.py", "JAVA_HOME is /nowhere, which has no JDK")
        .doesNotContain("/target/", "Traceback");
  }

  /** Offline, and with fewer steps in the installed job. FineTuningDemoIT runs both jobs whole. */
  private void runsTheDemo(String installation) throws Exception {
    String said =
        sh(
            """
            find %1$s -name demo-tiny.yaml -exec sed -i 's/steps: .*/steps: 8/;s/^rounds: .*/rounds: 3/' {} +
            PATH=$PWD/%1$s/bin:$PATH
            mkdir empty; cd empty; tributary demo --output json
            """
                .formatted(installation));
    JsonNode result = new ObjectMapper().readTree(said.lines().reduce("", (earlier, last) -> last));
    assertThat(result.get("sitesStarted").asInt()).isEqualTo(4);
    assertThat(result.get("lossAfter").asDouble()).isLessThan(result.get("lossBefore").asDouble());
    assertThat(directory.resolve("empty")).isEmptyDirectory();
  }

  private String sh(String script) throws Exception {
    Path said = directory.resolveSibling("said");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-ec", PRELUDE + script)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(said.toFile());
    Map<String, String> variables = builder.environment();
    variables.keySet().removeIf(name -> name.matches("PYTHONPATH|TRIBUTARY(_PYTHON)?"));
    variables.put("PYTHON", variables.getOrDefault("TRIBUTARY_TEST_PYTHON", "/usr/bin/python3"));
    variables.put("JAVA_HOME", System.getProperty("java.home"));
    variables.put("DIST", System.getProperty("tributary.dist"));
    variables.put("ROOT", ROOT.toString());
    Process process = builder.start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(said)).isZero();
      return Files.readString(said);
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroy();
    }
  }
}
