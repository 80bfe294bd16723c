// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/internal/own_profiles.h"

#include <algorithm>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/safe_memory.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/profile/internal/profile_kind.h"
#include "skerry/profile/sampling/cpu_sampler.h"
#include "skerry/profile/sampling/heap_sampler.h"
#include "skerry/profile/symbols/symbolizer.h"

namespace skerry::profile {
namespace {

// New threads are looked for after this many periods, so that a low rate also wakes an idle process seldom.
constexpr int kPeriodsBetweenLooks = 20;
// Less time than this may be missing by chance.
constexpr double kMissingShare = 0.1;
constexpr double kMissingPeriods = 10;

void note_unreadable_stacks(Profile& profile) {
  const int one = 1;
  if (internal::SafeMemory().read<int>(reinterpret_cast<std::uintptr_t>(&one)) == one) return;
  profile.comments.emplace_back("Stacks and routes are missing: allow the system call process_vm_readv.");
}

Profile cpu_profile_of(CpuSampler& sampler) {
  const std::vector<RawSample> samples = sampler.finish();
  Profile profile(kCpuKind.types());
  profile.period_type = profile.types().back();
  profile.period = sampler.period().count();
  add_named_samples(profile, samples, StackStart::kAsSampled);
  const auto used = static_cast<double>(sampler.process_time().count());
  const auto period = static_cast<double>(profile.period);
  double missing = used;
  for (const RawSample& sample : samples) missing -= sample.values[1];
  if (missing > std::max(used * kMissingShare, period * kMissingPeriods)) {
    const Profile::FrameId frame = profile.frame_id("(threads that are short-lived or block signals)");
    profile.add({.route = 0, .frames = {frame}}, {missing / period, missing});
  }
  note_unreadable_stacks(profile);
  return profile;
}

bool is_operator_new_sampled() {
  // The compiler must not leave the call out.
  void* (*volatile const allocate)(std::size_t) = ::operator new;
  const std::int64_t before = bytes_until_heap_sample;
  ::operator delete(allocate(1));
  return bytes_until_heap_sample != before;
}

Result<Profile> take_heap_profile() {
  const Result<std::int64_t> distance = heap_sampling_bytes();
  if (!distance) return fail(distance.error());
  std::vector<ValueType> types = kAllocsKind.types();
  for (ValueType& type : kHeapKind.types()) types.push_back(std::move(type));
  Profile profile(std::move(types));
  profile.start = system_now();
  profile.period_type = {"space", "bytes"};
  profile.period = *distance;
  add_named_samples(profile, heap_samples(), StackStart::kAtAllocatingCode);
  if (!is_operator_new_sampled()) {
    profile.comments.emplace_back(
        "Only malloc is sampled, because this program's operator new does not call it. If that operator comes from an "
        "allocator's library, link skerry::profile before the library.");
  }
  if (untracked_heap_samples() > 0) {
    profile.comments.emplace_back("Some memory in use is missing: raise SKERRY_HEAP_SAMPLING for a heap of this size.");
  }
  note_unreadable_stacks(profile);
  return profile;
}

}  // namespace

Result<std::shared_ptr<CpuSampler>> start_cpu_profile(int rate) {
  Result<std::unique_ptr<CpuSampler>> sampler = CpuSampler::start(std::chrono::nanoseconds(std::nano::den / rate));
  if (!sampler) return fail(std::move(sampler));
  return std::shared_ptr<CpuSampler>(*std::move(sampler));
}

Task<Profile> finish_cpu_profile(std::shared_ptr<CpuSampler> sampler, std::chrono::nanoseconds duration) {
  const auto start = system_now();
  const auto end = steady_now() + duration;
  while (steady_now() < end) {
    co_await sleep(std::min<std::chrono::nanoseconds>(end - steady_now(), kPeriodsBetweenLooks * sampler->period()));
    co_await sampler->follow_threads();
  }
  const auto taken = duration + (steady_now() - end);
  Profile profile = co_await blocking([&sampler] { return cpu_profile_of(*sampler); });
  profile.start = start;
  profile.duration = taken;
  co_return std::move(profile);
}

Task<Profile> heap_profile() { return blocking(take_heap_profile); }

Task<Profile> heap_changes(Profile before, std::chrono::nanoseconds duration) {
  co_await sleep(duration);
  co_return co_await blocking([&before, duration]() -> Result<Profile> {
    Result<Profile> after = take_heap_profile();
    if (!after) return after;
    return changes_between(before, *std::move(after), duration);
  });
}

}  // namespace skerry::profile
