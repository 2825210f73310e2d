package io.tributary.cli.audit;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.tributary.cli.Noun;
import io.tributary.cli.options.CoordinatorQuestion;
import io.tributary.cli.progress.LiveLine;
import io.tributary.client.SiteConfig;
import io.tributary.common.audit.Audit;
import io.tributary.common.config.ConfigReader;
import io.tributary.common.config.OneLine;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.store.Json;
import io.tributary.common.usage.Require;
import io.tributary.coordinator.CoordinatorConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tributary audit}: who did what, at a site or at the coordinator. */
@Command(
    name = "audit",
    description = "Show and verify who did what, at a site or at the coordinator.")
final class AuditCommand extends Noun {
  AuditCommand() {
    super(Show.class, Verify.class);
  }

  abstract static class Question extends CoordinatorQuestion {
    @Option(
        names = "--certs",
        description = "Read the audit of the coordinator's `certs` commands.")
    private boolean certificates;

    @Option(
        names = "--home",
        paramLabel = "DIR",
        description = "In place of --config: the directory that holds audit/, such as a copy.")
    private Path copy;

    final void read(Consumer<Audit.Page> reader) {
      Path home = copy != null ? copy : isRemote() ? null : local();
      for (long place = 0; place >= 0; ) {
        Audit.Page page =
            home == null ? coordinator().audit(certificates, place) : Audit.page(home, place);
        reader.accept(page);
        place = page.next() > place ? page.next() : -1;
      }
    }

    private Path local() {
      if (ConfigReader.readYaml(config, Map.class).containsKey("coordinator")) {
        Require.that(
            !certificates, "--certs needs the coordinator's file, but " + config + " is a site's");
        return SiteConfig.read(config).homePath();
      }
      return certificates ? CoordinatorConfig.read(config).tls().authority() : home();
    }
  }

  @Command(
      name = "show",
      description = "Print the audit log, oldest first. --config may be a site's file too.",
      footer = {
        "",
        "Examples:",
        "  tributary audit show --config site.yaml --with offered-update",
        "  tributary --coordinator fed.example.org audit show --with north refuse"
      })
  static final class Show extends Question {
    @Option(
        names = "--with",
        arity = "1..*",
        paramLabel = "WORD",
        description = "Show only lines that contain all these words.")
    private List<String> words = List.of();

    private long broken;

    @Override
    public Integer call() {
      LiveLine.finish();
      Audit.Chain chain = new Audit.Chain(null);
      read(page -> {
        for (String line : page.lines()) {
          boolean holds = !page.whole() || chain.holds(line);
          broken += holds ? 0 : 1;
          String shown = (holds ? "" : "BROKEN ") + Lines.shown(line);
          if (words.stream().allMatch(word -> line.contains(word) || shown.contains(word))) {
            out().println(OneLine.of(output.json() ? line : shown, Integer.MAX_VALUE));
          }
        }
      });
      out().flush();
      if (broken > 0) {
        err()
            .printf(
                "warning: the chain breaks at %d of the audit's lines. Such a line, or the one before"
                    + " it, was changed. Run 'audit verify'; give it --after if old files were moved away.%n",
                broken);
        err().flush();
      }
      return 0;
    }
  }

  /** A class of its own: the help loads every verb, and should not load Jackson. */
  private static final class Lines {

    static String shown(String line) {
      try {
        JsonNode facts = Json.MAPPER.readTree(line);
        return "%-24s %-18s %-15s "
                .formatted(
                    facts.path("at").asText(),
                    facts.path("who").asText(),
                    facts.path("did").asText())
            + facts.properties().stream()
                .filter(fact -> !Set.of("at", "who", "did", "hash").contains(fact.getKey()))
                .map(fact ->
                    fact.getKey()
                        + "="
                        + (fact.getValue().asText().contains(" ")
                            ? fact.getValue().toString()
                            : fact.getValue().asText()))
                .collect(Collectors.joining(" "));
      } catch (JsonProcessingException e) {
        return "DAMAGED " + line;
      }
    }
  }

  @Command(
      name = "verify",
      description = {
        "Check that no line was changed, added or taken out. --config may be a site's file too.",
        "Only with --head can it detect that the log was truncated or wholly rewritten."
      },
      footer = {"", "Example:", "  tributary audit verify --config site.yaml --head HASH"})
  static final class Verify extends Question {
    private static final int MAX_NAMED = 20;

    @Option(
        names = "--head",
        paramLabel = "HASH",
        description = "The hash that an earlier verify printed. Its line must still be there.")
    private String head;

    @Option(
        names = "--after",
        paramLabel = "HASH",
        description = "If old files were moved away: the hash of their last line.")
    private String after;

    private long lines;
    private boolean found;

    record Result(long lines, String head, List<String> problems) {}

    @Override
    public Integer call() {
      Audit.Chain chain = new Audit.Chain(after);
      List<String> problems = new ArrayList<>();
      read(page -> {
        if (!page.whole()) {
          throw UserErrorException.refused(
              "a steward sees only the lines of one site, and a person with a limit only those of"
                  + " some studies, so neither can verify the chain: ask an auditor without a limit");
        }
        for (String line : page.lines()) {
          lines++;
          if (!chain.holds(line) && problems.size() < MAX_NAMED) {
            problems.add(
                "line " + lines + " was changed or cut, or does not follow the line before");
          }
          found |= chain.head().equals(head);
        }
      });
      if (lines == 0 || (head != null && !found)) {
        problems.add(
            (lines == 0 ? "the audit is empty" : "no line has the hash " + head)
                + ": it was cut off, or written anew");
      }
      output.print(
          new Result(lines, chain.head(), problems),
          out -> {
            problems.forEach(problem -> out.println("BROKEN: " + problem));
            out.println(
                problems.isEmpty()
                    ? "The chain of %d lines holds. Keep its head elsewhere, for --head: %s"
                        .formatted(lines, chain.head())
                    : "Compare with the audit of the other end, with syslog, or with a backup.");
          });
      return problems.isEmpty() ? 0 : UserErrorException.Kind.FAILED.exitCode();
    }
  }
}
