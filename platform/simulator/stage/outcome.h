// SPDX-License-Identifier: Apache-2.0
//
// What the process of a run tells the search.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "platform/simulator/request.h"
#include "platform/simulator/schedule/shrink.h"
#include "skerry/base/json.h"

namespace skerry::platform::simulator {

/// The checks that cannot be turned off. The others have name_of(Check).
inline constexpr const char* kStarts = "the system starts";
inline constexpr const char* kUsersFinish = "the users finish as expected";
inline constexpr const char* kSettles = "the system settles";
inline constexpr const char* kStops = "the services stop when asked";
inline constexpr const char* kNoCrash = "no program crashes or hangs";

/// The start of the states that count the faults.
inline constexpr std::string_view kFaultState = "fault: ";

enum class Weight : std::uint8_t { kDetail, kStep, kTrouble, kLifecycle, kFault, kFailure };
BOOST_DESCRIBE_ENUM(Weight, kDetail, kStep, kTrouble, kLifecycle, kFault, kFailure)

struct StoryLine {
  std::int64_t ms = 0;
  Weight weight = Weight::kStep;
  std::string node;
  std::string text;
  /// Empty outside a trace.
  std::string trace;
};
BOOST_DESCRIBE_STRUCT(StoryLine, (), (ms, weight, node, text, trace))

struct Outcome {
  /// Empty if the run passed.
  std::string broken = {};
  std::string details = {};
  std::int64_t trace_hash = 0;
  std::int64_t simulated_ms = 0;
  /// Until the users had finished and their events were handled.
  std::int64_t busy_ms = 0;
  Moments moments = {};
  Passages passages = {};
  /// The places of the faults whose moments never came.
  std::set<std::string> missed = {};
  std::set<std::string> reached = {};
  /// Travels line by line, so that a crash leaves it.
  std::vector<StoryLine> story = {};
};
BOOST_DESCRIBE_STRUCT(Outcome, (),
                      (broken, details, trace_hash, simulated_ms, busy_ms, moments, passages, missed, reached))

}  // namespace skerry::platform::simulator
