package io.tributary.training.kernels;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import org.slf4j.LoggerFactory;

/**
 * Chooses this process's kernels, by the processor and Java's options and never by timing, so that
 * the choice is the same at each start.
 */
public final class Simd {
  private static final String MODULE = "jdk.incubator.vector";
  private static final String FLAG = "--add-modules " + MODULE;

  /** The fastest that run here. */
  public static final Kernels KERNELS = choose();

  private Simd() {}

  /** Whether {@link #KERNELS} are those of the Vector API. */
  public static boolean available() {
    return KERNELS.getClass() != PlainKernels.class;
  }

  private static Kernels choose() {
    try {
      if ("false".equals(System.getProperty("tributary.simd")) || !compilesVectors()) {
        return new PlainKernels();
      }
      if (!option("TieredStopAtLevel").equals("4")) {
        return plainUnless("with " + FLAG + " and without -XX:TieredStopAtLevel");
      }
      if (System.getProperty("java.vm.info", "").contains("emulated-client")) {
        return new PlainKernels();
      }
      if (ModuleLayer.boot().findModule(MODULE).isEmpty()) {
        // With --add-modules Java prints a warning at each start. The launcher exports this
        // instead.
        Class.forName("jdk.internal.module.Modules")
            .getMethod("loadModule", String.class)
            .invoke(null, MODULE);
      }
      return Class.forName(Simd.class.getPackageName() + ".SimdKernels")
          .asSubclass(Kernels.class)
          .getDeclaredConstructor()
          .newInstance();
    } catch (ReflectiveOperationException e) {
      return plainUnless("with " + FLAG);
    } catch (IllegalArgumentException | LinkageError e) {
      return new PlainKernels(); // not HotSpot on x86 or ARM
    }
  }

  /** Our own launcher leaves the options out only where nothing is computed. */
  private static Kernels plainUnless(String started) {
    if (System.getProperty("tributary.dist") == null) {
      LoggerFactory.getLogger(Simd.class)
          .warn("Tributary computes with plain loops, which is slower: start Java {}", started);
    }
    return new PlainKernels();
  }

  /**
   * Without the optimizing compiler or these instructions, the API is far slower than plain loops.
   */
  private static boolean compilesVectors() {
    return hasVectorUnit()
        && option("UseFMA").equals("true")
        && option("UseCompiler").equals("true")
        && !System.getProperty("java.vm.version", "").contains("jvmci");
  }

  /** Every 64-bit ARM has NEON, with 128 bits. On x86 the kernels need AVX2. */
  private static boolean hasVectorUnit() {
    int bytes = Integer.parseInt(option("MaxVectorSize"));
    // A panel has two vectors and at most 32 floats, which ARM's SVE could exceed.
    return bytes >= 16
        && bytes <= 64
        && ("aarch64".equals(System.getProperty("os.arch"))
            || Integer.parseInt(option("UseAVX")) >= 2);
  }

  private static String option(String name) {
    HotSpotDiagnosticMXBean options =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    return options == null ? "" : options.getVMOption(name).getValue();
  }
}
