package io.tributary.common.system;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/** Recognises directories that another machine serves. */
public final class NetworkFileSystem {
  private static final Path MOUNTS = Path.of("/proc/self/mounts");
  private static final Pattern TYPES =
      Pattern.compile(
          "nfs4?|cifs|smb3|smbfs|afs|afpfs|webdav|ceph|lustre|gpfs|beegfs|fuse\\.(sshfs|glusterfs|ceph.*|s3fs|gcsfuse|rclone)");

  private NetworkFileSystem() {}

  /** The type of the network file system under a real path; empty if it is local, or unknown. */
  public static Optional<String> under(Path path) {
    if (path.toString().startsWith("\\\\")) {
      return Optional.of("smb");
    }
    try {
      return Files.isReadable(MOUNTS)
          ? under(path.toString(), new String(Files.readAllBytes(MOUNTS), StandardCharsets.UTF_8))
          : Optional.of(Files.getFileStore(path).type()).filter(TYPES.asMatchPredicate());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** The deepest mount counts, and of two at one place the later: NFS often lies on autofs. */
  static Optional<String> under(String path, String mounts) {
    String type = "";
    int depth = -1;
    for (String line : mounts.lines().toList()) {
      String[] fields = line.split(" ", -1);
      if (fields.length > 2) {
        String place = fields[1].replace("\\040", " ").replaceFirst("/$", "") + "/";
        if ((path + "/").startsWith(place) && place.length() >= depth) {
          depth = place.length();
          type = fields[2];
        }
      }
    }
    return Optional.of(type).filter(TYPES.asMatchPredicate());
  }
}
