// SPDX-License-Identifier: Apache-2.0
//
// Takes profiles of this process, with names and lines. Thread-safe.
#pragma once

#include <chrono>
#include <memory>

#include "skerry/async/task.h"
#include "skerry/profile/internal/profile.h"

namespace skerry::profile {

class CpuSampler;

/// Samples per second of a thread's processor time. The kernel looks at its timers 100 to 1,000 times a second.
inline constexpr int kDefaultCpuRate = 100;
inline constexpr int kMaxCpuRate = 250;

/// Starts to sample. Fails like CpuSampler::start.
Result<std::shared_ptr<CpuSampler>> start_cpu_profile(int rate);
/// Goes on for `duration`.
Task<Profile> finish_cpu_profile(std::shared_ptr<CpuSampler> sampler, std::chrono::nanoseconds duration);

/// What has been allocated since the start, and what of it is in use. Fails with FAILED_PRECONDITION if the heap is not
/// sampled.
Task<Profile> heap_profile();
/// Waits for `duration` and returns the changes since `before`.
Task<Profile> heap_changes(Profile before, std::chrono::nanoseconds duration);

}  // namespace skerry::profile
