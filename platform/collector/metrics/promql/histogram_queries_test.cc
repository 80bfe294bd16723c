// SPDX-License-Identifier: Apache-2.0
//
// tests/conformance/promql/replay_scripts.py has Prometheus's own cases. These cover the main paths, and the lifetime
// and memory of histograms in a query.
#include <gtest/gtest.h>

#include <bit>
#include <string>

#include "platform/collector/metrics/promql/engine.h"
#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/metrics/promql/memory_storage.h"

namespace skerry::platform::collector::promql {
namespace {

class HistogramQueries : public ::testing::Test {
 protected:
  // Each minute, pod a observes 1.5 and 3 and pod b observes 3 twice, at a higher resolution.
  HistogramQueries() {
    for (Timestamp minute = 0; minute <= 10; ++minute) {
      const auto n = static_cast<double>(minute + 10);
      add("h", "a", minute, {.count = 2 * n, .sum = 4.5 * n, .positive = {{1, n}, {2, n}}});
      add("h", "b", minute, {.schema = 1, .count = 2 * n, .sum = 6 * n, .positive = {{4, 2 * n}}});
    }
  }
  void add(const std::string& name, const std::string& pod, Timestamp minute, const NativeHistogram& histogram) {
    storage_.add({{"__name__", name}, {"pod", pod}}, {minute * 60'000, 0}, &histogram);
  }
  std::string ask(std::string_view text, Timestamp from_minute = 10) {
    const Result<QueryResult> result = range_query(storage_, Expression::parse(text).value(),
                                                   {from_minute * 60'000, 600'000}, std::chrono::minutes(1), options_);
    if (!result) return std::string(code_name(result.error().code()));
    std::string out;
    for (const Series& series : result->series) {
      out += (out.empty() ? "" : "; ") + series_text(series.labels);
      for (std::size_t i = 0; i < series.samples.size(); ++i) {
        const bool is_native = !series.histograms.empty() && series.histograms[i] != nullptr;
        out +=
            " " + (is_native ? histogram_text(*series.histograms[i]) : fmt::format("{:.6g}", series.samples[i].value));
      }
    }
    return out + (result->warnings.empty() ? "" : " warning") + (result->infos.empty() ? "" : " info");
  }

  MemoryStorage storage_;
  QueryOptions options_;
};

TEST_F(HistogramQueries, rates_add_up_over_resolutions_and_give_quantiles) {
  EXPECT_EQ(ask("sum(increase(h[4m]))"), "{} {count:16, sum:42, (1,2]:4, (2,4]:12}");
  EXPECT_EQ(ask("histogram_quantile(0.625, sum(rate(h[4m])))"), "{} 2.82843");
  EXPECT_EQ(ask("histogram_fraction(0, 2, sum(rate(h[4m])))"), "{} 0.25");
  EXPECT_EQ(ask("histogram_avg(avg(irate(h[4m])))"), "{} 2.625");
  EXPECT_EQ(ask("histogram_count(sum_over_time(sum(h)[2m:1m]))"), "{} 156");
  EXPECT_EQ(ask(R"(histogram_quantiles(sum(h), "q", 0, 1))"), R"({q="0.0"} 1; {q="1.0"} 4)");
  EXPECT_EQ(ask("histogram_count(sum(h) >/ 2)"), "{} 60");
}

TEST_F(HistogramQueries, a_reset_in_one_bucket_counts) {
  add("r", "a", 9, {.count = 2, .positive = {{1, 2}}});
  add("r", "a", 10, {.count = 3, .positive = {{2, 3}}});
  EXPECT_EQ(ask("resets(r[5m])"), R"({pod="a"} 1)");
  EXPECT_EQ(ask("irate(r[5m]) * 60"), R"({pod="a"} {count:3, sum:0, (2,4]:3})");
}

TEST_F(HistogramQueries, what_cannot_be_computed_is_dropped_with_a_remark) {
  storage_.add({{"__name__", "m"}, {"pod", "a"}}, {540'000, 7});
  add("m", "a", 10, {.schema = kCustomSchema, .count = 1, .positive = {{0, 1}}});
  EXPECT_EQ(ask("m", 9), R"(m{pod="a"} 7 {count:1, sum:0, [-Inf,+Inf]:1})");
  EXPECT_EQ(ask("rate(m[5m])"), " warning");
  EXPECT_EQ(ask("max_over_time(m[5m])"), R"({pod="a"} 7 info)");
  EXPECT_EQ(ask(R"(sum({pod="a"}))", 9), " warning");
  EXPECT_EQ(ask("h > 1"), " info");
  EXPECT_EQ(ask("topk(1, h)"), " info");
  EXPECT_EQ(ask("abs(h)"), "");
  EXPECT_EQ(ask("count(h)"), "{} 2");
}

TEST_F(HistogramQueries, operators_that_hold_series_keep_their_histograms) {
  const std::string a = "{count:38, sum:85.5, (1,2]:19, (2,4]:19} {count:40, sum:90, (1,2]:20, (2,4]:20}";
  EXPECT_EQ(ask(R"((h * 2 - h) and {pod="a"})", 9), R"({pod="a"} )" + a);
  EXPECT_EQ(ask(R"(sum(limitk(1, label_replace(h / 1, "x", "y", "", "") or h)))", 9), "{} " + a);
}

TEST_F(HistogramQueries, a_stored_nan_is_never_taken_for_a_histogram) {
  const auto nan = std::bit_cast<double>(kStaleMarkerBits + 1);
  storage_.add({{"__name__", "x"}}, {600'000, nan});
  add("s", "a", 10, {.sum = nan});
  EXPECT_EQ(ask("x"), "x nan");
  EXPECT_EQ(ask("last_over_time(x[1m])"), "x nan");
  EXPECT_EQ(ask("histogram_sum(s)"), R"({pod="a"} nan)");
}

TEST_F(HistogramQueries, histograms_stream_through_a_sum_and_count_where_they_are_held) {
  NativeHistogram wide{.count = 500};
  for (std::int32_t index = 0; index < 500; ++index) wide.positive.push_back({index, 1});
  for (int pod = 0; pod < 200; ++pod) add("wide", std::to_string(pod), 10, wide);
  options_.max_bytes = 256 * 1024;
  EXPECT_EQ(ask("histogram_count(sum(wide * 2))"), "{} 200000");
  EXPECT_EQ(ask("count(histogram_quantile(0.5, wide))"), "{} 200");
  EXPECT_EQ(ask("wide"), "RESOURCE_EXHAUSTED");
  EXPECT_EQ(ask("count(sum by (pod) (wide))"), "RESOURCE_EXHAUSTED");
}

TEST_F(HistogramQueries, series_can_be_limited_and_sorted_by_a_label) {
  for (int pod = 8; pod < 208; ++pod) storage_.add({{"__name__", "x"}, {"pod", fmt::format("p{}", pod)}}, {600'000, 1});
  EXPECT_EQ(ask("count(limitk(3, x))"), "{} 3");
  const auto sorted = instant_query(storage_, *Expression::parse(R"(sort_by_label(x, "pod"))"), 600'000);
  EXPECT_EQ(sorted->series[1].labels.get("pod"), "p9");
  EXPECT_EQ(sorted->series[2].labels.get("pod"), "p10");
}

}  // namespace
}  // namespace skerry::platform::collector::promql
