package io.tributary.common.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ResidentMemoryTest {

  @Test
  void eachLineIsReadInBytes() {
    String status = "Name:\tjava\nVmHWM:\t  1234 kB\nVmRSS:\t 12 kB\n";
    assertThat(ResidentMemory.parse(status, "VmHWM:")).isEqualTo(1234 * 1024);
    assertThat(ResidentMemory.parse(status, "VmRSS:")).isEqualTo(12 * 1024);
    assertThat(ResidentMemory.parse("Name:\tjava", "VmRSS:")).isZero();
  }
}
