// SPDX-License-Identifier: Apache-2.0
#include "platform/release/regression.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace skerry::platform::release {
namespace {

constexpr double kChance = 1e-4;
constexpr double kEnoughForBaseline = 100;
// The first requests of a process open its connections and fill its caches.
constexpr double kMinTimed = 10;
// Callers make mistakes at changing rates, so only a large rise counts.
constexpr double kMaxRefusalIncrease = 0.25;
// Failures are often quick, and a repair must not look slow beside them.
constexpr double kMaxErrorsForTiming = 0.25;

// The highest rate that is still plausible after so many hits: three standard errors above Laplace's estimate.
double plausible_rate(double hits, double count) {
  const double rate = std::clamp((hits + 1) / (count + 2), 0.0, 1.0);
  return rate + 3 * std::sqrt(rate * (1 - rate) / (count + 2));
}

// Chernoff's bound on the tail of the binomial distribution.
bool exceeds(double hits, double count, double allowed) {
  if (count <= 0 || allowed >= 1 || hits <= allowed * count) return false;
  const double rate = std::min(hits / count, 1.0);
  const double of_misses = rate < 1 ? (1 - rate) * std::log((1 - rate) / (1 - allowed)) : 0;
  return count * (rate * std::log(rate / allowed) + of_misses) > -std::log(kChance);
}

std::optional<std::string> find_failures(std::string_view name, const Outcomes& before, const Outcomes& after,
                                         const Tolerances& tolerances) {
  if (!exceeds(after.errors, after.count,
               plausible_rate(before.errors, before.count) + tolerances.max_error_increase / 100))
    return std::nullopt;
  return fmt::format("{} failed {:.0f} of {:.0f} times, against {:.0f} of {:.0f} with the old version", name,
                     after.errors, after.count, before.errors, before.count);
}

double slower_than(const Outcomes& outcomes, double seconds) {
  const auto bucket = outcomes.at_most.lower_bound(seconds);
  return bucket == outcomes.at_most.end() ? 0 : outcomes.timed() - bucket->second;
}

std::optional<std::string> find_slowdown(std::string_view name, const Outcomes& before, const Outcomes& after,
                                         const Tolerances& tolerances) {
  if (after.timed() < kMinTimed || before.errors > kMaxErrorsForTiming * before.count) return std::nullopt;
  for (const double share : {0.5, 0.95}) {
    const double limit = std::max(tolerances.max_slowdown * before.quantile(share),
                                  std::chrono::duration<double>(tolerances.fast_enough).count());
    const double allowed = std::max(1 - share, plausible_rate(slower_than(before, limit), before.timed()));
    if (!exceeds(slower_than(after, limit), after.timed(), allowed)) continue;
    return fmt::format(
        "{} took more than {:.0f} ms {:.0f} of {:.0f} times, against {:.0f} of {:.0f} with the old version", name,
        limit * 1000, slower_than(after, limit), after.timed(), slower_than(before, limit), before.timed());
  }
  return std::nullopt;
}

Outcomes outcomes_of(const Operations& operations, const std::string& name) {
  const auto found = operations.find(name);
  return found == operations.end() ? Outcomes() : found->second;
}

Outcomes baseline_of(Outcomes recent, const Outcomes& earlier) {
  if (recent.count < kEnoughForBaseline) recent.add(earlier);
  return recent;
}

}  // namespace

std::optional<std::string> find_regression(const Evidence& evidence, const Tolerances& tolerances) {
  for (const auto& [name, after] : evidence.new_version) {
    const Outcomes before = baseline_of(outcomes_of(evidence.old_version, name), outcomes_of(evidence.earlier, name));
    if (auto found = find_failures(name, before, after, tolerances)) return found;
    if (auto found = find_slowdown(name, before, after, tolerances)) return found;
  }
  const Outcomes before = baseline_of(all_requests(evidence.old_version), all_requests(evidence.earlier));
  const Outcomes after = all_requests(evidence.new_version);
  if (auto found = find_failures("requests", before, after, tolerances)) return found;
  const double more_refusals = std::max(kMaxRefusalIncrease, tolerances.max_error_increase / 100);
  if (!exceeds(after.refusals, after.count, plausible_rate(before.refusals, before.count) + more_refusals))
    return std::nullopt;
  return fmt::format("{:.0f} of {:.0f} requests got a 4xx status, against {:.0f} of {:.0f} with the old version",
                     after.refusals, after.count, before.refusals, before.count);
}

}  // namespace skerry::platform::release
