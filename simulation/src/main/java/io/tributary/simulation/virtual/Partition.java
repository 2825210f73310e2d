package io.tributary.simulation.virtual;

import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tls.SiteName;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * How the texts are dealt to the sites. Every byte goes to exactly one site, by (texts, sites,
 * seed) alone.
 */
public sealed interface Partition {
  /** Most sites of one simulation. */
  int MAX_SITES = 100_000;

  /** All sites alike: paragraphs are shuffled over all texts and dealt in equal parts. */
  record Iid() implements Partition {
    @Override
    public String toString() {
      return "iid";
    }
  }

  /**
   * Sites of equal size and unequal kind: each draws its own proportions of the classes (texts)
   * from a Dirichlet distribution around their overall proportions, and its paragraphs by them.
   * Hsu, Qi and Brown, "Measuring the effects of non-identical data distribution for federated
   * visual classification", 2019.
   *
   * @param alpha concentration: large is like iid, small gives each site few classes
   */
  record Dirichlet(double alpha) implements Partition {
    private static final double MOST = 1e6;

    /** Checks the range. */
    public Dirichlet {
      if (!(alpha > 0 && alpha <= MOST)) {
        throw new IllegalArgumentException(
            "dirichlet:" + alpha + " has a concentration that must be above 0 and at most " + MOST);
      }
    }

    @Override
    public String toString() {
      return "dirichlet:" + alpha;
    }
  }

  /** Each text a site; with fewer sites than texts, small ones share a site. */
  record ByFile() implements Partition {
    @Override
    public String toString() {
      return "by-file";
    }
  }

  /**
   * Reads {@code iid}, {@code dirichlet:A} or {@code by-file}.
   *
   * @throws IllegalArgumentException naming what is wrong
   */
  static Partition parse(String text) {
    String name = text.strip().toLowerCase(Locale.ROOT);
    if (name.equals("iid")) {
      return new Iid();
    }
    if (name.equals("by-file")) {
      return new ByFile();
    }
    if (name.startsWith("dirichlet:")) {
      String alpha = name.substring("dirichlet:".length());
      try {
        return new Dirichlet(Double.parseDouble(alpha));
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException(
            "--partition is dirichlet:" + alpha + " but " + alpha + " is not a number", e);
      }
    }
    throw new IllegalArgumentException(
        "--partition is "
            + text
            + " but must be iid, dirichlet:A (A above 0, such as dirichlet:0.3) or by-file");
  }

  /**
   * Deals the texts.
   *
   * @return each site's text by its name
   * @throws UserErrorException if there are more sites than the texts allow
   */
  default SortedMap<SiteName, SiteText> deal(List<SourceText> texts, int sites, long seed) {
    if (sites < 1 || sites > MAX_SITES) {
      throw new UserErrorException(
          Kind.USAGE, "--sites is " + sites + " but must be 1 to " + MAX_SITES);
    }
    if (this instanceof ByFile) {
      return FileSites.deal(texts, sites);
    }
    List<List<TextSlice>> classes = new ArrayList<>();
    long bytes = texts.stream().mapToLong(text -> text.bytes().length).sum();
    int maxUnitBytes = TextSlice.maxUnitBytes(bytes / sites);
    for (int i = 0; i < texts.size(); i++) {
      classes.add(TextSlice.units(i, texts.get(i).bytes(), maxUnitBytes));
    }
    List<TextSlice> all = classes.stream().flatMap(List::stream).toList();
    if (sites > all.size()) {
      throw new UserErrorException(
          Kind.USAGE,
          "--sites is "
              + sites
              + " but the text has only "
              + all.size()
              + " paragraphs: lower --sites or give more text by --data");
    }
    List<SiteText> dealt = equalParts(all, sites, draws(classes, TextSlice::size, seed));
    SortedMap<SiteName, SiteText> named = new TreeMap<>();
    for (int i = 0; i < sites; i++) {
      named.put(siteName(i, sites), dealt.get(i));
    }
    return named;
  }

  /** What each site, from the first to the last, takes its paragraphs or rows from. */
  default <T> Supplier<Supplier<T>> draws(
      List<List<T>> classes, ToLongFunction<T> size, long seed) {
    if (this instanceof Dirichlet dirichlet) {
      return new DirichletPartitioner<>(classes, size, dirichlet.alpha(), seed)::site;
    }
    List<T> units = classes.stream().flatMap(List::stream).toList();
    CounterRandom random = new CounterRandom(seed, "tributary.simulate.iid");
    Supplier<T> shuffled =
        Arrays.stream(random.permutation(units.size())).mapToObj(units::get).iterator()::next;
    return () -> shuffled;
  }

  /**
   * Deals equal parts in units that are not equal: site i takes units until i + 1 parts of all
   * bytes are dealt, enough to train on in any case, and leaves one for each site after it.
   *
   * @param site what a site, from the first to the last, takes its units from
   */
  private static List<SiteText> equalParts(
      List<TextSlice> units, int sites, Supplier<Supplier<TextSlice>> site) {
    long totalBytes = units.stream().mapToLong(TextSlice::size).sum();
    long dealtBytes = 0;
    int unitsLeft = units.size();
    List<SiteText> dealt = new ArrayList<>();
    for (int sitesAfter = sites - 1; sitesAfter >= 0; sitesAfter--) {
      Supplier<TextSlice> next = site.get();
      List<TextSlice> own = new ArrayList<>();
      long ownBytes = 0;
      while (unitsLeft > sitesAfter
          && (ownBytes < TextSlice.LEAST_SITE_BYTES
              || sitesAfter == 0
              || dealtBytes * sites < totalBytes * (sites - sitesAfter))) {
        TextSlice unit = next.get();
        own.add(unit);
        ownBytes += unit.size();
        dealtBytes += unit.size();
        unitsLeft--;
      }
      dealt.add(new SiteText(own));
    }
    return dealt;
  }

  /** {@code site-001} of 250: names sort like their numbers. */
  static SiteName siteName(int index, int sites) {
    int digits = Math.max(2, Integer.toString(sites).length());
    return new SiteName(String.format(Locale.ROOT, "site-%0" + digits + "d", index + 1));
  }
}
