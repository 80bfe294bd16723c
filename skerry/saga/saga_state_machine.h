// SPDX-License-Identifier: Apache-2.0
//
// The saga state machine turns events into effects. It uses no clock, database or task. All its state is in Progress,
// so a caller that stores the progress and the effects' messages in one transaction can safely crash at any time.
//
//   const Applied applied = apply(plan, progress, {EventKind::kDone, step}, {.now = now, .may_call = true});
//   for (const Effect& effect : applied.effects) perform(effect);
//
// Rules:
//  1. Stages run in order until the saga is cancelled. A refused step, a step that exhausts its attempts (except with
//     WhenExhausted::kStick) or kCancel cancels the saga irreversibly.
//  2. Stages are undone in reverse order. Each waits for its running attempts, then compensates in parallel all steps
//     that may have taken effect: those that succeeded or ended without a reply.
//  3. A success that is first reported after its step was compensated triggers another round of compensation.
//  4. A command is emitted as an effect in the transaction that starts its attempt. A call is emitted in the next
//     transaction whose owner may run calls. A claim re-emits the calls that the previous owner may have started,
//     except those of a step with one attempt, which fails instead.
//  5. An event that no step is waiting for changes nothing.
//  6. A command does not time out while it or its reply cannot travel (Transit), unless the saga's cancellation waits
//     for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/saga/plan.h"
#include "skerry/saga/progress.h"

namespace skerry::saga {

enum class EventKind : std::uint8_t {
  kStart,    ///< Applied once, before all other events.
  kDone,     ///< The step's run (round 0) or its compensation (its round) succeeded.
  kRefused,  ///< The run or compensation was refused.
  kFailed,   ///< The run or compensation failed or ended without a reply.
  kTimer,    ///< Time has passed: see next_due.
  kClaim,    ///< A new owner has taken over the saga, so no call is running.
  kCancel,
  kRetry,     ///< An operator restarts the waiting or stuck steps.
  kTakeOver,  ///< Like kClaim, but the previous owner let its lease expire: a call may have killed it.
};

struct SagaEvent {
  EventKind kind;
  std::size_t step = 0;
  int round = 0;
  /// Used by kRefused, kFailed and kCancel.
  std::string reason = {};
  /// With kFailed: the step cannot run in this program, so its last attempt leaves the saga stuck.
  bool sticks = false;
};

struct Effect {
  enum class Kind : std::uint8_t {
    kRun,         ///< Begin an attempt of the step.
    kCompensate,  ///< Begin an attempt of the step's compensation `round`.
    kEnded,       ///< Report that the saga has ended in `Progress::state`.
  };
  Kind kind;
  std::size_t step = 0;
  int round = 0;

  friend bool operator==(const Effect&, const Effect&) = default;
};

/// What is known about the commands that are on their way.
struct Transit {
  /// The timeouts of commands that are due after this do not fire.
  Time seen_at = Time::max();
  bool broker_delays_replies = false;
  /// The StepProgress::receipt of each command that is still in the outbox.
  std::vector<std::string> unsent = {};
};

struct Conditions {
  Time now;
  /// The transaction's owner holds the lease and will run the calls among the effects.
  bool may_call = false;
  /// Seeds the jitter of retry delays. Use the same value for all events of one saga.
  std::uint64_t jitter_seed = 0;
  /// See RunnerOptions::max_interruptions.
  int max_interruptions = 0;
  Transit transit = {};
};

struct Applied {
  /// False if the event was ignored (rule 5).
  bool changed = false;
  std::vector<Effect> effects = {};
};

/// Returns the progress of a saga before kStart.
Progress new_progress(const Plan& plan);

/// Returns true if the progress has the same steps as the plan. If not, the saga must not be run with this plan.
bool fits(const Plan& plan, const Progress& progress);

/// Applies one event. Precondition: fits(plan, progress).
Applied apply(const Plan& plan, Progress& progress, const SagaEvent& event, const Conditions& conditions);

/// Returns when the saga next needs attention: the earliest due time, or the epoch (immediately) if calls are ready to
/// start. Returns nullopt if it only waits for replies and running calls.
std::optional<Time> next_due(const Progress& progress);

/// Returns true if a dispatched call has not ended.
bool has_calls_under_way(const Plan& plan, const Progress& progress);

}  // namespace skerry::saga
