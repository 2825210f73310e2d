package io.tributary.cli.demo;

import io.tributary.simulation.FederationHome.SiteFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Map;

/** Who the sites of {@link FineTuningDemo} are, and how it shows what their model has learned. */
sealed interface Story permits Clinic, Roles {
  int SITES = 4;

  /** Tells the user about the sites, and returns their data. The second site will be killed. */
  Map<String, SiteFiles> introduce(PrintWriter out) throws IOException;

  /** What a loss is per. */
  String unit();

  /** Tries the job's first and last weights, and returns the trial that the result quotes. */
  BeforeAndAfter compare(Path models, long seed, PrintWriter out);

  /** The options with which {@code generate} tries the model. */
  String generateOptions();
}
