// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/mapping_faults.h"

#include <mutex>
#include <set>
#include <vector>

#include "skerry/base/internal/edition.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::internal {
namespace {

constexpr std::size_t kMaxMappingWarnings = 256;

void print_mapping_warning(std::string_view message, std::string_view problem) {
  print_to(stderr, "{}: {}\n", message, problem);
}

constinit std::atomic<void (*)(std::string_view, std::string_view)> mapping_log{print_mapping_warning};

}  // namespace

void set_mapping_log(void (*write)(std::string_view message, std::string_view problem)) { mapping_log = write; }

void warn_of_mapping(std::string problem) {
  static std::mutex mutex;
  // Never destroyed, because threads may still map while the process exits.
  static auto* const logged = new std::set<std::string>();  // tidy: allow(new) outlives all threads
  std::unique_lock lock(mutex);
  if (logged->size() == kMaxMappingWarnings) return;
  const auto [entry, is_new] = logged->insert(std::move(problem));
  lock.unlock();
  if (is_new) mapping_log.load()("a value may be mapped wrongly, which edition 2027 prevents", *entry);
}

bool requires_members() { return edition::has("mapping.missing_members"); }

bool refuses_missing_member(std::string_view type, std::string_view key, std::atomic<bool>& has_warned) {
  if (requires_members()) return true;
  if (!has_warned.load(std::memory_order_relaxed) && !has_warned.exchange(true)) {
    warn_of_mapping(
        fmt::format("the field \"{}\" of {} is missing and has no default; if it may be missing, make it a "
                    "std::optional or give it the rule defaulted()",
                    key, type));
  }
  return false;
}

bool refuses_unreadable(const std::string& problem) {
  if (edition::has("mapping.unreadable_values")) return true;
  warn_of_mapping(problem);
  return false;
}

// The memory is zero but for one bit of the member, because the initializer of another member may read it.
bool is_written_by_constructor(const MemberProbe& probe) {
  // An optimizer that saw the constructor could drop what is stored before it.
  const volatile auto construct = probe.construct;
  std::ptrdiff_t offset = 0;
  for (const std::byte mark : {std::byte{0}, std::byte{1}}) {
    std::size_t space = probe.size + probe.alignment;
    std::vector<std::byte> memory(space);
    void* start = memory.data();
    auto* const object = static_cast<std::byte*>(std::align(probe.alignment, probe.size, start, space));
    object[offset] = mark;
    offset = static_cast<const std::byte*>(construct(object)) - object;
    const bool is_written = object[offset] != mark;
    probe.destroy(object);
    if (is_written) return true;
  }
  return false;
}

}  // namespace skerry::internal
