package io.tributary.simulation.virtual;

import io.tributary.common.config.Kinds;
import io.tributary.common.config.OneLine;
import io.tributary.common.job.JobSpec;
import io.tributary.common.job.ValidationJob;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import io.tributary.coordinator.round.Attendance;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Fits a job that was written for a real federation to the sites on this machine. */
@NullMarked
public final class NamedSites {
  private NamedSites() {}

  /** The job without its data set, and without its {@code sites} unless all of them are here. */
  public static JobSpec among(JobSpec job, List<String> here, Consumer<String> notes) {
    List<String> missing = missing(job, here);
    if (missing.isEmpty()) {
      return withoutDataset(job);
    }
    notes.accept(
        "the job's `sites` is set aside, because no site here is called %s: any of the %s sites may take part"
            .formatted(OneLine.of(String.join(", ", missing)), here.size()));
    Map<String, Object> keys = Kinds.parameters(withoutDataset(job));
    keys.remove("sites");
    if (job.method().isAnalysis() && job.analysis().sites() != null) {
      keys.put("analysis", Kinds.with(job.analysis(), "sites", null));
    }
    List<String> members = job.privacy() == null ? null : job.privacy().members();
    List<String> training =
        here.stream().filter(site -> !ValidationJob.sites(job).contains(site)).toList();
    if (members != null && !here.containsAll(members)) {
      keys.put(
          "privacy",
          Kinds.with(
              job.privacy(),
              "members",
              training.size() < members.size() ? null : training.subList(0, members.size())));
    }
    return Kinds.create(JobSpec.class, keys);
  }

  /** A simulated site has one data set, whatever the real ones call theirs. */
  static JobSpec withoutDataset(JobSpec job) {
    return job.dataset() == null ? job : Kinds.with(job, "dataset", null);
  }

  /** Those of the dealt sites that the job asks. The data of the others need not suit it. */
  static <T> SortedMap<SiteName, T> asked(JobSpec job, SortedMap<SiteName, T> dealt) {
    if (job.sites() == null) {
      return job.validationSites() == null ? dealt : training(job, dealt);
    }

    SortedMap<SiteName, T> asked = new TreeMap<>(dealt);
    asked.keySet().retainAll(job.sites().stream().map(SiteName::new).collect(Collectors.toSet()));
    return asked;
  }

  static void requireSimulated(JobSpec job, Set<SiteName> sites, Set<String> declining) {
    List<String> missing =
        missing(
            job, Stream.concat(sites.stream().map(SiteName::value), declining.stream()).toList());
    Require.that(
        missing.isEmpty(),
        "sites names %s, which are not simulated: leave them out".formatted(missing));
  }

  private static <T> SortedMap<SiteName, T> training(JobSpec job, SortedMap<SiteName, T> dealt) {
    SortedMap<SiteName, T> training = new TreeMap<>(dealt);
    training.keySet().removeIf(site -> !ValidationJob.trainsAt(job, site.value()));
    return training;
  }

  /** No other site can stand in for one that only validates, and one must be left to train. */
  public static void requireValidationSites(JobSpec job, List<String> here) {
    for (String site : ValidationJob.sites(job)) {
      Require.that(
          here.contains(site),
          "validation-sites names %s, but the simulated sites are %s: name some of these, or leave the key out"
              .formatted(site, Attendance.names(here)));
    }
    Require.that(
        here.size() > ValidationJob.sites(job).size(),
        "validation-sites names all simulated sites: leave at least one to train");
  }

  private static List<String> missing(JobSpec job, List<String> here) {
    Set<String> names = Set.copyOf(here);
    return job.sites() == null
        ? List.of()
        : job.sites().stream().filter(site -> !names.contains(site)).toList();
  }
}
