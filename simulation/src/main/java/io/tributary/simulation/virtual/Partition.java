package io.tributary.simulation.virtual;

import io.tributary.common.config.Checks;
import io.tributary.common.config.UserErrorException;
import io.tributary.common.config.UserErrorException.Kind;
import io.tributary.common.random.CounterRandom;
import io.tributary.common.tls.SiteName;
import io.tributary.common.usage.Require;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * How texts or rows are dealt to the sites. Each goes to exactly one site, by (data, sites, seed)
 * alone.
 */
public sealed interface Partition {
  /** Most sites of one simulation. */
  int MAX_SITES = 100_000;

  /** What {@link #parse} reads. */
  String KINDS =
      "iid, dirichlet:A, label-dirichlet:A, shards:K, labels:K, quantity:A, noise:S or by-file";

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

    /** Checks the range. */
    public Dirichlet {
      requirePositive("dirichlet", alpha, "concentration");
    }

    @Override
    public String toString() {
      return "dirichlet:" + alpha;
    }
  }

  /**
   * Sites of unequal size and kind: each class is spread over the sites by its own draw from
   * Dirichlet(alpha). Li, Diao, Chen and He, "Federated learning on non-IID data silos"
   * (NIID-Bench), 2022.
   */
  record LabelDirichlet(double alpha) implements Partition {
    /** Checks the range. */
    public LabelDirichlet {
      requirePositive("label-dirichlet", alpha, "concentration");
    }

    @Override
    public String toString() {
      return "label-dirichlet:" + alpha;
    }
  }

  /**
   * All is sorted by class and cut into equal shards, and each site draws so many. McMahan et al.,
   * 2017.
   */
  record Shards(int each) implements Partition {
    /** Checks the range. */
    public Shards {
      Checks.range("the K of shards:K", each, 1, 10_000);
    }

    @Override
    public String toString() {
      return "shards:" + each;
    }
  }

  /** Each site has so many classes, and the sites of a class have equal parts of it. NIID-Bench. */
  record Labels(int each) implements Partition {
    /** Checks the range. */
    public Labels {
      Checks.range("the K of labels:K", each, 1, 10_000);
    }

    @Override
    public String toString() {
      return "labels:" + each;
    }
  }

  /** Sites of one kind, whose sizes are drawn from Dirichlet(alpha). NIID-Bench. */
  record Quantity(double alpha) implements Partition {
    /** Checks the range. */
    public Quantity {
      requirePositive("quantity", alpha, "concentration");
    }

    @Override
    public String toString() {
      return "quantity:" + alpha;
    }
  }

  /**
   * As iid, and site i of N has Gaussian noise with variance sigma · i / N on its features.
   * NIID-Bench.
   */
  record Noise(double sigma) implements Partition {
    /** Checks the range. */
    public Noise {
      requirePositive("noise", sigma, "variance");
    }

    @Override
    public String toString() {
      return "noise:" + sigma;
    }
  }

  private static void requirePositive(String kind, double value, String what) {
    if (!(value > 0 && value <= 1e6)) {
      throw new IllegalArgumentException(
          "%s:%s has a %s that must be above 0 and at most %s".formatted(kind, value, what, 1e6));
    }
  }

  /** The deviation of the noise at a site, counted from 0. */
  default double noise(int site, int sites) {
    return this instanceof Noise noise ? Math.sqrt(noise.sigma() * (site + 1) / sites) : 0;
  }

  /** Each text a site; with fewer sites than texts, small ones share a site. */
  record ByFile() implements Partition {
    @Override
    public String toString() {
      return "by-file";
    }
  }

  /**
   * Reads one of {@link #KINDS}.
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
    String number = name.substring(name.indexOf(':') + 1);
    try {
      return switch (name.substring(0, name.indexOf(':') + 1)) {
        case "dirichlet:" -> new Dirichlet(Double.parseDouble(number));
        case "label-dirichlet:" -> new LabelDirichlet(Double.parseDouble(number));
        case "shards:" -> new Shards(Integer.parseInt(number));
        case "labels:" -> new Labels(Integer.parseInt(number));
        case "quantity:" -> new Quantity(Double.parseDouble(number));
        case "noise:" -> new Noise(Double.parseDouble(number));
        default ->
            throw new IllegalArgumentException(
                "--partition is "
                    + text
                    + " but must be "
                    + KINDS
                    + ", such as dirichlet:0.3 or shards:2");
      };
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "--partition is %s but %s is not a %snumber"
              .formatted(name, number, name.matches("(shards|labels):.*") ? "whole " : ""),
          e);
    }
  }

  /**
   * Deals the texts.
   *
   * @return each site's text by its name
   * @throws UserErrorException if there are more sites than the texts allow
   */
  default SortedMap<SiteName, SiteText> deal(List<SourceText> texts, int sites, long seed) {
    Require.range("--sites", sites, 1, MAX_SITES);
    if (this instanceof ByFile) {
      return FileSites.deal(texts, sites);
    }
    if (this instanceof Noise) {
      throw UserErrorException.usage(
          "--partition "
              + this
              + " adds noise to numbers, and texts have none: choose another one");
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
    List<SiteText> dealt =
        new Skews<>(classes, sites, seed)
            .deal(this)
            .map(shares -> shares.stream().map(SiteText::new).toList())
            .orElseGet(() -> equalParts(all, sites, draws(classes, TextSlice::size, seed)));
    SortedMap<SiteName, SiteText> named = new TreeMap<>();
    for (int i = 0; i < sites; i++) {
      named.put(siteName(i, sites), dealt.get(i));
    }
    return named;
  }

  /** Deals the records of these classes by any partition but {@code by-file}. */
  default <T> List<List<T>> dealRecords(List<List<T>> classes, int sites, long seed) {
    Optional<List<List<T>>> skewed = new Skews<>(classes, sites, seed).deal(this);
    if (skewed.isPresent()) {
      return skewed.get();
    }
    long count = classes.stream().mapToLong(List::size).sum();
    Supplier<Supplier<T>> draws = draws(classes, record -> 1, seed);
    List<List<T>> shares = new ArrayList<>();
    for (int i = 0; i < sites; i++) {
      shares.add(
          Stream.generate(draws.get()).limit(count * (i + 1) / sites - count * i / sites).toList());
    }
    return shares;
  }

  /** Whether it gives the sites different shares of the classes. */
  default boolean skewsClasses() {
    return this instanceof Dirichlet
        || this instanceof LabelDirichlet
        || this instanceof Shards
        || this instanceof Labels;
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
