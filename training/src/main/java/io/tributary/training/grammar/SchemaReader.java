package io.tributary.training.grammar;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.tributary.common.config.OneLine;
import io.tributary.training.grammar.Numbers.Range;
import io.tributary.training.grammar.Shape.Fields;
import io.tributary.training.grammar.Shape.Items;
import io.tributary.training.grammar.Shape.Kind;
import io.tributary.training.grammar.Shape.Others;
import io.tributary.training.grammar.Shape.Word;
import java.math.BigDecimal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.lucene.util.automaton.Automaton;
import org.apache.lucene.util.automaton.Operations;

/** Turns a schema into a {@link Shape}, and lists the keywords that it leaves out. */
final class SchemaReader {
  enum Use {
    /** Required keys keep their order, because the model does not see the schema. */
    ANSWER,
    /** An object that lists properties has no others, unless its schema says so. */
    ARGUMENTS,
    /** Only to find whether any value fits, so optional keys are not read. */
    OVERLAP
  }

  private static final JsonNode STRING = Keywords.term().put("type", "string");

  private final Budget budget;
  private final Set<String> unsupported;
  private final Keywords keywords;
  private final Patterns patterns;
  private final IdentityHashMap<JsonNode, Integer> numbers = new IdentityHashMap<>();
  private final Map<Object, Shape> shapes = new HashMap<>();
  private final Map<Object, List<Kind>> kinds = new HashMap<>();
  private final Map<Object, Strings> strings = new HashMap<>();
  private final Map<Numbers, Numbers> ranges = new HashMap<>();
  private final Map<String, Optional<Automaton>> automata = new HashMap<>();
  private final List<Shape> made = new ArrayList<>();
  private final Queue<Runnable> toFill = new ArrayDeque<>();

  SchemaReader(JsonNode root, Budget budget, Set<String> unsupported) {
    this.budget = budget;
    this.unsupported = unsupported;
    this.keywords = new Keywords(root, budget, unsupported);
    this.patterns = new Patterns(budget);
  }

  /** Returns the values that fit all these schemas. It has only kinds that some value fits. */
  Shape read(List<JsonNode> schemas, Use use) {
    Shape whole = shape(schemas, use);
    Shape overlap = new Shape();
    made.add(overlap);
    List<Kind> overlapping = new ArrayList<>();
    while (!toFill.isEmpty() || !keywords.overlaps.isEmpty()) {
      if (toFill.isEmpty()) {
        overlapping.addAll(kinds(keywords.overlaps.removeLast(), Use.OVERLAP));
      } else {
        toFill.remove().run();
      }
    }
    overlap.kinds = overlapping;
    dropEmptyKinds();
    if (overlap.hasValues()) {
      unsupported.add("a oneOf whose choices overlap");
    }
    for (Kind kind : made.stream().flatMap(shape -> shape.kinds.stream()).toList()) {
      if (kind instanceof Items list && list.unique() && list.max() > 1 && holdsContainers(list)) {
        unsupported.add("uniqueItems of lists or objects");
      }
    }
    return whole;
  }

  private static boolean holdsContainers(Items list) {
    return Stream.concat(list.first().stream(), Stream.of(list.rest()))
        .flatMap(shape -> shape.kinds.stream())
        .anyMatch(kind -> kind instanceof Items || kind instanceof Fields);
  }

  /** Begins with no values at all, so that a kind which needs itself keeps none. */
  private void dropEmptyKinds() {
    List<List<Kind>> all = made.stream().map(shape -> shape.kinds).toList();
    made.forEach(shape -> shape.kinds = List.of());
    for (boolean grew = true; grew; ) {
      grew = false;
      for (int i = made.size() - 1; i >= 0; i--) {
        Shape shape = made.get(i);
        if (shape.kinds.size() < all.get(i).size()) {
          all.get(i).forEach(kind -> budget.spend(2L + kind.parts()));
          List<Kind> now = all.get(i).stream().filter(Kind::hasValues).toList();
          grew |= now.size() > shape.kinds.size();
          shape.kinds = now;
        }
      }
      budget.spend(made.size() / 8);
    }
  }

  private Object key(List<JsonNode> nodes, Use use) {
    budget.spend(5L + nodes.size());
    return List.of(
        use,
        nodes.stream()
            .map(node -> numbers.computeIfAbsent(node, _ -> numbers.size()))
            .distinct()
            .toList());
  }

