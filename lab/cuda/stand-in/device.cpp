#include "device.h"

#include <jni.h>
#include <sys/mman.h>

#include <algorithm>
#include <cmath>
#include <iostream>
#include <map>

namespace {

constexpr int FAULT_STATUS = 70;
constexpr int64_t ALIGNMENT = 512;

struct Allocation {
  char* values;
  int64_t bytes;
  Stream* writer = nullptr;
  int64_t synchronisationsBeforeWrite = 0;
};

// The state is never destroyed, because ND4J frees memory while the process exits.
auto& allocations = *new std::map<uintptr_t, Allocation>;
auto& variables = *new std::map<std::string, int64_t>;
std::mutex mutex;

// No process can map these addresses. None is used twice, so a use after free is a fault.
uintptr_t nextAddress = uintptr_t{1} << 60;

int64_t aligned(int64_t bytes) { return (bytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT; }

char* access(const void* pointer, int64_t bytes, Stream* stream, bool writes) {
  const auto address = reinterpret_cast<uintptr_t>(pointer);
  const auto next = allocations.upper_bound(address);
  if (next == allocations.begin()) fault("access out of bounds: this is no device address");
  auto& [start, allocation] = *std::prev(next);
  if (bytes < 0 || address + bytes > start + allocation.bytes) {
    fault("access out of bounds: " + std::to_string(bytes) + " bytes from byte " +
          std::to_string(address - start) + " of " + std::to_string(allocation.bytes));
  }
  if (stream && allocation.writer && allocation.writer != stream &&
      allocation.writer->synchronisations == allocation.synchronisationsBeforeWrite) {
    fault("race: another stream may still be writing this memory");
  }
  if (writes) {
    allocation.writer = stream;
    allocation.synchronisationsBeforeWrite = stream ? stream->synchronisations : 0;
  }
  return allocation.values + (address - start);
}

int64_t& javaVariable(JNIEnv* java, jstring name) {
  const char* text = java->GetStringUTFChars(name, nullptr);
  int64_t& value = variable(text);
  java->ReleaseStringUTFChars(name, text);
  return value;
}

}  // namespace

void fault(const std::string& what) {
  std::cerr << "CUDA stand-in: " << what << '\n';
  std::_Exit(FAULT_STATUS);
}

std::unique_lock<std::mutex> lockDevice() { return std::unique_lock(mutex); }

int64_t& variable(const std::string& name) {
  const auto [entry, isNew] = variables.try_emplace(name, 0);
  if (isNew) {
    if (name == "CAPABILITY") entry->second = 80;
    if (name == "CAPACITY_BYTES") entry->second = 15LL << 30;
    if (const char* stated = getenv(("STAND_IN_" + name).c_str())) {
      entry->second = std::stoll(stated);
    }
  }
  return entry->second;
}

void* allocateOnDevice(int64_t bytes) {
  int64_t& used = variable("DEVICE_BYTES");
  if (used + aligned(bytes) > variable("CAPACITY_BYTES")) return nullptr;
  // Memory from malloc would count as the host's.
  void* values = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (values == MAP_FAILED) fault("the host cannot hold " + std::to_string(bytes) + " bytes");
  if (!variable("SKIP_ARITHMETIC")) std::fill_n(static_cast<uint16_t*>(values), bytes / 2, 0x7fc0);
  used += aligned(bytes);
  variable("ALLOCATIONS")++;
  const uintptr_t address = nextAddress;
  nextAddress += aligned(bytes) + (uintptr_t{1} << 32);
  allocations.emplace(address, Allocation{static_cast<char*>(values), bytes});
  return reinterpret_cast<void*>(address);
}

bool freeOnDevice(void* address) {
  const auto entry = allocations.extract(reinterpret_cast<uintptr_t>(address));
  if (!entry) return false;
  variable("DEVICE_BYTES") -= aligned(entry.mapped().bytes);
  munmap(entry.mapped().values, entry.mapped().bytes);
  return true;
}

const char* readable(const void* address, int64_t bytes, Stream* stream) {
  return access(address, bytes, stream, false);
}

char* writable(void* address, int64_t bytes, Stream* stream) {
  return access(address, bytes, stream, true);
}

// The tests' class StandIn reads and sets the variables through these.
extern "C" {

jlong Java_io_tributary_training_backend_nd4j_StandIn_read(JNIEnv* java, jclass, jstring name) {
  const auto lock = lockDevice();
  return javaVariable(java, name);
}

void Java_io_tributary_training_backend_nd4j_StandIn_write(JNIEnv* java, jclass, jstring name,
                                                           jlong value) {
  const auto lock = lockDevice();
  javaVariable(java, name) = value;
}
}
