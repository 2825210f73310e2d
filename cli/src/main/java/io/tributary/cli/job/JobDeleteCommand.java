package io.tributary.cli.job;

import io.tributary.coordinator.AdminClient;
import io.tributary.coordinator.CoordinatorConfig;
import io.tributary.coordinator.deletion.JobDeletion;
import io.tributary.coordinator.deletion.JobEraser;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

/** {@code job delete}. */
@NullMarked
@Command(
    name = "delete",
    description = {
      "Delete an ended job's models or result, and its base model if no other job uses it.",
      "This cannot be undone. Its name, scores and signed log stay, and so do the audit and the sites' copies."
    },
    footer = {"", "Example:", "  tributary job delete first-job --config coordinator.yaml"})
final class JobDeleteCommand extends JobCommand.OneJob {
  @Override
  public Integer call() {
    JobDeletion done =
        jobs() instanceof AdminClient coordinator
            ? coordinator.delete(name)
            : inStoppedHome(CoordinatorConfig.read(config));
    return output.print(
        done,
        text -> {
          text.printf(
              Locale.ROOT,
              "The files of job %s are deleted, which frees %,d bytes. Its signed log and the audit stay.%n",
              done.job(),
              done.freedBytes());
          done.kept().forEach(text::println);
        });
  }

  private JobDeletion inStoppedHome(CoordinatorConfig stopped) {
    return JobEraser.inStoppedHome(
        Path.of(stopped.home()), name, () -> stopped.audit(Clock.systemUTC()));
  }
}
