package io.tributary.training.jinja;

import static io.tributary.training.jinja.Values.truth;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** Parses expressions by recursive descent, the weakest operator first. */
final class ExpressionParser {
  private static final Set<String> COMPARISONS = Set.of("==", "!=", "<", ">", "<=", ">=", "in");
  private static final List<Set<String>> ARITHMETIC =
      List.of(Set.of("+", "-"), Set.of("~"), Set.of("*", "/", "//", "%"));

  private final Source in;

  ExpressionParser(Source in) {
    this.in = in;
  }

  Expression expression() {
    return in.nested(this::conditional);
  }

  private Expression conditional() {
    Expression then = or();
    if (!in.take("if")) {
      return then;
    }
    Expression condition = or();
    Expression otherwise = in.take("else") ? expression() : scope -> Values.UNDEFINED;
    return scope -> scope.value(truth(scope.value(condition)) ? then : otherwise);
  }

  /** An expression that a following {@code if} is no part of. */
  Expression or() {
    return logical("or", () -> logical("and", this::not));
  }

  private Expression logical(String word, Supplier<Expression> operand) {
    Expression left = operand.get();
    if (!in.take(word)) {
      return left;
    }
    Expression right = in.nested(() -> logical(word, operand));
    return scope -> {
      Object first = scope.value(left);
      return truth(first) == word.equals("or") ? first : scope.value(right);
    };
  }

  private Expression not() {
    if (in.take("not")) {
      return negated(in.nested(this::not));
    }
    Expression left = arithmetic(0);
    if (in.take("not", "in")) {
      return negated(binary(left, "in", arithmetic(0)));
    }
    return COMPARISONS.contains(in.peek()) ? comparison(left) : left;
  }

  /** Comparisons may be chained, as in {@code 1 <= x <= 9}. */
  private Expression comparison(Expression left) {
    String operator = in.next();
    Expression right = arithmetic(0);
    Expression first = binary(left, operator, right);
    if (!COMPARISONS.contains(in.peek())) {
      return first;
    }
    Expression rest = in.nested(() -> comparison(right));
    return scope -> truth(scope.value(first)) && truth(scope.value(rest));
  }

  private static Expression negated(Expression operand) {
    return scope -> !truth(scope.value(operand));
  }

  private static Expression binary(Expression left, String operator, Expression right) {
    return scope -> Values.apply(operator, scope.value(left), scope.value(right), scope);
  }

  private Expression arithmetic(int level) {
    if (level == ARITHMETIC.size()) {
      return filtered(in.take("-") ? binary(scope -> 0, "-", postfix()) : postfix());
    }
    Expression left = arithmetic(level + 1);
    while (ARITHMETIC.get(level).contains(in.peek())) {
      left = binary(left, in.next(), arithmetic(level + 1));
    }
    return left;
  }

  private Expression filtered(Expression value) {
    boolean tests = in.take("is");
    if (!tests && !in.take("|")) {
      return value;
    }
    boolean negates = tests && in.take("not");
    String name = in.name();
    Function<Scope, Arguments> given = tests ? argumentsOfTest() : arguments();
    Expression result =
        tests
            ? scope -> Builtins.test(name, scope.value(value), given.apply(scope), scope) != negates
            : scope -> Builtins.filter(name, scope.value(value), given.apply(scope), scope);
    return in.nested(() -> filtered(result));
  }

  /** One argument needs no parentheses, as in {@code x is sameas false}. */
  private Function<Scope, Arguments> argumentsOfTest() {
    if (!in.peek().matches("(?!(else|or|and|if|is|in|not)$)\\w+|['\"\\[{]")) {
      return arguments();
    }
    Expression only = postfix();
    return scope -> new Arguments(List.of(scope.value(only)), Map.of());
  }

  private Expression postfix() {
    Expression value = primary();
    while (in.peek().equals(".") || in.peek().equals("[")) {
      value = in.next().equals(".") ? attribute(value) : subscript(value);
    }
    return value;
  }

  private Expression attribute(Expression owner) {
    if (in.peek().matches("\\d{1,9}")) {
      Integer index = Integer.valueOf(in.next());
      return scope -> Values.member(scope.value(owner), index, scope);
    }
    String name = in.name();
    if (!in.peek().equals("(")) {
      return scope -> Values.member(scope.value(owner), name, scope);
    }
    Function<Scope, Arguments> given = arguments();
    return scope -> Builtins.method(name, scope.value(owner), given.apply(scope), scope);
  }

