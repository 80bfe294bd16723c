// SPDX-License-Identifier: Apache-2.0
//
// Progress is the execution state of a saga. It is stored as JSON in the saga's row, and only the state machine
// (skerry/saga/saga_state_machine.h) changes it.
#pragma once

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::saga {

/// Milliseconds since 1970. Due times use the wall clock because they outlive the process.
using Time = std::chrono::sys_time<std::chrono::milliseconds>;

enum class State : std::uint8_t {
  kRunning,
  kCompensating,
  kStuck,      ///< A step or a compensation needs an operator.
  kCompleted,  ///< Every step is done.
  kCancelled,  ///< Everything that may have taken effect is compensated.
};
BOOST_DESCRIBE_ENUM(State, kRunning, kCompensating, kStuck, kCompleted, kCancelled)

/// Returns "running", "compensating", "stuck", "completed" or "cancelled".
std::string_view state_name(State state);
std::optional<State> parse_state(std::string_view name);
inline bool has_ended(State state) { return state == State::kCompleted || state == State::kCancelled; }

enum class StepState : std::uint8_t {
  kIdle,                  ///< Not started.
  kRunning,               ///< An attempt is in progress.
  kRetrying,              ///< The next attempt is due at due_ms.
  kDone,                  ///< Took effect.
  kRefused,               ///< Refused for a business reason.
  kFailed,                ///< No longer retried; it may or may not have taken effect.
  kCompensating,          ///< A compensation attempt is in progress.
  kCompensationRetrying,  ///< The next compensation attempt is due at due_ms.
  kCompensationFailed,    ///< The compensation was refused and needs an operator.
  kCompensated,
};
BOOST_DESCRIBE_ENUM(StepState, kIdle, kRunning, kRetrying, kDone, kRefused, kFailed, kCompensating,
                    kCompensationRetrying, kCompensationFailed, kCompensated)
std::string_view step_state_name(StepState state);

struct StepProgress {
  std::string name;
  StepState state = StepState::kIdle;
  /// The number of attempts of the run or of the current compensation.
  int attempts = 0;
  /// The number of compensations started.
  int round = 0;
  /// The current attempt's call was started or its command was published.
  bool dispatched = false;
  /// An attempt ended without a reply, so the step may have taken effect although no success was reported.
  bool uncertain = false;
  /// A success was reported.
  bool done_seen = false;
  /// When the current attempt times out (commands only), or when the next attempt starts.
  std::optional<std::int64_t> due_ms;
  /// Why the last attempt did not succeed.
  std::string error;
  /// When the state last changed.
  std::int64_t changed_ms = 0;
  /// How often in a row the process died or froze during the call.
  int interruptions = 0;
  /// Names the row of the outbox that took the current attempt's command.
  std::optional<std::string> receipt = {};
  /// When that row was last seen unsent, until the timeout starts again.
  std::optional<std::int64_t> unsent_ms = {};

  friend bool operator==(const StepProgress&, const StepProgress&) = default;
};
BOOST_DESCRIBE_STRUCT(StepProgress, (),
                      (name, state, attempts, round, dispatched, uncertain, done_seen, due_ms, error, changed_ms,
                       interruptions, receipt, unsent_ms))

struct Progress {
  State state = State::kRunning;
  /// The saga is being undone by compensating its steps.
  bool cancelling = false;
  /// The cancellation reason.
  std::string reason;
  /// The final state most recently reported to on_end.
  std::optional<State> told;
  std::vector<StepProgress> steps;
  /// When the saga is cancelled. Set only while it is running.
  std::optional<std::int64_t> deadline_ms = {};

  friend bool operator==(const Progress&, const Progress&) = default;
};
BOOST_DESCRIBE_STRUCT(Progress, (), (state, cancelling, reason, told, steps, deadline_ms))

}  // namespace skerry::saga
