package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.tributary.common.store.Sha256;
import io.tributary.simulation.LoopbackPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The launchers on machines that are set up unlike a developer's. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux's locales and tools")
@Timeout(600)
@Tag("slow")
class SurroundingsIT {
  private static final String SITE =
      "{coordinator: {host: localhost, port: 1}, tls: {certificate: c, key: k, ca: a}, home: h, data: %s}";

  @TempDir Path directory;

  /** From a file, so that the locale of this JVM does not touch the script. */
  private String sh(String script) throws Exception {
    Files.writeString(directory.resolve("script"), script);
    ProcessBuilder builder = new ProcessBuilder("sh", "-e", "script").directory(directory.toFile());
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.matches("LANG|LC_.*|TRIBUTARY_MAVEN_ARGS"));
    builder.environment().put("T", System.getProperty("tributary.dist") + "/bin/tributary");
    Process process = builder.redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s", said).isZero();
    return said;
  }

  @ParameterizedTest
  @ValueSource(strings = {"LANG=xx_XX.UTF-8", "LC_ALL=C", "LANG=C.UTF-8 LC_TIME=xx_XX.UTF-8"})
  void aFileWithAnUmlautIsReadUnderAnyLocale(String locale) throws Exception {
    Files.writeString(directory.resolve("s.yaml"), SITE.formatted("März.csv"));
    assertThat(
            sh(
                "(echo x,y; seq -f %g,a 30) >März.csv; "
                    + locale
                    + " \"$T\" client data --config s.yaml; rm März.csv"))
        .contains("März.csv", "30 rows");
  }

  @Test
  @Tag("heavy")
  void everyNativeLibraryLoadsThoughTheTemporaryDirectoryIsNoexec() throws Exception {
    assumeTrue(
        sh("mkdir tmp; unshare -m mount -t tmpfs none tmp || echo no").isEmpty(),
        "needs the right to mount");
    Files.writeString(
        directory.resolve("s.yaml"),
        SITE.formatted("{path: q.sql, database: {url: 'jdbc:sqlite::memory:'}}"));
    Files.writeString(
        directory.resolve("q.sql"),
        "WITH t(x) AS (SELECT 1 UNION SELECT x + 1 FROM t LIMIT 30) SELECT x FROM t");
    assertThat(
            sh(
                """
                export TRIBUTARY_CACHE=cache TRIBUTARY_JAVA_OPTS="$TRIBUTARY_JAVA_OPTS -Djava.io.tmpdir=$PWD/tmp"
                unshare -m sh -ec 'mount -t tmpfs -o noexec none tmp
                  "$T" doctor --self-test
                  "$T" client data --config s.yaml'
                """))
        .contains("BoringSSL", "yes: ND4J on", "self-test         passed", "30 rows");
    assertThat(directory.resolve("cache/native")).isEmptyDirectory();
  }

  @Test
  void aCheckoutIsBuiltByTheWrapperIfMavenIsMissingOrTooOld() throws Exception {
    Files.copy(Path.of("../tributary"), directory.resolve("tributary"));
    Files.writeString(directory.resolve("mvnw"), "#!/bin/sh\necho the wrapper; exit 1");
    Files.writeString(directory.resolve("mvn"), "#!/bin/sh\necho $SAYS; exit 1");
    sh("chmod +x mvn mvnw; mkdir -p bin cli/src/main/java; ln -s /usr/bin/* bin; rm -f bin/mvn");
    String build = "! JAVA_HOME='" + System.getProperty("java.home") + "' %s sh tributary";
    assertThat(sh(build.formatted("PATH=$PWD/bin") + "; rm -r bin")).startsWith("the wrapper");
    assertThat(sh(build.formatted("PATH=$PWD:$PATH SAYS='RequireMavenVersion failed'")))
        .contains("is too old", "the wrapper");
    assertThat(sh(build.formatted("PATH=$PWD:$PATH SAYS='a typo'"))).startsWith("a typo");
  }

  @Test
  void aFirstBuildCountsOurClassesAndNotThoseOfUnpackedLibraries() throws Exception {
    Files.copy(Path.of("../tributary"), directory.resolve("tributary"));
    Files.writeString(
        directory.resolve("mvn"),
        """
        #!/bin/sh
        ours=cli/target/classes/io/tributary theirs=packaging/readers/target/classes/tributary/shaded
        mkdir -p $ours $theirs
        until grep -q building said; do
          touch $ours/A.class $ours/package-info.class $theirs/X.class $theirs/Y.class
          sleep 0.2
        done
        exit 1
        """);
    assertThat(
            sh(
                """
                chmod +x mvn; mkdir -p cli/src/main/java; touch cli/src/main/java/A.java cli/src/main/java/B.java
                PATH=$PWD:$PATH sh tributary >said 2>&1 || cat said
                """))
        .contains("building: 1 of 2 classes compiled");
  }

  @Test
  void aCheckoutForCudaStaysOneUntilItIsToldOtherwise() throws Exception {
    Files.copy(Path.of("../tributary"), directory.resolve("tributary"));
    Files.writeString(
        directory.resolve("mvn"),
        """
        #!/bin/sh
        case "$*" in *-Pcuda,cuda-libraries*) backend=cuda-libraries ;; *-Pcuda*) backend=cuda ;; *) backend=native ;; esac
        echo $backend >>builds
        mkdir -p cli/target && cd cli/target && rm -rf tributary
        [ -z "$FAILS" ] || exit 1
        mkdir -p tributary/bin tributary/lib/engine
        touch tributary-cli-1.jar tributary/lib/engine/nd4j-$backend-1.jar
        [ $backend != cuda-libraries ] || touch tributary/lib/engine/cuda-1-redist.jar
        echo '#!/bin/sh' >tributary/bin/tributary && chmod +x tributary/bin/tributary
        """);
    assertThat(
            sh(
                """
                chmod +x mvn; PATH=$PWD:$PATH
                mvn -Pcuda; rm builds
                touch pom.xml; touch -t 200001010000 cli/target/*.jar
                FAILS=yes sh tributary || sh tributary
                sh tributary
                TRIBUTARY_MAVEN_ARGS=-P-cuda sh tributary
                sh tributary
                TRIBUTARY_MAVEN_ARGS=-Pcuda sh tributary
                TRIBUTARY_MAVEN_ARGS=-Pcuda,cuda-libraries sh tributary
                touch -t 200001010000 cli/target/*.jar; sh tributary
                """))
        .contains("building for CUDA");
    assertThat(Files.readAllLines(directory.resolve("builds")))
        .containsExactly("cuda", "cuda", "native", "cuda", "cuda-libraries", "cuda-libraries");
  }

  /** An empty file in the place of ND4J's CUDA back end makes this build take itself for one. */
  @Test
  @SuppressWarnings("InlineFormatString")
  void aSiteWithoutAWorkingGpuSaysSoAndFetchesNoBase() throws Exception {
    TinyChatModel.write(directory.resolve("tiny"), null);
    Files.writeString(
        directory.resolve("job.yaml"),
        "{name: a, rounds: 1, model: {from: tiny}, round: {cohort: 1}}");
    Files.writeString(directory.resolve("a.txt"), "A paragraph.\n\n".repeat(2000));
    Path backend = Files.createDirectories(directory.resolve("cuda/org/nd4j/linalg/jcublas"));
    Files.createFile(backend.resolve("JCublasBackend.class"));
    String script =
        """
        at='{host: 127.0.0.1, port: %d}'
        tls() { echo "tls: {certificate: pki/$1.pem, key: pki/$1-key.pem, ca: pki/ca.pem}"; }
        echo "{listen: $at, admin: {port: 0}, home: home, $(tls coordinator)}" >c.yaml
        echo "{coordinator: $at, data: a.txt, home: site, $(tls sites/a/site)}" >s.yaml
        "$T" certs init --host 127.0.0.1; "$T" certs issue --site a
        export TRIBUTARY_JAVA_OPTS=-XX:TieredStopAtLevel=1
        "$T" coordinator start --config c.yaml --job job.yaml >log 2>&1 & coordinator=$!
        TRIBUTARY_JAVA_OPTS="$TRIBUTARY_JAVA_OPTS -Xbootclasspath/a:cuda" TRIBUTARY_CACHE=site/cache "$T" client start --config s.yaml & site=$!
        until grep GPU log || ! kill -0 $coordinator || ! kill -0 $site; do sleep 0.1; done
        kill $coordinator $site || true; wait
        """;
    String said = sh(script.formatted(LoopbackPort.free()));
    assertThat(directory.resolve("log"))
        .as(said)
        .content()
        .contains("no working GPU", "{backend: cpu}");
    assertThat(sh("find home -type f -path '*/bases/*'")).isNotEmpty();
    assertThat(sh("find site -type f -path '*/bases/*'")).isEmpty();
  }

  @Test
  void underWindowsConventionsOutputKeepsItsLettersAndLogLinesEndCleanly() throws Exception {
    Files.writeString(directory.resolve("a.csv"), "łódź,y\n" + "1,a\n".repeat(30));
    Files.writeString(
        directory.resolve("options"), "-Dfile.encoding=Cp1252 \"-Dline.separator=\\r\\n\"");
    Files.writeString(directory.resolve("s.yaml"), SITE.formatted("a.csv"));
    assertThat(sh("TRIBUTARY_JAVA_OPTS=@options \"$T\" client data --config s.yaml"))
        .contains("łódź");
    // The site has no certificate, and the log says so.
    assertThat(
            sh(
                "TRIBUTARY_LOG_LEVEL=DEBUG TRIBUTARY_JAVA_OPTS=@options \"$T\" client start --config s.yaml || true"))
        .containsPattern("DEBUG .*[^?]\r\n");
  }

  @ParameterizedTest
  @CsvSource({
    "-DENGINE_CACHE_DIR=a.txt/nowhere, the native library for tokenizer.json cannot be loaded",
    "-Dos.arch=s390x, there is no maths library for Linux on s390x"
  })
  void aPlatformThatCannotRunAModelIsToldSoBeforeItsDownload(String options, String sentence)
      throws Exception {
    Path model = TinyChatModel.write(directory.resolve("tiny"), null);
    byte[] config = Files.readAllBytes(model.resolve("config.json"));
    Files.writeString(directory.resolve("job.yaml"), "{name: a, rounds: 1, model: {from: a/b}}");
    Files.writeString(directory.resolve("a.txt"), "A paragraph.\n\n".repeat(50));
    List<String> asked = new CopyOnWriteArrayList<>();
    HttpServer hub =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    hub.createContext(
        "/",
        exchange -> {
          asked.add(exchange.getRequestURI().getPath());
          exchange.getResponseHeaders().add("X-Repo-Commit", "a".repeat(40));
          exchange.getResponseHeaders().add("ETag", Sha256.hex(config));
          exchange.getResponseHeaders().add("Content-Length", "" + config.length);
          if (exchange.getRequestMethod().equals("HEAD")) {
            exchange.sendResponseHeaders(200, -1);
          } else {
            exchange.sendResponseHeaders(200, config.length);
            exchange.getResponseBody().write(config);
          }
          exchange.close();
        });
    hub.start();
    try {
      String said =
          sh(
              "! HF_ENDPOINT=http://localhost:%d HF_HUB_CACHE=hub TRIBUTARY_JAVA_OPTS='%s' \"$T\" simulate --job job.yaml --data a.txt --sites 2"
                  .formatted(hub.getAddress().getPort(), options));
      assertThat(said.lines().filter(line -> line.startsWith("tributary:")))
          .as(said)
          .singleElement()
          .asString()
          .contains(sentence);
      assertThat(asked).isNotEmpty().allMatch(path -> path.endsWith("/config.json"));
    } finally {
      hub.stop(0);
    }
  }

  @Test
  void scriptsKeepTheirLineEndsUnderWindowsSettingsOfGit() throws Exception {
    for (String name : List.of(".gitattributes", "tributary", "tributary.cmd")) {
      Files.copy(Path.of("..", name), directory.resolve(name));
    }
    sh("git init -q; git add .; git -c core.autocrlf=true checkout-index -a --prefix=clone/");
    assertThat(directory.resolve("clone/tributary")).content().doesNotContain("\r");
    assertThat(directory.resolve("clone/tributary.cmd")).content().contains("\r\n");
  }
}
