package io.tributary.training.grammar;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.lucene.util.automaton.Automata;
import org.apache.lucene.util.automaton.Automaton;
import org.jspecify.annotations.Nullable;

/**
 * Reads a regular expression of ECMAScript into an automaton over code points. Lucene's own syntax
 * has neither anchors nor lookaheads, which Zod and Pydantic write.
 */
final class PatternReader {
  private static final int MAX_DEPTH = 64;
  private static final int CHARACTERS = Character.MAX_CODE_POINT + 1;
  private static final Automaton EMPTY = Automata.makeEmptyString();
  private static final Pattern GROUP = Pattern.compile("\\((?:\\?([=!])|\\?:|\\?P?<\\w+>|(?!\\?))");
  private static final Pattern COUNT =
      Pattern.compile("(?:([*+?])|\\{(\\d{1,6})(,(\\d{1,6})?)?})\\??");
  private static final Pattern CODE =
      Pattern.compile(
          "x(H{2})|u([dD][89abAB]H{2})\\\\u([dD][c-fC-F]H{2})|u(?![dD][89a-fA-F])(H{4})|u\\{(10H{4}|H{1,5})}"
              .replace("H", "\\p{XDigit}"));
  private static final Pattern PROPERTY =
      Pattern.compile("([pP])\\{(?:General_Category=|gc=)?([\\w=]{1,60})}");
  private static final Pattern ANCHOR = Pattern.compile("(\\^|\\\\A)|\\$|\\\\[zZ]");
  private static final Pattern BRACES = Pattern.compile("\\{\\d*,?\\d*}");
  private static final String SPACES =
      "\t\n\u000b\f\r \u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000\ufeff";

  /** Where in the string a part begins. */
  private enum Place {
    START,
    LATER,
    UNKNOWN
  }

  /** A part of an expression. One that asserts something depends on what follows it. */
  private interface Part {
    /** Returns the ends of strings that match this part and then the rest. */
    Automaton before(Automaton rest, Place place);

    /** Whether it may read characters. */
    default boolean reads() {
      return true;
    }
  }

  private interface Assertion extends Part {
    @Override
    default boolean reads() {
      return false;
    }
  }

  private record Plain(Automaton automaton, Patterns patterns) implements Part {
    @Override
    public Automaton before(Automaton rest, Place place) {
      return patterns.sequence(List.of(automaton, rest));
    }
  }

  private static final Assertion START =
      (rest, place) -> {
        require(place != Place.UNKNOWN);
        return place == Place.START ? rest : Automata.makeEmpty();
      };

  /** The first properties that were asked for. Finding one takes a pass over all characters. */
  private static final Map<String, BitSet> PROPERTIES = new ConcurrentHashMap<>();

  private final String text;
  private final Patterns patterns;
  private int at;

  private PatternReader(String text, Patterns patterns) {
    this.text = text;
    this.patterns = patterns;
  }

  /**
   * Returns the deterministic automaton of the strings that contain a match.
   *
   * @throws IllegalArgumentException if the expression is faulty, not regular, or too large
   */
  static Automaton read(String text, Patterns patterns) {
    PatternReader reader = new PatternReader(text, patterns);
    Part whole = reader.choices(0);
    require(reader.at == text.length());
    Automaton later =
        patterns.sequence(
            List.of(Automata.makeAnyChar(), Strings.ANY, whole.before(Strings.ANY, Place.LATER)));
    return patterns.deterministic(
        patterns.union(List.of(whole.before(Strings.ANY, Place.START), later)));
  }

  private Part choices(int depth) {
    require(depth <= MAX_DEPTH);
    List<Part> choices = new ArrayList<>();
    do {
      choices.add(sequence(depth));
    } while (takes("|"));
    if (choices.size() == 1) {
      return choices.getFirst();
    }
    return plain(choices, patterns::union)
        .orElse((rest, place) ->
            patterns.union(choices.stream().map(one -> one.before(rest, place)).toList()));
  }

  private Part sequence(int depth) {
    List<Part> parts = new ArrayList<>();
    while (at < text.length() && "|)".indexOf(text.charAt(at)) < 0) {
      parts.add(repeated(atom(depth)));
    }
    return sequence(parts);
  }

  private Part sequence(List<Part> parts) {
    int leading = (int) parts.stream().takeWhile(part -> !part.reads()).count();
    boolean anchored = parts.stream().limit(leading).anyMatch(START::equals);
    return plain(parts, patterns::sequence)
        .orElse((rest, place) -> {
          if (anchored && place == Place.LATER) {
            return Automata.makeEmpty();
          }
          Automaton all = rest;
          for (int end = parts.size(), from; end > 0; end = from) {
            for (from = end - 1;
                from > 0
                    && parts.get(from) instanceof Plain
                    && parts.get(from - 1) instanceof Plain; ) {
              from--;
            }
            Part run = from == end - 1 ? parts.get(from) : sequence(parts.subList(from, end));
            all = run.before(all, from <= leading ? place : Place.UNKNOWN);
          }
          return all;
        });
  }

  /** Joins parts that assert nothing. */
  private Optional<Part> plain(List<Part> parts, Function<List<Automaton>, Automaton> join) {
    if (!parts.stream().allMatch(Plain.class::isInstance)) {
      return Optional.empty();
    }
    List<Automaton> automata = parts.stream().map(part -> ((Plain) part).automaton).toList();
    return Optional.of(new Plain(parts.isEmpty() ? EMPTY : join.apply(automata), patterns));
  }

