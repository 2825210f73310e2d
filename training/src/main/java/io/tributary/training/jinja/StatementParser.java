package io.tributary.training.jinja;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Parses literal text and tags into statements. */
final class StatementParser {
  /** How a statement ends. */
  enum Flow {
    NEXT,
    BREAK,
    CONTINUE
  }

  interface Statement {
    Flow run(Scope scope, StringBuilder out);

    default String output(Scope scope) {
      StringBuilder out = new StringBuilder();
      run(scope, out);
      return out.toString();
    }
  }

  private final Source in;
  private final ExpressionParser expressions;

  private StatementParser(Source in) {
    this.in = in;
    this.expressions = new ExpressionParser(in);
  }

  static Statement parse(String template) {
    return new StatementParser(new Source(template)).until(List.of());
  }

  /** Stops before the word of a tag that is one of the ends. */
  private Statement until(List<String> ends) {
    List<Statement> all = new ArrayList<>();
    while (true) {
      String literal = in.literal();
      if (!literal.isEmpty()) {
        all.add(printing(scope -> literal));
      }
      char tag = in.open();
      if (tag == 0 && !ends.isEmpty()) {
        throw in.expected(ends.get(0));
      } else if (tag == 0 || (tag == '%' && ends.contains(in.peek()))) {
        return (scope, out) -> (Flow) scope.value(same -> runAll(all, same, out));
      } else if (tag == '#') {
        in.skipComment();
      } else if (tag == '{') {
        all.add(printing(expressions.expression()));
        in.close("}}");
      } else {
        all.add(in.nested(this::statement));
        in.close("%}");
      }
    }
  }

  private static Flow runAll(List<Statement> all, Scope scope, StringBuilder out) {
    for (Statement statement : all) {
      Flow flow = statement.run(scope, out);
      if (flow != Flow.NEXT) {
        return flow;
      }
    }
    return Flow.NEXT;
  }

  private static Statement printing(Expression value) {
    return (scope, out) -> {
      out.append(scope.paid(Values.printed(scope.value(value), scope)));
      return Flow.NEXT;
    };
  }

  private Statement body(String end) {
    in.close("%}");
    Statement body = until(List.of(end));
    in.require(end);
    return body;
  }

  private Statement statement() {
    String word = in.name();
    return switch (word) {
      case "if" -> branch();
      case "for" -> loop();
      case "set" -> assignment();
      case "macro" -> macro();
      case "generation" -> body("endgeneration");
      case "break" -> (scope, out) -> Flow.BREAK;
      case "continue" -> (scope, out) -> Flow.CONTINUE;
      default -> throw TemplateException.unsupported("the tag " + word);
    };
  }

  private Statement branch() {
    Expression condition = expressions.expression();
    in.close("%}");
    Statement then = until(List.of("endif", "elif", "else"));
    Statement otherwise =
        switch (in.next()) {
          case "elif" -> in.nested(this::branch);
          case "else" -> body("endif");
          default -> (scope, out) -> Flow.NEXT;
        };
    return (scope, out) ->
        (Flow)
            scope.value(
                same -> (Values.truth(same.value(condition)) ? then : otherwise).run(same, out));
  }

  private Statement loop() {
    List<String> names = new ArrayList<>();
    expressions.separated("in", () -> names.add(in.name()));
    Expression source = expressions.or();
    Expression condition = in.take("if") ? expressions.expression() : null;
    in.close("%}");
    Statement body = until(List.of("endfor", "else"));
    Statement otherwise = in.next().equals("else") ? body("endfor") : (scope, out) -> Flow.NEXT;
    return (scope, out) -> {
      List<?> all = Values.items(scope.value(source), scope);
      List<?> items =
          condition == null
              ? all
              : all.stream()
                  .filter(item -> Values.truth(bound(scope, names, item).value(condition)))
                  .toList();
      for (int i = 0; i < items.size(); i++) {
        Scope inner = bound(scope, names, items.get(i));
        inner.set("loop", new Values.Loop(items, i));
        if (body.run(inner, out) == Flow.BREAK) {
          break;
        }
      }
      return items.isEmpty() ? otherwise.run(scope, out) : Flow.NEXT;
    };
  }

  private static Scope bound(Scope outer, List<String> names, Object item) {
    Scope inner = new Scope(outer);
    for (int i = 0; i < names.size(); i++) {
      inner.set(names.get(i), names.size() == 1 ? item : Values.member(item, i, inner));
    }
    return inner;
  }

  private Statement assignment() {
    String name = in.name();
    String field = in.take(".") ? in.name() : "";
    Expression value = in.take("=") ? expressions.expression() : captured(body("endset"));
    return (scope, out) -> {
      if (field.isEmpty()) {
        scope.set(name, scope.value(value));
      } else if (scope.get(name) instanceof Values.Namespace space) {
        scope.spend(Scope.STEPS_AN_OBJECT);
        space.fields.put(field, scope.value(value));
      } else {
        throw new TemplateException("it assigns to " + name + ", which is no namespace");
      }
      return Flow.NEXT;
    };
  }

  private static Expression captured(Statement body) {
    return scope -> body.output(new Scope(scope));
  }

  private Statement macro() {
    String name = in.name();
    Map<String, Expression> defaults = new LinkedHashMap<>();
    in.require("(");
    expressions.separated(
        ")",
        () ->
            defaults.put(
                in.name(), in.take("=") ? expressions.expression() : scope -> Values.UNDEFINED));
    Statement body = body("endmacro");
    return (scope, out) -> {
      scope.set(name, (Arguments.Callee) (given, _) -> body.output(called(scope, defaults, given)));
      return Flow.NEXT;
    };
  }

  private static Scope called(Scope outer, Map<String, Expression> defaults, Arguments given) {
    Scope inner = new Scope(outer);
    int at = 0;
    for (Map.Entry<String, Expression> parameter : defaults.entrySet()) {
      inner.set(
          parameter.getKey(),
          at < given.count() ? given.get(at++) : inner.value(parameter.getValue()));
    }
    given.named().forEach(inner::set);
    return inner;
  }
}
