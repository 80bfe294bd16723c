// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/runner/state.h"

#include <unistd.h>

#include "skerry/base/ids.h"
#include "skerry/base/internal/simulated_work.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::saga::internal {

RunnerState::RunnerState(sql::Database& database, RunnerOptions options)
    // Includes the PID, since a forked process continues its parent's random sequence.
    : database_(database), options_(std::move(options)), owner_(fmt::format("{}-{}", ::getpid(), random_id())) {}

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
