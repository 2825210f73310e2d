// The functions of cuBLAS that we call, with the rules that its documentation gives for arguments.
#include <cmath>
#include <vector>

#include "device.h"

struct Handle {
  Stream* stream = nullptr;
};

namespace {

constexpr int SUCCESS = 0;
constexpr int R_32F = 0, R_16F = 2, R_16BF = 14;
constexpr int COMPUTE_32F = 68, COMPUTE_32F_FAST_16BF = 75;
constexpr int GEMM_DEFAULT = -1;

void require(bool holds, const char* rule) {
  if (!holds) fault(std::string("invalid argument of cuBLAS: ") + rule);
}

Type typeOf(int code) {
  if (code == R_16BF) return Type::Bfloat16;
  if (code == R_16F) return Type::Float16;
  if (code != R_32F) fault("unimplemented call: cuBLAS with the type " + std::to_string(code));
  return Type::Float32;
}

// A column-major matrix, whose rows and columns are those after its transposition.
struct Matrix {
  char* address;
  Type type;
  int transposed;
  int64_t rows, columns, leading, stride;

  int64_t extent() const {
    return transposed ? (rows - 1) * leading + columns : (columns - 1) * leading + rows;
  }

  void check() const {
    require(transposed == 0 || transposed == 1, "an operation is CUBLAS_OP_N or CUBLAS_OP_T");
    require(leading >= (transposed ? columns : rows), "a leading dimension covers the stored rows");
    require(reinterpret_cast<uintptr_t>(address) % bytesOf(type) == 0, "a pointer is aligned");
  }

  char* entry(int64_t index) const { return address + index * stride * bytesOf(type); }

  // Gives dense columns, rounded to the type in which the GPU multiplies.
  std::vector<float> read(int64_t index, Type rounded, Stream* stream) const {
    const char* from = readable(entry(index), extent() * bytesOf(type), stream);
    if (variable("SKIP_ARITHMETIC")) return {};
    std::vector<float> values(rows * columns);
    alignas(float) char narrow[sizeof(float)];
    for (int64_t j = 0; j < columns; j++) {
      for (int64_t i = 0; i < rows; i++) {
        store(rounded, narrow, 0, load(type, from, transposed ? i * leading + j : j * leading + i));
        values[j * rows + i] = load(rounded, narrow, 0);
      }
    }
    return values;
  }
};

void multiply(const std::vector<float>& a, const std::vector<float>& b, float alpha, float beta,
              const Matrix& c, float* result) {
  const int64_t m = c.rows, k = std::ssize(a) / m;
  std::vector<float> sums;
  for (int64_t j = 0; j < c.columns; j++, result += c.leading) {
    sums.assign(m, 0);
    for (int64_t l = 0; l < k; l++) {
      const float factor = b[j * k + l];
      for (int64_t i = 0; i < m; i++) sums[i] += a[l * m + i] * factor;
    }
    for (int64_t i = 0; i < m; i++)
      result[i] = alpha * sums[i] + (beta == 0 ? 0 : beta * result[i]);
  }
}

}  // namespace

extern "C" {

int cublasCreate_v2(Handle** handle) {
  *handle = new Handle;
  return SUCCESS;
}
int cublasDestroy_v2(Handle* handle) {
  delete handle;
  return SUCCESS;
}
int cublasSetStream_v2(Handle* handle, Stream* stream) {
  handle->stream = stream;
  return SUCCESS;
}

// ND4J makes these handles at its start. No function that takes one is implemented.
int cusolverDnCreate(Handle** handle) { return cublasCreate_v2(handle); }
int cudnnCreate(Handle** handle) { return cublasCreate_v2(handle); }

int cublasGemmStridedBatchedEx(Handle* handle, int transa, int transb, int m, int n, int k,
                               const float* alpha, char* A, int Atype, int lda, int64_t strideA,
                               char* B, int Btype, int ldb, int64_t strideB, const float* beta,
                               char* C, int Ctype, int ldc, int64_t strideC, int batchCount,
                               int computeType, int algo) {
  const auto lock = lockDevice();
  const Matrix a{A, typeOf(Atype), transa, m, k, lda, strideA};
  const Matrix b{B, typeOf(Btype), transb, k, n, ldb, strideB};
  const Matrix c{C, typeOf(Ctype), 0, m, n, ldc, strideC};
  const bool rounds = computeType == COMPUTE_32F_FAST_16BF;
  const Type factors = rounds ? Type::Bfloat16 : a.type;
  require(m >= 0 && n >= 0 && k >= 0 && batchCount >= 0, "no size is negative");
  if (Ctype != R_32F || algo != GEMM_DEFAULT || !(rounds || computeType == COMPUTE_32F) || !m ||
      !n || !k) {
    fault("unimplemented call: a matmul that is empty, or has other sums or another algorithm");
  }
  for (const Matrix& each : {a, b, c}) each.check();
  require(Atype == Btype, "A and B have one type");
  require(!rounds || Atype == R_32F, "CUBLAS_COMPUTE_32F_FAST_16BF takes float32");
  require(factors != Type::Bfloat16 || variable("CAPABILITY") >= 80, "bfloat16 needs Ampere");
  require(C != A && C != B && (batchCount <= 1 || strideC >= c.extent()), "results do not overlap");

  const int64_t operations = int64_t{2} * m * n * k * batchCount;
  variable("CUBLAS_CALLS")++;
  variable("OPERATIONS") += operations;
  if (factors != Type::Float32) variable("OPERATIONS_IN_16_BITS") += operations;
  if (rounds) variable("OPERATIONS_ROUNDED_BY_CUBLAS") += operations;
  const float scale =
      factors != Type::Float32 && variable("SPOIL_16_BITS") ? 1.1F * *alpha : *alpha;
  for (int i = 0; i < batchCount; i++) {
    const auto left = a.read(i, factors, handle->stream);
    const auto right = b.read(i, factors, handle->stream);
    auto* result = reinterpret_cast<float*>(writable(c.entry(i), 4 * c.extent(), handle->stream));
    if (!left.empty()) multiply(left, right, scale, *beta, c, result);
  }
  return SUCCESS;
}

int cublasSgemmStridedBatched(Handle* handle, int transa, int transb, int m, int n, int k,
                              const float* alpha, char* A, int lda, int64_t strideA, char* B,
                              int ldb, int64_t strideB, const float* beta, char* C, int ldc,
                              int64_t strideC, int batchCount) {
  return cublasGemmStridedBatchedEx(handle, transa, transb, m, n, k, alpha, A, R_32F, lda, strideA,
                                    B, R_32F, ldb, strideB, beta, C, R_32F, ldc, strideC,
                                    batchCount, COMPUTE_32F, GEMM_DEFAULT);
}

// The result goes to the host, so this call waits for its stream.
int cublasSnrm2_v2(Handle* handle, int n, char* x, int incx, float* result) {
  const auto lock = lockDevice();
  require(n > 0 && incx > 0, "a vector's length and increment are positive");
  double sum = 0;
  const Matrix row{x, Type::Float32, 0, 1, n, incx, 0};
  for (const double value : row.read(0, Type::Float32, handle->stream)) sum += value * value;
  *result = static_cast<float>(std::sqrt(sum));
  variable("CUBLAS_CALLS")++;
  variable("SYNCHRONISATIONS")++;
  return SUCCESS;
}
}
