package io.tributary.coordinator.internal.sites;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tributary.common.base.FineTuningDefaults.NewDefault;
import io.tributary.common.base.Pretrained;
import io.tributary.common.base.StatedJob;
import io.tributary.common.base.UnresolvedJob;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.BaseVariant;
import io.tributary.common.model.ChatFormat;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Stack;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.wire.Caller;
import io.tributary.coordinator.ledger.JobRow;
import io.tributary.coordinator.ledger.JobState;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class SiteVersionTest {
  private static JobSpec job(String tuning) {
    BaseModel base = new BaseModel("a", null, "0".repeat(64), 1, false, false);
    String yaml = "{name: a, rounds: 1, model: {from: a, tuning: {%s}}}".formatted(tuning);
    return StatedJob.parse(yaml.getBytes(StandardCharsets.UTF_8), "the job")
        .on(
            new Pretrained(
                TransformerConfig.preset("gpt-tiny").edit().base(base).build(),
                null,
                null,
                false,
                Pretrained.Tokens.NONE))
        .taking(each -> !NewDefault.Release.D3DFAFFE.unknownToSites().contains(each))
        .resolve(() -> 2)
        .job();
  }

  @Test
  void aSiteThatLacksTheNewerDecodersIsLeftOutOfTheirNativeJobs() {
    JobSpec plain = job("");
    BaseVariant.Decoder mistral =
        new BaseVariant.Decoder("mistral", 8, null, null, null, null, null, null, null);
    BaseModel base =
        Kinds.with(
            plain.model().base(), "variant", Kinds.with(BaseVariant.PLAIN, "decoder", mistral));
    JobSpec job = Kinds.with(plain, "model", Kinds.with(plain.model(), "base", base));
    SiteVersion older =
        new SiteVersion(
            Caller.CAPABILITIES.stream().filter(each -> !each.equals(Caller.DECODERS)).toList());
    assertThat(older.objection(plain)).isEmpty();
    assertThat(older.objection(job).orElseThrow()).contains("Mistral");
    assertThat(new SiteVersion(Caller.CAPABILITIES).objection(job)).isEmpty();
  }

  @Test
  void aSiteThatKnowsNoPrefixIsLeftOutOfAJobWithOne() {
    BaseModel base = job("").model().base();
    TransformerConfig model =
        TransformerConfig.preset("bert-minilm")
            .edit()
            .base(base)
            .head(HeadRules.classification(2, HeadRules.Pooling.MEAN))
            .build();
    JobSpec job =
        StatedJob.parse(
                "{name: a, model: {from: a, head: {prefix: b}}}".getBytes(StandardCharsets.UTF_8),
                "the job")
            .on(new Pretrained(model, List.of("x", "y"), null, false, Pretrained.Tokens.NONE))
            .resolve(() -> 2)
            .job();
    SiteVersion older =
        new SiteVersion(
            Caller.CAPABILITIES.stream().filter(each -> !each.equals(Caller.PREFIXES)).toList());
    assertThat(older.objection(job).orElseThrow()).contains("model.head.prefix");
    assertThat(new SiteVersion(Caller.CAPABILITIES).objection(job)).isEmpty();
  }

  @Test
  void aStudyChangesNothingThatASiteOfAnyReleaseGets() {
    String yaml =
        "{name: a, rounds: 1, model: {preset: gpt-tiny}, round: {cohort: 1}, local: {learning-rate: 0.01, batch-size: 1, steps: 1}%s}";
    Function<String, JobRow> row =
        keys ->
            new JobRow(
                "a.0",
                "a",
                JobSpec.fromYaml(yaml.formatted(keys)),
                JobState.QUEUED,
                "",
                ByteString.EMPTY,
                Instant.EPOCH);
    JobRow plain = row.apply("");
    JobRow ofStudy = row.apply(", study: heart");
    assertThat(ofStudy.jobDigest()).isEqualTo(plain.jobDigest());
    for (List<String> capabilities :
        List.of(
            List.of(Caller.ONLY_TASK_JOBS),
            List.<String>of(),
            List.of(Caller.BASE_MODELS),
            Caller.CAPABILITIES)) {
      SiteVersion site = new SiteVersion(capabilities);
      assertThat(site.objection(ofStudy.spec())).isEmpty();
      assertThat(site.spelling(ofStudy)).isEqualTo(site.spelling(plain));
    }
  }

  @Test
  void aSiteThatKnowsNoQuantizedBaseIsLeftOutOfOnlySuchJobs() {
    SiteVersion older =
        new SiteVersion(
            Caller.CAPABILITIES.stream()
                .filter(each -> !each.equals(Caller.QUANTIZED_BASES))
                .toList());
    assertThat(older.objection(job("kind: lora"))).isEmpty();
    assertThat(older.objection(job("quantization: nf4")))
        .contains("its client lacks quantized-bases/1: this site must upgrade Tributary");
    assertThat(new SiteVersion(Caller.CAPABILITIES).objection(job("quantization: nf4"))).isEmpty();
  }

  @Test
  void aSiteThatTrainsNoSingleTokensIsLeftOutOfSuchJobs() {
    JobSpec plain = job("kind: lora");
    JobSpec job =
        Kinds.with(
            plain,
            "model",
            Kinds.with(
                plain.model(), "tuning", Kinds.with(plain.model().tuning(), "tokens", List.of(2))));
    assertThat(new SiteVersion(List.of(Caller.BASE_MODELS)).objection(job))
        .contains("its client lacks trained-tokens/1: this site must upgrade Tributary");
    assertThat(new SiteVersion(Caller.CAPABILITIES).objection(job)).isEmpty();
  }

  @Test
  void anOlderSiteIsLeftOutOnlyIfTheChatFormatHasNewKeys() {
    JobSpec plain = job("kind: lora");
    Function<ChatFormat, JobSpec> job =
        format ->
            Kinds.with(
                plain,
                "model",
                Kinds.with(
                    plain.model(),
                    "base",
                    Kinds.with(plain.model().base(), "chat-format", format)));
    ChatFormat basic = ChatFormat.chatMl("");
    JobSpec thinking =
        job.apply(
            Kinds.with(
                basic, "thinking", new ChatFormat.Thinking("<think>", null, null, null, null)));
    SiteVersion older = new SiteVersion(List.of(Caller.BASE_MODELS, Caller.CHAT));
    assertThat(older.objection(job.apply(basic))).isEmpty();
    assertThat(older.objection(thinking).orElseThrow()).contains("chat/2");
    assertThat(new SiteVersion(Caller.CAPABILITIES).objection(JobSpec.fromJson(thinking.toJson())))
        .isEmpty();
  }

  @Test
  void anEarlierSiteIsLeftOutOnlyForAHeadThatItCannotRead() {
    SiteVersion older =
        new SiteVersion(
            Caller.CAPABILITIES.stream().filter(each -> !each.equals(Caller.HEADS)).toList());
    TransformerConfig encoder =
        ((TransformerConfig) job("").modelConfig())
            .edit()
            .stack(Stack.ENCODER)
            .head(HeadRules.ofFamily(HeadRules.Kind.CLASSIFICATION, 2))
            .build();
    Map.of("", false, "pooling: mean", true, "prior: [0.9, 0.1]", true)
        .forEach(
            (head, leftOut) -> {
              String yaml = "{name: a, rounds: 1, model: {from: a, head: {%s}}}".formatted(head);
              JobSpec job =
                  UnresolvedJob.of(yaml.getBytes(StandardCharsets.UTF_8), "the job")
                      .orElseThrow()
                      .resolved(encoder, List.of("a", "b"), () -> 2);
              assertThat(older.objection(job).isPresent()).as(head).isEqualTo(leftOut);
            });
  }

  @Test
  void anOlderSiteMustUpgradeForClassWeightsOnTextsButNotOnTables() {
    SiteVersion older = new SiteVersion(List.of(Caller.TASK_JOBS));
    JobSpec texts =
        weighted(
            "model: {preset: bert-minilm, head: {kind: classification, classes: 2}}, data: {classes: [a, b]}");
    assertThat(older.objection(texts))
        .contains("its client lacks class-weights/1: this site must upgrade Tributary");
    assertThat(new SiteVersion(Caller.CAPABILITIES).objection(texts)).isEmpty();
    JobSpec table =
        weighted(
            "model: {preset: logistic-regression}, data: {features: [{name: x, kind: number, range: [0, 1]}], label: {name: y, classes: [a, b]}}");
    assertThat(older.objection(table)).isEmpty();
  }

  @Test
  void anOlderSiteMustUpgradeForAClassNameThatItCannotRead() {
    SiteVersion older = new SiteVersion(List.of(Caller.TASK_JOBS, Caller.CLASS_WEIGHTS));
    String keys =
        "model: {preset: bert-minilm, head: {kind: classification, classes: 2}}, data: {classes: [a, %s]}";
    JobSpec job = weighted(keys.formatted("Crohn's disease"));
    assertThat(older.objection(job))
        .contains(
            "its client lacks class names such as \"Crohn's disease\": this site must upgrade Tributary");
    assertThat(new SiteVersion(Caller.CAPABILITIES).objection(job)).isEmpty();
    assertThat(older.objection(weighted(keys.formatted("Größe 1.0")))).isEmpty();
    String table =
        "model: {preset: mlp}, data: {features: [{name: x, range: [0, 1]}], label: {name: y, classes: [a, %s]}}";
    assertThat(older.objection(weighted(table.formatted("Crohn's")))).isEmpty();
    assertThat(older.objection(weighted(table.formatted("بی\u200cطرف")))).isPresent();
  }

  private static JobSpec weighted(String keys) {
    String yaml =
        "{name: a, rounds: 1, round: {cohort: 2}, local: {steps: 1, learning-rate: 0.1, class-weights: {a: 2}}, "
            + keys
            + "}";
    return ConfigReader.readYamlText(
        yaml.getBytes(StandardCharsets.UTF_8), JobSpec.class, "the job");
  }
}
