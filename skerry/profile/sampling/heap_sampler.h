// SPDX-License-Identifier: Apache-2.0
//
// The heap sampler notes the stack of one allocation in about every 512 KiB, and whether it has been freed. Each sample
// is weighted by its probability, so the sums estimate all allocations. The allocator's hooks call the inline
// functions, which never allocate or take a lock.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/profile/sampling/raw_sample.h"

namespace skerry::profile {

/// The mean distance between samples in bytes, or `off`.
inline constexpr const char* kHeapSamplingVariable = "SKERRY_HEAP_SAMPLING";
inline constexpr std::int64_t kDefaultHeapSamplingBytes = 512 * 1024;
/// A thread that would take more samples in a second doubles its distance, so the cost has a bound at any rate of
/// allocation. A distance that the variable has set stays as it is.
inline constexpr int kMaxHeapSamplesPerSecond = 100;

/// Called once, before main().
void start_heap_sampler() noexcept;
/// Fails with FAILED_PRECONDITION and the reason if this process samples no allocations.
Result<std::int64_t> heap_sampling_bytes();
/// The values are allocated objects and bytes since the start, then objects and bytes in use.
std::vector<RawSample> heap_samples();
/// The number of samples that count as freed because too many were in use.
std::uint64_t untracked_heap_samples();

inline constinit thread_local std::int64_t bytes_until_heap_sample = 0;
/// For each set of addresses, a bit for each place that holds a sample in use.
inline constexpr unsigned kLiveSetBits = 13;
inline constinit std::array<std::atomic<std::uint32_t>, std::size_t{1} << kLiveSetBits> live_sample_places{};

inline std::size_t live_set_of(const void* memory) {
  return (reinterpret_cast<std::uintptr_t>(memory) * 0x9e3779b97f4a7c15U) >> (64 - kLiveSetBits);
}

/// Counts an allocation that is about to be made. If this returns true, pass its result to sample_allocation().
inline bool is_sample_due(std::size_t size) {
  bytes_until_heap_sample = static_cast<std::int64_t>(static_cast<std::uint64_t>(bytes_until_heap_sample) - size);
  return bytes_until_heap_sample < 0;
}
/// `memory` may be null.
void sample_allocation(void* memory, std::size_t size, const void* return_address) noexcept;

inline bool may_be_sampled(const void* memory) {
  return live_sample_places[live_set_of(memory)].load(std::memory_order_relaxed) != 0;
}
/// Call before the memory is freed.
void forget_allocation(const void* memory) noexcept;

}  // namespace skerry::profile
