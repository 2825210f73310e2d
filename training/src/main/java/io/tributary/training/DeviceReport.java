package io.tributary.training;

import io.tributary.common.system.NativeFailure;
import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;
import org.bytedeco.javacpp.Pointer;
import org.nd4j.linalg.api.environment.Nd4jEnvironment;
import org.nd4j.linalg.factory.Nd4j;

/**
 * What numerical work runs on, for {@code tributary doctor}.
 *
 * @param nd4jVersion version of ND4J
 * @param backend {@code CPU} or {@code CUDA}
 * @param device the processor's build, or the card
 * @param blasVendor library that multiplies matrices
 * @param blasThreads its threads
 * @param openMpThreads threads of ND4J's own loops
 * @param cores processors the JVM sees
 * @param offHeapLimitBytes most native memory JavaCPP hands out ({@code
 *     org.bytedeco.javacpp.maxbytes}); 0 for no limit
 * @param physicalLimitBytes most resident memory before it refuses ({@code
 *     org.bytedeco.javacpp.maxphysicalbytes}); 0 for no limit
 * @param offHeapUsedBytes native memory in use
 * @param heapLimitBytes most Java heap
 */
public record DeviceReport(
    String nd4jVersion,
    String backend,
    String device,
    String blasVendor,
    int blasThreads,
    int openMpThreads,
    int cores,
    long offHeapLimitBytes,
    long physicalLimitBytes,
    long offHeapUsedBytes,
    long heapLimitBytes) {

  /**
   * Loads ND4J and asks it.
   *
   * @throws IllegalStateException if no backend can start, as with {@code -Pcuda} where CUDA is not
   *     installed; its message says what is missing
   */
  public static DeviceReport read() {
    Properties environment = startBackend();
    String device =
        Nd4j.getEnvironment().isCPU()
            ? System.getProperty("os.arch") + " (" + cpuBuild() + ")"
            : "the graphics card";
    return new DeviceReport(
        versionOfNd4j(),
        String.valueOf(environment.get(Nd4jEnvironment.BACKEND_KEY)),
        device,
        String.valueOf(environment.get(Nd4jEnvironment.BLAS_VENDOR_KEY)),
        number(environment.get(Nd4jEnvironment.BLAS_THREADS_KEY)),
        number(environment.get(Nd4jEnvironment.OMP_THREADS_KEY)),
        Runtime.getRuntime().availableProcessors(),
        Pointer.maxBytes(),
        Pointer.maxPhysicalBytes(),
        Pointer.totalBytes(),
        Runtime.getRuntime().maxMemory());
  }

  private static Properties startBackend() {
    try {
      return Nd4j.getExecutioner().getEnvironmentInformation();
    } catch (LinkageError e) {
      throw new IllegalStateException(
          "ND4J's backend cannot start ("
              + NativeFailure.explain(e)
              + "): a build with -Pcuda needs NVIDIA's driver and libraries (docs/how-to/gpu.md); a build"
              + " without it needs the natives of this platform",
          e);
    }
  }

  private static String versionOfNd4j() {
    Properties properties = new Properties();
    try (InputStream stream =
        Nd4j.class.getResourceAsStream("/META-INF/maven/org.nd4j/nd4j-api/pom.properties")) {
      if (stream != null) {
        properties.load(stream);
      }
    } catch (IOException e) {
      return "unknown";
    }
    return properties.getProperty("version", "unknown");
  }

  private static String cpuBuild() {
    return Nd4j.getEnvironment().helpersAllowed() ? "oneDNN helpers allowed" : "no oneDNN helpers";
  }

  private static int number(Object value) {
    return value instanceof Number number ? number.intValue() : 0;
  }
}
