package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tributary.client.data.DataSource;
import io.tributary.client.data.files.DataFiles;
import io.tributary.client.data.images.Preprocessing;
import io.tributary.client.data.images.SiteImages;
import io.tributary.common.config.Kinds;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.InitialWeights;
import io.tributary.common.model.ModelDescription;
import io.tributary.common.model.TransformerConfig;
import io.tributary.common.model.VisionRules;
import io.tributary.common.store.Json;
import io.tributary.training.backend.BackendKind;
import io.tributary.training.engine.BatchImage;
import io.tributary.training.engine.LanguageModelEngine;
import io.tributary.training.engine.Precision;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.export.ModelExport;
import io.tributary.training.export.SmallFiles;
import io.tributary.training.export.WeightType;
import io.tributary.training.finetune.FineTuningEngine;
import io.tributary.training.frozen.FrozenHead;
import io.tributary.training.jobs.JobFiles;
import io.tributary.training.pretrained.formats.HuggingFaceConfig;
import io.tributary.training.pretrained.formats.ImageProcessor;
import io.tributary.training.torch.LocalTorch;
import io.tributary.training.torch.TorchEngine;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Pixels, logits, gradients and exports of models of images are those of transformers and PEFT. */
@Tag("slow")
@Timeout(1200)
class VisionOracleTest {
  private static final String PYTHON = System.getenv("TRIBUTARY_TEST_TRANSFORMERS");
  private static final String CLASSES = ", data: {classes: [a, b, c d]}";
  private static final String LABELS = ", objective: multi-label" + CLASSES;
  private static final String NUMBER = ", objective: regression";
  private static final int IMAGES = 2;

  private enum Engine {
    CPU,
    ND4J,
    PYTORCH
  }

  @TempDir Path directory;
  private SiteImages images;
  private List<Path> files;
  private int cases;

  @BeforeEach
  void makeImages() throws Exception {
    assumeTrue(
        PYTHON != null, "TRIBUTARY_TEST_TRANSFORMERS names no Python with transformers and PEFT");
    python("make");
    files = DataFiles.at(directory.resolve("images"));
    images = SiteImages.read(DataSource.of(directory.resolve("images").toString()), null).get("");
    addPixels();
    System.setProperty("tributary.python", PYTHON);
  }

  @AfterEach
  void forgetPython() {
    System.clearProperty("tributary.python");
  }

  @Test
  @Tag("heavy")
  void bothBackEndsAndPyTorchAgreeWithTransformers() throws Exception {
    for (Engine engine : Engine.values()) {
      for (String tiny : List.of(ImageSites.VIT, ImageSites.DINOV2)) {
        add(tiny, "lora", engine == Engine.CPU ? LABELS : CLASSES, engine, false);
        add(tiny, "full", engine == Engine.ND4J ? NUMBER : CLASSES, engine, engine != Engine.ND4J);
      }
      add(ImageSites.DINOV2, "head-only", LABELS, engine, true);
    }
    assertAllHold();
  }

  @Test
  @Tag("heavy")
  void soTheyDoWithRealWeights() throws Exception {
    add("facebook/dinov2-small", "lora", CLASSES, Engine.CPU, true);
    add("facebook/dinov2-small", "lora", CLASSES, Engine.ND4J, false);
    add("google/vit-base-patch16-224", "lora", "", Engine.CPU, false);
    add("google/vit-base-patch16-224", "lora", CLASSES, Engine.ND4J, false);
    add("microsoft/resnet-50", "lora", CLASSES, Engine.PYTORCH, true);
    assertAllHold();
  }

  private void assertAllHold() throws IOException, InterruptedException {
    String said = python("check");
    System.out.print(said);
    assertThat(said.lines().filter(line -> line.endsWith(" holds"))).hasSize(cases);
  }

  /** Each processor as its checkpoint has it, and some as a job without a crop exports them. */
  private void addPixels() throws IOException {
    for (File folder : directory.resolve("processors").toFile().listFiles()) {
      Path place = folder.toPath();
      VisionRules rules =
          ImageProcessor.read(
              HuggingFaceConfig.read(place.resolve("config.json")),
              HuggingFaceConfig.read(place.resolve("preprocessor_config.json")));
      addPixels(place, rules);
      if (List.of("dinov2", "resnet", "levit").contains(folder.getName())) {
        VisionRules whole =
            Kinds.with(
                Kinds.with(rules, "whole-image", true), "window", new VisionRules.Window(4.0, 9.0));
        Map<String, byte[]> exported = new HashMap<>();
        exported.put("config.json", Files.readAllBytes(place.resolve("config.json")));
        ImageProcessor.restate(whole, exported);
        Path beside = place.resolveSibling(folder.getName() + "-whole");
        SmallFiles.write(exported, beside);
        addPixels(beside, whole);
      }
    }
  }

