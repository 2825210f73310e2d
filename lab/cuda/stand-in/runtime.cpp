// The functions of the CUDA runtime that ND4J and Tributary call. Any other one ends the process.
#include <cxxabi.h>

#include <cstring>
#include <list>
#include <unordered_map>
#include <utility>

#include "device.h"

struct Dim3 {
  unsigned x, y, z;
};

// The start of cudaDeviceProp in CUDA 11.
struct DeviceProperties {
  char name[256];
  char identifiers[32];
  int64_t totalGlobalMem, sharedMemPerBlock;
  int regsPerBlock, warpSize;
  int64_t memPitch;
  int maxThreadsPerBlock, maxThreadsDim[3], maxGridSize[3], clockRate;
  int64_t totalConstMem;
  int major, minor;
};

namespace {

constexpr int SUCCESS = 0, INVALID_VALUE = 1, OUT_OF_MEMORY = 2, NO_DEVICE = 100;
constexpr int HOST_TO_DEVICE = 1, DEVICE_TO_HOST = 2, DEVICE_TO_DEVICE = 3;
constexpr int MAX_THREADS = 1024;
constexpr int64_t TOTAL_BYTES = 16LL << 30;
constexpr int64_t SHARED_BYTES = 48 << 10, CONSTANT_BYTES = 64 << 10;

struct Kernel {
  const char* symbol;
  std::string name;
};

struct Launch {
  Dim3 grid, block;
  int64_t sharedBytes;
  Stream* stream;
};

auto& kernels = *new std::unordered_map<const void*, Kernel>;
auto& streams = *new std::list<Stream>;
thread_local Launch nextLaunch;
thread_local int lastError = SUCCESS;

char* constantMemory() {
  const auto lock = lockDevice();
  static void* const address = allocateOnDevice(CONSTANT_BYTES);
  return static_cast<char*>(address);
}

int64_t extent(int64_t pitch, int64_t width, int64_t height) {
  if (width > pitch) fault("invalid argument: rows are wider than their pitch");
  return (height - 1) * pitch + width;
}

const std::string& nameOf(Kernel& kernel) {
  if (kernel.name.empty()) {
    char* name = abi::__cxa_demangle(strstr(kernel.symbol, "_Z"), nullptr, nullptr, nullptr);
    kernel.name = name ? name : kernel.symbol;
    free(name);
  }
  return kernel.name;
}

template <typename T>
int answer(T* into, T value) {
  *into = value;
  return SUCCESS;
}

}  // namespace

