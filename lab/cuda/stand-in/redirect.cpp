// ND4J has the CUDA runtime linked into its own library, so the dynamic linker cannot replace it.
// This file overwrites the start of each of its functions with a jump to ours, on x86-64.
#include <dlfcn.h>
#include <elf.h>
#include <sys/mman.h>

#include <cstring>
#include <fstream>
#include <map>
#include <vector>

#include "device.h"

namespace {

constexpr size_t PAGE = 4096;
constexpr uint16_t JUMP_TO_RAX = 0xe0ff;
constexpr uint16_t CALL_RAX = 0xd0ff;

struct [[gnu::packed]] Detour {
  uint16_t moveToRax = 0xb848;
  void* target;
  uint16_t branch;
};

auto& namesByReturnAddress = *new std::map<void*, std::string>;

[[gnu::force_align_arg_pointer]] void unimplemented() {
  fault("unimplemented call: " + namesByReturnAddress[__builtin_return_address(0)]);
}

void redirect(char* function, const std::string& name) {
  static void* const self = dlopen("libcudart.so.11.0", RTLD_LAZY);
  Detour detour{.target = dlsym(self, name.c_str()), .branch = JUMP_TO_RAX};
  if (!detour.target) {
    detour = {.target = reinterpret_cast<void*>(unimplemented), .branch = CALL_RAX};
    namesByReturnAddress[function + sizeof detour] = name;
  }
  char* page = function - reinterpret_cast<uintptr_t>(function) % PAGE;
  if (mprotect(page, 2 * PAGE, PROT_READ | PROT_WRITE | PROT_EXEC)) fault("cannot patch " + name);
  memcpy(function, &detour, sizeof detour);
}

template <typename T>
std::vector<T> readTable(std::ifstream& file, size_t offset, size_t bytes) {
  std::vector<T> table(bytes / sizeof(T));
  file.seekg(static_cast<std::streamoff>(offset));
  file.read(reinterpret_cast<char*>(table.data()), static_cast<std::streamsize>(bytes));
  if (!file) fault("cannot read the symbols of ND4J's library");
  return table;
}

bool isOfRuntime(std::string_view name) {
  if (name.starts_with("__")) name.remove_prefix(2);
  return name.starts_with("cuda") && name.size() > 4 && isupper(name[4]);
}

}  // namespace

// Every library calls this hook of the profiler before its constructors, which already use CUDA.
extern "C" void __gmon_start__() {
  Dl_info caller;
  if (!dladdr(__builtin_return_address(0), &caller)) return;
  if (!std::string_view(caller.dli_fname).ends_with("/libnd4jcuda.so")) return;
  std::ifstream file(caller.dli_fname, std::ios::binary);
  const auto header = readTable<Elf64_Ehdr>(file, 0, sizeof(Elf64_Ehdr)).front();
  const auto sections =
      readTable<Elf64_Shdr>(file, header.e_shoff, header.e_shnum * sizeof(Elf64_Shdr));
  for (const Elf64_Shdr& section : sections) {
    if (section.sh_type != SHT_SYMTAB) continue;
    const Elf64_Shdr& strings = sections[section.sh_link];
    const auto names = readTable<char>(file, strings.sh_offset, strings.sh_size);
    for (const auto& symbol : readTable<Elf64_Sym>(file, section.sh_offset, section.sh_size)) {
      const char* name = &names[symbol.st_name];
      if (symbol.st_info == ELF64_ST_INFO(STB_LOCAL, STT_FUNC) && isOfRuntime(name)) {
        redirect(static_cast<char*>(caller.dli_fbase) + symbol.st_value, name);
      }
    }
  }
}
