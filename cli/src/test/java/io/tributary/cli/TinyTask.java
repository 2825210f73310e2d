package io.tributary.cli;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Small jobs on a tiny pretrained model, each with data that it can learn in part. */
enum TinyTask {
  CLASSES(
      "accuracy",
      "data: {classes: [x, y]},",
      "{'text': '# a', 'label': 'x'}",
      "{'text': '# b', 'label': 'y'}",
      "{'text': '# a', 'label': 'y'}"),
  ENTITIES(
      "f1",
      "data: {entities: [PER]},",
      "{'text': '# is here', 'spans': []}",
      "{'text': 'Bob # and so on, for more than one window', 'spans': [[0, 3, 'PER']]}",
      "{'text': 'Bob #', 'spans': []}"),
  LABELS(
      "f1",
      "objective: multi-label, data: {classes: [x, y]},",
      "{'text': '# a', 'labels': []}",
      "{'text': '# b', 'labels': ['x', 'y']}",
      "{'text': '# a', 'labels': ['y']}"),
  NUMBERS(
      "rmse",
      "objective: regression, data: {label: {mean: 5, deviation: 4}},",
      "{'text': '# a', 'label': 1.5}",
      "{'text': '# b', 'label': 9.5}"),
  PLAIN("loss", "", "{'text': '# bottles of water on the wall, and on the floor'}"),
  CHAT("loss", "", "{'prompt': 'q#', 'completion': 'ok'}");

  final String score;
  private final String keys;
  private final String rows;

  TinyTask(String score, String keys, String... rows) {
    this.score = score;
    this.keys = keys;
    this.rows = String.join("\n", rows).replace('\'', '"');
  }

  /** Writes job.yaml with further keys, two sites of 60 records, and test.jsonl with 30. */
  void write(Workspace here, String more) throws IOException {
    TinyChatModel.write(here.directory().resolve("tiny"), TinyChatModel.TEMPLATE);
    here.write(
        "job.yaml",
        "{name: a, rounds: 2, model: {from: tiny, context-length: 32}, %s %s server: {optimizer: sgd}, local: {steps: 15, batch-size: 4, learning-rate: 0.03}}"
            .formatted(keys, more));
    here.write("sites/north.jsonl", records(0, 60));
    here.write("sites/south.jsonl", records(60, 120));
    here.write("test.jsonl", records(120, 150));
  }

  String records(int from, int to) {
    List<String> kinds = rows.lines().toList();
    return IntStream.range(from, to)
        .mapToObj(i -> kinds.get(i % kinds.size()).replace("#", "" + i) + "\n")
        .collect(Collectors.joining());
  }
}
