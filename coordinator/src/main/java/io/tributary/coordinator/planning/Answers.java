package io.tributary.coordinator.planning;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** What the sites say to one job. */
public record Answers(SortedMap<String, SiteAnswer> bySite) {
  static final Answers NONE = new Answers(Collections.emptySortedMap());

  public List<String> sites(Predicate<Willingness> wanted) {
    return saying(answer -> wanted.test(answer.willingness()));
  }

  List<String> saying(Predicate<SiteAnswer> wanted) {
    return bySite.entrySet().stream()
        .filter(site -> wanted.test(site.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  int willing() {
    return sites(Willingness::mayAccept).size();
  }

  boolean has(Willingness answer) {
    return !sites(answer::equals).isEmpty();
  }

  /** Returns the sites whose answers to this job and to another pass a test. */
  List<String> changing(Answers other, BiPredicate<Willingness, Willingness> wanted) {
    return bySite.entrySet().stream()
        .filter(site ->
            wanted.test(
                site.getValue().willingness(),
                other.bySite.getOrDefault(site.getKey(), site.getValue()).willingness()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Whether every site is at least as willing to take another job. */
  boolean holdFor(Answers other) {
    return changing(
            other,
            (was, is) ->
                was == Willingness.ACCEPTS ? is != was : was.mayAccept() && !is.mayAccept())
        .isEmpty();
  }

  /** Returns the values that sites have named, in an order that shows no site. */
  Map<String, List<String>> values() {
    Map<String, List<String>> all = new TreeMap<>();
    bySite
        .values()
        .forEach(answer ->
            answer
                .values()
                .forEach((column, values) ->
                    all.computeIfAbsent(column, any -> new ArrayList<>()).addAll(values)));
    all.replaceAll((column, values) -> values.stream().distinct().sorted().toList());
    return all;
  }

  /** Returns the records of the sites that may accept, as far as they tell them. */
  double records() {
    return bySite.values().stream()
        .filter(answer -> answer.willingness().mayAccept())
        .flatMap(answer -> Stream.ofNullable(answer.check().usableRows()))
        .mapToDouble(count -> Math.max(0, count))
        .sum();
  }

  /** Returns the sites that still read their data or rest, and so have not counted it. */
  public List<String> uncounted() {
    return sites(answer -> answer == Willingness.UNDECIDED || answer == Willingness.SILENT);
  }

  long largestSite() {
    return bySite.values().stream().mapToLong(SiteAnswer::roughExamples).max().orElse(0);
  }

  /** Returns the rough sizes of the sites that report one. */
  List<Long> sizes() {
    return bySite.values().stream()
        .map(SiteAnswer::roughExamples)
        .filter(size -> size > 0)
        .map(size -> Math.min(size, Integer.MAX_VALUE))
        .toList();
  }
}
