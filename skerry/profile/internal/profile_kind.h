// SPDX-License-Identifier: Apache-2.0
//
// The three kinds of profile that Skerry takes, stores and shows.
#pragma once

#include <array>
#include <string_view>
#include <vector>

#include "skerry/profile/internal/profile.h"

namespace skerry::profile {

struct ProfileKind {
  /// In APIs and on the command line.
  std::string_view name;
  /// pprof's names for the count and the amount, and the amount's unit.
  std::string_view count_type;
  std::string_view amount_type;
  std::string_view amount_unit;
  /// Whether it shows one moment, rather than what happened over a time.
  bool is_snapshot = false;

  std::vector<ValueType> types() const {
    return {{std::string(count_type), "count"}, {std::string(amount_type), std::string(amount_unit)}};
  }
};

inline constexpr ProfileKind kCpuKind{"cpu", "samples", "cpu", "nanoseconds"};
inline constexpr ProfileKind kHeapKind{"heap", "inuse_objects", "inuse_space", "bytes", true};
inline constexpr ProfileKind kAllocsKind{"allocs", "alloc_objects", "alloc_space", "bytes"};
inline constexpr std::array kProfileKinds{&kCpuKind, &kHeapKind, &kAllocsKind};

}  // namespace skerry::profile
