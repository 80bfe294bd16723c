// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/watch/globals_watch.h"

#include <cxxabi.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "skerry/async/internal/program_variables.h"
#include "skerry/base/defer.h"

namespace skerry::platform::simulator {
namespace {

// Of a larger variable, only the start is watched.
constexpr std::size_t kMaxWatchedBytes = 4'096;

// As they begin in a mangled name. G and T begin the compiler's guards and tables.
constexpr auto kLibraryNamespaces = std::to_array<std::string_view>(
    {"6skerry", "St",       "G",       "T",        "9__gnu_cxx",    "10__cxxabiv1",    "6google", "4absl",
     "3fmt",    "7testing", "6spdlog", "5boost",   "10prometheus",  "8simdjson",       "3re2",    "4YAML",
     "4toml",   "6__asan",  "6__lsan", "7__ubsan", "11__sanitizer", "14__interception"});
constexpr auto kLibraryNames =
    std::to_array<std::string_view>({"descriptor_table_", "_default_instance_", "file_level_", "sqlite3", "je_", "rd_",
                                     "OPENSSL_", "ossl_", "skerry_"});

bool is_users_variable(std::string_view name) {
  if (std::ranges::any_of(kLibraryNames, [&](std::string_view part) { return name.contains(part); })) return false;
  if (!name.starts_with("_Z")) return !name.starts_with('_') && !name.contains('.') && !name.contains("environ");
  const std::string_view first = name.substr(std::min(name.find_first_not_of("_ZNKL"), name.size()));
  return std::ranges::none_of(kLibraryNamespaces, [&](std::string_view own) { return first.starts_with(own); });
}

std::string demangled(const std::string& name) {
  char* text = name.starts_with("_Z") ? abi::__cxa_demangle(name.c_str(), nullptr, nullptr, nullptr) : nullptr;
  const Defer release([text] { std::free(text); });  // NOLINT(cppcoreguidelines-no-malloc)
  return text != nullptr ? text : name;
}

// The size of a symbol includes the sanitizer's padding. Returns whether anything has changed.
__attribute__((no_sanitize("address", "thread"))) bool update(std::byte* seen, const volatile std::byte* memory,
                                                              std::size_t size) {
  bool has_changed = false;
  for (std::size_t i = 0; i < size; ++i) {
    const std::byte now = memory[i];
    has_changed |= seen[i] != now;
    seen[i] = now;
  }
  return has_changed;
}

}  // namespace

GlobalsWatch::GlobalsWatch(Stage& stage) : stage_(stage) {
  skerry::internal::for_each_variable([this](std::string_view name, std::span<const std::byte> memory) {
    memory = memory.first(std::min(memory.size(), kMaxWatchedBytes));
    if (is_users_variable(name))
      variables_.push_back({std::string(name), memory, std::vector<std::byte>(memory.size())});
  });
  look(nullptr);
}

void GlobalsWatch::look(const Node* node) {
  for (Variable& variable : variables_) {
    if (!update(variable.seen.data(), variable.memory.data(), variable.memory.size())) continue;
    if (node == nullptr || node->machine->name.starts_with('_')) continue;
    const void* target = nullptr;
    if (variable.seen.size() >= sizeof target)
      std::memcpy(static_cast<void*>(&target), variable.seen.data(), sizeof target);
    // One change may be the initialisation of a constant.
    if (own_objects_.contains(target)) ++variable.changes;
    if (++variable.changes < 2 || variable.name.empty()) continue;
    stage_.remark(
        fmt::format("{} changes the global variable {}. Here, all instances share it, and it survives a "
                    "crash; keep that state in set_up instead.",
                    node->machine->name, demangled(std::exchange(variable.name, {}))));
  }
}

}  // namespace skerry::platform::simulator
