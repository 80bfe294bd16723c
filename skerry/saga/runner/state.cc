// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/runner/state.h"

#include <unistd.h>

#include "skerry/base/ids.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/base/internal/clock_shift.h"
#include "skerry/base/internal/simulated_work.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::saga::internal {

RunnerState::RunnerState(sql::Database& database, RunnerOptions options)
    // Includes the PID, since a forked process continues its parent's random sequence.
    : database_(database), options_(std::move(options)), owner_(fmt::format("{}-{}", ::getpid(), random_id())) {}

Task<JumpAhead> RunnerState::synchronize_clock(sql::Executor& executor) {
  co_await clock_.synchronize(executor);
  const std::lock_guard lock(jump_mutex_);
  const std::int64_t wall_ms = clock_.now_ms();
  const std::int64_t offset_ms =
      wall_ms - skerry::internal::expiry_now().time_since_epoch() / std::chrono::milliseconds(1);
  const std::chrono::milliseconds step(offset_ms - std::exchange(offset_ms_, offset_ms).value_or(offset_ms));
  if (std::chrono::abs(step) >= skerry::internal::kMinClockJump) jump_ = {wall_ms - step.count(), step.count()};
  co_return jump_;
}

Time RunnerState::now() const {
  if (options_.now) return options_.now();
  return Time(std::chrono::milliseconds(clock_.now_ms()));
}

SagaMetrics& RunnerState::metrics() {
  std::call_once(metrics_once_, [this] { metrics_.emplace(telemetry::current().metrics()); });
  return *metrics_;
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): try_emplace moves it.
Result<> RunnerState::add(AnyDefinition definition) {
  if (Result<> valid = definition.plan.validate(); !valid) return valid;
  for (const StepPlan& step : definition.plan.steps) {
    const std::string name = fmt::format("saga {}/{}", definition.plan.name, step.name);
    if (step.run != Mode::kNone) skerry::internal::offer_work("step", name);
    if (step.compensate != Mode::kNone) skerry::internal::offer_work("step", name + " compensate");
  }
  std::pair<std::string, int> key(definition.plan.name, definition.plan.version);
  const auto [place, added] = definitions_.try_emplace(std::move(key), std::move(definition));
  if (added) return {};
  return fail(
      Error::already_exists("saga \"{}\" version {} is already registered", place->first.first, place->first.second));
}

const AnyDefinition* RunnerState::find(const std::string& name, int version) const {
  const auto found = definitions_.find({name, version});
  return found == definitions_.end() ? nullptr : &found->second;
}

const AnyDefinition* RunnerState::find_latest(const std::string& name) const {
  const auto after = definitions_.upper_bound({name, std::numeric_limits<int>::max()});
  if (after == definitions_.begin()) return nullptr;
  const auto last = std::prev(after);
  return last->first.first == name ? &last->second : nullptr;
}

std::vector<const Plan*> RunnerState::plans() const {
  std::vector<const Plan*> plans;
  for (const auto& [key, definition] : definitions_) plans.push_back(&definition.plan);
  return plans;
}

}  // namespace skerry::saga::internal
