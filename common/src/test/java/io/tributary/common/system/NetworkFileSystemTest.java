package io.tributary.common.system;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NetworkFileSystemTest {
  private static final String MOUNTS =
      """
      /dev/sda1 / ext4 rw 0 0
      systemd-1 /home autofs rw 0 0
      files:/home /home nfs4 rw 0 0
      /dev/sdb1 /home/local xfs rw 0 0
      //files/all /our\\040share cifs rw 0 0
      """;

  @Test
  void theDeepestAndLatestMountDecides() {
    assertThat(NetworkFileSystem.under("/home/fed", MOUNTS)).contains("nfs4");
    assertThat(NetworkFileSystem.under("/our share", MOUNTS)).contains("cifs");
    assertThat(NetworkFileSystem.under("/home/local/fed", MOUNTS)).isEmpty();
    assertThat(NetworkFileSystem.under("/homes", MOUNTS)).isEmpty();
  }
}
