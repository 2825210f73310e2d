// The kernels of ND4J that fine-tuning launches. Each takes the real kernel's arguments.
#include <algorithm>
#include <cmath>
#include <cstring>
#include <functional>
#include <map>
#include <regex>
#include <vector>

#include "device.h"

namespace {

// An array's layout, from ND4J's list of rank, sizes, strides, type, element-wise stride and order.
class Shape {
 public:
  Shape(const void* address, Stream* stream) {
    const int64_t rank = *reinterpret_cast<const int64_t*>(readable(address, 8, stream));
    const auto* info = reinterpret_cast<const int64_t*>(readable(address, 16 * rank + 32, stream));
    sizes.assign(info + 1, info + 1 + rank);
    strides.assign(info + 1 + rank, info + 1 + 2 * rank);
    for (const int64_t size : sizes) length *= size;
    if (rank > 1 && info[2 * rank + 3] != 'c') fault("unimplemented kernel: column-major order");
    // The real kernels trust the element-wise stride, and then ignore the others.
    if (const int64_t step = info[2 * rank + 2]; step > 0 || rank == 0) {
      sizes = {length};
      strides = {step};
    }
  }

  int64_t offset(int64_t index) const {
    int64_t sum = 0;
    for (size_t axis = sizes.size() - 1; axis > 0; axis--) {
      sum += index % sizes[axis] * strides[axis];
      index /= sizes[axis];
    }
    return sum + index * strides[0];
  }

  // Visits the index and the offset of each value.
  void forEach(auto visit) const {
    const int64_t width = sizes.back(), step = strides.back();
    for (int64_t first = 0; first < length; first += width) {
      const int64_t start = offset(first);
      for (int64_t i = 0; i < width; i++) visit(first + i, start + i * step);
    }
  }

  int64_t extent() const { return offset(length - 1) + 1; }

  int64_t length = 1;

 private:
  std::vector<int64_t> sizes, strides;
};

// Where arithmetic is skipped, an array is checked but reads as no values.
using Values = std::vector<float>;

struct Call {
  void** arguments;
  int64_t blocks;
  Stream* stream;
  Type input, output;
  bool skips = variable("SKIP_ARITHMETIC");

  char* pointer(int argument) const { return *static_cast<char**>(arguments[argument]); }
  Shape shape(int argument) const { return {pointer(argument), stream}; }

  int64_t entry(int argument, int64_t index) const {
    return *reinterpret_cast<const int64_t*>(readable(pointer(argument) + 8 * index, 8, stream));
  }

  Values read(int argument, const Shape& shape, int64_t start = 0) const {
    const int64_t size = bytesOf(input);
    const char* from = readable(pointer(argument) + start * size, shape.extent() * size, stream);
    if (skips) return {};
    Values values(shape.length);
    shape.forEach([&](int64_t i, int64_t offset) { values[i] = load(input, from, offset); });
    return values;
  }

