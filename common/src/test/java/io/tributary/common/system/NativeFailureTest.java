package io.tributary.common.system;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NativeFailureTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/t/a.so: /lib64/libc.so.6: version `GLIBC_2.34' not found (required by /t/a.so) | needs glibc 2.34",
        "/t/a.so: libgomp.so.1: cannot open shared object file: No such file | system library libgomp.so.1",
        "/t/a.so: /t/a.so: failed to map segment from shared object | TRIBUTARY_CACHE",
        "something else | no a in java.library.path",
      })
  void theLinkersWordsAreFoundAmongALoadersAttempts(String linker, String advice) {
    Throwable first = new UnsatisfiedLinkError("no a in java.library.path");
    first.addSuppressed(new UnsatisfiedLinkError(linker));
    assertThat(NativeFailure.explain(new ExceptionInInitializerError(first))).contains(advice);
  }
}