  private Part repeated(Part part) {
    Matcher count = taken(COUNT);
    if (count == null) {
      return part;
    }
    String sign = count.group(1);
    int min = sign == null ? Integer.parseInt(count.group(2)) : sign.equals("+") ? 1 : 0;
    int max =
        sign != null
            ? sign.equals("?") ? 1 : -1
            : count.group(3) == null
                ? min
                : count.group(4) == null ? -1 : Integer.parseInt(count.group(4));
    require(max < 0 || min <= max);
    if (part instanceof Plain plain) {
      return new Plain(patterns.repeated(plain.automaton, min, max), patterns);
    }
    require(min == 0 && max == 1);
    return (rest, place) -> patterns.union(List.of(rest, part.before(rest, place)));
  }

  private Part atom(int depth) {
    Matcher anchor = taken(ANCHOR);
    if (anchor != null) {
      Assertion end =
          (rest, _) -> rest.getNumStates() > 0 && rest.isAccept(0) ? EMPTY : Automata.makeEmpty();
      return anchor.group(1) == null ? end : START;
    }
    Matcher group = taken(GROUP);
    if (group != null) {
      String ahead = group.group(1);
      Part inner = choices(depth + 1);
      require(takes(")"));
      Assertion looks =
          (rest, place) -> {
            Automaton found = inner.before(Strings.ANY, place);
            return patterns.both(rest, "!".equals(ahead) ? patterns.not(found) : found);
          };
      return ahead == null ? inner : looks;
    }
    require("(*+?".indexOf(text.charAt(at)) < 0 && taken(BRACES) == null);
    BitSet set = takes(".") ? not(of("\n\r\u2028\u2029")) : takes("[") ? bracket() : character();
    require(!set.isEmpty());
    return new Plain(patterns.characters(set), patterns);
  }

  private BitSet bracket() {
    boolean negated = takes("^");
    BitSet all = new BitSet();
    while (!takes("]")) {
      BitSet next = character();
      if (next.cardinality() == 1 && !text.startsWith("-]", at) && takes("-")) {
        BitSet last = character();
        require(last.cardinality() == 1 && last.length() >= next.length());
        next.set(next.length(), last.length());
      }
      patterns.spend(1 + next.length() / 4_096);
      all.or(next);
    }
    return negated ? not(all) : all;
  }

  /** Reads a character, or an escape for one or for a class. */
  private BitSet character() {
    boolean escaped = takes("\\");
    Matcher code = escaped ? taken(CODE) : null;
    Matcher property = escaped && code == null ? taken(PROPERTY) : null;
    if (code != null) {
      return of(
          IntStream.rangeClosed(1, code.groupCount())
              .filter(group -> code.group(group) != null)
              .map(group -> Integer.parseInt(code.group(group), 16))
              .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
              .toString());
    } else if (property != null) {
      BitSet set = property(property.group(2));
      return property.group(1).equals("P") ? not(set) : set;
    }
    require(at < text.length());
    String next = Character.toString(text.codePointAt(at));
    at += next.length();
    if (!escaped || !Character.isLetterOrDigit(next.charAt(0))) {
      return of(next);
    }
    int known = "tnvfrdswDSW".indexOf(next);
    require(known >= 0);
    BitSet set =
        switch (Character.toLowerCase(next.charAt(0))) {
          case 'd' -> of("0123456789");
          case 's' -> of(SPACES);
          case 'w' -> of("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz");
          default -> of(SPACES.substring(known, known + 1));
        };
    return Character.isUpperCase(next.charAt(0)) ? not(set) : set;
  }

  /** Takes a Unicode property from Java's own expressions. */
  private BitSet property(String name) {
    BitSet set = PROPERTIES.get(name);
    patterns.spend(50_000);
    if (set == null) {
      String known =
          name.equals("Regional_Indicator")
              ? "[\\x{1F1E6}-\\x{1F1FF}]"
              : name.contains("=") ? "\\p{" + name + "}" : "\\p{Is" + name + "}";
      Matcher matcher = Pattern.compile(known).matcher("");
      set =
          IntStream.range(0, CHARACTERS)
              .filter(each -> matcher.reset(Character.toString(each)).matches())
              .collect(BitSet::new, BitSet::set, BitSet::or);
      if (PROPERTIES.size() < 64) {
        PROPERTIES.put(name, set);
      }
    }
    return (BitSet) set.clone();
  }

  private static BitSet of(String characters) {
    return characters.codePoints().collect(BitSet::new, BitSet::set, BitSet::or);
  }

  private static BitSet not(BitSet set) {
    set.flip(0, CHARACTERS);
    return set;
  }

  private boolean takes(String sign) {
    boolean found = text.startsWith(sign, at);
    at += found ? sign.length() : 0;
    return found;
  }

  private @Nullable Matcher taken(Pattern pattern) {
    Matcher matcher = pattern.matcher(text).region(at, text.length());
    if (!matcher.lookingAt()) {
      return null;
    }
    at = matcher.end();
    return matcher;
  }

  private static void require(boolean holds) {
    if (!holds) {
      throw new IllegalArgumentException("the pattern cannot be an automaton");
    }
  }
}
