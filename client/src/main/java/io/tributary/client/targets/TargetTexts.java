package io.tributary.client.targets;

import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.DataLimits;
import io.tributary.client.data.TextDataset;
import io.tributary.common.config.Checks;
import io.tributary.common.job.JobSpec;
import io.tributary.common.model.BaseFiles;
import io.tributary.common.model.BaseModel;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.Span;
import io.tributary.training.engine.TokenBatch;
import io.tributary.training.examples.EncodedText;
import io.tributary.training.examples.ExampleSource;
import io.tributary.training.examples.Examples;
import io.tributary.training.examples.HeldOutSplit;
import io.tributary.training.examples.RecordExamples;
import io.tributary.training.examples.TaggedText;
import io.tributary.training.examples.TextInput;
import io.tributary.training.examples.TextWords;
import io.tributary.training.examples.WholeText;
import io.tributary.training.examples.WordTags;
import io.tributary.training.pretrained.BaseTokenizers;
import io.tributary.training.tokens.ByteTokenizer;
import io.tributary.training.tokens.HuggingFaceTextTokenizer;
import io.tributary.training.tokens.TextTokenizer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.ObjIntConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A site's texts with their targets, in the tokens of a job that {@link JobSpec#readsAnnotations}.
 */
public final class TargetTexts implements RecordExamples {
  private static final Logger LOG = LoggerFactory.getLogger(TargetTexts.class);

  /** Heap for a token: its id, its type or target, and the overlap of windows. */
  private static final int TOKEN_BYTES = 10;

  /** Of the newest job on each data set, for as long as that is in use. */
  private static final Map<TextDataset, TargetTexts> KEPT =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final List<Object> key;
  private final HeadRules head;
  private final TargetReader reader;
  private final List<Optional<EncodedText>> texts = new ArrayList<>();
  private final Misfits misfits = new Misfits("texts");
  private final Set<String> absent;
  private int truncated;
  private int misaligned;

  private TargetTexts(List<Object> key, JobSpec job, TextDataset dataset, TextTokenizer tokenizer) {
    this.key = key;
    this.head = job.model().head();
    this.reader = TargetReader.of(job);
    this.absent = new LinkedHashSet<>(reader.names());
    TextInput.Encoder encoder =
        new TextInput.Encoder(
            tokenizer, job.model().textConfig().contextLength(), head.pairs() != null);
    long room = DataLimits.standard().heapBytes() / 3 / TOKEN_BYTES;
    for (int i = 0; i < dataset.textCount(); i++) {
      Optional<EncodedText> text =
          encode(encoder, dataset.annotated(i)).filter(any -> any.windows() > 0);
      texts.add(text);
      room -= text.map(any -> any.tokens().count()).orElse(0L);
      if (room < 0) {
        throw new IllegalArgumentException(
            "the data has more tokens than fit into a third of the heap: raise -Xmx by TRIBUTARY_JAVA_OPTS, or name less data");
      }
    }
  }

  /**
   * Encodes the texts, unless an earlier task has. Until the base model has come, bytes stand in
   * for its tokens.
   *
   * @throws IllegalArgumentException if the context or the heap has no room for them
   */
  public static TargetTexts of(JobSpec job, TextDataset dataset) {
    BaseModel base = job.model().base();
    boolean arrived = BaseFiles.find(base).isPresent();
    List<Object> key = List.of(job.model(), job.data(), arrived);
    TargetTexts known = KEPT.get(dataset);
    if (known == null || !known.key.equals(key)) {
      known =
          arrived
              ? BaseTokenizers.with(
                  base, tokenizer -> new TargetTexts(key, job, dataset, tokenizer))
              : new TargetTexts(key, job, dataset, new ByteTokenizer());
      KEPT.put(dataset, known);
      if (arrived) {
        known.warnings().forEach(warning -> LOG.warn("job={} {}", job.name(), warning));
      }
    }
    return known;
  }

