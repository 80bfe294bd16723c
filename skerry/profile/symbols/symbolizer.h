// SPDX-License-Identifier: Apache-2.0
//
// Gives the samples of this process their functions, files and lines, from the files of the program and its libraries.
#pragma once

#include <cstddef>
#include <span>

#include "skerry/profile/internal/profile.h"
#include "skerry/profile/sampling/raw_sample.h"

namespace skerry::profile {

/// The number of addresses whose names are kept for the next profile.
inline constexpr std::size_t kMaxKnownAddresses = 20'000;

enum class StackStart : std::uint8_t {
  kAsSampled,
  /// Leaves out operator new and the standard library's containers, so that a stack starts with their user.
  kAtAllocatingCode,
};

/// Leaves out the standard library's inlined functions. Blocks. Thread-safe.
void add_named_samples(Profile& profile, std::span<const RawSample> samples, StackStart start);

}  // namespace skerry::profile