  void write(const Values& values, int argument, const Shape& shape, int64_t start = 0) const {
    const int64_t size = bytesOf(output);
    char* into = writable(pointer(argument) + start * size, shape.extent() * size, stream);
    if (skips) return;
    if (std::ssize(values) != shape.length) fault("access out of bounds: lengths differ");
    shape.forEach([&](int64_t i, int64_t offset) { store(output, into, offset, values[i]); });
  }
};

using Kernel = std::function<void(const Call&)>;

Kernel transform(auto function) {
  return [function](const Call& call) {
    Values x = call.read(0, call.shape(1));
    for (float& value : x) value = function(value);
    call.write(x, 4, call.shape(call.pointer(0) == call.pointer(4) ? 1 : 5));
    if (call.input != Type::Float32) variable("WIDENED_VALUES") += call.shape(1).length;
  };
}

Kernel pairwise(auto function) {
  return [function](const Call& call) {
    Values x = call.read(0, call.shape(1));
    const Values y = call.read(2, call.shape(3));
    if (x.size() != y.size()) fault("access out of bounds: lengths differ");
    std::ranges::transform(x, y, x.begin(), function);
    call.write(x, 4, call.shape(call.pointer(0) == call.pointer(4) ? 1 : 5));
  };
}

Kernel scalar(auto function) {
  return [function](const Call& call) {
    Values x = call.read(0, call.shape(2));
    const float y = load(call.input, readable(call.pointer(1), 4, call.stream), 0);
    for (float& value : x) value = function(value, y);
    call.write(x, 4, call.shape(5));
  };
}

void pullRows(const Call& call) {
  const Shape from = call.shape(4), into = call.shape(6);
  for (int64_t row = 0; row < *static_cast<int64_t*>(call.arguments[2]); row++) {
    call.write(call.read(0, from, call.entry(5, call.entry(3, row))), 1, into, call.entry(7, row));
  }
}

float maximum(const Values& x) { return x.empty() ? 0 : std::ranges::max(x); }

void maxOfRows(const Call& call) {
  const Shape rows = call.shape(1), row = call.shape(2);
  Values maxima;
  rows.forEach(
      [&](int64_t, int64_t start) { maxima.push_back(maximum(call.read(0, row, start))); });
  call.write(maxima, 5, call.shape(6));
}

void maxOfVector(const Call& call) {
  constexpr int64_t COUNTER = 8192;  // where the real kernel counts its finished blocks
  if (!call.skips && call.entry(7, COUNTER) != 0) fault("race: a reduction's counter is not zero");
  call.write({maximum(call.read(0, call.shape(1)))}, 3, call.shape(4));
}

Values softmax(Values x) {
  const float largest = maximum(x);
  float sum = 0;
  for (float& value : x) sum += value = std::exp(value - largest);
  for (float& value : x) value /= sum;
  return x;
}

void softmaxOfRows(const Call& call) {
  const Shape from = call.shape(1), into = call.shape(4);
  for (int64_t row = 0; row < call.blocks; row++) {
    call.write(softmax(call.read(0, from, call.entry(2, row))), 3, into, call.entry(5, row));
  }
}

void softmaxOfVector(const Call& call) {
  call.write(softmax(call.read(0, call.shape(1))), 2, call.shape(3));
}

const std::map<std::string, Kernel> KERNELS = {
    {"transformAnySimple Assign", transform([](float x) { return x; })},
    {"transformFloatSimple RSqrt", transform([](float x) { return 1 / std::sqrt(x); })},
    {"transformSameSimple Sign", transform([](float x) { return float((x > 0) - (x < 0)); })},
    {"transformStrictSimple Erf", transform(erff)},
    {"transformStrictSimple Exp", transform(expf)},
    {"transformStrictSimple Log", transform(logf)},
    {"transformStrictSimple Sigmoid", transform([](float x) { return 1 / (1 + expf(-x)); })},
    {"transformStrictSimple SoftPlus", transform([](float x) { return logf(1 + expf(x)); })},
    {"transformStrictSimple Tanh", transform(tanhf)},
    {"pairwiseSimpleShaped Add", pairwise(std::plus())},
    {"pairwiseSimpleShaped Subtract", pairwise(std::minus())},
    {"pairwiseSimpleShaped Multiply", pairwise(std::multiplies())},
    {"pairwiseSimpleShaped Divide", pairwise(std::divides())},
    {"scalarSimpleShaped Add", scalar(std::plus())},
    {"scalarSimpleShaped Multiply", scalar(std::multiplies())},
    {"scalarSimpleShaped ReverseSubtract", scalar([](float x, float y) { return y - x; })},
    {"scalarSimpleShaped MaxPairwise", scalar([](float x, float y) { return x > y ? x : y; })},
    {"simpleReduce Max", maxOfRows},
    {"simpleScalar Max", maxOfVector},
    {"softMaxCuda", softmaxOfRows},
    {"softMaxForVectorCudaGlobal", softmaxOfVector},
    {"execPullRowsKernel", pullRows},
};

struct Instance {
  const Kernel* kernel;
  Type input, output;
};

// Reads a name such as "void transformAnySimple<float, bfloat16, simdOps::Assign<...> >(...)".
Instance instantiate(const std::string& name) {
  static const std::map<std::string, Type> types = {
      {"float", Type::Float32}, {"float16", Type::Float16}, {"bfloat16", Type::Bfloat16}};
  static const std::regex pattern(
      R"(^void [\w:]*?(\w+)<(float|b?float16)(?:, (float|b?float16))*(?:>|, simdOps::(\w+)))");
  std::smatch parts;
  if (!std::regex_search(name, parts, pattern)) fault("unimplemented kernel: " + name);
  const auto found = KERNELS.find(parts.str(1) + (parts[4].matched ? " " : "") + parts.str(4));
  if (found == KERNELS.end()) fault("unimplemented kernel: " + name);
  return {&found->second, types.at(parts[2]), types.at(parts[parts[3].matched ? 3 : 2])};
}

}  // namespace

void runKernel(const std::string& name, int64_t blocks, void** arguments, Stream* stream) {
  static std::map<std::string, Instance> known;
  if (!known.contains(name)) known.emplace(name, instantiate(name));
  const Instance& instance = known.at(name);
  (*instance.kernel)({arguments, blocks, stream, instance.input, instance.output});
}
