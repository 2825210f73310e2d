package io.tributary.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.stated.StatedJob;
import io.tributary.common.stated.Submission;
import io.tributary.training.jobs.JobChanges;
import io.tributary.training.jobs.StatedJobs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes every key from job-examples.yaml, which {@link JobFieldsTest} holds complete. */
@Tag("slow")
class CloneEqualsFileTest {
  private static final String SCRATCH =
      "{name: a, rounds: 3, model: {preset: gpt-tiny}, local: {learning-rate: 0.003, epochs: 1}, round: {cohort: 2}}";
  private static final List<String> DRAFTS =
      List.of(
          "{name: a, model: {from: a/bert}, data: {classes: [bad, good]}}",
          "{name: a, model: {from: a/decoder}}",
          "{name: a, model: {from: a/dinov2, tuning: {kind: head-only}}, data: {classes: [ham, spam]}}",
          "{name: a, model: {preset: mlp}, round: {cohort: 5}, data: {features: [{name: x, range: [0, 9]}], label: {name: y, classes: [a, b]}}}");

  @TempDir Path directory;

  private final Map<ObjectNode, Optional<Submission>> known = new HashMap<>();

  @Test
  @Tag("heavy")
  void settingAndUnsettingEveryKeyEqualsEditingTheFile() throws IOException {
    compare(DRAFTS.subList(0, 1));
  }

  @Test
  @Tag("heavy")
  void soItIsForTheOtherDrafts() throws IOException {
    compare(DRAFTS.subList(1, DRAFTS.size()));
  }

  private void compare(List<String> drafts) throws IOException {
    FineTuningDefaultsTest.writeEncoder(new Workspace(directory));
    TinyChatModel.write(directory.resolve("chat"), TinyChatModel.TEMPLATE);
    Set<String> refusedEverywhere = new TreeSet<>();
    for (var example :
        keys(Files.readString(Path.of("src/test/resources/job-examples.yaml"))).properties()) {
      String key = example.getKey();
      ObjectNode groups = (ObjectNode) example.getValue();
      JsonPointer place = JsonPointer.compile("/" + key.replace('.', '/'));
      boolean compared = false;
      for (String text : Stream.concat(Stream.of(SCRATCH), drafts.stream()).toList()) {
        ObjectNode draft = keys(text);
        Map<String, String> one = Map.of(key, groups.at(place).toString());
        ObjectNode oneLine = draft.deepCopy();
        oneLine.withObject(place.head()).set(place.last().getMatchingProperty(), groups.at(place));
        compared |= agree(draft, List.of(), one, oneLine);

        // Many keys are valid only beside the other keys of their example.
        ObjectNode whole = draft.deepCopy().setAll(groups);
        Map<String, String> all = new LinkedHashMap<>();
        groups.properties().forEach(group -> all.put(group.getKey(), group.getValue().toString()));
        compared |= agree(draft, List.of(), all, whole);
        agree(without(whole, place), List.of(), one, whole);
        agree(whole, List.of(key), Map.of(), without(whole, place));
      }
      if (!compared) {
        refusedEverywhere.add(key);
      }
    }
    assertThat(refusedEverywhere)
        .as("a directory has no revisions")
        .containsExactly("model.revision");
  }

  /** Deleting a group's last line deletes the group. */
  private static ObjectNode without(ObjectNode file, JsonPointer key) {
    ObjectNode edited = file.deepCopy();
    ObjectNode group = edited.withObject(key.head());
    group.remove(key.last().getMatchingProperty());
    return group.isEmpty() ? without(edited, key.head()) : edited;
  }

  /** Returns whether both files are jobs. Where only the first is, the clone must not be silent. */
  private boolean agree(
      ObjectNode before, List<String> unset, Map<String, String> set, ObjectNode after)
      throws IOException {
    Optional<Submission> source = read(before).map(job -> Submission.read(job.toJson(), "stored"));
    if (source.isEmpty()) {
      return false;
    }
    Optional<Submission> file = read(after);
    List<String> said = new ArrayList<>();
    try {
      Submission clone =
          JobChanges.clone(source.get(), unset, set, CloneEqualsFileTest::resolve, said::add);
      file.ifPresent(wanted ->
          assertThat(List.of(clone.job(), clone.openKeys()))
              .as("%s to %s", before, after)
              .isEqualTo(List.of(wanted.job(), wanted.openKeys())));
    } catch (UserErrorException e) {
      said.add(e.getMessage());
    }
    assertThat(said).as("%s to %s", before, after).hasSize(file.isPresent() ? 0 : 1);
    return file.isPresent();
  }

  private Optional<Submission> read(ObjectNode keys) throws IOException {
    if (!known.containsKey(keys)) {
      known.put(keys, readFile(keys));
    }
    return known.get(keys);
  }

  private Optional<Submission> readFile(ObjectNode keys) throws IOException {
    Path file = Files.writeString(directory.resolve("job.yaml"), keys.toString());
    try {
      return Optional.of(resolve(StatedJobs.read(file)));
    } catch (UserErrorException e) {
      return Optional.empty();
    }
  }

  private static Submission resolve(StatedJob stated) {
    return StatedJobs.submission(stated, () -> 5, any -> Optional.empty());
  }

  /** Reads YAML, with a tiny checkpoint in place of each name on the hub. */
  private ObjectNode keys(String yaml) {
    ObjectNode keys =
        ConfigReader.readYamlText(
            yaml.getBytes(StandardCharsets.UTF_8), ObjectNode.class, "the example");
    for (JsonNode model : keys.findParents("from")) {
      String name = model.get("from").asText();
      ((ObjectNode) model)
          .put(
              "from",
              (name.contains("dinov2")
                      ? ImageSites.DINOV2
                      : directory.resolve(name.contains("bert") ? "m" : "chat"))
                  .toString());
    }
    return keys;
  }
}