  private Shape shape(List<JsonNode> schemas, Use use) {
    return shapes.computeIfAbsent(
        key(schemas, use),
        _ -> {
          budget.spend(20);
          Shape shape = new Shape();
          made.add(shape);
          toFill.add(() -> shape.kinds = union(keywords.choices(schemas), use));
          return shape;
        });
  }

  private List<Kind> union(List<List<JsonNode>> choices, Use use) {
    List<Kind> all = choices.stream().flatMap(terms -> kinds(terms, use).stream()).toList();
    budget.spend(all.size());
    if (choices.size() > 1) { // a long list may be written as many constants
      List<String> texts = new ArrayList<>();
      List<BigDecimal> values = new ArrayList<>();
      List<Kind> others = new ArrayList<>();
      for (Kind kind : ValueGrammar.<Kind>distinct(all.stream())) {
        switch (kind) {
          case Strings set when set.list() != null -> texts.addAll(set.list());
          case Numbers set when set.list() != null -> values.addAll(set.list());
          default -> others.add(kind);
        }
      }
      all = withLists(others, texts, values);
    }
    if (Shape.areTooMany(all)) {
      unsupported.add("too many choices for one value");
      return kinds(List.of(), use);
    }
    return all;
  }

  private List<Kind> withLists(List<Kind> others, List<String> texts, List<BigDecimal> values) {
    budget.spend(8L * (texts.size() + values.size()));
    Stream<Kind> lists =
        Stream.of(Strings.listed(texts), Numbers.listed(values, keywords.isDraft4()));
    return Stream.concat(others.stream(), lists.filter(Kind::hasValues)).toList();
  }

  private List<Kind> kinds(List<JsonNode> terms, Use use) {
    Object key = key(terms, use);
    List<Kind> all = kinds.get(key);
    if (all == null) {
      all = all(terms, "enum").findAny().isPresent() ? listed(terms, use) : typed(terms, use);
      kinds.put(key, all);
    }
    return all;
  }

  private List<Kind> typed(List<JsonNode> terms, Use use) {
    budget.spend(30L + 10L * terms.size());
    all(terms, "type").forEach(type -> budget.spend(type.size()));
    List<Kind> all = new ArrayList<>();
    if (allows(terms, "object")) {
      all.add(object(terms, use));
    }
    if (allows(terms, "array")) {
      all.add(array(terms, use));
    }
    if (allows(terms, "string")) {
      all.add(string(terms));
    }
    if (allows(terms, "integer", "number")) {
      all.add(number(terms));
    }
    all.addAll(allows(terms, "boolean") ? List.of(Word.TRUE, Word.FALSE) : List.of());
    all.addAll(allows(terms, "null") ? List.of(Word.NULL) : List.of());
    return all;
  }

  private static boolean allows(List<JsonNode> terms, String... names) {
    Predicate<JsonNode> named = type -> List.of(names).contains(type.asText());
    return all(terms, "type")
        .allMatch(type -> named.test(type) || type.valueStream().anyMatch(named));
  }

  /** Returns the values of the lists that fit the other keywords too. */
  private List<Kind> listed(List<JsonNode> terms, Use use) {
    Set<JsonNode> common =
        all(terms, "enum")
            .map(this::values)
            .reduce((one, other) -> {
              one.retainAll(other);
              return one;
            })
            .orElseThrow();
    List<String> texts = new ArrayList<>();
    List<BigDecimal> values = new ArrayList<>();
    List<Kind> others = new ArrayList<>();
    Strings anyText = string(terms);
    Numbers anyNumber = number(terms);
    for (JsonNode value : common) {
      budget.spend(terms.size());
      if (value.isContainerNode()) {
        others.addAll(
            typed(
                Stream.concat(terms.stream(), Stream.of(Keywords.onlyValue(value))).toList(), use));
      } else if (value.isTextual() && allows(terms, "string") && anyText.contains(value.asText())) {
        texts.add(value.asText());
      } else if (value.isNumber()
          && allows(terms, "integer", "number")
          && anyNumber.contains(value.decimalValue())) {
        values.add(value.decimalValue());
      } else if (value.isNull()
          ? allows(terms, "null")
          : value.isBoolean() && allows(terms, "boolean")) {
        others.add(value.isNull() ? Word.NULL : value.asBoolean() ? Word.TRUE : Word.FALSE);
      }
    }
    return withLists(others, texts, values);
  }

