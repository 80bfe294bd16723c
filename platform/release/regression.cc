// SPDX-License-Identifier: Apache-2.0
#include "platform/release/regression.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <vector>

namespace skerry::platform::release {
namespace {

// Evidence is measured as the logarithm of a likelihood ratio. One comparison passes kProof by chance about once in
// 200,000 looks. A hint decides nothing by itself.
constexpr double kProof = 12.2;
constexpr double kHint = 2;
// Passed by chance in fewer than one of 400 looks.
constexpr double kSuspicion = 4;
constexpr double kEnoughForBaseline = 100;
// The first requests of a process open its connections and fill its caches.
constexpr double kMinTimed = 10;
// Callers make mistakes at changing rates, so only a large rise counts between different times.
constexpr double kMinRefusalMarginOverTime = 0.1;
// Failures are often quick, and a repair must not look slow beside them.
constexpr double kMaxErrorsForTiming = 0.25;
constexpr int kBisections = 30;
// Stands for the sum of all requests, which shows what is spread thinly over many routes.
constexpr std::string_view kAllRequests = "all requests";
constexpr std::string_view kBesideOld = "with the old version";
constexpr std::string_view kBeforeRelease = "before the release";

enum class Symptom : std::uint8_t { kErrors, kRefusals, kMedian, kTail };

struct Share {
  double hits = 0;
  double count = 0;

  double rate() const { return count > 0 ? std::clamp(hits / count, 0.0, 1.0) : 0; }
};

// How much better its own rate explains a share than `rate` does.
double surprise(Share seen, double rate) {
  const auto part = [](double own, double other) { return own > 0 ? own * std::log(own / other) : 0; };
  return seen.count * (part(seen.rate(), rate) + part(1 - seen.rate(), 1 - rate));
}

// The evidence that a rate has risen by more than `margin`: the surprise that is left at the most favourable pair of
// rates within the margin. Both shares are samples, so a thin baseline proves little.
double evidence_of_rise(Share before, Share after, double margin) {
  if (before.count <= 0 || after.rate() <= before.rate() + margin) return 0;
  const auto slope = [](Share seen, double rate) { return seen.count * (rate - seen.rate()) / (rate * (1 - rate)); };
  double low = before.rate();
  double high = after.rate() - margin;
  for (int i = 0; i < kBisections; ++i) {
    const double middle = (low + high) / 2;
    (slope(before, middle) + slope(after, middle + margin) < 0 ? low : high) = middle;
  }
  return surprise(before, (low + high) / 2) + surprise(after, (low + high) / 2 + margin);
}

struct Comparison {
  double evidence = 0;
  /// "failed"
  std::string verb = {};
  Share before = {};
  Share after = {};

