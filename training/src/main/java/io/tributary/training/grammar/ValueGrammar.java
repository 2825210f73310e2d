package io.tributary.training.grammar;

import static io.tributary.training.grammar.Grammar.NOTHING;
import static io.tributary.training.grammar.Grammar.literal;
import static io.tributary.training.grammar.Grammar.spaces;

import io.tributary.training.grammar.Shape.Fields;
import io.tributary.training.grammar.Shape.Items;
import io.tributary.training.grammar.Shape.Kind;
import io.tributary.training.grammar.Shape.Word;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Reads a JSON value. It reads the text once, for all the kinds that it may still fit, so a union
 * within a union does not multiply the work.
 */
final class ValueGrammar {
  /** How deeply lists and objects may nest in an answer. */
  private static final int MAX_DEPTH = 64;

  /** Stands for the value of a list or an object. */
  private static final Object NO_SCALAR = new Object();

  /** What follows a value, given the kinds that it fits. */
  interface Then {
    Grammar after(List<? extends Kind> fitting, Object scalar);
  }

  /** One thing that may come next, and who goes on if it does. */
  private record Option<T>(Kind kind, T owner) {}

  /** An object that has a key, and the value of that key unless the object names it. */
  private record Keyed(Fields object, Shape other) {}

  private ValueGrammar() {}

  static Grammar of(Shape shape, Grammar then) {
    return value(shape.kinds, false, 0, (_, _) -> then);
  }

  private static Grammar value(Collection<Kind> kinds, boolean keepsText, int depth, Then then) {
    return read -> {
      if (depth > MAX_DEPTH) {
        return Grammar.CUT_OFF;
      }
      return switch (read) {
        case '"' -> StringGrammar.of(only(Strings.class, kinds), keepsText, then);
        case '[' -> items(only(Items.class, kinds), 0, List.of(), depth + 1, then);
        case '{' -> fields(only(Fields.class, kinds), Set.of(), depth + 1, then);
        case 't', 'f', 'n' -> {
          Word word = read == 't' ? Word.TRUE : read == 'f' ? Word.FALSE : Word.NULL;
          yield only(Word.class, kinds).contains(word)
              ? literal(word.text(), then.after(List.of(word), word)).after(read)
              : NOTHING;
        }
        case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' ->
            new NumberGrammar(only(Numbers.class, kinds), "", then).after(read);
        default -> NOTHING;
      };
    };
  }

  /** Reads a value of any option, and goes on with the owners of those that it fits. */
  private static <T> Grammar anyOf(
      List<Option<T>> options,
      boolean keepsText,
      int depth,
      BiFunction<List<T>, Object, Grammar> then) {
    Set<Kind> kinds = distinct(options.stream().map(Option::kind));
    if (Shape.areTooMany(kinds)) { // the choices of unions within unions add up
      return Grammar.CUT_OFF;
    }
    return value(
        kinds,
        keepsText,
        depth,
        (fitting, scalar) -> {
          Set<Kind> fit = distinct(fitting.stream());
          Stream<T> owners =
              options.stream().filter(one -> fit.contains(one.kind)).map(Option::owner);
          return then.apply(List.copyOf(distinct(owners)), scalar);
        });
  }

  private static Grammar items(
      List<Items> lists, int count, List<Object> seen, int depth, Then then) {
    return lists.isEmpty()
        ? NOTHING
        : spaces(read -> {
          if (read == ']') {
            return closed(lists.stream().filter(list -> count >= list.min()).toList(), then);
          } else if (count > 0 && read != ',') {
            return NOTHING;
          }
          List<Option<Items>> options = new ArrayList<>();
          for (Items list : lists) {
            (count < list.max() ? list.at(count).kinds : List.<Kind>of())
                .stream()
                    .map(kind -> list.unique() ? kind.without(seen) : kind)
                    .filter(kind -> !list.unique() || kind.hasValues())
                    .forEach(kind -> options.add(new Option<>(kind, list)));
          }
          boolean unique = lists.stream().anyMatch(Items::unique);
          Grammar item =
              anyOf(
                  options,
                  unique,
                  depth,
                  (left, scalar) -> {
                    List<Object> all =
                        unique ? Stream.concat(seen.stream(), Stream.of(scalar)).toList() : seen;
                    return items(left, count + 1, all, depth, then);
                  });
          return options.isEmpty() ? NOTHING : count == 0 ? item.after(read) : spaces(item);
        });
  }

  private static Grammar fields(List<Fields> objects, Set<String> seen, int depth, Then then) {
    return objects.isEmpty()
        ? NOTHING
        : spaces(read -> {
          if (read == '}') {
            return closed(
                objects.stream()
                    .filter(one -> seen.size() >= one.min() && seen.containsAll(one.required()))
                    .toList(),
                then);
          } else if (read != (seen.isEmpty() ? '"' : ',')) {
            return NOTHING;
          }
          List<Option<Keyed>> keys =
              objects.stream().flatMap(object -> keys(object, seen)).toList();
          Grammar key =
              anyOf(
                  keys,
                  true,
                  depth,
                  (left, name) -> afterKey(left, (String) name, seen, depth, then));
          return keys.isEmpty() ? NOTHING : seen.isEmpty() ? key.after(read) : spaces(key);
        });
  }

  /** Returns the keys that may come next. */
  private static Stream<Option<Keyed>> keys(Fields object, Set<String> seen) {
    List<String> missing = object.required().stream().filter(key -> !seen.contains(key)).toList();
    boolean waits = object.ordered() && !missing.isEmpty();
    boolean hasRoom = seen.size() + missing.size() < object.max();
    Set<String> open = new HashSet<>();
    if (hasRoom) {
      object.named().keySet().stream()
          .filter(key ->
              !seen.contains(key) && Objects.requireNonNull(object.named().get(key)).hasValues())
          .forEach(open::add);
      missing.forEach(open::remove);
    }
    open.addAll(waits ? missing.subList(0, 1) : missing);
    Stream<Option<Keyed>> others =
        object.others().stream()
            .filter(other -> hasRoom && !waits && other.value().hasValues())
            .map(other ->
                new Option<>(
                    other.keys().without(object.named().keySet()).without(seen),
                    new Keyed(object, other.value())));
    return Stream.concat(
            Stream.of(new Option<>(Strings.listed(open), new Keyed(object, new Shape()))), others)
        .filter(option -> option.kind.hasValues());
  }

  private static Grammar afterKey(
      List<Keyed> objects, String key, Set<String> seen, int depth, Then then) {
    List<Option<Fields>> options = new ArrayList<>();
    for (Keyed one : objects) {
      one.object
          .named()
          .getOrDefault(key, one.other)
          .kinds
          .forEach(kind -> options.add(new Option<>(kind, one.object)));
    }
    Set<String> all = new HashSet<>(seen);
    all.add(key);
    Grammar value = anyOf(options, false, depth, (left, _) -> fields(left, all, depth, then));
    return spaces(literal(":", spaces(value)));
  }

  private static Grammar closed(List<? extends Kind> fitting, Then then) {
    return fitting.isEmpty() ? NOTHING : then.after(fitting, NO_SCALAR);
  }

  private static <K> List<K> only(Class<K> type, Collection<Kind> kinds) {
    return kinds.stream().filter(type::isInstance).map(type::cast).toList();
  }

  static <T> Set<T> distinct(Stream<? extends T> all) {
    Set<T> distinct = Collections.newSetFromMap(new IdentityHashMap<>(4));
    all.forEach(distinct::add);
    return distinct;
  }
}
