// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/symbols/symbolizer.h"

#include <algorithm>
#include <csignal>
#include <map>
#include <mutex>
#include <unordered_map>
#include <utility>

#include "skerry/async/internal/code_modules.h"
#include "skerry/async/internal/module_places.h"
#include "skerry/base/defer.h"
#include "skerry/profile/sampling/heap_sampler.h"
#include "skerry/profile/sampling/stack_sample.h"

namespace skerry::profile {
namespace {

using PlacesOfAddresses = std::pmr::vector<internal::SourcePlaces>;

// "[libc.so.6]", as perf names such code.
std::string name_of_unknown(const internal::CodeModule* module) {
  if (module == nullptr) return "(unknown)";
  const std::string_view path = *module->path != '\0' ? module->path : "program without symbols";
  return "[" + std::string(path.substr(path.rfind('/') + 1)) + "]";
}

bool is_allocation_helper(std::string_view function, std::string_view file) {
  return function.starts_with("std::") || function.starts_with("__gnu_cxx::") || function.starts_with("__wrap_") ||
         function == "operator new" || function.starts_with("[libstdc++") || file.contains("include/c++/") ||
         file.contains("skerry/profile/sampling/") || file.contains("async/internal/frame_memory.");
}

class KnownAddresses {
 public:
  void learn(std::span<const RawSample> samples) {
    if (frames_.size() > kMaxKnownAddresses) *this = {};
    std::map<const internal::CodeModule*, std::vector<std::uint64_t>> unknown;
    for (const RawSample& sample : samples) {
      for (const std::uintptr_t marked : sample.code) {
        const std::uintptr_t address = marked & ~kAwaiterBit;
        if (!frames_.try_emplace(address).second) continue;
        const internal::CodeModule* module = internal::code_module_at(address);
        unknown[module].push_back(address - (module != nullptr ? module->bias : 0));
      }
    }
    for (auto& [module, addresses] : unknown) {
      std::ranges::sort(addresses);
      PlacesOfAddresses places =
          module != nullptr ? internal::find_module_places(*module, addresses) : PlacesOfAddresses();
      places.resize(addresses.size(), {internal::SourcePlace()});
      for (std::size_t i = 0; i < addresses.size(); ++i) {
        if (places[i].back().function.empty()) places[i].back().function = name_of_unknown(module);
        remember(addresses[i] + (module != nullptr ? module->bias : 0), places[i]);
      }
    }
  }

  // Innermost first. Precondition: learn() has seen the address.
  std::span<const Profile::FrameId> frames_at(std::uintptr_t marked) const {
    const std::span<const Profile::FrameId> frames = frames_.at(marked & ~kAwaiterBit);
    // What is inlined at the start of an awaiter has nothing to do with where it waits.
    return (marked & kAwaiterBit) != 0 ? frames.last(1) : frames;
  }
  /// Has the frames, but no samples.
  const Profile& names() const { return names_; }

 private:
  void remember(std::uintptr_t address, const internal::SourcePlaces& places) {
    for (const internal::SourcePlace& place : places) {
      if (&place != &places.back() && (place.function.empty() || place.file.contains("include/c++/"))) continue;
      frames_[address].push_back(names_.frame_id(place.function, place.file, place.line));
    }
  }

  Profile names_;
  std::unordered_map<std::uintptr_t, std::vector<Profile::FrameId>> frames_;
};

}  // namespace

void add_named_samples(Profile& profile, std::span<const RawSample> samples, StackStart start) {
  static std::mutex mutex;
  static KnownAddresses known;
  const std::scoped_lock lock(mutex);
  // This work would otherwise top the allocations of a quiet service.
  const Defer resume([left = std::exchange(bytes_until_heap_sample, INT64_MAX)] { bytes_until_heap_sample = left; });
  // A CPU profile counts it at one place. Each sample within it would be a new address to look up the next time.
  sigset_t signals;
  sigset_t before;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGPROF);
  ::pthread_sigmask(SIG_BLOCK, &signals, &before);
  const Defer unblock([&] { ::pthread_sigmask(SIG_SETMASK, &before, nullptr); });
  known.learn(samples);
  const Profile& names = known.names();
  std::vector<std::optional<Profile::FrameId>> own_ids(names.frames().size());
  for (const RawSample& sample : samples) {
    Profile::Stack stack{.route = profile.text_id(sample.route), .frames = {}};
    bool is_skipping = start == StackStart::kAtAllocatingCode;
    for (const std::uintptr_t& address : sample.code) {
      for (const Profile::FrameId id : known.frames_at(address)) {
        const auto [function, file, line] = names.frames()[id];
        is_skipping = is_skipping && &address != &sample.code.back() &&
                      is_allocation_helper(names.texts()[function], names.texts()[file]);
        if (is_skipping) continue;
        if (!own_ids[id]) own_ids[id] = profile.frame_id(names.texts()[function], names.texts()[file], line);
        stack.frames.push_back(*own_ids[id]);
      }
    }
    profile.add(std::move(stack), sample.values);
  }
}

}  // namespace skerry::profile
