package io.tributary.lab;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Who may know whom. THINK HARD ABOUT THE LAYERING BEFORE CHANGING THIS: the coordinator stays free
 * of the maths library, neither side of the wire knows the other, and nothing that users get knows
 * the lab.
 */
class ModuleRulesTest {
  private static final String ROOT = "io.tributary.";
  private static final String[] MATHS = {"org.nd4j..", "org.bytedeco..", "org.deeplearning4j.."};

  /** The modules that users get, each with those that it may know. */
  private static final Map<String, List<String>> SHIPPED =
      new TreeMap<>(
          Map.of(
              "common",
              List.of(),
              "certs",
              List.of("common"),
              "training",
              List.of("common"),
              "transformer",
              List.of("common", "training"), // the names of release b11c14c
              "client",
              List.of("common", "certs", "training", "transformer"),
              "coordinator",
              List.of("common", "certs"),
              "simulation",
              List.of("common", "certs", "training", "client", "coordinator"),
              "examples",
              List.of("common", "certs", "training", "client", "coordinator"),
              "cli",
              List.of(
                  "common",
                  "certs",
                  "training",
                  "client",
                  "coordinator",
                  "simulation",
                  "examples")));

  private static JavaClasses classes;

  @BeforeAll
  static void importAll() {
    classes =
        new ClassFileImporter()
            .withImportOption(
                location -> !location.contains("/test-classes/") && !location.contains("/test/"))
            .importPackages("io.tributary");
    // A rule over no classes would hold whatever the code does.
    for (String module : SHIPPED.keySet()) {
      assertThat(classes.that(resideInAPackage(ROOT + module + ".."))).as(module).isNotEmpty();
    }
    assertThat(classes.that(resideInAPackage(ROOT + "lab.."))).isNotEmpty();
  }

  private static void forbid(String module, String... packages) {
    noClasses()
        .that()
        .resideInAPackage(ROOT + module + "..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(packages)
        .check(classes);
  }

  @Test
  void everyModuleKnowsThoseBelowItAlone() {
    SHIPPED.forEach(
        (module, known) -> {
          List<String> others = new ArrayList<>(SHIPPED.keySet());
          others.removeAll(known);
          others.remove(module);
          others.add("lab");
          forbid(module, others.stream().map(other -> ROOT + other + "..").toArray(String[]::new));
        });
  }

  @Test
  void nothingThatUsersGetKnowsTheLab() {
    noClasses()
        .that()
        .resideOutsideOfPackage(ROOT + "lab..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(ROOT + "lab..")
        .check(classes);
  }

  @Test
  void trainingKnowsNothingOfNetworks() {
    forbid("training", ROOT + "common.wire..", ROOT + "common.tls..", "io.netty..");
  }

  @Test
  void onlyTrainingTouchesTheMathsLibrary() {
    // The examples may: a user's own network is made with it.
    for (String module : List.of("common", "certs", "client", "coordinator", "simulation", "cli")) {
      forbid(module, MATHS);
    }
  }

  @Test
  void generatedMessagesStayOnTheWiresSideOfTheStateMachines() {
    noClasses()
        .that()
        .resideInAPackage(ROOT + "coordinator.round..")
        .should()
        .dependOnClassesThat(
            resideInAnyPackage("io.netty..", "com.google.protobuf..", ROOT + "common.wire.v1..")
                // A receipt is carried through as it is, like a digest: a value, not a message.
                .and(not(name(ROOT + "common.wire.v1.SignedStatement"))))
        .check(classes);
  }

  @Test
  void modulesHaveNoCycles() {
    SlicesRuleDefinition.slices().matching(ROOT + "(*)..").should().beFreeOfCycles().check(classes);
  }

  @Test
  void packagesHaveNoCycles() {
    SlicesRuleDefinition.slices().matching(ROOT + "(**)").should().beFreeOfCycles().check(classes);
  }

  @Test
  void onlyExperimentsAndCommandsKnowTheAttacks() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            ROOT + "simulation.attack..",
            ROOT + "simulation.experiment..",
            ROOT + "cli..",
            ROOT + "lab..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(ROOT + "simulation.attack..")
        .check(classes);
  }

  @Test
  void attacksReachOnlySimulatedFederations() {
    noClasses()
        .that()
        .resideInAnyPackage(ROOT + "simulation.attack..", ROOT + "simulation.experiment..")
        .should()
        .dependOnClassesThat(
            resideInAnyPackage(
                    "io.netty..",
                    "java.net.http..",
                    "javax.net..",
                    ROOT + "simulation",
                    ROOT + "client.join")
                .or(
                    nameMatching(
                        ".*(Socket|WireClient|WireServer|AdminClient|ClientAgent|CoordinatorServer).*")))
        .check(classes);
  }

  @Test
  void librariesKnowNoCommandLine() {
    SHIPPED.keySet().stream()
        .filter(module -> !module.equals("cli"))
        .forEach(module -> forbid(module, "picocli.."));
  }

  @Test
  void noNewPublicSignatureExposesAnInternalType() throws IOException {
    Set<String> exposed =
        ExposedTypes.in(classes, Files.readAllLines(Path.of("../bom/public-packages")));
    Files.readAllLines(Path.of("../bom/exposed-before-checks")).forEach(exposed::remove);
    assertThat(exposed)
        .as("hide the member, or add the type to bom/public-packages and docs/reference/api.md")
        .isEmpty();
  }

  @Test
  void anInternalTypeIsFoundAlsoAsATypeArgument() {
    assertThat(ExposedTypes.in(classes, List.of("coordinator coordinator.Jobs")))
        .contains(
            "coordinator.Jobs.list() coordinator.JobView",
            "coordinator.Jobs.submit(JobSpec) common.job.JobSpec");
  }
}
