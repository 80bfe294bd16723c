// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/code_modules.h"

#include <link.h>

#include <algorithm>
#include <atomic>
#include <cstring>
#include <mutex>
#include <span>

namespace skerry::internal {
namespace {

// Only grows, and an entry never changes once it is counted.
constinit std::array<CodeModule, kMaxCodeModules> code_modules;
constinit std::atomic<std::size_t> code_module_count{0};
constinit std::array<char, 256 * kMaxCodeModules> code_module_paths{};
constinit std::size_t code_module_path_bytes = 0;

int add_code_module(dl_phdr_info* object, std::size_t, void*) {
  CodeModule module{.start = UINTPTR_MAX, .bias = object->dlpi_addr};
  for (const auto& segment : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
    const std::uintptr_t start = object->dlpi_addr + segment.p_vaddr;
    if (segment.p_type == PT_LOAD && (segment.p_flags & PF_X) != 0) {
      module.start = std::min(module.start, start);
      module.end = std::max<std::uintptr_t>(module.end, start + segment.p_memsz);
    } else if (segment.p_type == PT_GNU_EH_FRAME && segment.p_memsz >= module.fingerprint.size()) {
      module.unwind_index = start;
      // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as integers
      std::memcpy(module.fingerprint.data(), reinterpret_cast<const void*>(start), module.fingerprint.size());
    }
  }
  const std::size_t count = code_module_count.load();
  if (module.unwind_index == 0 || module.end == 0 || count == kMaxCodeModules) return 0;
  const CodeModule* known = code_module_at(module.start);
  if (known != nullptr && known->unwind_index == module.unwind_index && known->fingerprint == module.fingerprint) {
    return 0;
  }
  const std::size_t size = std::strlen(object->dlpi_name) + 1;
  if (size > code_module_paths.size() - code_module_path_bytes) return 0;
  module.path = static_cast<char*>(std::memcpy(&code_module_paths[code_module_path_bytes], object->dlpi_name, size));
  code_module_path_bytes += size;
  code_modules[count] = module;
  code_module_count.store(count + 1);
  return 0;
}

}  // namespace

void find_code_modules() {
  static constinit std::mutex mutex;
  const std::scoped_lock lock(mutex);
  ::dl_iterate_phdr(add_code_module, nullptr);
}

const CodeModule* code_module_at(std::uintptr_t address) noexcept {
  const auto known = std::span(code_modules).first(code_module_count.load());
  const auto holds = [address](const CodeModule& module) { return address >= module.start && address < module.end; };
  // The first is the program, which has most frames. Among libraries, a later one has replaced an earlier one.
  if (!known.empty() && holds(known.front())) return known.data();
  for (std::size_t i = known.size(); i-- > 1;) {
    if (holds(known[i])) return &known[i];
  }
  return nullptr;
}

bool is_still_loaded(const CodeModule& module, SafeMemory& memory) noexcept {
  return *module.path == '\0' || memory.read<decltype(module.fingerprint)>(module.unwind_index) == module.fingerprint;
}

}  // namespace skerry::internal
