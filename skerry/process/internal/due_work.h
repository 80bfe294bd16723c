// SPDX-License-Identifier: Apache-2.0
//
// What a service answers at kDueWorkPath of its admin port, so that its supervisor knows how long it may sleep.
#pragma once

#include <boost/describe/class.hpp>

#include <chrono>
#include <cstdint>
#include <optional>

namespace skerry::internal {

inline constexpr const char* kDueWorkPath = "/debug/due";
/// An instance leaves this file in its data directory if work was added after its last answer.
inline constexpr const char* kUntoldWorkFile = ".wake";
/// Rows may also come from another process.
inline constexpr std::chrono::hours kMaxSleepWithDurableWork{1};

struct DueWork {
  /// Absent for a service that has no outbox, saga or subscription on a database.
  std::optional<std::int64_t> due_in_ms;
};
BOOST_DESCRIBE_STRUCT(DueWork, (), (due_in_ms))

}  // namespace skerry::internal
