// SPDX-License-Identifier: Apache-2.0
//
// What the process of a run tells the search.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "platform/simulator_engine/faults/explorer.h"
#include "platform/simulator_engine/faults/shrink.h"
#include "platform/simulator_engine/request.h"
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
/// The start of the states of World::note, and of the conditions of System::sometimes.
inline constexpr std::string_view kNoteState = "note: ";

enum class Weight : std::uint8_t { kDetail, kStep, kTrouble, kLifecycle, kFault, kFailure };
BOOST_DESCRIBE_ENUM(Weight, kDetail, kStep, kTrouble, kLifecycle, kFault, kFailure)

struct StoryLine {
  std::int64_t ms = 0;
  Weight weight = Weight::kStep;
  std::string node;
  std::string text;
  /// Empty outside a trace.
  std::string trace;
  /// The table that it changes, or the route that it answers, as subject_of() names it. May be empty.
  std::string subject = {};
};
BOOST_DESCRIBE_STRUCT(StoryLine, (), (ms, weight, node, text, trace, subject))

std::string subject_of(std::string_view service, std::string_view object);

BOOST_DESCRIBE_STRUCT(Passage, (), (service, moment, count, after, faults))
BOOST_DESCRIBE_STRUCT(Experience, (), (moments, firsts, struck, of_users, busy_ms))

struct Outcome {
  /// Empty if the run passed.
  std::string broken = {};
  std::string details = {};
  std::int64_t trace_hash = 0;
  std::int64_t simulated_ms = 0;
  Experience experience = {};
  Passages passages = {};
  /// The places of the faults whose moments never came.
  std::set<std::string> missed = {};
  std::set<std::string> reached = {};
  /// The services' work, such as "order: the route POST /orders", by whether it has run.
  std::map<std::string, bool> work = {};
  /// Why this run, if it had no faults, shows that the test is invalid. May be empty.
  std::string doubt = {};
  std::set<std::string> remarks = {};
  /// Only with a story: the tables and routes that the broken rule has read.
  std::set<std::string> subjects = {};
  /// Travels line by line, so that a crash leaves it.
  std::vector<StoryLine> story = {};
};
BOOST_DESCRIBE_STRUCT(Outcome, (),
                      (broken, details, trace_hash, simulated_ms, experience, passages, missed, reached, work, doubt,
                       remarks, subjects))

}  // namespace skerry::platform::simulator
