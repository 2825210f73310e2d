package io.tributary.lab.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other people's projects, built by the guides' own commands and snippets. */
@Tag("slow")
@Timeout(1_200)
class HostProjectsIT {
  private static final String MODEL = " ../messages/home/coordinator/runs/messages/models";
  private static final String JAVA = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC ";
  private static final String HOST =
      "-cp \"target/classes:$(cat target/path)\" " + HostProgram.class.getName();
  private static final String CLIENT =
      "<dependency><groupId>io.tributary</groupId><artifactId>tributary-client</artifactId>";

  private static UsersMachine machine;
  private static String guidesOutput;

  @BeforeAll
  @Timeout(2_400)
  static void followTheGuides(@TempDir Path directory) throws Exception {
    machine = UsersMachine.in(directory);
    String install = block("java-builds", "sh", "install");
    assertThat(Path.of("../docs/how-to/predicting.md"))
        .content()
        .contains("`" + install.strip() + "`");
    guidesOutput = machine.sh("cd checkout" + install + block("predicting", "sh", "examples/java"));
  }

  private static String block(String guide, String language, String word) throws IOException {
    return Stream.of(
            Files.readString(Path.of("../docs/how-to", guide + ".md")).split("```" + language, -1))
        .skip(1)
        .map(rest -> rest.split("```", -1)[0])
        .filter(code -> code.contains(word))
        .findFirst()
        .orElseThrow();
  }

  private static String dependencies(String first) throws IOException {
    return block("java-builds", "xml", "tributary-bom").replace(CLIENT, first + CLIENT);
  }

  private static String dependency(String group, String artefact, String more) {
    return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId>%s</dependency>"
        .formatted(group, artefact, more);
  }

  private static void addHost(String project, String example) throws Exception {
    machine.sh(
        "mkdir -p %1$s/src/main/java; cp checkout/lab/src/test/java/io/tributary/lab/hosts/HostProgram.java %1$s/src/main/java; cp checkout/examples/%2$s/*.* %1$s"
            .formatted(project, example));
    if (example.equals("iris")) { // There the site south would use Python.
      machine.sh("cd " + project + "; sed s/north/south/g north.yaml > south.yaml");
    }
  }

  private static void build(String project, String body, String options) throws Exception {
    machine.write(
        project + "/pom.xml",
        """
        <project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>host</artifactId><version>1</version>
        <properties><maven.compiler.source>17</maven.compiler.source><maven.compiler.target>17</maven.compiler.target>
        <start-class>host.Application</start-class></properties>%s</project>\
        """
            .formatted(body));
    machine.sh(
        "cd %1$s; mvn -q package %2$s %3$s:copy-dependencies %3$s:build-classpath -Dmdep.outputFile=target/path"
            .formatted(project, options, "org.apache.maven.plugins:maven-dependency-plugin:3.9.0"));
  }

  private static String runHost(String project, String start) throws Exception {
    String output = machine.sh("cd " + project + "; " + JAVA + start + MODEL);
    assertThat(output)
        .contains(
            "job: completed",
            "round_duration_seconds",
            "label: visit",
            "oneDNN: true",
            "DJL: null");
    assertThat(BrokenLinks.in(machine.jars(project)))
        .as("TlsContexts does without this one")
        .isSubsetOf("io.netty.handler.ssl.OpenSslSession.getNamedGroup");
    return output;
  }

  private static List<String> names(String project) {
    return machine.jars(project).stream().map(File::getName).toList();
  }

  @Test
  void theGuidesProjectFineTunesAndPredictsWithTheFastKernelsOrNamesTheMissingFlag()
      throws Exception {
    assertThat(guidesOutput)
        .containsPattern("visit [01].\\d+\\sbill\\w* [01]")
        .doesNotContain("plain loops");
    assertThat(names("messages"))
        .noneMatch(jar -> jar.matches("(guava|jackson|protobuf)-1\\..*"))
        .filteredOn(jar -> jar.matches("(commons|protobuf|tributary-nd4j).*"))
        .isNotEmpty()
        .allMatch(jar ->
            Stream.of("lib", "lib/engine")
                .anyMatch(place ->
                    Files.exists(Path.of(System.getProperty("tributary.dist"), place, jar))));
    assertThat(
            machine.sh(
                "cd messages; java -cp target/messages.jar io.tributary.examples.messages.Messages predict"
                    + MODEL
                    + " 'Move my appointment'"))
        .containsOnlyOnce("--add-modules jdk.incubator.vector")
        .contains("visit ");
  }

  @Test
  void allRunInSpringBoot3AndLeaveItAlone() throws Exception {
    allRunInSpringBootAndLeaveItAlone("3.5.16");
  }

  @ParameterizedTest
  @Tag("heavy")
  @ValueSource(strings = {"3.5.0", "4.1.0", "4.2.0"})
  void allRunInSpringBootAndLeaveItAlone(String version) throws Exception {
    String project = "boot-" + version;
    addHost(project, "patients");
    machine.write(
        project + "/src/main/java/Application.java",
        """
        package host;
        @org.springframework.boot.autoconfigure.SpringBootApplication
        public class Application implements org.springframework.boot.CommandLineRunner {
          public static void main(String[] words) { org.springframework.boot.SpringApplication.run(Application.class, words); }
          public void run(String... words) throws Exception { io.tributary.lab.hosts.HostProgram.main(words); }
        }\
        """);
    build(
        project,
        "<parent><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>%s</version></parent>"
                .formatted(version)
            + dependencies(dependency("org.springframework.boot", "spring-boot-starter", "")),
        "spring-boot:repackage");
    assertThat(runHost(project, "-jar target/host-1.jar"))
        .contains("changed: []", "XML: module java.xml", "JPEG: module java.desktop");
    assertThat(
            names(project).stream()
                .filter(jar -> jar.matches("netty-.*-4\\..*"))
                .map(jar -> jar.replaceAll(".*-4", "4"))
                .distinct())
        .as("versions of Netty")
        .hasSize(1);
  }

