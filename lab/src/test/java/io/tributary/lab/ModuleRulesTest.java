package io.tributary.lab;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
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
              "client",
              List.of("common", "certs", "training"),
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
    SHIPPED.forEach((module, known) -> {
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

  /** Else a value could cross a GPU's bus uncounted, or an operation run that CUDA lacks. */
  @Test
  void theNd4jBackendMovesValuesOnlyInTransfersAndComputesOnlyInOps() {
    String backend = ROOT + "training.backend.nd4j";
    Set<String> calls = new TreeSet<>();
    for (JavaClass each : classes.that(resideInAPackage(backend))) {
      String outer = each.getName().substring(backend.length() + 1).replaceFirst("\\$.*", "");
      for (JavaAccess<?> call : each.getAccessesFromSelf()) {
        String owner = call.getTargetOwner().getSimpleName();
        boolean transfers = owner.endsWith("Device") && call.getName().matches("upload|download");
        boolean isNative =
            resideInAnyPackage(MATHS).test(call.getTargetOwner()) && !owner.equals("DataType");
        if (transfers
            ? !outer.matches("Transfers|HostDevice")
            : isNative
                && !outer.matches("Natives|Allocation|Kernels|Transfers|(Host|Cuda)Device")) {
          calls.add(outer + ": " + owner + "." + call.getName());
        }
      }
    }
    assertThat(calls)
        .containsExactly(
            "Nd4jBackend: AffinityManager.getDeviceForCurrentThread",
            "Nd4jBackend: NativeOps.getDeviceFreeMemory",
            "Nd4jBackend: Nd4j.getAffinityManager",
            "Nd4jTensor: ArrayOptionsHelper.setOptionBit");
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

  /** A package and its own {@code internal} tree may know each other, so they count as one. */
  @Test
  void packagesHaveNoCycles() {
    SliceAssignment withTheirRooms =
        new SliceAssignment() {
          @Override
          public SliceIdentifier getIdentifierOf(JavaClass type) {
            return type.getName().startsWith(ROOT)
                ? SliceIdentifier.of(type.getPackageName().replaceFirst("\\.internal\\..*", ""))
                : SliceIdentifier.ignore();
          }

          @Override
          public String getDescription() {
            return "packages with their rooms";
          }
        };
    SlicesRuleDefinition.slices()
        .assignedFrom(withTheirRooms)
        .should()
        .beFreeOfCycles()
        .check(classes);
  }

  @Test
  void roomsHaveNoCyclesAmongThemselves() {
    SlicesRuleDefinition.slices()
        .matching(ROOT + "(**).internal.(**)")
        .should()
        .beFreeOfCycles()
        .check(classes);
  }

  @Test
  void everyRoomSaysWhatLivesThere() {
    assertThat(
            classes.that(resideInAPackage("..internal..")).stream()
                .map(JavaClass::getPackageName)
                .distinct())
        .isNotEmpty()
        .allSatisfy(room ->
            assertThat(
                    Path.of(
                        "..",
                        room.split("\\.", -1)[2],
                        "src/main/java",
                        room.replace('.', '/'),
                        "package-info.java"))
                .content()
                .startsWith("/**"));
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
}
