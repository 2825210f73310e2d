package io.tributary.training.backend.cpu;

import io.tributary.training.backend.Transpose;
import io.tributary.training.backend.cpu.Matmuls.Term;
import java.util.ArrayDeque;
import java.util.Deque;
import org.bytedeco.dnnl.const_dnnl_op_desc_t;
import org.bytedeco.dnnl.dnnl_engine;
import org.bytedeco.dnnl.dnnl_exec_arg_t;
import org.bytedeco.dnnl.dnnl_matmul_desc_t;
import org.bytedeco.dnnl.dnnl_memory;
import org.bytedeco.dnnl.dnnl_memory_desc_t;
import org.bytedeco.dnnl.dnnl_primitive;
import org.bytedeco.dnnl.dnnl_primitive_desc;
import org.bytedeco.dnnl.dnnl_stream;
import org.bytedeco.dnnl.global.dnnl;
import org.bytedeco.javacpp.BytePointer;
import org.bytedeco.javacpp.IntPointer;
import org.bytedeco.javacpp.PointerScope;

/**
 * The matmuls of oneDNN, which writes code for the processor that it finds. Each runs on the
 * calling thread alone.
 */
final class OneDnn {

  private static final dnnl_engine ENGINE = new dnnl_engine();
  private static final IntPointer NO_OFFSET = new IntPointer(new int[] {0});

  static {
    check(dnnl.dnnl_engine_create(ENGINE, dnnl.dnnl_cpu, 0));
    OpenMp.alone(() -> {}); // If this fails, another library multiplies.
  }

  private OneDnn() {}

  static boolean hasAvx2() {
    return has(dnnl.dnnl_cpu_isa_avx2);
  }

  /** AVX512-BF16, which every processor with AMX has too. */
  static boolean hasBfloat16() {
    return has(dnnl.dnnl_cpu_isa_avx512_core_bf16);
  }

  /** With AVX-512 it multiplies bfloat16 too, but slowly: it emulates the instructions. */
  static boolean takesBfloat16() {
    return has(dnnl.dnnl_cpu_isa_avx512_core);
  }

  private static boolean has(int instructions) {
    return (dnnl.dnnl_get_effective_cpu_isa() & instructions) == instructions;
  }

  static void sgemm(Term term, boolean accumulate, Matrix c) {
    OpenMp.alone(() ->
        check(
            dnnl.dnnl_sgemm(
                (byte) (term.transpose() == Transpose.FIRST ? 'T' : 'N'),
                (byte) (term.transpose() == Transpose.SECOND ? 'T' : 'N'),
                c.rows,
                c.columns,
                term.inner(),
                term.scale(),
                term.a().pointer(),
                term.a().stride,
                term.b().pointer(),
                term.b().stride,
                accumulate ? 1 : 0,
                c.pointer(),
                c.stride)));
  }

  /** Writes c (m, n) from dense unsigned bytes a (m, k) and signed bytes b. */
  static void integerGemm(
      int m,
      int n,
      int k,
      BytePointer a,
      BytePointer b,
      boolean transposed,
      int strideB,
      IntPointer c,
      int strideC) {
    OpenMp.alone(() ->
        check(
            dnnl.dnnl_gemm_u8s8s32(
                (byte) 'N',
                (byte) (transposed ? 'T' : 'N'),
                (byte) 'F',
                m,
                n,
                k,
                1,
                a,
                k,
                (byte) 0,
                b,
                strideB,
                (byte) 0,
                0,
                c,
                strideC,
                NO_OFFSET)));
  }

  /**
   * Writes the product, without its scale, of two factors of one type. The library keeps its code
   * for each shape.
   */
  static void matmul(Term term, Matrix c) {
    OpenMp.alone(() -> {
      Deque<Runnable> made = new ArrayDeque<>();
      @SuppressWarnings("unchecked") // its empty list of classes
      PointerScope scope = new PointerScope();
      try {
        matmul(term, c, made);
      } finally {
        made.forEach(Runnable::run);
        scope.close();
      }
    });
  }

  private static void matmul(Term term, Matrix c, Deque<Runnable> made) {
    Matrix[] matrices = {term.a(), term.b(), c};
    int[] roles = {dnnl.DNNL_ARG_SRC, dnnl.DNNL_ARG_WEIGHTS, dnnl.DNNL_ARG_DST};
    dnnl_memory_desc_t[] shapes = {
      shape(term.a(), term.transpose() == Transpose.FIRST),
      shape(term.b(), term.transpose() == Transpose.SECOND),
      shape(c, false)
    };
    dnnl_matmul_desc_t operation = new dnnl_matmul_desc_t();
    check(dnnl.dnnl_matmul_desc_init(operation, shapes[0], shapes[1], null, shapes[2]));
    dnnl_primitive_desc plan = new dnnl_primitive_desc();
    check(
        dnnl.dnnl_primitive_desc_create(
            plan, new const_dnnl_op_desc_t(operation), null, ENGINE, null));
    made.push(() -> dnnl.dnnl_primitive_desc_destroy(plan));
    dnnl_primitive primitive = new dnnl_primitive();
    check(dnnl.dnnl_primitive_create(primitive, plan));
    made.push(() -> dnnl.dnnl_primitive_destroy(primitive));
    dnnl_stream stream = new dnnl_stream();
    check(dnnl.dnnl_stream_create(stream, ENGINE, dnnl.dnnl_stream_default_flags));
    made.push(() -> dnnl.dnnl_stream_destroy(stream));
    dnnl_exec_arg_t arguments = new dnnl_exec_arg_t(roles.length);
    for (int i = 0; i < roles.length; i++) {
      dnnl_memory memory = new dnnl_memory();
      check(dnnl.dnnl_memory_create(memory, shapes[i], ENGINE, matrices[i].address()));
      made.push(() -> dnnl.dnnl_memory_destroy(memory));
      arguments.position(i).arg(roles[i]).memory(memory);
    }
    check(dnnl.dnnl_primitive_execute(primitive, stream, roles.length, arguments.position(0)));
    check(dnnl.dnnl_stream_wait(stream));
  }

  private static dnnl_memory_desc_t shape(Matrix matrix, boolean transposed) {
    dnnl_memory_desc_t shape = new dnnl_memory_desc_t();
    check(
        dnnl.dnnl_memory_desc_init_by_strides(
            shape,
            2,
            transposed
                ? new long[] {matrix.columns, matrix.rows}
                : new long[] {matrix.rows, matrix.columns},
            matrix.isBfloat16() ? dnnl.dnnl_bf16 : dnnl.dnnl_f32,
            transposed ? new long[] {1, matrix.stride} : new long[] {matrix.stride, 1}));
    return shape;
  }

  private static void check(int status) {
    if (status != dnnl.dnnl_success) {
      throw new IllegalStateException("oneDNN cannot multiply: status " + status);
    }
  }
}