  private Expression subscript(Expression owner) {
    Expression from = bound();
    if (in.take("]")) {
      return scope -> Values.member(scope.value(owner), scope.value(from), scope);
    }
    in.require(":");
    Expression to = bound();
    Expression step = in.take(":") ? bound() : scope -> Values.NONE;
    in.require("]");
    return scope ->
        Values.slice(
            scope.value(owner), scope.value(from), scope.value(to), scope.value(step), scope);
  }

  private Expression bound() {
    return in.peek().equals(":") || in.peek().equals("]") ? scope -> Values.NONE : expression();
  }

  private Expression primary() {
    if (in.peek().matches("['\"]")) {
      StringBuilder text = new StringBuilder();
      while (in.peek().matches("['\"]")) {
        text.append(in.string());
      }
      String whole = text.toString();
      return scope -> whole;
    }
    if (in.peek().matches("\\d{1,9}")) {
      String digits = in.next();
      Object number =
          in.take(".")
              ? (Object) Double.valueOf(digits + "." + in.digits())
              : Integer.valueOf(digits);
      return scope -> number;
    }
    if (in.take("(")) {
      Expression first = expression();
      if (in.take(")")) {
        return first;
      }
      in.require(",");
      return list(new ArrayList<>(List.of(first)), ")");
    }
    if (in.take("[")) {
      return list(new ArrayList<>(), "]");
    }
    return in.take("{") ? dictionary() : named(in.name());
  }

  private Expression named(String name) {
    if (in.peek().equals("(")) {
      Function<Scope, Arguments> given = arguments();
      return scope -> {
        if (scope.get(name) instanceof Arguments.Callee callee) {
          return callee.call(given.apply(scope), scope);
        }
        throw TemplateException.unsupported("the function " + name);
      };
    }
    return switch (name) {
      case "true", "True", "false", "False" -> scope -> Boolean.valueOf(name);
      case "none", "None" -> scope -> Values.NONE;
      default -> scope -> scope.get(name);
    };
  }

  private Expression list(List<Expression> items, String end) {
    separated(end, () -> items.add(expression()));
    return scope -> values(items, scope);
  }

  private static List<Object> values(List<Expression> items, Scope scope) {
    scope.spend(Scope.STEPS_AN_OBJECT);
    List<Object> values = new ArrayList<>(items.size());
    for (Expression item : items) {
      values.add(scope.value(item));
    }
    return values;
  }

  private Expression dictionary() {
    List<Map.Entry<Expression, Expression>> entries = new ArrayList<>();
    separated(
        "}",
        () -> {
          Expression key = expression();
          in.require(":");
          entries.add(Map.entry(key, expression()));
        });
    return scope -> {
      Map<String, Object> values = new LinkedHashMap<>();
      entries.forEach(entry ->
          values.put(
              scope.paid(Values.string(scope.value(entry.getKey()))),
              scope.value(entry.getValue())));
      scope.spend(Scope.STEPS_AN_OBJECT);
      return scope.paid(values);
    };
  }

  /** Those in parentheses, if any follow. */
  private Function<Scope, Arguments> arguments() {
    List<Expression> positional = new ArrayList<>();
    Map<String, Expression> named = new LinkedHashMap<>();
    List<Expression> spread = new ArrayList<>();
    if (in.take("(")) {
      separated(
          ")",
          () -> {
            String name = in.peek();
            if (in.take("*", "*")) {
              spread.add(expression());
            } else if (name.matches("\\w{1,100}") && in.take(name, "=")) {
              named.put(name, expression());
            } else {
              positional.add(expression());
            }
          });
    }
    if (positional.isEmpty() && named.isEmpty() && spread.isEmpty()) {
      return scope -> Arguments.NONE;
    }
    return scope -> {
      Map<String, Object> values = new LinkedHashMap<>();
      named.forEach((name, value) -> values.put(name, scope.value(value)));
      for (Object entries : values(spread, scope)) {
        Values.items(entries, scope)
            .forEach(key -> values.put(Values.string(key), Values.member(entries, key, scope)));
      }
      return new Arguments(values(positional, scope), values);
    };
  }

  /** Parses items between commas, and the sign that ends them. */
  void separated(String end, Runnable item) {
    while (!in.take(end)) {
      item.run();
      if (!in.peek().equals(end)) {
        in.require(",");
      }
    }
  }
}