  private Optional<EncodedText> encode(TextInput.Encoder encoder, AnnotatedText text) {
    Target target =
        text.text().length() > HuggingFaceTextTokenizer.MAX_TEXT
            ? TargetReader.unfit(
                "have more than " + HuggingFaceTextTokenizer.MAX_TEXT + " characters: shorten them")
            : reader.read(text);
    if (target instanceof Target.Entities entities) {
      return tagged(encoder, text, entities.spans());
    } else if (target instanceof Target.Value value) {
      return Optional.of(
          WholeText.ofNumber(
              input(encoder, text), (float) ((value.number() - head.centre()) / head.spread())));
    } else if (target instanceof Target.Classes classes) {
      int[] labels = classes.indices().stream().mapToInt(index -> index).toArray();
      IntStream.of(labels).mapToObj(reader.names()::get).forEach(absent::remove);
      TextInput input = input(encoder, text);
      return Optional.of(
          head.realTargets()
              ? WholeText.ofLabels(input, labels, head.classes())
              : WholeText.ofClass(input, labels[0]));
    } else if (target instanceof Target.Unfit unfit) {
      misfits.add(unfit);
    }
    return Optional.empty();
  }

  private TextInput input(TextInput.Encoder encoder, AnnotatedText text) {
    TextInput input =
        head.pairs() == null
            ? encoder.single(text.text())
            : encoder.pair(text.first(), text.second());
    truncated += input.truncated() ? 1 : 0;
    return input;
  }

  private Optional<EncodedText> tagged(
      TextInput.Encoder encoder, AnnotatedText text, List<Span> entities) {
    TextWords words = new TextWords(encoder, text.text(), text.words());
    WordTags tags = new WordTags(words.words(), entities, reader.tags());
    if (!tags.isComplete()) {
      misfits.add(
          TargetReader.unfit(
              "have entities for which the job's data.classes lack a tag: it must have B- and I- of each type"));
      return Optional.empty();
    }
    misaligned += tags.misaligned();
    entities.forEach(entity -> absent.remove(entity.label()));
    return Optional.of(new TaggedText(encoder, words, tags.indices(), reader.tags()));
  }

  /** Splits the texts that fit. All windows of a text are on one side. */
  public ExampleSource examples(JobSpec job) {
    List<EncodedText> all = texts.stream().flatMap(Optional::stream).toList();
    Checks.atLeast("the number of labelled texts", all.size(), 2);
    HeldOutSplit split =
        new HeldOutSplit(
            all.size(), i -> all.get(i).tokens(), job.data().heldOutShare(), job.seed());
    return new ExampleSource.Of(
        job.model().textConfig().contextLength(),
        windows(all, split.training(), true),
        windows(all, split.heldOut(), false),
        IntStream.of(split.heldOut()).mapToLong(i -> all.get(i).targets()).sum());
  }

  private static Examples windows(List<EncodedText> all, int[] chosen, boolean training) {
    List<ObjIntConsumer<TokenBatch>> windows = new ArrayList<>();
    for (int index : chosen) {
      EncodedText text = all.get(index);
      IntStream.range(0, text.windows())
          .forEach(at -> windows.add((batch, row) -> text.fill(at, training, batch, row)));
    }
    return Examples.of(windows.size(), (at, batch, row) -> windows.get(at).accept(batch, row));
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
    long windowed =
        texts.stream().flatMap(Optional::stream).filter(text -> text.windows() > 1).count();
    List<String> warnings = new ArrayList<>();
    if (windowed > 0) {
      warnings.add(
          windowed
              + " texts are longer than model.context-length: they are read whole, in overlapping windows");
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
    return index < texts.size() && texts.get(index).isPresent();
  }

  @Override
  public void fill(
      int index, boolean whole, RandomGenerator random, TokenBatch batch, Runnable filled) {
    if (!isUsable(index)) {
      return;
    }
    EncodedText text = texts.get(index).orElseThrow();
    int first = whole ? 0 : random.nextInt(text.windows());
    for (int window = first; window < (whole ? text.windows() : first + 1); window++) {
      batch.clear();
      text.fill(window, !whole, batch, 0);
      filled.run();
    }
  }
}
