package io.tributary.client.train.data;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.texts.TextDataset;
import io.tributary.client.data.texts.TextStore;
import io.tributary.common.config.Checks;
import io.tributary.common.job.FixedSplit;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.Architecture;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Span;
import io.tributary.common.model.TextModelConfig;
import io.tributary.common.runtime.Derived;
import io.tributary.common.stated.PyTorchDescription;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.EncodedRecords;
import io.tributary.training.examples.EncodedText;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.HeldOutSplit;
import io.tributary.training.examples.PackedInts;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.examples.RecordPersons;
import io.tributary.training.examples.TaggedText;
import io.tributary.training.examples.TextInput;
import io.tributary.training.examples.TextWords;
import io.tributary.training.examples.WholeText;
import io.tributary.training.examples.WordTags;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A site's texts with their targets, in the tokens of a job that {@link JobSpec#readsAnnotations}.
 */
public final class TargetTexts implements RecordExamples {
  private static final Logger LOG = LoggerFactory.getLogger(TargetTexts.class);

  private static final Derived<TargetTexts> KEPT = new Derived<>();

  private static final Target.Unfit LACKS_TAG =
      TargetReader.unfit(
          "have entities for which the job's data.classes lack a tag: it must have B- and I- of each type");

  private final HeadRules head;
  private final TargetReader reader;
  private final EncodedRecords texts;
  private final int[] windows;
  private final Misfits misfits = new Misfits("texts");
  private final Set<String> absent;
  private int truncated;
  private int misaligned;

  private TargetTexts(JobSpec job, TextStore dataset, TextTokenizer tokenizer) {
    TextModelConfig model = job.model().textConfig();
    if (!(tokenizer instanceof ByteTokenizer)
        && Architecture.of(model).isEmpty()
        && !PyTorchDescription.isNativeDecoder(model.base())) {
      Checks.atLeast("model.vocabulary-size", model.vocabularySize(), tokenizer.vocabularySize());
    }
    this.head = job.model().head();
    this.reader = TargetReader.of(job);
    this.absent = new LinkedHashSet<>(reader.names());
    TextInput.Encoder encoder = new TextInput.Encoder(tokenizer, model, head.pairs() != null);
    this.texts =
        dataset.encodeEach(
            "targets " + tokenizer.digest(), text -> encode(encoder, dataset.annotated(text)));
    this.windows = new int[texts.count()];
    for (int i = 0; i < windows.length; i++) {
      List<int[]> parts = PackedInts.split(texts.get(i));
      if (parts.isEmpty()) {
        noteUnusable(read(dataset.annotated(i)));
        continue;
      }
      windows[i] = parts.get(0)[0];
      truncated += parts.get(0)[1];
      misaligned += parts.get(0)[2];
      IntStream.of(parts.get(1)).mapToObj(reader.names()::get).forEach(absent::remove);
    }
  }

  private void noteUnusable(Target target) {
    if (target instanceof Target.Unfit unfit) {
      misfits.add(unfit);
    } else if (target instanceof Target.Entities) {
      misfits.add(LACKS_TAG);
    }
  }

  /**
   * Encodes the texts, unless an earlier task has. Until the base model has come, bytes stand in
   * for its tokens.
   *
   * @throws IllegalArgumentException if the context has no room for them
   */
  public static TargetTexts of(JobSpec job, TextDataset dataset) {
    boolean arrived = BaseFiles.find(job.model().base()).isPresent();
    TextStore store = dataset.store();
    TargetTexts known =
        KEPT.get(
            dataset,
            List.of(job.model(), job.data(), arrived),
            () -> {
              if (!arrived) {
                return new TargetTexts(job, store, new ByteTokenizer());
              }
              TargetTexts made =
                  store.withTokenizerOf(
                      job.model().textConfig(),
                      tokenizer -> new TargetTexts(job, store, tokenizer));
              made.warnings().forEach(warning -> LOG.warn("job={} {}", job.name(), warning));
              return made;
            });
    known.texts.save();
    return known;
  }

  private Target read(AnnotatedText text) {
    return text.text().length() > HuggingFaceTextTokenizer.MAX_TEXT
        ? TargetReader.unfit(
            "have more than " + HuggingFaceTextTokenizer.MAX_TEXT + " characters: shorten them")
        : reader.read(text);
  }

