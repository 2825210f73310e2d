package io.tributary.ci;

import java.util.Optional;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;

/** Names a test as CI's files do: {@code Class#method}, or {@code Class} for all of its tests. */
final class TestNames {
  private TestNames() {}

  static Optional<String> of(TestSource source) {
    if (source instanceof MethodSource method) {
      return Optional.of(withoutPackage(method.getClassName()) + "#" + method.getMethodName());
    }
    return source instanceof ClassSource type
        ? Optional.of(withoutPackage(type.getClassName()))
        : Optional.empty();
  }

  private static String withoutPackage(String className) {
    return className.substring(className.lastIndexOf('.') + 1);
  }
}
