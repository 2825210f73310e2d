package io.tributary.training.kernels;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

/**
 * Chooses this process's kernels, by the processor and Java's options and never by timing, so that
 * the choice is the same at each start.
 */
public final class Simd {
  private static final String MODULE = "jdk.incubator.vector";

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
    } catch (ReflectiveOperationException | IllegalArgumentException | LinkageError e) {
      return new PlainKernels(); // no access, no such module, or not HotSpot on x86
    }
  }

  /**
   * Without the optimizing compiler or these instructions, the API is far slower than plain loops.
   */
  private static boolean compilesVectors() {
    return Integer.parseInt(option("UseAVX")) >= 2
        && Integer.parseInt(option("MaxVectorSize")) >= 32
        && option("UseFMA").equals("true")
        && option("UseCompiler").equals("true")
        && option("TieredStopAtLevel").equals("4")
        && !System.getProperty("java.vm.info", "").contains("emulated-client")
        && !System.getProperty("java.vm.version", "").contains("jvmci");
  }

  private static String option(String name) {
    HotSpotDiagnosticMXBean options =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    return options == null ? "" : options.getVMOption(name).getValue();
  }
}
