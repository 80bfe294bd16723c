// SPDX-License-Identifier: Apache-2.0
//
// CpuSampler samples the stacks of all threads while it exists. Each thread has a timer on its own processor time,
// which sends SIGPROF to that thread alone. A thread that sleeps therefore gets no signal.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/profile/sampling/raw_sample.h"
#include "skerry/profile/sampling/stack_table.h"

namespace skerry::profile {

/// The number of CPU profiles that a process takes at once.
inline constexpr std::size_t kMaxCpuSamplers = 4;

/// Not thread-safe.
class CpuSampler {
 public:
  /// Takes a sample of a thread for each `period` of its processor time. Fails with RESOURCE_EXHAUSTED beyond
  /// kMaxCpuSamplers, and with FAILED_PRECONDITION if the program handles SIGPROF itself or gets no timer.
  static Result<std::unique_ptr<CpuSampler>> start(std::chrono::nanoseconds period);
  ~CpuSampler();
  CpuSampler(const CpuSampler&) = delete;
  CpuSampler& operator=(const CpuSampler&) = delete;

  /// Includes the threads and libraries that are new since the last call.
  Result<> follow_threads();
  /// Ends the sampling. The values are a count of samples and nanoseconds. Valid for this object's lifetime.
  std::vector<RawSample> finish();
  std::chrono::nanoseconds period() const { return period_; }
  /// The processor time that the process used between start() and finish().
  std::chrono::nanoseconds process_time() const { return process_time_; }

 private:
  explicit CpuSampler(std::chrono::nanoseconds period);
  void stop();

  const std::chrono::nanoseconds period_;
  std::chrono::nanoseconds process_time_;
  StackTable table_;
  /// kMaxCpuSamplers while not sampling.
  std::size_t slot_ = kMaxCpuSamplers;
  std::map<pid_t, int> timers_;
};

}  // namespace skerry::profile
