package io.tributary.training.grammar;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.lucene.util.automaton.Automata;
import org.apache.lucene.util.automaton.Automaton;
import org.apache.lucene.util.automaton.Operations;
import org.apache.lucene.util.automaton.TooComplexToDeterminizeException;
import org.apache.lucene.util.automaton.Transition;
import org.jspecify.annotations.Nullable;

/** Lucene's operations on automata, each within a budget, and the automata of the formats. */
final class Patterns {
  private static final String DATE =
      "(?!0000)(?:\\d{4}-(?:(?:0[1-9]|1[0-2])-(?:0[1-9]|1\\d|2[0-8])|(?:0[13-9]|1[0-2])-(?:29|30)|(?:0[13578]|1[02])-31)"
          + "|(?:\\d\\d(?:0[48]|[2468][048]|[13579][26])|(?:[02468][048]|[13579][26])00)-02-29)";
  private static final String TIME =
      "(?:[01]\\d|2[0-3]):[0-5]\\d:[0-5]\\d(?:\\.\\d{1,9})?(?:Z|[-+](?:0\\d|1[0-4]):[0-5]\\d)";
  private static final String CLOCK = "T(?:\\d+H(?:\\d+M)?(?:\\d+S)?|\\d+M(?:\\d+S)?|\\d+S)";
  private static final String HEX = "[0-9a-fA-F]";
  private static final String GROUP = HEX + "{1,4}";
  private static final String IPV4 =
      "(?:B\\.){3}B".replace("B", "(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)");
  private static final String IPV6 =
      ("(?:G:){6}L|::(?:G:){5}L|(?:G)?::(?:G:){4}L|(?:(?:G:)?G)?::(?:G:){3}L|(?:(?:G:){0,2}G)?::(?:G:){2}L"
              + "|(?:(?:G:){0,3}G)?::G:L|(?:(?:G:){0,4}G)?::L|(?:(?:G:){0,5}G)?::G|(?:(?:G:){0,6}G)?::")
          .replace("L", "(?:G:G|" + IPV4 + ")")
          .replace("G", GROUP);
  private static final String LABEL = "[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?";
  private static final String ATOM = "[\\w!#$%&'*+/=?^`{|}~-]+";
  private static final String SIGN = "(?:[\\w.~!$&'()*+,;=-]|%" + HEX + "{2})";
  private static final String URI =
      "[a-zA-Z][a-zA-Z0-9+.-]*:(?://(?:(?:S|:)*@)?(?:S+|\\[(?:V)\\])(?::\\d*)?(?:/P*)*|///(?:P|/)*|/|/?P(?:P|/)*)(?:\\?(?:P|[/?])*)?(?:#(?:P|[/?])*)?"
          .replace("P", "(?:S|[:@])")
          .replace("S", SIGN)
          .replace("V", IPV6);
  private static final Map<String, Automaton> OF_FORMATS = new ConcurrentHashMap<>();

  private record Pair(int left, int right) {}

  private final Budget budget;

  Patterns(Budget budget) {
    this.budget = budget;
  }

  static @Nullable Automaton ofFormat(String name) {
    String pattern =
        switch (name) {
          case "date" -> DATE;
          case "time" -> TIME;
          case "date-time" -> DATE + "T" + TIME;
          case "duration" ->
              "P(?:\\d+W|(?:\\d+Y(?:\\d+M)?(?:\\d+D)?|\\d+M(?:\\d+D)?|\\d+D)(?:C)?|C)"
                  .replace("C", CLOCK);
          case "uuid" -> "X{8}(?:-X{4}){3}-X{12}".replace("X", HEX);
          case "email" ->
              "(?=[^@]{1,64}@)" + ATOM + "(?:\\." + ATOM + ")*@(?:" + LABEL + "\\.)+[a-zA-Z]{2,63}";
          case "hostname" -> LABEL + "(?:\\." + LABEL + ")*";
          case "ipv4" -> IPV4;
          case "ipv6" -> IPV6;
          case "uri" -> URI;
          case "base64" -> "(?:X{4})*(?:XX==|XXX=)?".replace("X", "[a-zA-Z0-9+/]");
          default -> null;
        };
    return pattern == null
        ? null
        : OF_FORMATS.computeIfAbsent(
            name, _ -> PatternReader.read("^(?:" + pattern + ")$", new Patterns(Budget.own())));
  }