  private void addPixels(Path place, VisionRules rules) throws IOException {
    for (int image = 0; image < files.size(); image++) {
      write(place.resolve(files.get(image).getFileName() + ".f32"), pixels(image, rules));
    }
    cases++;
  }

  private float[] pixels(int image, VisionRules rules) {
    return Preprocessing.normalized(images.pixels(image, rules), rules);
  }

  private static void write(Path file, float[] values) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(values.length * Float.BYTES);
    bytes.asFloatBuffer().put(values);
    Files.write(file, bytes.array(), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  private void add(String from, String tuning, String keys, Engine engine, boolean merges)
      throws IOException {
    JobSpec job =
        JobFiles.fromYaml(
            "{name: a, rounds: 1, model: {from: '%s', tuning: {kind: %s}}%s}"
                .formatted(from, tuning, keys),
            directory,
            from);
    TransformerConfig config = (TransformerConfig) job.modelConfig();
    VisionRules rules = config.base().vision();
    Path place =
        Files.createDirectories(
            directory.resolve(
                "models/%02d-%s-%s-%s"
                    .formatted(cases++, Path.of(from).getFileName(), tuning, engine)));
    float[] weights = InitialWeights.create(config.layout(), 1);
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < weights.length; i++) {
      weights[i] += random.nextFloat(-0.005f, 0.005f); // B and the changes start at 0
    }
    TokenBatch batch = TokenBatch.of(config, IMAGES);
    List<Object> labels = new ArrayList<>();
    for (int image = 0; image < IMAGES; image++) {
      float[] pixels = pixels(image, rules);
      write(place.resolve("pixels.f32"), pixels);
      batch.setImage(image, new BatchImage(() -> pixels, null));
      float[] values = keys.equals(NUMBER) ? new float[] {image - 0.5f} : new float[] {1, image, 0};
      labels.add(config.head().realTargets() ? values : image);
      if (config.head().realTargets()) {
        batch.setValues(image, values);
      } else {
        batch.setLabel(image, image);
      }
    }
    float[] gradient = new float[weights.length];
    Map<String, Object> facts =
        new HashMap<>(
            Map.of(
                "from",
                from,
                "tuning",
                tuning,
                "objective",
                job.objective().toString(),
                "labels",
                labels,
                "native",
                config.base().architecture() == null,
                "shape",
                List.of(3, rules.size().height(), rules.size().width()),
                "files",
                files.subList(0, IMAGES).stream().map(Path::toString).toList()));
    try (LanguageModelEngine model = open(config, engine)) {
      facts.put("logits", model.logits(weights, batch));
      facts.put("loss", model.lossAndGradient(weights, batch, gradient));
    }
    facts.put("classes", job.data().classes());
    Files.writeString(place.resolve("case.json"), Json.of(facts));
    ModelDescription description =
        ModelDescription.of("a", 1, "0".repeat(64), config).naming(job.data().classes());
    ModelExport export =
        ModelExport.plan(
            description,
            tuning.equals("lora") ? ModelExport.Format.PEFT : ModelExport.Format.SAFETENSORS,
            WeightType.F32,
            null);
    export.write(weights, place.resolve("trained"));
    export.write(gradient, place.resolve("gradient"));
    export.write(new float[weights.length], place.resolve("zero"));
    if (merges) {
      ModelExport.plan(description, ModelExport.Format.SAFETENSORS, WeightType.F32, null)
          .write(weights, place.resolve("merged"));
    }
  }

  private static LanguageModelEngine open(TransformerConfig config, Engine engine) {
    LanguageModelEngine whole =
        engine == Engine.PYTORCH
            ? new TorchEngine(LocalTorch.runtime(), config, true)
            : new FineTuningEngine(config, BackendKind.valueOf(engine.name()), Precision.FLOAT32);
    return FrozenHead.serves(config) ? FrozenHead.open(config, () -> whole) : whole;
  }

  private String python(String step) throws IOException, InterruptedException {
    Path log = directory.resolve("python.log");
    Process process =
        new ProcessBuilder(PYTHON, "src/test/python/vision_oracle.py", step, directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(process.waitFor()).as("%s", Files.readString(log)).isZero();
      return Files.readString(log);
    } finally {
      process.destroyForcibly();
    }
  }
}
