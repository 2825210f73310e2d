package io.tributary.training.jinja;

import java.util.List;
import java.util.Map;

/** What a macro, filter or method is called with. */
record Arguments(List<Object> positional, Map<String, Object> named) {
  /** A value that can be called. */
  interface Callee {
    Object call(Arguments arguments);
  }

  /** Undefined if there are fewer. */
  Object get(int index) {
    return index < positional.size() ? positional.get(index) : Values.UNDEFINED;
  }

  int count() {
    return positional.size();
  }

  Arguments from(int index) {
    return new Arguments(positional.stream().skip(index).toList(), named);
  }

  /** An argument that would be ignored must not pass. */
  void requireAtMost(int most, String callee) {
    if (count() > most || !named.isEmpty()) {
      throw TemplateException.unsupported("further arguments of " + callee);
    }
  }
}