extern "C" {

// The device.

int cudaGetDeviceCount(int* count) {
  const auto lock = lockDevice();
  *count = variable("CAPABILITY") ? 1 : 0;
  return *count ? SUCCESS : NO_DEVICE;
}
int cudaGetDevice(int* device) { return answer(device, 0); }
int cudaSetDevice(int device) {
  if (device != 0) fault("invalid argument: there is no device " + std::to_string(device));
  return SUCCESS;
}
int cudaDeviceSetLimit(int, size_t) { return SUCCESS; }
int cudaGetLastError() { return std::exchange(lastError, SUCCESS); }

int cudaGetDeviceProperties(DeviceProperties* properties, int) {
  const auto lock = lockDevice();
  *properties = {};
  std::string_view("Stand-in").copy(properties->name, sizeof properties->name);
  properties->totalGlobalMem = TOTAL_BYTES;
  properties->sharedMemPerBlock = SHARED_BYTES;
  properties->maxThreadsPerBlock = MAX_THREADS;
  properties->major = static_cast<int>(variable("CAPABILITY") / 10);
  properties->minor = static_cast<int>(variable("CAPABILITY") % 10);
  return SUCCESS;
}

// Memory.

int cudaMemGetInfo(int64_t* free, int64_t* total) {
  const auto lock = lockDevice();
  *free = std::max<int64_t>(0, variable("CAPACITY_BYTES") - variable("DEVICE_BYTES"));
  return answer(total, TOTAL_BYTES);
}

int cudaMalloc(void** address, int64_t bytes) {
  const auto lock = lockDevice();
  *address = allocateOnDevice(bytes);
  return *address ? SUCCESS : lastError = OUT_OF_MEMORY;
}

int cudaFree(char* address) {
  // ND4J tries to free the shapes that it keeps in constant memory.
  const char* constants = constantMemory();
  if (address >= constants && address < constants + CONSTANT_BYTES) return INVALID_VALUE;
  const auto lock = lockDevice();
  if (address && !freeOnDevice(address)) fault("access out of bounds: freeing an unknown address");
  return SUCCESS;
}

int cudaHostAlloc(void** address, size_t bytes, unsigned) { return answer(address, malloc(bytes)); }
int cudaFreeHost(void* address) {
  free(address);
  return SUCCESS;
}

int cudaMemcpy2DAsync(char* to, int64_t toPitch, const char* from, int64_t fromPitch, int64_t width,
                      int64_t height, int kind, Stream* stream) {
  const auto lock = lockDevice();
  if (kind == DEVICE_TO_HOST || kind == DEVICE_TO_DEVICE) {
    from = readable(from, extent(fromPitch, width, height), stream);
  }
  if (kind == HOST_TO_DEVICE || kind == DEVICE_TO_DEVICE) {
    to = writable(to, extent(toPitch, width, height), stream);
  }
  if (kind == HOST_TO_DEVICE) variable("UPLOADS")++;
  if (kind == DEVICE_TO_HOST) variable("DOWNLOADED_BYTES") += width * height;
  if (kind == DEVICE_TO_DEVICE && variable("SKIP_ARITHMETIC")) return SUCCESS;
  for (int64_t row = 0; row < height; row++) {
    memcpy(to + row * toPitch, from + row * fromPitch, width);
  }
  return SUCCESS;
}
int cudaMemcpyAsync(char* to, const char* from, int64_t bytes, int kind, Stream* stream) {
  return cudaMemcpy2DAsync(to, bytes, from, bytes, bytes, 1, kind, stream);
}
int cudaMemcpy(char* to, const char* from, int64_t bytes, int kind) {
  return cudaMemcpyAsync(to, from, bytes, kind, nullptr);
}

int cudaMemsetAsync(void* address, int value, int64_t bytes, Stream* stream) {
  const auto lock = lockDevice();
  char* values = writable(address, bytes, stream);
  if (!variable("SKIP_ARITHMETIC")) memset(values, value, bytes);
  return SUCCESS;
}
int cudaMemset(void* address, int value, int64_t bytes) {
  return cudaMemsetAsync(address, value, bytes, nullptr);
}

int cudaGetSymbolAddress(char** address, const void*) { return answer(address, constantMemory()); }
int cudaMemcpyToSymbol(const void*, const char* from, int64_t bytes, int64_t offset, int kind) {
  return cudaMemcpy(constantMemory() + offset, from, bytes, kind);
}

// Streams. They are never freed, because an allocation remembers the one that wrote it.

int cudaStreamCreate(Stream** stream) {
  const auto lock = lockDevice();
  return answer(stream, &streams.emplace_back());
}
int cudaStreamDestroy(Stream*) { return SUCCESS; }
int cudaStreamSynchronize(Stream* stream) {
  const auto lock = lockDevice();
  variable("SYNCHRONISATIONS")++;
  if (stream) stream->synchronisations++;
  return SUCCESS;
}

int cudaDeviceSynchronize() {
  const auto lock = lockDevice();
  variable("SYNCHRONISATIONS")++;
  for (Stream& stream : streams) stream.synchronisations++;
  return SUCCESS;
}

// Kernels. NVIDIA's compiler generates the calls that begin with two underscores.

void* __cudaRegisterFatBinary(void* binary) { return binary; }
void __cudaRegisterFatBinaryEnd() {}
void __cudaUnregisterFatBinary() {}
void __cudaRegisterVar() {}
void __cudaRegisterFunction(void*, const void* function, char*, const char* symbol) {
  kernels[function].symbol = symbol;
}

int __cudaPushCallConfiguration(Dim3 grid, Dim3 block, int64_t sharedBytes, Stream* stream) {
  return answer(&nextLaunch, {grid, block, sharedBytes, stream});
}
int __cudaPopCallConfiguration(Dim3* grid, Dim3* block, int64_t* sharedBytes, Stream** stream) {
  *grid = nextLaunch.grid;
  *block = nextLaunch.block;
  *sharedBytes = nextLaunch.sharedBytes;
  return answer(stream, nextLaunch.stream);
}

int cudaLaunchKernel(const void* function, Dim3 grid, Dim3 block, void** arguments,
                     int64_t sharedBytes, Stream* stream) {
  const auto lock = lockDevice();
  const std::string& name = nameOf(kernels.at(function));
  const unsigned threads = block.x * block.y * block.z;
  if (grid.x == 0 || threads == 0 || threads > MAX_THREADS || sharedBytes > SHARED_BYTES) {
    fault("invalid argument: no GPU can launch this configuration of " + name);
  }
  variable("LAUNCHES")++;
  runKernel(name, grid.x, arguments, stream);
  return SUCCESS;
}
}