  Automaton characters(BitSet set) {
    Automaton one = new Automaton();
    one.createState();
    one.setAccept(one.createState(), true);
    for (int from = set.nextSetBit(0); from >= 0; from = set.nextSetBit(set.nextClearBit(from))) {
      one.addTransition(0, 1, from, set.nextClearBit(from) - 1);
    }
    one.finishState();
    budget.spend(20 + size(one) + set.length() / 4_096);
    return one;
  }

  Automaton sequence(List<Automaton> parts) {
    payForJoining(parts);
    return Operations.concatenate(parts);
  }

  /** Each end of a part gets the transitions that begin the rest. */
  private void payForJoining(List<Automaton> parts) {
    long entries = 0;
    for (Automaton part : parts.reversed()) {
      budget.spend(size(part) + ends(part) * entries);
      entries =
          part.getNumStates() == 0
              ? 0
              : part.getNumTransitions(0) + (part.isAccept(0) ? entries : 0);
    }
  }

  Automaton union(List<Automaton> choices) {
    choices.forEach(choice -> budget.spend(2 * size(choice)));
    return Operations.union(choices);
  }

  /** Repeats from min to max times, or without an end if max is negative. */
  Automaton repeated(Automaton part, int min, int max) {
    payForJoining(Collections.nCopies(max < 0 ? min + 2 : max, part));
    if (max < 0) {
      return Operations.repeat(part, min);
    }
    // For each end of each optional copy, Lucene scans all transitions.
    budget.spend((long) ((double) (max - min) * ends(part) * max * size(part) / 256));
    return Operations.repeat(part, min, max);
  }

  Automaton not(Automaton automaton) {
    return Operations.complement(deterministic(automaton), Integer.MAX_VALUE / 10);
  }

  /** The product of two automata. Lucene's own has no limit. */
  Automaton both(Automaton one, Automaton other) {
    if (one.equals(Strings.ANY) || other.equals(Strings.ANY)) {
      return one.equals(Strings.ANY) ? other : one;
    } else if (one.getNumStates() == 0 || other.getNumStates() == 0) {
      return Automata.makeEmpty();
    }
    Automaton left = deterministic(one);
    Automaton right = deterministic(other);
    Automaton product = new Automaton();
    List<Pair> pairs = new ArrayList<>(List.of(new Pair(0, 0)));
    Map<Pair, Integer> states = new HashMap<>(Map.of(new Pair(0, 0), product.createState()));
    Transition a = new Transition();
    Transition b = new Transition();
    for (int state = 0; state < pairs.size(); state++) {
      Pair from = pairs.get(state);
      int ofLeft = left.getNumTransitions(from.left);
      int ofRight = right.getNumTransitions(from.right);
      budget.spend(4L + ofLeft + ofRight);
      product.setAccept(state, left.isAccept(from.left) && right.isAccept(from.right));
      for (int i = 0, j = 0; i < ofLeft && j < ofRight; ) {
        left.getTransition(from.left, i, a);
        right.getTransition(from.right, j, b);
        if (a.min <= b.max && b.min <= a.max) {
          int to =
              states.computeIfAbsent(
                  new Pair(a.dest, b.dest),
                  pair -> {
                    pairs.add(pair);
                    return product.createState();
                  });
          product.addTransition(state, to, Math.max(a.min, b.min), Math.min(a.max, b.max));
        }
        i += a.max <= b.max ? 1 : 0;
        j += b.max <= a.max ? 1 : 0;
      }
    }
    product.finishState();
    return product;
  }

  Automaton deterministic(Automaton automaton) {
    budget.spend(size(automaton));
    if (automaton.isDeterministic()) {
      return automaton;
    }
    budget.awaitTurn();
    // Lucene counts states in tens. Each may have a transition for every range of characters.
    long limit = budget.available() / 5 / (automaton.getStartPoints().length + 4);
    try {
      Automaton made = Operations.determinize(automaton, (int) limit);
      budget.spend(size(made));
      return made;
    } catch (TooComplexToDeterminizeException e) {
      budget.spend(budget.available() / 2);
      throw new Budget.SpentException();
    }
  }

  void spend(long steps) {
    budget.spend(steps);
  }

  private static long size(Automaton automaton) {
    return 1L + automaton.getNumStates() + automaton.getNumTransitions();
  }

  private static long ends(Automaton automaton) {
    return IntStream.range(0, automaton.getNumStates()).filter(automaton::isAccept).count();
  }
}