  @Test
  @Tag("heavy")
  void allRunInAProjectThatDeclaresDl4jFirst() throws Exception {
    addHost("dl4j", "iris");
    String version = "<version>1.0.0-M2.1</version>";
    build(
        "dl4j",
        dependencies(
            dependency("org.deeplearning4j", "deeplearning4j-nn", version)
                + dependency("org.nd4j", "nd4j-native", version)
                + dependency("com.nimbusds", "oauth2-oidc-sdk", "<version>9.43.6</version>")),
        "");
    assertThat(names("dl4j")).contains("commons-io-2.7.jar");
    assertThat(runHost("dl4j", HOST)).contains("changed: []");
  }

  @Test
  @Tag("heavy")
  void gradleGivesTheLibrariesThatMavenGives() throws Exception {
    addHost("gradle", "iris");
    machine.write(
        "gradle/build.gradle",
        "plugins { id 'java' }"
            + block("java-builds", "groovy", "tributary-bom")
            + "tasks.register('libraries', Sync) { from configurations.runtimeClasspath; into 'target/dependency' }");
    machine.sh("cd gradle; gradle -q --no-daemon jar libraries");
    assertThat(names("gradle"))
        .hasSameElementsAs(
            names("messages").stream().filter(jar -> !jar.startsWith("slf4j-simple")).toList());
    assertThat(
            runHost(
                "gradle", "-cp 'build/libs/*:target/dependency/*' " + HostProgram.class.getName()))
        .contains("changed: []", "XML: module java.xml");
  }

  @Test
  @Tag("heavy")
  void aProjectGetsTheNativesThatItNamesWhateverMachineBuildsIt() throws Exception {
    String arm =
        dependencies(block("java-builds", "xml", "tributary-natives"))
            .replace(
                CLIENT,
                CLIENT
                    + "<exclusions><exclusion><groupId>io.tributary</groupId><artifactId>tributary-natives</artifactId></exclusion></exclusions>");
    addHost("arm", "patients");
    build("arm", arm, "");
    assertThat(names("arm"))
        .filteredOn(jar -> jar.contains("linux") && !jar.startsWith("netty"))
        .hasSize(3)
        .allMatch(jar -> jar.endsWith("linux-arm64.jar"));
    assertThat(machine.sh("cd arm; ! " + JAVA + HOST + MODEL))
        .contains("add the dependency io.tributary:tributary-natives-linux-x86_64");

    addHost("x86", "iris");
    build("x86", arm.replace("arm64", "x86_64"), "-Dos.arch=aarch64");
    assertThat(names("x86")).noneMatch(jar -> jar.contains("arm64"));
    runHost("x86", HOST);
  }

  @Test
  @Tag("heavy")
  void oneErrorAtTheStartNamesAllLibrariesThatAreTooOld() throws Exception {
    addHost("old", "patients");
    build(
        "old",
        dependencies(
            dependency("com.google.protobuf", "protobuf-java", "<version>4.33.6</version>")
                + dependency("io.netty", "netty-handler", "<version>4.1.112.Final</version>")),
        "");
    assertThat(machine.sh("cd old; ! " + JAVA + HOST + MODEL))
        .containsOnlyOnce(
            "declare at least io.netty:netty-bom 4.1.121.Final, com.google.protobuf:protobuf-java 4.34.2 in your build");
    assertThat(machine.directory().resolve("old/home")).doesNotExist();
  }

  @Test
  void aServiceThatOnlyPredictsIsSmallAndNeedsOnlyTheExportedFolder() throws Exception {
    machine.write(
        "service/src/main/java/Service.java",
        "import io.tributary.client.predict.*; import java.nio.file.Path; class Service { public static void main(String[] none) {%s} }"
            .formatted(
                block("predicting", "java", "TrainedModel.open")
                    .replace("My card has not arrived.", "Move my appointment")
                    .replace(".label();", ".label(); System.out.println(\"label: \" + label);")));
    build(
        "service",
        dependencies("")
            .replace("tributary-client", "tributary-predict")
            .replaceAll(".*tributary-coordinator.*", ""),
        "");
    assertThat(names("service"))
        .noneMatch(jar -> jar.matches(".*(nd4j|openblas|netty|nimbus|oidc|parquet).*"));
    assertThat(machine.jars("service").stream().mapToLong(File::length).sum())
        .isLessThan(80_000_000);
    assertThat(
            machine.sh(
                "cd service; PATH=../checkout/cli/target/tributary/bin:$PATH; ln -s"
                    + MODEL
                    + " run"
                    + block("predicting", "sh", "model export")
                    + "rm run; TRIBUTARY_CACHE=empty "
                    + JAVA
                    + "-cp 'target/classes:target/dependency/*' Service"))
        .contains("label: visit");
    assertThat(
            machine.sh(
                "cd service; rm target/dependency/dnnl-*linux*; "
                    + JAVA
                    + "-cp 'target/classes:target/dependency/*' Service"))
        .as("on a platform without oneDNN")
        .contains("label: visit");
  }
}
