package io.tributary.training.jinja;

import static io.tributary.training.jinja.Values.truth;

import java.util.ArrayList;
import java.util.HashMap;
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
    return COMPARISONS.contains(in.peek()) ? binary(left, in.next(), arithmetic(0)) : left;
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
    Function<Scope, Arguments> given = arguments();
    Expression result =
        tests
            ? scope -> Builtins.test(name, scope.value(value), given.apply(scope), scope) != negates
            : scope -> Builtins.filter(name, scope.value(value), given.apply(scope), scope);
    return in.nested(() -> filtered(result));
  }

  private Expression postfix() {
    Expression value = primary();
    while (in.peek().equals(".") || in.peek().equals("[")) {
      value = in.next().equals(".") ? attribute(value) : subscript(value);
    }
    return value;
  }

  private Expression attribute(Expression owner) {
    String name = in.name();
    if (!in.peek().equals("(")) {
      return scope -> Values.member(scope.value(owner), name);
    }
    Function<Scope, Arguments> given = arguments();
    return scope -> Builtins.method(name, scope.value(owner), given.apply(scope), scope);
  }

  private Expression subscript(Expression owner) {
    Expression from = bound();
    if (in.take("]")) {
      return scope -> Values.member(scope.value(owner), scope.value(from));
    }
    in.require(":");
    Expression to = bound();
    Expression step = in.take(":") ? bound() : scope -> Values.NONE;
    in.require("]");
    return scope ->
        Values.slice(scope.value(owner), scope.value(from), scope.value(to), scope.value(step));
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
      return scope -> text.toString();
    }
    if (in.peek().matches("\\d{1,9}")) {
      Integer number = Integer.valueOf(in.next());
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
          return callee.call(given.apply(scope));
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
    return scope -> items.stream().map(scope::value).toList();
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
          values.put(Values.string(scope.value(entry.getKey())), scope.value(entry.getValue())));
      return values;
    };
  }

  /** Those in parentheses, if any follow. */
  private Function<Scope, Arguments> arguments() {
    List<Expression> positional = new ArrayList<>();
    Map<String, Expression> named = new LinkedHashMap<>();
    if (in.take("(")) {
      separated(
          ")",
          () -> {
            String name = in.peek();
            if (name.matches("\\w+") && in.take(name, "=")) {
              named.put(name, expression());
            } else {
              positional.add(expression());
            }
          });
    }
    return scope -> {
      Map<String, Object> values = new HashMap<>();
      named.forEach((name, value) -> values.put(name, scope.value(value)));
      return new Arguments(positional.stream().map(scope::value).toList(), values);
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
