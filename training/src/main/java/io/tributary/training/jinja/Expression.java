package io.tributary.training.jinja;

/** A parsed expression. Ask {@link Scope#value} for its value, which keeps the bounds. */
interface Expression {
  Object evaluate(Scope scope);
}
