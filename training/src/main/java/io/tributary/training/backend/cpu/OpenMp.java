package io.tributary.training.backend.cpu;

import io.tributary.training.engine.ComputeThreads;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.bytedeco.javacpp.IntPointer;
import org.bytedeco.javacpp.Loader;
import org.bytedeco.javacpp.Pointer;
import org.bytedeco.javacpp.PointerPointer;
import org.bytedeco.opencl.User_func_Pointer;

/** Keeps a call of oneDNN, which must be loaded, to the calling thread. */
final class OpenMp {
  /**
   * No small library binds {@code omp_set_num_threads}. Its form for Fortran takes a pointer, as a
   * callback of OpenCL does, whose binding oneDNN has loaded anyway. JavaCPP's callbacks point to
   * their function's address.
   */
  private static final PointerPointer<Pointer> ADDRESS = new PointerPointer<>(2).retainReference();

  private static final User_func_Pointer SET_THREADS = new User_func_Pointer(ADDRESS);
  private static final Map<Integer, IntPointer> NUMBERS = new ConcurrentHashMap<>();

  static {
    Pointer function = Loader.addressof("omp_set_num_threads_");
    if (function == null) {
      throw new UnsatisfiedLinkError("oneDNN has come without OpenMP");
    }
    ADDRESS.put(0, function);
  }

  private OpenMp() {}

  static void alone(Runnable call) {
    int before = ComputeThreads.ofOpenMp();
    setThreads(1);
    try {
      call.run();
    } finally {
      if (before != 1) {
        setThreads(before);
      }
    }
  }

  private static void setThreads(int count) {
    SET_THREADS.call(
        NUMBERS.computeIfAbsent(count, any -> new IntPointer(new int[] {count}).retainReference()));
  }
}
