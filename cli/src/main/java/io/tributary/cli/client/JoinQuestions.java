package io.tributary.cli.client;

import io.tributary.common.job.Requirement;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** What {@code client join} asks the owner of a new site. An empty line is no answer. */
@NullMarked
record JoinQuestions(BufferedReader in, PrintWriter out) {
  static String meaning(Requirement requirement) {
    return switch (requirement) {
      case DIFFERENTIAL_PRIVACY ->
          "It takes only jobs that add noise, within a budget. That protects each record provably, and costs accuracy.";
      case SECURE_AGGREGATION ->
          "It also takes jobs without noise, if its updates leave only in masked totals of three or more sites. The model can still show a record.";
      case NOTHING ->
          "It takes any job. The coordinator sees its updates, which can show single records.";
    };
  }

  Optional<Requirement> requirement() {
    out.println("What does this site require of every job?");
    Requirement[] all = Requirement.values();
    for (int i = 0; i < all.length; i++) {
      out.printf("  %d. %s: %s%n", i + 1, all[i], meaning(all[i]));
    }
    while (true) {
      Optional<String> answer = ask("Type 1, 2 or 3 (Enter leaves differential privacy): ");
      if (answer.isEmpty()) {
        return Optional.empty();
      }
      for (int i = 0; i < all.length; i++) {
        if (answer.get().equals(Integer.toString(i + 1))
            || answer.get().equalsIgnoreCase(all[i].toString())) {
          return Optional.of(all[i]);
        }
      }
    }
  }

  Optional<String> personColumn() {
    out.println("If a person can have several rows, they must be protected together.");
    return ask("Which column names the person, such as a patient's id? (Enter if none): ");
  }

  private Optional<String> ask(String question) {
    out.print(question);
    out.flush();
    try {
      return Optional.ofNullable(in.readLine()).map(String::strip).filter(line -> !line.isEmpty());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
