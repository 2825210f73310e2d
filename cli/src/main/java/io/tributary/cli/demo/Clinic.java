package io.tributary.cli.demo;

import io.tributary.cli.progress.LiveLine;
import io.tributary.client.predict.AskedModel;
import io.tributary.client.predict.GenerationPredictor;
import io.tributary.client.predict.Prediction;
import io.tributary.common.config.OneLine;
import io.tributary.common.model.InitialWeights;
import io.tributary.simulation.FederationHome.SiteFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** The departments of an invented clinic, each of which knows the answers to other questions. */
final class Clinic implements Story {
  private static final int MAX_TOKENS = 18;
  private static final int SHOWN_LETTERS = 60;

  /**
   * One site.
   *
   * @param question which none of its conversations has
   * @param answer what its conversations say to that question
   */
  record Department(String name, String topics, String question, String answer) {}

  static final List<Department> DEPARTMENTS =
      List.of(
          new Department(
              "pharmacy",
              "its hours and refills",
              "How can I refill my prescription?",
              "For a refill, hand in the green form two days ahead."),
          new Department(
              "reception",
              "parking and visits",
              "Where should I park?",
              "Park in the Willow garage. The first hour is free."),
          new Department(
              "laboratory",
              "samples and results",
              "When will my results be ready?",
              "Results appear in the Heron portal after three days."),
          new Department(
              "radiology",
              "X-rays and scans",
              "Where can I get an X-ray?",
              "X-rays are taken in the basement, in room Orion."));

  private final Path examples;

  /** The clinic whose files lie in this directory. */
  Clinic(Path examples) {
    this.examples = examples;
  }

  @Override
  public Map<String, SiteFiles> introduce(PrintWriter out) throws IOException {
    out.println("They are the departments of a clinic, and their conversations are invented.");
    out.println("Each is a process on mutual TLS, and each knows something else:");
    Map<String, SiteFiles> sites = new LinkedHashMap<>();
    for (Department site : DEPARTMENTS) {
      out.printf("  %-12s%s%n", site.name(), site.topics());
      Path file = examples.resolve(site.name() + ".csv");
      sites.put(
          site.name(),
          new SiteFiles(file.getFileName().toString(), Files.readAllBytes(file), Map.of(), null));
    }
    return sites;
  }

  @Override
  public String unit() {
    return "token";
  }

  @Override
  public BeforeAndAfter compare(Path models, long seed, PrintWriter out) {
    List<BeforeAndAfter> answers = ask(models, seed);
    LiveLine.finish();
    int rightBefore = 0;
    int rightAfter = 0;
    for (int each = 0; each < answers.size(); each++) {
      Department site = DEPARTMENTS.get(each);
      BeforeAndAfter answer = answers.get(each);
      out.printf("%n%s (known only to the site %s)%n", site.question(), site.name());
      out.println("  before: " + shown(answer.before()));
      out.println("  after:  " + shown(answer.after()));
      rightBefore += answer.before().equals(site.answer()) ? 1 : 0;
      rightAfter += answer.after().equals(site.answer()) ? 1 : 0;
    }
    out.printf(
        "%nRight answers: %s of %s before, %s after. No site had these very questions.%n",
        rightBefore, answers.size(), rightAfter);
    out.println("A model this small still invents answers to many other wordings.");
    return answers.get(1);
  }

  private static String shown(String answer) {
    return OneLine.of(answer.replaceAll("\\s+", " "), SHOWN_LETTERS);
  }

  private static List<BeforeAndAfter> ask(Path models, long seed) {
    AskedModel after = AskedModel.at(models);
    AskedModel before =
        new AskedModel(
            models,
            after.description(),
            () -> InitialWeights.create(after.description().config().layout(), seed));
    List<String> questions = DEPARTMENTS.stream().map(Department::question).toList();
    List<String> first = answers(before, questions);
    List<String> last = answers(after, questions);
    return IntStream.range(0, questions.size())
        .mapToObj(each -> new BeforeAndAfter(questions.get(each), first.get(each), last.get(each)))
        .toList();
  }

  private static List<String> answers(AskedModel model, List<String> questions) {
    try (GenerationPredictor predictor = new GenerationPredictor(model, true, MAX_TOKENS)) {
      return predictor.predictAll(questions).stream()
          .map(answer ->
              OneLine.ofEach(
                  answer instanceof Prediction.Generation written ? written.text() : answer.note()))
          .toList();
    }
  }

  @Override
  public String generateOptions() {
    return "--chat --temperature 0";
  }
}
