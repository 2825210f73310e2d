package io.tributary.common.system;

import static io.tributary.common.system.OperatingSystem.LINUX;
import static io.tributary.common.system.OperatingSystem.WINDOWS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OperatingSystemTest {
  @Test
  void aWindowsPathNeedsNoQuotesAndNeverGetsSingleOnes() {
    assertThat(WINDOWS.quote("site-north\\client.yaml")).isEqualTo("site-north\\client.yaml");
    assertThat(WINDOWS.quote("C:\\R&D\\St Mary's")).isEqualTo("\"C:\\R&D\\St Mary's\"");
  }

  @Test
  void onWindowsNeitherABackslashNorAVariableEscapesTheQuotes() {
    assertThat(WINDOWS.quote("a b\\")).isEqualTo("\"a b\\\\\"");
    assertThat(WINDOWS.quote("a\"&b")).isEqualTo("\"a\"\"&b\"");
    assertThat(WINDOWS.quote("a%OS%b")).isEqualTo("\"a\"^%\"OS\"^%\"b\"");
  }

  @Test
  void aPosixShellGetsSingleQuotes() {
    assertThat(LINUX.quote("site/client.yaml")).isEqualTo("site/client.yaml");
    assertThat(LINUX.quote("Mary's $HOME")).isEqualTo("'Mary'\\''s $HOME'");
  }
}
