package io.tributary.common.program;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tributary.common.wire.v1.Catalogue;
import io.tributary.common.wire.v1.CheckAnswer;
import io.tributary.common.wire.v1.ConversationFit;
import io.tributary.common.wire.v1.DatasetLimits;
import io.tributary.common.wire.v1.JobRemark;
import io.tributary.common.wire.v1.SiteLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class DisclosureTest {
  @Test
  void theManualListsExactlyWhatCanLeave() throws IOException {
    String manual = Files.readString(Path.of("../docs/reference/security-questions.md"));
    List<String> items =
        manual
            .substring(manual.indexOf("**3. What leaves?"), manual.indexOf("**4. "))
            .replace("`", "")
            .lines()
            .filter(line -> line.startsWith("- "))
            .toList();
    assertThat(items)
        .zipSatisfy(
            Stream.of(Disclosure.values())
                .filter(each -> each != Disclosure.PROSE && each != Disclosure.OWN_SCORES)
                .toList(),
            (item, each) -> assertThat(item).startsWith("- " + each.text()));
  }

  @Test
  void eachUploadOfAProgramHasItsOwnSentence() {
    assertThat(Stream.of(Payload.values()).map(Disclosure::of)).doesNotHaveDuplicates();
  }

  @Test
  void noFieldIsAddedToASitesAnswersUnnoticed() {
    assertThat(
            Stream.of(
                    CheckAnswer.getDescriptor(),
                    JobRemark.getDescriptor(),
                    Catalogue.getDescriptor(),
                    SiteLimits.getDescriptor(),
                    DatasetLimits.getDescriptor(),
                    ConversationFit.getDescriptor())
                .map(message ->
                    message.getFields().stream()
                        .map(FieldDescriptor::getName)
                        .collect(Collectors.joining(" "))))
        .as("describe the new field in Disclosure, and then list it here")
        .containsExactly(
            "id usable_rows missing_columns unknown_values other_units reason obstacle rough_examples unseen_values filled_values merged_columns lacking least_cell common_values conversations dropping_columns",
            "job_digest verdict reason labels mixes_seeds",
            "datasets remarks limits reading",
            "datasets",
            "name max_rounds max_bytes jobs models unsolved_methods requires",
            "cut_percent left_out_percent max_tokens long_in_bytes_percent thinks withheld tools");
  }
}
