// SPDX-License-Identifier: Apache-2.0
//
// StepCost learns whether a kind of task, such as the handler of a route, holds its worker for long.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>

namespace skerry::internal {

/// From this mean duration on, a step gains more on another core than the way there costs.
inline constexpr std::chrono::microseconds kLongStep{200};

/// Thread-safe. Of two concurrent samples one may be lost.
class StepCost {
 public:
  void add(std::chrono::nanoseconds step) {
    constexpr auto kRelaxed = std::memory_order_relaxed;
    const float samples = std::min(samples_.load(kRelaxed) + 1, kMaxSamples);
    const float sample = std::min(std::chrono::duration<float>(step) / kLongStep, kMaxSample);
    const float before = mean_.load(kRelaxed);
    const float mean = std::min(before + (sample - before) / samples, kMaxMean);
    samples_.store(samples, kRelaxed);
    mean_.store(mean, kRelaxed);
    is_long_.store(mean >= (is_long() ? 0.75F : 1), kRelaxed);
  }
  bool is_long() const { return is_long_.load(std::memory_order_relaxed); }

 private:
  // A quick step looks long if it runs on cold caches or loses its CPU. So the mean starts as if it had seen quick
  // steps, and one sample cannot change a settled verdict. Times are multiples of kLongStep.
  static constexpr float kFirstSamples = 32;
  static constexpr float kMaxSamples = 1024;
  static constexpr float kMaxSample = 250;
  static constexpr float kMaxMean = 4;

  std::atomic<float> samples_ = kFirstSamples;
  std::atomic<float> mean_ = 0;
  std::atomic<bool> is_long_ = false;
};

}  // namespace skerry::internal
