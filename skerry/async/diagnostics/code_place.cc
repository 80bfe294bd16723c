// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/diagnostics/code_place.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unwind.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory_resource>
#include <mutex>
#include <unordered_map>
#include <utility>

#include "skerry/async/diagnostics/signal_writer.h"
#include "skerry/async/internal/module_places.h"

namespace skerry::internal {
namespace {

// Maximum number of cached locations; others are looked up each time.
constexpr std::size_t kMaxKnownPlaces = 10'000;

// Whole pages from the kernel, because a crash may have damaged or locked the heap.
class MappedMemory final : public std::pmr::memory_resource {
  void* do_allocate(std::size_t bytes, std::size_t) override {
    void* pages = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (pages == MAP_FAILED) std::abort();
    return pages;
  }
  void do_deallocate(void* pages, std::size_t bytes, std::size_t) override { ::munmap(pages, bytes); }
  bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }
};

// Thousands of tasks wait at the same few places, which are looked up once.
class CrashPlaces {
 public:
  CrashPlaces() { find_code_modules(); }

  // A lookup reads the whole symbol table of a module, however few addresses it is for.
  void look_up(std::span<const void* const> codes) {
    std::pmr::map<const CodeModule*, std::pmr::vector<std::uint64_t>> unknown(&pool_);
    for (const void* code : codes) {
      const auto address = reinterpret_cast<std::uintptr_t>(code);
      const CodeModule* module = code_module_at(address);
      if (module != nullptr && !known_.contains(address)) unknown[module].push_back(address - module->bias);
    }
    for (auto& [module, offsets] : unknown) {
      std::ranges::sort(offsets);
      offsets.erase(std::ranges::unique(offsets).begin(), offsets.end());
      auto places = find_module_places(*module, offsets, &pool_);
      for (std::size_t i = 0; i < offsets.size(); ++i)
        known_.emplace(offsets[i] + module->bias, std::move(places[i].back()));
    }
  }

  // After look_up().
  void write(SignalWriter& out, const void* code) const {
    const auto address = reinterpret_cast<std::uintptr_t>(code);
    const CodeModule* module = code_module_at(address);
    if (module == nullptr) return out.write_address(code);
    const SourcePlace& found = known_.at(address);
    out.write(found.function);
    if (found.function.empty()) {
      out.write_address(code);
      out.write(" (");
      out.write(module->path);
      out.write("+0x");
      out.write_number(address - module->bias, 16);
      out.write(")");
    }
    if (found.file.empty()) return;
    out.write(" at ");
    out.write(found.file);
    out.write(":");
    out.write_number(static_cast<std::uint64_t>(found.line));
  }

 private:
  MappedMemory pages_;
  std::pmr::unsynchronized_pool_resource pool_{&pages_};
  std::pmr::map<std::uintptr_t, SourcePlace> known_{&pool_};
};

// Returns null if unknown, in which case the stack trace includes the handler's own frames.
const void* interrupted_code(const void* context) {
  const auto& machine = static_cast<const ucontext_t*>(context)->uc_mcontext;
#if defined(__x86_64__)
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the code address is only available as an integer
  return reinterpret_cast<const void*>(machine.gregs[REG_RIP]);
#elif defined(__aarch64__)
  return reinterpret_cast<const void*>(machine.pc);
#else
  return nullptr;
#endif
}

struct StackCapture {
  std::span<const void*> into;
  /// The first frame to record; null once found.
  const void* from;
  std::size_t size = 0;
};

_Unwind_Reason_Code take_frame(_Unwind_Context* context, void* data) {
  auto& capture = *static_cast<StackCapture*>(data);
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the code address is only available as an integer
  const auto* code = reinterpret_cast<const void*>(_Unwind_GetIP(context));
  if (code == nullptr || capture.size == capture.into.size()) return _URC_END_OF_STACK;
  if (capture.from != nullptr && capture.from != code) return _URC_NO_REASON;
  capture.from = nullptr;
  capture.into[capture.size++] = code;
  return _URC_NO_REASON;
}

using PlacesByCode = std::unordered_map<const void*, CodePlace>;

// `codes` is sorted.
void add_places_in(const CodeModule* module, std::span<const void* const> codes, PlacesByCode& places) {
  std::pmr::vector<SourcePlaces> read(std::pmr::new_delete_resource());
  if (module != nullptr) {
    std::vector<std::uint64_t> addresses;
    for (const void* code : codes) addresses.push_back(reinterpret_cast<std::uintptr_t>(code) - module->bias);
    read = find_module_places(*module, addresses);
  }
  for (std::size_t i = 0; i < codes.size(); ++i) {
    CodePlace& place = places[codes[i]];
    if (module != nullptr) {
      const SourcePlace& outermost = read[i].back();
      place = {std::string(outermost.function), std::string(outermost.file), static_cast<int>(outermost.line)};
    }
    if (place.function.empty()) place.function = fmt::format("{}", codes[i]);
  }
}

PlacesByCode find_places(std::vector<const void*> codes) {
  std::ranges::sort(codes);
  codes.erase(std::ranges::unique(codes).begin(), codes.end());
  find_code_modules();
  std::map<const CodeModule*, std::vector<const void*>> by_module;
  for (const void* code : codes) by_module[code_module_at(reinterpret_cast<std::uintptr_t>(code))].push_back(code);
  PlacesByCode places;
  for (const auto& [module, inside] : by_module) add_places_in(module, inside, places);
  return places;
}

}  // namespace

std::vector<CodePlace> code_places(std::span<const void* const> codes) {
  static std::mutex mutex;
  static PlacesByCode known{{nullptr, CodePlace()}};
  std::lock_guard lock(mutex);
  std::vector<const void*> unknown;
  std::ranges::copy_if(codes, std::back_inserter(unknown), [](const void* code) { return !known.contains(code); });
  PlacesByCode found = unknown.empty() ? PlacesByCode() : find_places(std::move(unknown));
  std::vector<CodePlace> places;
  places.reserve(codes.size());
  for (const void* code : codes) places.push_back(found.contains(code) ? found.at(code) : known.at(code));
  if (known.size() + found.size() <= kMaxKnownPlaces) known.merge(found);
  return places;
}

CodePlace code_place(const void* code) { return code_places({&code, 1}).front(); }

const void* call_code(const void* return_address) {
  return return_address == nullptr ? nullptr : static_cast<const char*>(return_address) - 1;
}

CodePlace call_place(const void* return_address) { return code_place(call_code(return_address)); }

std::size_t capture_interrupted_stack(const void* context, std::span<const void*> into) noexcept {
  StackCapture capture{.into = into, .from = interrupted_code(context)};
  _Unwind_Backtrace(take_frame, &capture);
  // The interrupted frame was not found: fall back to including the handler's frames.
  if (capture.size == 0 && std::exchange(capture.from, nullptr) != nullptr) _Unwind_Backtrace(take_frame, &capture);
  return capture.size;
}

void write_code_places(SignalWriter& out, std::string_view prefix, std::span<const void* const> codes) noexcept {
  // Never destroyed, because registering a destructor may allocate.
  alignas(CrashPlaces) static std::array<std::byte, sizeof(CrashPlaces)> storage;
  static CrashPlaces& places = *new (storage.data()) CrashPlaces;
  places.look_up(codes);
  for (const void* code : codes) {
    out.write(prefix);
    places.write(out, code);
    out.write("\n");
  }
  out.flush();
}

}  // namespace skerry::internal