  /** Returns a text's counts, its classes and its tokens; nothing if it is unusable. */
  private int[] encode(TextInput.Encoder encoder, AnnotatedText text) {
    Target target = read(text);
    if (target instanceof Target.Entities entities) {
      return tagged(encoder, text, entities.spans());
    } else if (target instanceof Target.Unfit || target instanceof Target.Missing) {
      return new int[0];
    }
    TextInput input =
        head.pairs() == null
            ? encoder.single(text.text())
            : encoder.pair(text.first(), text.second());
    int[] labels =
        target instanceof Target.Classes classes
            ? classes.indices().stream().mapToInt(index -> index).toArray()
            : new int[0];
    WholeText whole =
        target instanceof Target.Value value
            ? WholeText.ofNumber(input, (float) ((value.number() - head.centre()) / head.spread()))
            : head.realTargets()
                ? WholeText.ofLabels(input, labels, head.classes())
                : WholeText.ofClass(input, labels[0]);
    return PackedInts.join(
        new int[] {whole.windows(), input.truncated() ? 1 : 0, 0}, labels, whole.pack());
  }

  private int[] tagged(TextInput.Encoder encoder, AnnotatedText text, List<Span> entities) {
    TextWords words = new TextWords(encoder, text.text(), text.words());
    WordTags tags = new WordTags(words.words(), entities, reader.tags());
    if (!tags.isComplete()) {
      return new int[0];
    }
    TaggedText tagged = new TaggedText(encoder, words, tags.indices(), reader.tags());
    return PackedInts.join(
        new int[] {tagged.windows(), 0, tags.misaligned()},
        entities.stream().map(Span::label).distinct().mapToInt(reader.names()::indexOf).toArray(),
        tagged.pack());
  }

  private EncodedText text(int index) {
    int[] packed = PackedInts.split(texts.get(index)).get(2);
    return head.perToken() ? new TaggedText(packed, reader.tags()) : WholeText.unpack(packed);
  }

  /** Splits the texts that fit. All windows of a text are on one side. */
  public ExampleSource examples(JobSpec job, RecordPersons persons) {
    int[] all = IntStream.range(0, windows.length).filter(this::isUsable).toArray();
    Checks.atLeast("the number of labelled texts", all.length, 2);
    HeldOutSplit split =
        new HeldOutSplit(
            all.length,
            i -> text(all[i]).tokens(),
            persons.select(IntStream.of(all)),
            job.data().heldOutShare(),
            FixedSplit.seed(job));
    return new ExampleSource.Of(
        job.model().textConfig().contextLength(),
        windows(all, split.training(), true),
        windows(all, split.heldOut(), false),
        IntStream.of(split.heldOut()).mapToLong(i -> text(all[i]).targets()).sum());
  }

  private Examples windows(int[] all, int[] chosen, boolean training) {
    int[] firsts = new int[chosen.length + 1];
    for (int i = 0; i < chosen.length; i++) {
      firsts[i + 1] = firsts[i] + windows[all[chosen[i]]];
    }
    IntUnaryOperator placeOf =
        at -> {
          int found = Arrays.binarySearch(firsts, at);
          return found >= 0 ? found : -found - 2;
        };
    return Examples.of(
        firsts[chosen.length],
        at -> all[chosen[placeOf.applyAsInt(at)]],
        (at, batch, row) -> {
          int place = placeOf.applyAsInt(at);
          text(all[chosen[place]]).fill(at - firsts[place], training, batch, row);
        });
  }

  /** The others. */
  public Misfits misfits() {
    return misfits;
  }

  /** The job's classes or entity types that no text has. */
  public List<String> absent() {
    return List.copyOf(absent);
  }

  /** Number of texts that are not read whole; never those of a tagger. */
  public int truncated() {
    return truncated;
  }

  /** What the site's owner should know of its entities. */
  public List<String> warnings() {
    long windowed = IntStream.of(windows).filter(count -> count > 1).count();
    List<String> warnings = new ArrayList<>();
    if (windowed > 0) {
      warnings.add(
          windowed
              + " texts are longer than "
              + (head.window() == null ? "model.context-length" : "model.head.window")
              + ": they are read whole, in overlapping windows");
    }
    if (misaligned > 0) {
      warnings.add(
          misaligned
              + " entities do not begin and end with a word: each takes the words that it touches, and is left out if none is free. Are their offsets right?");
    }
    return warnings;
  }

  @Override
  public boolean isUsable(int index) {
    return index < windows.length && windows[index] > 0;
  }

  @Override
  public void fill(
      int index, boolean whole, RandomGenerator random, TokenBatch batch, Runnable filled) {
    if (!isUsable(index)) {
      return;
    }
    EncodedText text = text(index);
    int first = whole ? 0 : random.nextInt(text.windows());
    for (int window = first; window < (whole ? text.windows() : first + 1); window++) {
      batch.clear();
      text.fill(window, !whole, batch, 0);
      filled.run();
    }
  }
}
