package io.tributary.training.natives;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TokenizerLibraryTest {
  @Test
  void ofTheArchivesPlatformsOnlyTheIntelMacLacksItAndIsToldSo() {
    assertThat(TokenizerLibrary.absentOn("Linux", "amd64")).isEmpty();
    assertThat(TokenizerLibrary.absentOn("Linux", "aarch64")).isEmpty();
    assertThat(TokenizerLibrary.absentOn("Mac OS X", "aarch64")).isEmpty();
    assertThat(TokenizerLibrary.absentOn("Windows 11", "amd64")).isEmpty();
    assertThat(TokenizerLibrary.absentOn("Mac OS X", "x86_64").orElseThrow())
        .contains("none for Mac OS X on x86_64");
  }
}
