package io.tributary.cli.demo;

import io.tributary.cli.progress.LiveLine;
import io.tributary.common.model.ModelDirectory;
import io.tributary.examples.shakespeare.RoleSites;
import io.tributary.examples.shakespeare.SpokenPlays;
import io.tributary.simulation.FederationHome.SiteFiles;
import io.tributary.training.decode.ByteText;
import io.tributary.training.decode.GenerationSettings;
import io.tributary.training.decode.TokenChoice.SamplingSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Shakespeare's largest roles, whose lines are enough to train a tiny model of bytes. */
final class Roles implements Story {
  private static final String PROMPT = "Good morrow, my lord. The night";
  private static final GenerationSettings GREEDY =
      GenerationSettings.of(new SamplingSettings(0, 1, 1, 1.3, 0), 28);

  /** A penalty on tokens does not keep a model of bytes from looping. */
  private static final Pattern LOOP = Pattern.compile("(?s)(.+?)\\1{2,}.*");

  @Override
  public Map<String, SiteFiles> introduce(PrintWriter out) throws IOException {
    out.println("Each is a process on mutual TLS, with the lines of one Shakespeare role:");
    Map<String, SiteFiles> sites = new LinkedHashMap<>();
    RoleSites.split(SpokenPlays.read(), SITES + 1).entrySet().stream()
        .limit(SITES) // the last site is a chorus of all smaller roles
        .forEachOrdered(role -> {
          byte[] text = role.getValue().getBytes(StandardCharsets.UTF_8);
          out.printf(Locale.ROOT, "  %-16s %,7d bytes%n", role.getKey(), text.length);
          sites.put(role.getKey(), new SiteFiles("text.txt", text, Map.of(), null));
        });
    return sites;
  }

  @Override
  public String unit() {
    return "byte";
  }

  @Override
  public BeforeAndAfter compare(Path models, long seed, PrintWriter out) {
    ByteText bytes =
        new ByteText(new ModelDirectory(models).description().textConfig().vocabularySize());
    BeforeAndAfter whole = BeforeAndAfter.of(models, seed, bytes, GREEDY, List.of(PROMPT)).get(0);
    BeforeAndAfter texts = new BeforeAndAfter(PROMPT, cut(whole.before()), cut(whole.after()));
    LiveLine.finish();
    out.printf("%nBefore (random weights):%n%s", (PROMPT + texts.before() + " ...").indent(2));
    out.printf("%nAfter:%n%s%n", (PROMPT + texts.after() + " ...").indent(2));
    out.println(
        "A minute from scratch teaches only the commonest words. Each text is cut where it begins to loop.");
    return texts;
  }

  private static String cut(String text) {
    return LOOP.matcher(text).replaceFirst("$1");
  }

  @Override
  public String generateOptions() {
    return "--prompt \"Good morrow\"";
  }
}
