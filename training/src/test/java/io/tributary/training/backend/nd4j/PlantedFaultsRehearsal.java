package io.tributary.training.backend.nd4j;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.bytedeco.cuda.cublas.cublasContext;
import org.bytedeco.cuda.cudart.CUstream_st;
import org.bytedeco.cuda.global.cublas;
import org.bytedeco.cuda.global.cudart;
import org.bytedeco.javacpp.FloatPointer;
import org.bytedeco.javacpp.Pointer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.nd4j.linalg.factory.Nd4j;
import org.nd4j.linalg.ops.transforms.Transforms;

/** The stand-in would prove nothing if it let mistakes pass. */
class PlantedFaultsRehearsal {
  @ParameterizedTest
  @CsvSource({
    "call, undefined symbol: cublasSscal_v2",
    "call-of-nd4j, unimplemented call: cudaEventCreateWithFlags",
    "kernel, unimplemented kernel: void transformStrictSimple",
    "bounds, access out of bounds: 400 bytes from byte 0 of 256",
    "argument, invalid argument of cuBLAS: a leading dimension",
    "race, race: another stream"
  })
  void aFaultEndsTheProcessAndIsNamed(String fault, String message) throws Exception {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                fault)
            .redirectErrorStream(true)
            .start();

    assertThat(new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains(message);
    assertThat(child.waitFor()).isNotZero();
  }

  public static void main(String[] fault) {
    cublasContext blas = new cublasContext();
    cublas.cublasCreate_v2(blas);
    FloatPointer one = new FloatPointer(new float[] {1});
    FloatPointer a = onDevice();
    FloatPointer c = onDevice();
    switch (fault[0]) {
      case "call" -> cublas.cublasSscal_v2(blas, 8, one, a, 1);
      case "call-of-nd4j" -> {
        Nd4jBackend.freeGpuBytes();
        Natives.OPS.createEvent();
      }
      case "kernel" -> Transforms.cos(Nd4j.createFromArray(1f, 2f), false);
      case "bounds" ->
          cublas.cublasSgemmStridedBatched(
              blas, 0, 0, 10, 10, 1, one, a, 10, 0, a, 1, 0, one, c, 10, 0, 1);
      case "argument" ->
          cublas.cublasSgemmStridedBatched(
              blas, 0, 0, 8, 8, 8, one, a, 7, 0, a, 8, 0, one, c, 8, 0, 1);
      default -> {
        for (CUstream_st stream : List.of(new CUstream_st(), new CUstream_st())) {
          cudart.cudaStreamCreate(stream);
          cudart.cudaMemsetAsync(a, 0, 4, stream);
        }
      }
    }
  }

  private static FloatPointer onDevice() {
    Pointer address = new Pointer();
    cudart.cudaMalloc(address, 256);
    return new FloatPointer(address);
  }
}