  private Set<JsonNode> values(JsonNode list) {
    Set<JsonNode> all = new LinkedHashSet<>();
    for (JsonNode value : list) {
      budget.spend(4L + (value.isContainerNode() ? value.toString() : value.asText()).length() / 4);
      if (value.isNumber() && !Keywords.isOrdinary(value)) {
        unsupported.add("the number " + OneLine.of(value.asText(), 60));
      } else {
        all.add(
            value.isNumber()
                ? DecimalNode.valueOf(value.decimalValue().stripTrailingZeros())
                : value);
      }
    }
    return all;
  }

  private Kind object(List<JsonNode> terms, Use use) {
    List<String> required =
        all(terms, "required").flatMap(JsonNode::valueStream).map(JsonNode::asText).toList();
    all(terms, "properties").forEach(properties -> budget.spend(properties.size()));
    Set<String> names = new LinkedHashSet<>();
    if (use != Use.OVERLAP) {
      all(terms, "properties")
          .forEach(properties -> properties.fieldNames().forEachRemaining(names::add));
    }
    boolean closed =
        use == Use.ARGUMENTS
            && (!names.isEmpty() || terms.stream().anyMatch(term -> term.has(Keywords.CLOSED)))
            && terms.stream()
                .noneMatch(term -> term.has("additionalProperties") || term.has("propertyNames"));
    names.addAll(required);
    List<JsonNode> ofKeys = new ArrayList<>(all(terms, "propertyNames").toList());
    ofKeys.add(STRING);
    List<Strings> keys =
        union(keywords.choices(ofKeys), use).stream()
            .filter(Strings.class::isInstance)
            .map(Strings.class::cast)
            .toList();
    keys.stream().map(Strings::list).filter(Objects::nonNull).forEach(names::addAll);
    Map<String, Shape> named = new LinkedHashMap<>();
    for (String name : names) {
      budget.spend((5L + name.length() / 4) * (1 + keys.size() + terms.size()));
      Predicate<Automaton> matches =
          automaton -> {
            budget.spend(1 + name.length() / 4);
            return Operations.run(automaton, name);
          };
      boolean isKey = keys.stream().anyMatch(set -> set.contains(name));
      named.put(
          name,
          shape(
              isKey
                  ? ofValue(terms, term -> term.path("properties").path(name), matches)
                  : List.of(BooleanNode.FALSE),
              use));
    }
    budget.spend(required.size());
    return new Fields(
        named,
        names.stream().filter(new HashSet<>(required)::contains).toList(),
        use == Use.ANSWER,
        others(terms, keys, closed, use),
        use == Use.OVERLAP ? 0 : least(terms, "minProperties"),
        most(terms, "maxProperties"));
  }

  /** Splits the keys that are not named by the patterns that they match. */
  private List<Others> others(List<JsonNode> terms, List<Strings> keys, boolean closed, Use use) {
    Map<List<Automaton>, Automaton> regions = Map.of(List.of(), Strings.ANY);
    for (JsonNode patterned : all(terms, "patternProperties").toList()) {
      for (Automaton pattern :
          patterned
              .propertyStream()
              .flatMap(entry -> automaton(entry.getKey()).stream())
              .toList()) {
        Map<List<Automaton>, Automaton> split = new LinkedHashMap<>();
        regions.forEach((matched, region) -> {
          split.put(
              Stream.concat(matched.stream(), Stream.of(pattern)).toList(),
              patterns.both(region, pattern));
          split.put(matched, patterns.both(region, patterns.not(pattern)));
        });
        split.values().removeIf(Operations::isEmpty);
        regions = split;
      }
    }
    List<Others> others = new ArrayList<>();
    regions.forEach((matched, region) -> {
      List<JsonNode> ofValue = ofValue(terms, _ -> MissingNode.getInstance(), matched::contains);
      for (Strings set :
          use == Use.OVERLAP || (closed && matched.isEmpty()) ? List.<Strings>of() : keys) {
        if (set.list() == null) {
          others.add(
              new Others(
                  string(List.of(set.automaton(), region), set.min(), set.max()),
                  shape(ofValue, use)));
        }
      }
    });
    others.removeIf(other -> !other.keys().hasValues());
    return others;
  }

  /** Returns the schemas that the value of a key must fit. */
  private List<JsonNode> ofValue(
      List<JsonNode> terms, UnaryOperator<JsonNode> property, Predicate<Automaton> matches) {
    List<JsonNode> all = new ArrayList<>();
    for (JsonNode term : terms) {
      int before = all.size();
      all.addAll(
          Stream.of(property.apply(term)).filter(schema -> !schema.isMissingNode()).toList());
      term.path("patternProperties")
          .forEachEntry((pattern, schema) -> {
            budget.spend(1);
            // A pattern that is left out may match any key.
            automaton(pattern)
                .ifPresentOrElse(
                    automaton -> all.addAll(matches.test(automaton) ? List.of(schema) : List.of()),
                    () -> all.add(BooleanNode.TRUE));
          });
      if (all.size() == before && term.has("additionalProperties")) {
        all.add(term.get("additionalProperties"));
      }
    }
    return all;
  }

