package io.tributary.cli.predict;

import io.tributary.cli.Usage;
import io.tributary.client.data.AnnotatedText;
import io.tributary.client.data.Markup;
import io.tributary.client.data.Table;
import io.tributary.client.data.TaskColumns;
import io.tributary.client.data.TextColumns;
import io.tributary.client.train.internal.data.VocabularyFit;
import io.tributary.common.model.HeadRules;
import io.tributary.common.model.TextModelConfig;
import io.tributary.training.TextClassifier;
import io.tributary.training.engine.LogitLoss;
import io.tributary.training.examples.TextInput;
import io.tributary.training.table.TableEngine;
import io.tributary.training.tokens.TextTokenizer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A model's classes, labels or number for the texts of a table's rows. */
final class TextAnswers implements AutoCloseable {
  private final HeadRules head;
  private final List<Integer> columns;
  private final boolean pairs;
  private final TextInput.Encoder encoder;
  private final TextClassifier classifier;
  final VocabularyFit vocabulary;

  /** Reads the stated columns, or with null those of the site's file or of usual names. */
  TextAnswers(
      AskedModel model, TextTokenizer tokenizer, Table table, @Nullable List<String> stated) {
    TextModelConfig config = model.description().textConfig();
    head = config.head();
    vocabulary = new VocabularyFit(tokenizer);
    // A checkpoint does not say whether it was trained on pairs.
    boolean mayPair =
        head.pairs() != null
            || (config.base() != null
                && config.base().classifier()
                && model.description().round() == 0);
    List<String> names =
        Optional.ofNullable(stated != null ? stated : table.source().text())
            .or(() -> TaskColumns.pairIn(table.names()).filter(any -> mayPair))
            .orElse(List.of(TextColumns.TEXT));
    pairs = mayPair && names.size() == 2;
    Usage.require(
        pairs || head.pairs() == null,
        "the model reads pairs of texts: name two columns, as by --text FIRST,SECOND");
    columns = names.stream().map(name -> table.column(name, "--text")).toList();
    encoder = Usage.checked(() -> new TextInput.Encoder(tokenizer, config, pairs));
    classifier = new TextClassifier(config, model.weights().get());
  }

  Answer of(String[] cells) {
    AnnotatedText text =
        AnnotatedText.ofColumns(columns.stream().map(at -> cells[at]).toList(), null, Markup.NONE);
    vocabulary.add(text.text());
    TextInput input =
        pairs ? encoder.pair(text.first(), text.second()) : encoder.single(text.text());
    if (input.isEmpty()) {
      return Answer.none("no text");
    }
    return new Answer(
        ofLogits(head, classifier.logits(input)),
        "",
        input.truncated() ? "truncated to model.context-length" : "");
  }

  /** Turns logits into probabilities, or into a number in the label's unit. */
  static double[] ofLogits(HeadRules head, double[] values) {
    switch (head.kind()) {
      case REGRESSION -> values[0] = head.centre() + head.spread() * values[0];
      case MULTI_LABEL -> Arrays.setAll(values, i -> LogitLoss.sigmoid(values[i]));
      default -> {
        double unused = TableEngine.softmax(values);
      }
    }
    return values;
  }

  @Override
  public void close() {
    classifier.close();
  }
}
