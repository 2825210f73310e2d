package io.tributary.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.tributary.client.AgentOptions;
import io.tributary.client.SiteConfig;
import io.tributary.client.config.SitePolicy;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.DataSource;
import io.tributary.common.algorithm.LocalTraining;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ModelSpec;
import io.tributary.common.job.RoundRules;
import io.tributary.common.tensor.Layout;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The builders of the API's records. */
class BuildersTest {
  /** Their types are internal. */
  private static final List<String> WITHOUT_SETTER =
      List.of("AgentOptions.limits", "AgentOptions.crash");

  /** Sets a key of a component whose type is internal. */
  private static final String SHORT_FORM = "SiteConfig.require";

  static Stream<Class<?>> builders() {
    return new ClassFileImporter()
            .importPackages(
                "io.tributary.common", "io.tributary.client", "io.tributary.coordinator")
            .stream()
            .filter(type -> type.getSimpleName().equals("Builder"))
            .filter(type -> type.getEnclosingClass().filter(JavaClass::isRecord).isPresent())
            .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
            .<Class<?>>map(JavaClass::reflect)
            .filter(type ->
                type != Layout.Builder.class); // It collects tensors, and sets no components.
  }

  @ParameterizedTest
  @MethodSource("builders")
  void everyComponentHasASetterOfItsName(Class<?> builder) {
    Class<?> type = builder.getEnclosingClass();
    assertThat(
            Stream.of(builder.getMethods())
                .filter(method -> method.getReturnType() == builder)
                .map(Method::getName)
                .filter(name -> !SHORT_FORM.equals(type.getSimpleName() + "." + name)))
        .hasSameElementsAs(
            Stream.of(type.getRecordComponents())
                .map(RecordComponent::getName)
                .filter(name -> !WITHOUT_SETTER.contains(type.getSimpleName() + "." + name))
                .toList());
  }

  @Test
  void aBuiltJobHasTheCanonicalJsonOfItsFile() {
    JobSpec built =
        JobSpec.builder()
            .name("words")
            .seed(7L)
            .rounds(3)
            .model(ModelSpec.builder().preset("gpt-tiny").layers(1).build())
            .local(LocalTraining.builder().learningRate(0.01).batchSize(4).steps(5).build())
            .round(RoundRules.builder().cohort(3).quorum(2).build())
            .build();
    String yaml =
        """
        name: words
        seed: 7
        rounds: 3
        model: {preset: gpt-tiny, layers: 1}
        local: {learning-rate: 0.01, batch-size: 4, steps: 5}
        round: {cohort: 3, quorum: 2}
        """;
    assertThat(built.toJson()).isEqualTo(JobSpec.fromYaml(yaml).toJson());
  }

  @Test
  void whatIsNotSetHasItsDefault() {
    assertThat(SitePolicy.builder().maxModelBytes(500L).build())
        .isEqualTo(SitePolicy.builder().maxModelBytes(500L).build());
    assertThat(DataLimits.builder().heapBytes(1_000).build()).isEqualTo(DataLimits.forHeap(1_000));
    assertThat(AgentOptions.builder().untilDone(true).build())
        .isEqualTo(AgentOptions.standard().untilDone(true));
  }

  @Test
  void anEngineAndACommandAreSetByTheirShortForms() {
    SiteConfig site =
        SiteConfig.builder()
            .coordinator(new SiteConfig.Coordinator("localhost", 7443, null))
            .tls(SiteConfig.Tls.in(Path.of("north")))
            .home("state")
            .data(DataSource.builder().path("texts").build())
            .engine("auto")
            .onEvent("true")
            .build();
    assertThat(site.engine().kind()).hasToString("auto");
    assertThat(site.onEvent().command()).isEqualTo("true");
  }

  @Test
  void aWrongOrMissingValueIsRefusedByItsKey() {
    assertThatThrownBy(SitePolicy.builder().maxRounds(0)::build)
        .hasMessageContaining("policy.max-rounds");
    assertThatThrownBy(DataSource.builder()::build).hasMessageContaining("data.path is missing");
  }
}