  std::string text(std::string_view name, std::string_view baseline) const {
    return fmt::format("{} {} {:.0f} of {:.0f} times, against {:.0f} of {:.0f} {}", name, verb, after.hits, after.count,
                       before.hits, before.count, baseline);
  }
};

Share slower_than(const Outcomes& outcomes, double seconds) {
  const auto bucket = outcomes.at_most.lower_bound(seconds);
  return {bucket == outcomes.at_most.end() ? 0 : outcomes.timed() - bucket->second, outcomes.timed()};
}

Comparison compare_times(double quantile, const Outcomes& before, const Outcomes& after, const Tolerances& tolerances) {
  if (before.errors > kMaxErrorsForTiming * before.count) return {};
  const double limit = std::max(tolerances.max_slowdown * before.quantile(quantile),
                                std::chrono::duration<double>(tolerances.fast_enough).count());
  const Share was = slower_than(before, limit);
  const Share is = slower_than(after, limit);
  if (is.rate() <= 1 - quantile) return {};
  return {std::min(surprise(is, 1 - quantile), evidence_of_rise(was, is, 0)),
          fmt::format("took more than {:.0f} ms", limit * 1000), was, is};
}

double refusal_margin(const Tolerances& tolerances, bool is_same_time) {
  const double margin =
      tolerances.max_refusal_increase.value_or(std::max(kDefaultRefusalIncrease, tolerances.max_error_increase)) / 100;
  return is_same_time ? margin : std::max(margin, kMinRefusalMarginOverTime);
}

Comparison compare_outcomes(Symptom symptom, const Outcomes& before, const Outcomes& after,
                            const Tolerances& tolerances, bool is_same_time = false) {
  if (symptom == Symptom::kMedian) return compare_times(0.5, before, after, tolerances);
  if (symptom == Symptom::kTail) return compare_times(0.95, before, after, tolerances);
  if (symptom == Symptom::kErrors) {
    const Share was{before.errors, before.count};
    const Share is{after.errors, after.count};
    return {evidence_of_rise(was, is, tolerances.max_error_increase / 100), "failed", was, is};
  }
  // To refuse what used to fail is a repair.
  const Share is{after.refusals, after.count};
  return {
      evidence_of_rise({before.refusals + before.errors, before.count}, is, refusal_margin(tolerances, is_same_time)),
      "got a 4xx status",
      {before.refusals, before.count},
      is};
}

// The sum of the requests counts as much as `mixture` would give at its routes' rates, if that is more: callers who
// turn to a route that has always failed show no regression.
Outcomes pick(const Operations& operations, std::string_view name, const Operations& mixture = {}) {
  if (name != kAllRequests) return outcomes_of(operations, name);
  Outcomes sum = routed_requests(operations);
  Outcomes expected;
  for (const auto& [route, seen] : mixture) {
    if (!seen.is_request || route == kUnrouted) continue;
    const Outcomes& own = outcomes_of(operations, route);
    const Outcomes& usual = own.count > 0 ? own : sum;
    expected.count += seen.count;
    expected.errors += seen.count * Share{usual.errors, usual.count}.rate();
    expected.refusals += seen.count * Share{usual.refusals, usual.count}.rate();
  }
  sum.errors = std::max(sum.errors, sum.count * Share{expected.errors, expected.count}.rate());
  sum.refusals = std::max(sum.refusals, sum.count * Share{expected.refusals, expected.count}.rate());
  return sum;
}

struct Question {
  std::string_view name;
  Symptom symptom;
  Outcomes seen;
};

// Only about the symptoms that have occurred.
std::vector<Question> questions_about(const Operations& operations, const Tolerances& tolerances) {
  std::vector<Question> questions;
  const double fast_enough = std::chrono::duration<double>(tolerances.fast_enough).count();
  const auto ask = [&](std::string_view name, const Outcomes& seen) {
    if (seen.errors > 0) questions.push_back({name, Symptom::kErrors, seen});
    if (seen.refusals > 0 && name != kUnrouted) questions.push_back({name, Symptom::kRefusals, seen});
    if (seen.timed() < kMinTimed || slower_than(seen, fast_enough).hits <= 0) return;
    questions.push_back({name, Symptom::kMedian, seen});
    questions.push_back({name, Symptom::kTail, seen});
  };
  for (const auto& [name, seen] : operations) ask(name, seen);
  ask(kAllRequests, routed_requests(operations));
  return questions;
}

// Bonferroni's correction.
double proof_for(const Operations& operations, double bar) {
  const auto active = std::ranges::count_if(operations, [](const auto& one) { return one.second.count > 0; });
  return bar + std::log(std::max(static_cast<double>(active), 1.0));
}

// The last seconds are the baseline if they say enough, or if the trouble had already begun in them.
Comparison compare_with_earlier(const Question& asked, const Operations& mixture, const Evidence& evidence,
                                const Tolerances& tolerances) {
  const Outcomes recent = pick(evidence.recent, asked.name, mixture);
  const Outcomes earlier = pick(evidence.earlier, asked.name, mixture);
  const bool is_recent = recent.count >= kEnoughForBaseline ||
                         compare_outcomes(asked.symptom, earlier, recent, tolerances).evidence > kHint;
  return compare_outcomes(asked.symptom, is_recent ? recent : earlier, asked.seen, tolerances);
}

// When both versions suffer, a busy machine or careless callers explain all but failures, and what follows migrations.
bool counts_when_shared(Symptom symptom, const Evidence& evidence) {
  return symptom == Symptom::kErrors || (evidence.has_migrated && symptom != Symptom::kTail);
}

// A route that falls silent may have been renamed, and requests without a route may be a scanner's. Together they
// show a lost route.
std::optional<std::string> find_lost_route(const Operations& before, const Operations& after, std::string_view baseline,
                                           std::optional<double> margin_at_same_time, double bar) {
  std::string_view missing;
  double usual = 0;
  for (const auto& [name, seen] : before) {
    if (!seen.is_request || name == kUnrouted || seen.count <= usual || outcomes_of(after, name).count > 0) continue;
    missing = name;
    usual = seen.count;
  }
  const Share was{outcomes_of(before, kUnrouted).refusals, all_requests(before).count};
  const Share is{outcomes_of(after, kUnrouted).refusals, all_requests(after).count};
  const double routed_before = was.count - was.hits;
  const double routed_after = is.count - is.hits;
  const double proof = proof_for(before, bar);
  const bool is_lost =
      evidence_of_rise({routed_before - usual, routed_before}, {routed_after, routed_after}, 0) > proof &&
      evidence_of_rise(was, is, usual / was.count / 4) > kHint;
  if (!is_lost && (!margin_at_same_time || evidence_of_rise(was, is, *margin_at_same_time) <= proof))
    return std::nullopt;
  return fmt::format("{:.0f} of {:.0f} requests got a 4xx status and reached no route, against {:.0f} of {:.0f} {}{}",
                     is.hits, is.count, was.hits, was.count, baseline,
                     missing.empty() ? "" : fmt::format("; {} has vanished", missing));
}

std::optional<Regression> find_in_step(const Evidence& evidence, const Tolerances& tolerances, double bar) {
  const bool is_same_time = evidence.old_in_step.has_value();
  const Operations& before = is_same_time ? *evidence.old_in_step : evidence.old_version;
  const Operations& after = evidence.new_in_step;
  const double proof = proof_for(after, bar);
  for (const Question& asked : questions_about(after, tolerances)) {
    const Comparison found =
        compare_outcomes(asked.symptom, pick(before, asked.name, after), asked.seen, tolerances, is_same_time);
    if (found.evidence > proof) return Regression{found.text(asked.name, kBesideOld)};
  }
  const auto margin = is_same_time ? std::optional(refusal_margin(tolerances, true)) : std::nullopt;
  if (auto lost = find_lost_route(before, after, kBesideOld, margin, bar)) return Regression{*std::move(lost)};
  return std::nullopt;
}

std::optional<Regression> find_beyond(double bar, const Evidence& evidence, const Tolerances& tolerances) {
  const Operations& after = evidence.new_version;
  const double proof = proof_for(after, bar);
  for (const Question& asked : questions_about(after, tolerances)) {
    const Comparison found = compare_with_earlier(asked, after, evidence, tolerances);
    if (found.evidence <= proof) continue;
    const Comparison of_old = compare_with_earlier({asked.name, asked.symptom, pick(evidence.old_version, asked.name)},
                                                   evidence.old_version, evidence, tolerances);
    const std::string text = found.text(asked.name, kBeforeRelease);
    if (of_old.evidence > kHint && !counts_when_shared(asked.symptom, evidence)) continue;
    if (of_old.evidence <= kProof / 2) return Regression{text};
    return Regression{fmt::format("{}, and {:.0f} of {:.0f} times with the old version since", text, of_old.after.hits,
                                  of_old.after.count),
                      true};
  }
  if (auto found = find_in_step(evidence, tolerances, bar)) return found;
  const bool is_recent = all_requests(evidence.recent).count >= kEnoughForBaseline;
  if (auto lost =
          find_lost_route(is_recent ? evidence.recent : evidence.earlier, after, kBeforeRelease, std::nullopt, bar))
    return Regression{*std::move(lost)};
  return std::nullopt;
}

}  // namespace

std::optional<Regression> find_regression(const Evidence& evidence, const Tolerances& tolerances) {
  return find_beyond(kProof, evidence, tolerances);
}

std::optional<std::string> find_suspicion(const Evidence& evidence, const Tolerances& tolerances) {
  return find_beyond(kSuspicion, evidence, tolerances).transform([](const Regression& found) { return found.text; });
}

std::optional<std::string> find_damage(const Evidence& evidence, const Tolerances& tolerances) {
  const double proof = proof_for(evidence.old_version, kProof);
  for (const Question& asked : questions_about(evidence.old_version, tolerances)) {
    if (!counts_when_shared(asked.symptom, evidence)) continue;
    const Comparison found = compare_with_earlier(asked, evidence.old_version, evidence, tolerances);
    if (found.evidence > proof) return found.text(asked.name, kBeforeRelease);
  }
  return std::nullopt;
}

}  // namespace skerry::platform::release