  private Kind array(List<JsonNode> terms, Use use) {
    int first = all(terms, "prefixItems").mapToInt(JsonNode::size).max().orElse(0);
    List<Shape> items =
        IntStream.rangeClosed(0, first)
            .mapToObj(index ->
                terms.stream()
                    .map(term ->
                        term.path("prefixItems").has(index)
                            ? term.get("prefixItems").get(index)
                            : term.get("items"))
                    .filter(Objects::nonNull)
                    .toList())
            .peek(_ -> budget.spend(terms.size()))
            .map(schemas -> shape(schemas, use))
            .toList();
    return new Items(
        items.subList(0, first),
        items.getLast(),
        least(terms, "minItems"),
        most(terms, "maxItems"),
        use != Use.OVERLAP && all(terms, "uniqueItems").anyMatch(JsonNode::asBoolean));
  }

  private Strings string(List<JsonNode> terms) {
    List<String> formats =
        Stream.concat(all(terms, "format"), all(terms, "contentEncoding"))
            .map(JsonNode::asText)
            .toList();
    return string(
        Stream.concat(
                formats.stream().map(Patterns::ofFormat).filter(Objects::nonNull),
                all(terms, "pattern").flatMap(pattern -> automaton(pattern.asText()).stream()))
            .toList(),
        least(terms, "minLength"),
        Math.min(
            most(terms, "maxLength"),
            formats.contains("hostname")
                ? 253
                : formats.contains("email") ? 254 : Integer.MAX_VALUE));
  }

  private Strings string(List<Automaton> all, int min, int max) {
    return strings.computeIfAbsent(
        List.of(all, min, max),
        _ -> {
          try {
            return budget.forPart(() ->
                Strings.matching(
                    all.stream().reduce(Strings.ANY, patterns::both), min, max, budget));
          } catch (Budget.SpentException e) {
            unsupported.add("a pattern or a minLength that takes too long to compile");
            return Strings.matching(Strings.ANY, 0, max, budget);
          }
        });
  }

  private Optional<Automaton> automaton(String pattern) {
    return automata.computeIfAbsent(
        pattern,
        _ -> {
          try {
            return Optional.of(budget.forPart(() -> PatternReader.read(pattern, patterns)));
          } catch (IllegalArgumentException e) {
            unsupported.add(
                "the pattern "
                    + OneLine.of(pattern, 60)
                    + (e instanceof Budget.SpentException
                        ? " (it takes too long to compile)"
                        : ""));
            return Optional.empty();
          }
        });
  }

  private Numbers number(List<JsonNode> terms) {
    Range range = Range.ALL;
    for (String key : List.of("minimum", "exclusiveMinimum", "maximum", "exclusiveMaximum")) {
      boolean open = key.startsWith("exclusive");
      for (BigDecimal bound : all(terms, key).map(JsonNode::decimalValue).toList()) {
        range =
            range.and(
                key.endsWith("inimum")
                    ? new Range(bound, open, Numbers.FAR, false)
                    : new Range(Range.ALL.low(), false, bound, open));
      }
    }
    BigDecimal step = allows(terms, "number") ? null : BigDecimal.ONE;
    for (BigDecimal other : all(terms, "multipleOf").map(JsonNode::decimalValue).toList()) {
      step = step == null ? other : Numbers.commonStep(step, other);
      budget.spend((long) step.precision() * step.precision());
    }
    return ranges.computeIfAbsent(Numbers.of(range, step, keywords.isDraft4()), same -> same);
  }

  private static Stream<JsonNode> all(List<JsonNode> terms, String keyword) {
    return terms.stream().map(term -> term.get(keyword)).filter(Objects::nonNull);
  }

  private static int least(List<JsonNode> terms, String keyword) {
    return all(terms, keyword).mapToInt(count -> (int) count.asDouble()).max().orElse(0);
  }

  private static int most(List<JsonNode> terms, String keyword) {
    return all(terms, keyword)
        .mapToInt(count -> (int) count.asDouble())
        .min()
        .orElse(Integer.MAX_VALUE);
  }
}
