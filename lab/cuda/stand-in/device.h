// The imagined GPU: its memory, streams, settings and counters. All work runs at once on the CPU.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>

// Ends the process, because ND4J ignores many error codes.
[[noreturn]] void fault(const std::string& what);

// Every entry point that uses the functions below holds this lock.
[[nodiscard]] std::unique_lock<std::mutex> lockDevice();

// A counter or setting. It starts at the value of STAND_IN_<name> in the environment. Settings are:
//   CAPABILITY       the compute capability times ten: 80 is an A100, 75 a T4, and 0 no GPU
//   CAPACITY_BYTES   the memory that other processes have left free
//   SKIP_ARITHMETIC  1 checks and counts calls, but computes nothing
//   SPOIL_16_BITS    1 makes the tensor cores give wrong results
int64_t& variable(const std::string& name);

struct Stream {
  int64_t synchronisations = 0;
};

// Returns null if the device is full. New memory holds NaN, and the host cannot read its address.
void* allocateOnDevice(int64_t bytes);
bool freeOnDevice(void* address);

// These give the host's copy of some device memory. They fault if it is not within one allocation,
// or if another stream wrote it and nobody has waited for that. A null stream waits for all others.
const char* readable(const void* address, int64_t bytes, Stream* stream);
char* writable(void* address, int64_t bytes, Stream* stream);

enum class Type : uint8_t { Float32, Float16, Bfloat16 };

inline int64_t bytesOf(Type type) { return type == Type::Float32 ? 4 : 2; }

inline float load(Type type, const char* values, int64_t index) {
  if (type == Type::Float32) return reinterpret_cast<const float*>(values)[index];
  if (type == Type::Float16) return reinterpret_cast<const _Float16*>(values)[index];
  const uint32_t bits = reinterpret_cast<const uint16_t*>(values)[index];
  return __builtin_bit_cast(float, bits << 16);
}

// Rounds to the nearest value of the type, and ties to even.
inline void store(Type type, char* values, int64_t index, float value) {
  if (type == Type::Float32) {
    reinterpret_cast<float*>(values)[index] = value;
  } else if (type == Type::Float16) {
    reinterpret_cast<_Float16*>(values)[index] = static_cast<_Float16>(value);
  } else {
    const auto bits = __builtin_bit_cast(uint32_t, value);
    reinterpret_cast<uint16_t*>(values)[index] = (bits + 0x7fff + (bits >> 16 & 1)) >> 16;
  }
}

// Computes what ND4J's kernel of this C++ name does with these arguments.
void runKernel(const std::string& name, int64_t blocks, void** arguments, Stream* stream);
