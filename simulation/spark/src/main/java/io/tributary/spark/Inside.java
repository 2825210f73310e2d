package io.tributary.spark;

import io.tributary.simulation.virtual.Cluster;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Runs the distribution that lies inside this jar, in a class loader of its own. It shares only
 * {@link Cluster} with Spark, so their Protobuf, Jackson, Netty and logging never meet.
 */
public final class Inside extends URLClassLoader {
  private static Inside loader;
  private static Cluster.Node node;
  private static String nodeScratch;

  private Inside(URL[] jars) {
    super(jars, getPlatformClassLoader());
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    for (Class<?> shared : List.of(Cluster.class, Cluster.Node.class)) {
      if (shared.getName().equals(name)) {
        return shared;
      }
    }
    return super.findClass(name);
  }

  /** The driver: takes the words of {@code tributary}. */
  public static void main(String[] words) throws Exception {
    Thread.currentThread().setContextClassLoader(loader());
    loader
        .loadClass("io.tributary.cli.Main")
        .getMethod("main", String[].class)
        .invoke(null, (Object) words);
  }

  /** This executor's one node. With local[N], a sweep's next run finds the last one's here. */
  static synchronized Cluster.Node node(Supplier<byte[]> recipe, String scratch) throws Exception {
    if (!scratch.equals(nodeScratch)) { // each run has its own
      if (node != null) {
        node.release();
      }
      byte[] bytes = recipe.get();
      try {
        node =
            (Cluster.Node)
                under(
                    loader(),
                    () ->
                        loader
                            .loadClass("io.tributary.simulation.virtual.ClusterNode")
                            .getConstructor(byte[].class, Path.class, Path.class)
                            .newInstance(
                                bytes,
                                Files.createTempDirectory(
                                    Path.of(scratch).toAbsolutePath(), "data"),
                                Path.of(scratch)));
        nodeScratch = scratch;
      } catch (InvocationTargetException e) {
        throw new IOException("an executor cannot deal the data: " + e.getCause());
      }
    }
    return node;
  }

  /** Libraries find their parts by the thread's class loader, and new threads inherit it. */
  static <T> T under(ClassLoader classes, Callable<T> work) throws Exception {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(classes);
    try {
      return work.call();
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  private static synchronized Inside loader() throws IOException, URISyntaxException {
    if (loader == null) {
      Map.of(
              "tributary.log.level",
              "WARN",
              "tributary.client.log.level",
              "ERROR",
              "org.bytedeco.javacpp.maxbytes",
              "4g",
              "org.bytedeco.javacpp.maxphysicalbytes",
              "0")
          .forEach(System.getProperties()::putIfAbsent);
      Path cache = cache();
      List<URL> jars = new ArrayList<>();
      if (!Files.isWritable(Path.of(System.getProperty("user.home")))) {
        System.getProperties().putIfAbsent("org.bytedeco.javacpp.cachedir", cache.toString());
      }
      try (ZipFile own =
          new ZipFile(
              Path.of(Inside.class.getProtectionDomain().getCodeSource().getLocation().toURI())
                  .toFile())) {
        for (ZipEntry entry :
            own.stream().filter(each -> each.getName().endsWith(".jar")).toList()) {
          Path jar =
              cache.resolve(
                  Long.toHexString(entry.getCrc()) + "-" + Path.of(entry.getName()).getFileName());
          if (!Files.exists(jar) || Files.size(jar) != entry.getSize()) {
            Path part = cache.resolve(UUID.randomUUID() + ".tmp");
            Files.copy(own.getInputStream(entry), part);
            Files.move(part, jar, StandardCopyOption.ATOMIC_MOVE);
          }
          jars.add(jar.toUri().toURL());
        }
      }
      loader = new Inside(jars.toArray(URL[]::new));
    }
    return loader;
  }

  /** Jars are unpacked once a machine, where no other user can put one. */
  private static Path cache() throws IOException {
    Path fresh = Files.createTempDirectory("tributary-spark-");
    Path cache = fresh.resolveSibling("tributary-spark-" + Files.getOwner(fresh).getName());
    var ownerOnly = Files.getPosixFilePermissions(fresh);
    Files.createDirectories(cache, PosixFilePermissions.asFileAttribute(ownerOnly));
    if (!Files.getOwner(cache, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(fresh))
        || !Files.getPosixFilePermissions(cache).equals(ownerOnly)) {
      return fresh;
    }
    Files.delete(fresh);
    return cache;
  }
}
