package io.tributary.training.jinja;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** What a macro, filter or method is called with. */
record Arguments(List<Object> positional, Map<String, Object> named) {
  static final Arguments NONE = new Arguments(List.of(), Map.of());

  /** A value that can be called. */
  interface Callee {
    Object call(Arguments arguments, Scope caller);
  }

  /** Undefined if there are fewer. */
  Object get(int index) {
    return index < positional.size() ? positional.get(index) : Values.UNDEFINED;
  }

  int count() {
    return positional.size();
  }

  Arguments from(int index) {
    return new Arguments(positional.subList(Math.min(index, count()), count()), named);
  }

  /** Puts the named ones into the places of these parameters. None may be passed over. */
  Arguments as(String callee, String... parameters) {
    List<String> open =
        List.of(parameters).subList(Math.min(count(), parameters.length), parameters.length);
    if (count() > parameters.length || !open.containsAll(named.keySet())) {
      throw TemplateException.unsupported("further arguments of " + callee);
    }
    return named.isEmpty()
        ? this
        : new Arguments(
            Stream.concat(
                    positional.stream(),
                    open.stream().map(name -> named.getOrDefault(name, Values.UNDEFINED)))
                .toList(),
            Map.of());
  }
}
