// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/release_comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "platform/collector/testing/traces.h"

namespace skerry::platform::collector {
namespace {

class ReleaseComparisonTest : public ::testing::Test {
 protected:
  OperationSpans spans(int count, double median_ms, std::uint64_t errors = 0, double spread = 0.3) {
    OperationSpans made{.errors = errors, .durations_ms = {}, .self_times_ms = {}};
    std::lognormal_distribution<double> factor(0, spread);
    for (int i = 0; i < count; ++i) made.durations_ms.push_back(median_ms * factor(random_));
    std::ranges::sort(made.durations_ms);
    made.self_times_ms = made.durations_ms;
    return made;
  }
  static std::string verdict(OperationSpans baseline, OperationSpans candidate) {
    const Operation operation{"GET", "server"};
    return compare_releases({{"a"}, {{operation, std::move(baseline)}}}, {{"b"}, {{operation, std::move(candidate)}}})
        .verdict;
  }

  // NOLINTNEXTLINE(bugprone-random-generator-seed): the test must be reproducible.
  std::mt19937 random_{1};
};

TEST_F(ReleaseComparisonTest, equal_releases_rarely_differ) {
  int differing = 0;
  std::binomial_distribution<std::uint64_t> errors(100, 0.05);
  for (int i = 0; i < 200; ++i) {
    differing += verdict(spans(100, 10, errors(random_)), spans(100, 10, errors(random_))) == "same" ? 0 : 1;
  }
  EXPECT_LE(differing, 2);
}

TEST_F(ReleaseComparisonTest, a_shift_must_be_significant_and_large) {
  EXPECT_EQ(verdict(spans(100, 10), spans(100, 15)), "worse");
  EXPECT_EQ(verdict(spans(100, 15), spans(100, 10)), "better");
  EXPECT_EQ(verdict(spans(5000, 10, 0, 0.001), spans(5000, 10.3, 0, 0.001)), "same") << "only 3%";
  EXPECT_EQ(verdict(spans(5000, 10, 0, 2), spans(5000, 13, 0, 2)), "same") << "small beside the variation";
  EXPECT_EQ(verdict(spans(500, 0.01), spans(500, 0.03)), "same") << "microseconds";
  EXPECT_EQ(verdict(spans(49, 10), spans(100, 100)), "not_enough_data");
}

TEST_F(ReleaseComparisonTest, errors_count_even_with_few_spans) {
  EXPECT_EQ(verdict(spans(200, 10), spans(0, 10, 5)), "worse");
  EXPECT_EQ(verdict(spans(200, 10, 1), spans(200, 10, 3)), "same");
  EXPECT_EQ(verdict(spans(200, 20), spans(200, 10, 40)), "worse") << "although it is faster";
}

TEST_F(ReleaseComparisonTest, self_time_shows_which_span_became_slower) {
  const auto release = [](const std::string& service, std::uint64_t query_ms, const std::string& extra) {
    std::vector<StoredTrace> traces;
    for (std::uint64_t i = 0; i < 60; ++i) {
      const std::uint64_t query = query_ms + i % 3;
      constexpr auto kClient = OtlpSpan::SPAN_KIND_CLIENT;
      traces.push_back(fixtures::make_trace(
          {{service, {.span = 1, .name = "POST", .duration = query + 5 + i % 2}},
           {service, {.span = 2, .parent = 1, .name = "select", .duration = query, .kind = kClient}},
           {service, {.span = 3, .parent = 1, .name = extra, .duration = 1, .kind = kClient}},
           {"other", {.span = 4, .parent = 3, .name = "ignored", .duration = 1}}}));
    }
    return spans_of_release({service}, traces);
  };
  const ReleaseComparison comparison = compare_releases(release("order", 10, "cache"), release("canary", 40, "audit"));
  std::vector<std::string> rows;
  for (const auto& row : comparison.operations)
    rows.push_back(fmt::format("{}: {}", row.operation, fmt::join(row.findings, " ")));
  EXPECT_EQ(rows, (std::vector<std::string>{"POST: slower", "select: slower more_self_time", "audit: new",
                                            "cache: vanished"}));
  EXPECT_EQ(comparison.operations[1].latency->effect, 1);
  EXPECT_EQ(comparison.operations[1].candidate.p50_ms, 41);
}

TEST_F(ReleaseComparisonTest, reads_names_with_and_without_a_version) {
  EXPECT_EQ(ReleaseName::parse("order@1.2").version, "1.2");
  EXPECT_EQ(ReleaseName::parse("order@").version, "");
  EXPECT_EQ(ReleaseName::parse("@shop/order").version, std::nullopt);
}

}  // namespace
}  // namespace skerry::platform::collector
