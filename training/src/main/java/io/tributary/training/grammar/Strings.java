package io.tributary.training.grammar;

import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.apache.lucene.util.automaton.Automata;
import org.apache.lucene.util.automaton.Automaton;
import org.apache.lucene.util.automaton.Transition;
import org.jspecify.annotations.Nullable;

/**
 * A set of strings: those of a list, or those that an automaton accepts. Lengths count code points.
 *
 * @param automaton deterministic
 * @param fewest for each number of characters that must still come, and each state, the fewest with
 *     which the string can end
 */
@SuppressWarnings("ArrayRecordComponent")
record Strings(
    @Nullable NavigableSet<String> list,
    Automaton automaton,
    int[][] fewest,
    int min,
    int max,
    NavigableSet<String> excluded)
    implements Shape.Kind {
  static final Automaton ANY = Automata.makeAnyString();

  /** Within each of these ranges of characters, UTF-16 sorts as the code points do. */
  private static final int[][] BLOCKS = {{0, 0xd7ff}, {0xe000, 0xffff}, {0x10000, 0x10ffff}};

  /** Bounds the recursion. A longer string that is excluded is refused only at its end. */
  private static final int MAX_SEARCH = 256;

  private static final int NEVER = Integer.MAX_VALUE / 2;
  private static final NavigableSet<String> NONE = Collections.emptyNavigableSet();

  static Strings listed(Collection<String> list) {
    return new Strings(new TreeSet<>(list), ANY, new int[1][1], 0, Integer.MAX_VALUE, NONE);
  }

  static Strings matching(Automaton automaton, int min, int max, Budget budget) {
    int states = automaton.getNumStates();
    if (states == 0 || min > max) {
      return listed(NONE);
    }
    int rows =
        automaton.equals(ANY) ? 1 : Math.min(min, NEVER) + 1; // any string can end after any number
    budget.spend(
        4L * rows * (states + automaton.getNumTransitions() / 32 + 2)
            + automaton.getNumTransitions());
    int[][] fewest = new int[rows][states];
    Arrays.setAll(fewest[0], state -> automaton.isAccept(state) ? 0 : NEVER);
    while (shorten(automaton, fewest[0], fewest[0])) {
      budget.spend(automaton.getNumTransitions() / 8);
    }
    for (int more = 1; more < rows; more++) {
      Arrays.fill(fewest[more], NEVER);
      shorten(automaton, fewest[more - 1], fewest[more]);
    }
    return new Strings(null, automaton, fewest, min, max, NONE);
  }

  /** One pass of Bellman and Ford. It runs backwards, since most transitions lead forwards. */
  private static boolean shorten(Automaton automaton, int[] after, int[] before) {
    boolean changed = false;
    Transition step = new Transition();
    for (int state = before.length - 1; state >= 0; state--) {
      for (int left = automaton.initTransition(state, step); left > 0; left--) {
        automaton.getNextTransition(step);
        changed |= after[step.dest] + 1 < before[state];
        before[state] = Math.min(before[state], after[step.dest] + 1);
      }
    }
    return changed;
  }

  /** Whether only its length restricts a string. */
  boolean isFree() {
    return list == null && automaton.equals(ANY);
  }

  @Override
  public int cost() {
    return list != null || (isFree() && max == Integer.MAX_VALUE) ? 1 : 32;
  }

  @Override
  public boolean hasValues() {
    return new Begun(this, 0, 0, "").mayFit();
  }

  @Override
  public Strings without(Collection<?> scalars) {
    NavigableSet<String> all = new TreeSet<>(excluded);
    scalars.stream().filter(String.class::isInstance).forEach(each -> all.add((String) each));
    return new Strings(list, automaton, fewest, min, max, all);
  }

  boolean contains(String text) {
    Begun begun = new Begun(this, 0, 0, "");
    for (int character : text.codePoints().toArray()) {
      begun = begun.with(character, "");
    }
    return new Begun(this, begun.state, begun.length, text).isWhole();
  }

  /**
   * The beginning of a string.
   *
   * @param state of the automaton; -1 if it has none
   * @param text it may be empty if the set lists and excludes nothing
   */
  record Begun(Strings set, int state, int length, String text) {
    Begun with(int character, String longer) {
      return new Begun(
          set, state < 0 ? -1 : set.automaton.step(state, character), length + 1, longer);
    }

    boolean isWhole() {
      return !set.excluded.contains(text)
          && (set.list != null
              ? set.list.contains(text)
              : isInReach() && length >= set.min() && set.automaton.isAccept(state));
    }

    boolean mayFit() {
      if (set.list == null && !(isInReach() && mayBeExcluded())) {
        return isInReach();
      }
      return isWhole() || mayTake(0, Character.MAX_CODE_POINT);
    }

    private boolean isInReach() {
      int missing = Math.clamp(set.min - length, 0, set.fewest.length - 1);
      return state >= 0 && set.fewest[missing][state] <= Math.min(set.max - length, NEVER - 1);
    }

    private boolean mayBeExcluded() {
      String next = length > MAX_SEARCH ? null : set.excluded.ceiling(text);
      return next != null && next.startsWith(text);
    }

    /** Whether it may fit after some character of this range. */
    boolean mayTake(int low, int high) {
      for (int[] block : BLOCKS) {
        int from = Math.max(low, block[0]);
        int to = Math.min(high, block[1]);
        if (from <= to && (set.list == null ? mayStep(from, to) : isListed(set.list, from, to))) {
          return true;
        }
      }
      return false;
    }

    private boolean isListed(NavigableSet<String> list, int low, int high) {
      String next = list.ceiling(text + Character.toString(low));
      while (next != null && set.excluded.contains(next)) {
        next = list.higher(next);
      }
      return next != null
          && next.startsWith(text)
          && next.codePointAt(text.length()) >= low
          && next.codePointAt(text.length()) <= high;
    }

    private boolean mayStep(int low, int high) {
      Transition step = new Transition();
      for (int left = set.automaton.initTransition(state, step); left > 0; left--) {
        set.automaton.getNextTransition(step);
        // Few characters lead only to excluded strings, so this loop ends soon.
        for (int next = Math.max(low, step.min); next <= Math.min(high, step.max); next++) {
          Begun longer = new Begun(set, step.dest, length + 1, text + Character.toString(next));
          if (!longer.isInReach()) {
            break;
          } else if (longer.mayFit()) {
            return true;
          }
        }
      }
      return false;
    }
  }
}
