package io.tributary.common.base;

import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The defaults of fine-tuning that an earlier release did not have. Whatever sets one asks {@link
 * UnresolvedJob#takes} first. So a job's file can still be read as that release read it, to resume
 * a stored job, or without the defaults that its sites cannot follow.
 */
@NullMarked
public enum NewDefault {
  SENTENCE_POOLING(Release.E71CF6D4, Sites.NEWER),
  TAGGER_PRIOR(Release.E71CF6D4, Sites.NEWER),
  TRAINED_TOKENS(Release.E71CF6D4, Sites.NEWER),
  TUNED_STEPS(Release.E71CF6D4, Sites.ALL),
  SETTINGS_OF_INITIAL_WEIGHTS(Release.E71CF6D4, Sites.ALL),
  PASS_EACH_ROUND(Release.D3DFAFFE, Sites.ALL),
  PASS_OVER_ALL_ROUNDS(Release.D3DFAFFE, Sites.NEWER),
  BEGIN_TOKEN(Release.D3DFAFFE, Sites.NEWER),
  FULL_WEIGHTS(Release.D3DFAFFE, Sites.ALL),
  SOLVED_HEAD(Release.D3DFAFFE, Sites.NEWER),
  WHOLE_IMAGE(Release.D3DFAFFE, Sites.NEWER),
  PATIENT_IDS(Release.D3DFAFFE, Sites.NEWER),
  BEST_ROUND(Release.D3DFAFFE, Sites.ALL);

  /** The releases that read {@code model.from}, newest first. */
  public enum Release {
    D3DFAFFE,
    E71CF6D4;

    /** The defaults that came after it. */
    public Set<NewDefault> laterDefaults() {
      return later(any -> true);
    }

    /** Those of them that its sites cannot follow. */
    public Set<NewDefault> unknownToSites() {
      return later(each -> each.sites == Sites.NEWER);
    }

    private Set<NewDefault> later(Predicate<NewDefault> wanted) {
      return Stream.of(NewDefault.values())
          .filter(each -> compareTo(each.lastWithout) >= 0 && wanted.test(each))
          .collect(Collectors.toUnmodifiableSet());
    }
  }

  /** Which sites can follow a default. */
  private enum Sites {
    ALL,
    NEWER
  }

  private final Release lastWithout;
  private final Sites sites;

  NewDefault(Release lastWithout, Sites sites) {
    this.lastWithout = lastWithout;
    this.sites = sites;
  }
}
