package io.tributary.lab;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static io.tributary.lab.MainSources.packageOf;
import static io.tributary.lab.MainSources.simpleName;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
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

  /**
   * The only cycles of packages: each documented class with the packages above it that it imports.
   * The docs keep these classes beside {@code SiteConfig}, which those packages read. {@code
   * ClientAgent} starts a site's parts and its page, and {@code AgentOptions} names the standard
   * trainers.
   */
  private static final Map<String, List<String>> UPWARD_IMPORTS =
      Map.of(
          "client.ClientAgent", List.of("client.agent", "client.page"),
          "client.AgentOptions", List.of("client.agent"));

  /** The classes of different packages that import each other, each with its cause. Add none. */
  private static final Map<String, String> MUTUAL_IMPORTS =
      Map.of("AgentOptions and SiteTrainers", "AgentOptions.standard names the standard trainers.");

  private static JavaClasses classes;

  /** What each class imports, read from the sources: class files lose the owner of a constant. */
  private static Map<String, List<String>> imports;

  @BeforeAll
  static void importAll() throws IOException {
    imports = importsOf(MainSources.read());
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

  @Test
  void packagesImportDownwards() {
    assertThat(cycles(imports, UPWARD_IMPORTS))
        .as("move the class down, or pass it what it needs")
        .isEmpty();
  }

  @Test
  void everyUpwardImportClosesACycleThatADocumentedClassForces() throws IOException {
    assertThat(DocumentedClassesTest.listed()).containsAll(UPWARD_IMPORTS.keySet());
    Map<String, Set<String>> downwards = packageImports(imports, UPWARD_IMPORTS);
    UPWARD_IMPORTS.forEach((type, packages) -> {
      assertThat(imports.getOrDefault(type, List.of()).stream().map(MainSources::packageOf))
          .as("what %s imports", type)
          .containsAll(packages);
      for (String above : packages) {
        assertThat(reached(downwards, above)).as("below %s", above).contains(packageOf(type));
      }
    });
  }

  @Test
  void noTwoClassesOfDifferentPackagesImportEachOther() {
    assertThat(mutualImports(imports))
        .as("pass the lower class what it needs, or move the code to where it belongs")
        .containsExactlyInAnyOrderElementsOf(MUTUAL_IMPORTS.keySet());
  }

  @Test
  void staticImportsNestedTypesAndQualifiedNamesCountToo() {
    Map<String, List<String>> example =
        importsOf(
            Map.of(
                "a.Owner",
                    "import static io.tributary.b.First.MAX; import io.tributary.c.Second.Part;",
                "b.First", "import io.tributary.a.Owner;",
                "c.Second", "int size = io.tributary.a.Owner.size();",
                "d.Third", "import io.tributary.a.Owner;"));
    assertThat(mutualImports(example)).containsExactly("Owner and First", "Owner and Second");
    assertThat(cycles(example, Map.of("a.Owner", List.of("b"))))
        .containsExactly("a -> c: Owner imports Second", "c -> a: Second imports Owner");
  }

  @Test
  void noPackageIsCalledInternal() {
    assertThat(classes.that(resideInAPackage("..internal..")))
        .as("name a package by its job; only the docs promise a class to users")
        .isEmpty();
  }

  private static Map<String, List<String>> importsOf(Map<String, String> sources) {
    Map<String, List<String>> named = new TreeMap<>();
    sources.forEach((type, text) -> named.put(type, MainSources.namedIn(text)));
    return named;
  }

  /** Returns what a class imports from other packages, apart from the allowed ones. */
  private static List<String> checked(
      String type, List<String> others, Map<String, List<String>> allowed) {
    return others.stream()
        .filter(other -> !packageOf(other).equals(packageOf(type)))
        .filter(other -> !allowed.getOrDefault(type, List.of()).contains(packageOf(other)))
        .toList();
  }

  private static Map<String, Set<String>> packageImports(
      Map<String, List<String>> imports, Map<String, List<String>> allowed) {
    Map<String, Set<String>> packages = new TreeMap<>();
    imports.forEach((type, others) -> {
      for (String other : checked(type, others, allowed)) {
        packages.computeIfAbsent(packageOf(type), _ -> new TreeSet<>()).add(packageOf(other));
      }
    });
    return packages;
  }

  private static Set<String> reached(Map<String, Set<String>> packages, String start) {
    Set<String> reached = new TreeSet<>();
    Deque<String> open = new ArrayDeque<>(List.of(start));
    while (!open.isEmpty()) {
      for (String next : packages.getOrDefault(open.pop(), Set.of())) {
        if (reached.add(next)) {
          open.push(next);
        }
      }
    }
    return reached;
  }

  /** Returns each import that lies on a cycle of packages. */
  private static Set<String> cycles(
      Map<String, List<String>> imports, Map<String, List<String>> allowed) {
    Map<String, Set<String>> packages = packageImports(imports, allowed);
    Map<String, Set<String>> below = new TreeMap<>();
    packages.keySet().forEach(name -> below.put(name, reached(packages, name)));
    Set<String> onCycles = new TreeSet<>();
    imports.forEach((type, others) -> {
      for (String other : checked(type, others, allowed)) {
        if (below.getOrDefault(packageOf(other), Set.of()).contains(packageOf(type))) {
          onCycles.add(
              "%s -> %s: %s imports %s"
                  .formatted(
                      packageOf(type), packageOf(other), simpleName(type), simpleName(other)));
        }
      }
    });
    return onCycles;
  }

  private static Set<String> mutualImports(Map<String, List<String>> imports) {
    Set<String> pairs = new TreeSet<>();
    imports.forEach((type, others) -> {
      for (String other : others) {
        if (type.compareTo(other) < 0 && imports.getOrDefault(other, List.of()).contains(type)) {
          pairs.add(simpleName(type) + " and " + simpleName(other));
        }
      }
    });
    return pairs;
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
