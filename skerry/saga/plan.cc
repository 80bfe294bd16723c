// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/plan.h"

#include <algorithm>
#include <cmath>

#include "skerry/saga/key.h"

namespace skerry::saga {
namespace {

Result<> validate_step(const StepPlan& step) {
  using std::chrono::milliseconds;
  if (!valid_step_name(step.name)) {
    return fail(Error::invalid_argument(
        "invalid step name \"{}\": use lower-case letters, digits, _ and -; \"compensate\" is reserved", step.name));
  }
  if (step.run == Mode::kNone) return fail(Error::invalid_argument("step \"{}\" has no run()", step.name));
  if (step.timeout <= milliseconds(0)) {
    return fail(Error::invalid_argument("step \"{}\": the timeout must be positive", step.name));
  }
  const Retry& retry = step.retry;
  if (retry.max_attempts < 1 || retry.max_attempts > kMaxAttempts) {
    return fail(Error::invalid_argument("step \"{}\": max_attempts must be between 1 and {}", step.name, kMaxAttempts));
  }
  if (std::isnan(retry.factor) || retry.factor < 1) {
    return fail(Error::invalid_argument("step \"{}\": the retry factor must be at least 1", step.name));
  }
  if (retry.first_delay <= milliseconds(0) || retry.max_delay < retry.first_delay) {
    return fail(Error::invalid_argument(
        "step \"{}\": retry delays must be positive, and the first delay must not exceed the maximum", step.name));
  }
  return {};
}

}  // namespace

Retry Retry::from_policy(int attempts, const BackoffPolicy& backoff) {
  return {.max_attempts = attempts,
          .first_delay = std::chrono::ceil<std::chrono::milliseconds>(backoff.first),
          .max_delay = std::chrono::ceil<std::chrono::milliseconds>(backoff.max),
          .factor = backoff.factor};
}

Result<> Plan::validate() const {
  const auto refuse = [this](Error error) {
    return fail(std::move(error).annotate(fmt::format("saga \"{}\" version {}", name, version)));
  };
  if (!valid_id(name) || name.contains('/')) return refuse(Error::invalid_argument("the name is empty or malformed"));
  if (version < 1) return refuse(Error::invalid_argument("the version must be at least 1"));
  if (deadline && (deadline->count() <= 0 || *deadline > std::chrono::years(100)))
    return refuse(Error::invalid_argument("the deadline must be positive and at most 100 years"));
  if (steps.empty() || steps.size() > kMaxSteps) {
    return refuse(
        Error::invalid_argument("the saga has {} steps; it must have between 1 and {}", steps.size(), kMaxSteps));
  }
  std::size_t stage = 0;
  for (auto step = steps.begin(); step != steps.end(); ++step) {
    if (Result<> valid = validate_step(*step); !valid) return refuse(std::move(valid).error());
    if (std::any_of(steps.begin(), step, [&](const StepPlan& other) { return other.name == step->name; })) {
      return refuse(Error::invalid_argument("duplicate step name \"{}\"", step->name));
    }
    if (step->stage != stage && step->stage != stage + 1) {
      return refuse(Error::invalid_argument("the stages are out of order at step \"{}\"", step->name));
    }
    if (step == steps.begin() && step->stage != 0) return refuse(Error::invalid_argument("the first stage must be 0"));
    stage = step->stage;
  }
  return {};
}

}  // namespace skerry::saga
