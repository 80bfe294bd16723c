// SPDX-License-Identifier: Apache-2.0
//
// Plan is a saga definition without its callbacks, as used by the state machine (skerry/saga/saga_state_machine.h).
// Services write a Definition (skerry/saga/definition.h), which builds the plan.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/resilience/backoff.h"

namespace skerry::saga {

inline constexpr std::size_t kMaxSteps = 64;
inline constexpr int kMaxAttempts = 1'000'000;

/// How a step or its compensation is executed.
enum class Mode : std::uint8_t {
  kNone,     ///< No action, for a step that needs no compensation.
  kCall,     ///< A task in this process; its result is the outcome.
  kCommand,  ///< A message published in the transaction; a reply is the outcome.
};

/// The retry options of a step. The delay starts at first_delay and grows by `factor` up to max_delay. Each delay
/// varies by up to 20% either way, so that sagas do not all retry at once. A skerry::RetryPolicy converts to this type
/// implicitly.
struct Retry {
  /// Applies to the step's run. Compensations are retried until they succeed. A call that a crash or a stop has cut off
  /// is repeated without using up an attempt. With 1, the step runs at most once: a stop waits for its call, and one
  /// that a crash cuts off counts as failed.
  int max_attempts = 5;
  std::chrono::milliseconds first_delay{200};
  std::chrono::milliseconds max_delay{30'000};
  /// At least 1.
  double factor = 2;

  /// Copies the attempts and the backoff, rounding delays up to milliseconds. Ignores `backoff.jitter`.
  static Retry from_policy(int attempts, const BackoffPolicy& backoff);
};

/// What happens when the last attempt of a step has failed.
enum class WhenExhausted : std::uint8_t {
  kCompensate,  ///< Compensate the completed steps and this one, which may have taken effect.
  kStick,       ///< The saga is stuck until an operator retries or compensates it.
};

struct StepPlan {
  std::string name;
  /// Steps in one stage run in parallel. Stages run in sequence and are compensated in reverse order.
  std::size_t stage = 0;
  Mode run = Mode::kNone;
  Mode compensate = Mode::kNone;
  /// The timeout of each attempt.
  std::chrono::milliseconds timeout{10'000};
  Retry retry;
  WhenExhausted when_exhausted = WhenExhausted::kCompensate;
};

struct Plan {
  std::string name;
  int version = 1;
  /// Sorted by stage. Stages are numbered from 0 without gaps.
  std::vector<StepPlan> steps;
  /// See Definition::deadline.
  std::optional<std::chrono::milliseconds> deadline = {};

  /// Fails with INVALID_ARGUMENT and a description of the problem if the plan is invalid.
  Result<> validate() const;
};

}  // namespace skerry::saga
