// SPDX-License-Identifier: Apache-2.0
//
// The tests in tests/conformance/promql compare every function with Prometheus 2. These tests cover what differs in
// Prometheus 3, and the limits.
#include "platform/collector/metrics/promql/engine.h"

#include <gtest/gtest.h>

#include <cmath>
#include <string>

#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/metrics/promql/memory_storage.h"

namespace skerry::platform::collector::promql {
namespace {

using std::chrono::minutes;

class Engine : public ::testing::Test {
 protected:
  // Adds one sample a minute, starting at `first_minute`.
  void load(std::string_view series, std::initializer_list<double> values, Timestamp first_minute = 0) {
    Labels labels;
    const std::vector<Matcher> matchers = parse_selector(series).value();
    for (const Matcher& matcher : matchers) labels.set(matcher.name(), matcher.value());
    for (const double value : values) storage_.add(labels, {first_minute++ * 60'000, value});
  }

  static std::string text_of(const Result<QueryResult>& result) {
    if (!result) return std::string(code_name(result.error().code()));
    std::string text;
    for (const Series& series : result->series) {
      text += (text.empty() ? "" : "; ") + series_text(series.labels);
      for (const Sample& sample : series.samples) text += " " + format_float(sample.value);
    }
    return text;
  }

  std::string at(Timestamp minute, std::string_view text) {
    return text_of(instant_query(storage_, Expression::parse(text).value(), minute * 60'000, options_));
  }

  std::string until(Timestamp minute, std::string_view text) {
    return text_of(range_query(storage_, Expression::parse(text).value(), {0, minute * 60'000}, minutes(1), options_));
  }

  MemoryStorage storage_;
  QueryOptions options_;
};

TEST_F(Engine, ranges_and_the_lookback_are_open_on_the_left) {
  load("x", {1, 2, 3});
  EXPECT_EQ(at(2, "x[2m]"), "x 2 3");
  EXPECT_EQ(at(2, "x[1m:1m]"), "x 3");
  EXPECT_EQ(at(-1, "vector(time())[2m:1m]"), "{} -120 -60");
  EXPECT_EQ(at(6, "x"), "x 3");
  EXPECT_EQ(at(7, "x"), "");
}

TEST_F(Engine, a_stale_marker_ends_a_series_and_is_never_a_value) {
  load("x", {1, stale_marker(), 3});
  EXPECT_EQ(until(3, "x"), "x 1 3 3");
  EXPECT_EQ(at(2, "count_over_time(x[5m])"), "{} 2");
  EXPECT_EQ(at(1, "absent(x{a='b', c=~'.*'})"), R"({a="b"} 1)");
}

TEST_F(Engine, modifiers_move_the_evaluation_time) {
  load("x", {1, 2, 3, 4});
  EXPECT_EQ(until(2, "x offset -1m"), "x 2 3 4");
  EXPECT_EQ(until(2, "x @ end() offset 1m"), "x 2 2 2");
  EXPECT_EQ(until(2, "sum_over_time(x[2m] @ 180)"), "{} 7 7 7");
  EXPECT_EQ(until(1, "sum_over_time(x[2m:] offset -2m)"), "{} 5 7");
  EXPECT_EQ(at(9, "timestamp(x offset 2m)"), "{} 180");
}

TEST_F(Engine, counters_are_extrapolated_across_resets_but_not_below_zero) {
  load("reset", {10, 20, 5, 15});
  load("born", {6, 12}, 9);
  load("zero", {0, 12}, 9);
  EXPECT_EQ(at(3, "increase(reset[3m])"), "{} 22.5");
  EXPECT_EQ(at(10, "increase(born[10m])"), "{} 9");
  EXPECT_EQ(at(10, "increase(zero[10m])"), "{} 12");
  EXPECT_EQ(at(3, "rate(reset[1m])"), "");
}

TEST_F(Engine, sums_and_averages_keep_their_precision) {
  load("x", {1e100, 1, -1e100});
  load("huge", {1.5e308, 1.5e308});
  EXPECT_EQ(at(2, "sum_over_time(x[5m])"), "{} 1");
  EXPECT_EQ(at(2, "avg_over_time(huge[5m]) / 1.5e308"), "{} 1");
  EXPECT_EQ(at(2, "first_over_time(x[2m])"), "x 1");
}

TEST_F(Engine, series_that_lose_their_difference_merge_unless_they_overlap) {
  load("before{a='1'}", {1, stale_marker()});
  load("after{a='1'}", {2}, 1);
  EXPECT_EQ(until(1, "-{a='1'}"), R"({a="1"} -1 -2)");
  EXPECT_EQ(until(1, "vector(10) * on() {a='1'}"), "{} 10 20");
  load("other{a='1'}", {3}, 1);
  EXPECT_EQ(until(1, "-{a='1'}"), "FAILED_PRECONDITION");
  EXPECT_EQ(until(1, "vector(10) * on() {a='1'}"), "FAILED_PRECONDITION");
  EXPECT_EQ(until(1, "{a='1'} > on() vector(0)"), "FAILED_PRECONDITION");
  EXPECT_EQ(until(1, "{a='1'} > on() vector(9)"), "FAILED_PRECONDITION");
}

TEST_F(Engine, an_instant_query_keeps_the_order_of_sort_and_topk) {
  load("a{k='1'}", {2});
  load("b{k='2'}", {std::nan("")});
  load("c{k='3'}", {3});
  EXPECT_EQ(at(0, "sort_desc({k!=''}) * 2"), R"({k="3"} 6; {k="1"} 4; {k="2"} NaN)");
  EXPECT_EQ(at(0, "topk(2, {k!=''})"), R"(c{k="3"} 3; a{k="1"} 2)");
  EXPECT_EQ(at(0, "bottomk(1, {k!=''})"), R"(a{k="1"} 2)");
}

TEST_F(Engine, classic_histograms_give_quantiles_and_fractions) {
  load("h{le='1'}", {5});
  load("h{le='1.0'}", {5});
  load("h{le='3'}", {30});
  load("h{le='+Inf'}", {40});
  EXPECT_EQ(at(0, "histogram_quantile(0.5, h)"), "{} 2");
  EXPECT_EQ(at(0, "histogram_quantile(0.9, h)"), "{} 3");
  EXPECT_EQ(at(0, "histogram_fraction(0.5, 2, h)"), "{} 0.375");
  EXPECT_EQ(at(0, "histogram_fraction(-Inf, Inf, h)"), "{} 1");
  EXPECT_EQ(instant_query(storage_, *Expression::parse("histogram_quantile(99, sum(h))"), 0)->warnings.size(), 2U);
}

TEST_F(Engine, aggregations_stream_below_the_sample_limit) {
  for (int i = 0; i < 100; ++i) load("x{i='" + std::to_string(i) + "'}", {1, 1, 1});
  options_.max_samples = 50;
  EXPECT_EQ(until(2, "sum(x * 2)"), "{} 200 200 200");
  for (const char* text : {"x", "topk(1, x)", "x + x", "x or x", "sum by (i) (x)", "count_over_time(x[200y:1ms])"}) {
    EXPECT_EQ(until(2, text), "RESOURCE_EXHAUSTED") << text;
  }
}

TEST_F(Engine, stops_on_timeout_and_cancellation) {
  const std::atomic<bool> cancelled = true;
  options_ = {.cancelled = &cancelled};
  EXPECT_EQ(at(0, "vector(1)"), "CANCELLED");
  options_ = {.timeout = std::chrono::milliseconds(20)};
  EXPECT_EQ(at(0, "sum_over_time(sum_over_time(vector(1)[3d:1s])[3d:1s])"), "DEADLINE_EXCEEDED");
}

TEST_F(Engine, a_range_query_rejects_invalid_arguments) {
  EXPECT_EQ(until(-1, "x"), "INVALID_ARGUMENT");
  EXPECT_EQ(until(1, "x[1m]"), "INVALID_ARGUMENT");
  EXPECT_EQ(text_of(range_query(storage_, *Expression::parse("x"), {0, 1}, minutes(0))), "INVALID_ARGUMENT");
}

TEST_F(Engine, labels_and_values_count_against_the_memory_limit) {
  const std::string pad(2000, 'p');
  for (int i = 0; i < 1000; ++i) {
    load("wide{i='" + std::to_string(i) + "', pad='" + pad + "'}", {static_cast<double>(i)});
    load("x{i='" + std::to_string(i) + "'}", {1});
  }
  options_ = {.lookback_delta = minutes(500), .max_bytes = 1536 * 1024};
  EXPECT_EQ(at(0, "count(wide * 2) + count(label_replace(x, 'a', 'b', '', ''))"), "{} 2000");
  for (const char* text :
       {"count(topk(1, wide))", "count(sum by (i, pad) (wide))", "count(wide + wide)", "count(wide or x)",
        "count(x and wide)", "count(count_values without () ('v', wide))", "wide", "wide[5m]"}) {
    EXPECT_EQ(at(0, text), "RESOURCE_EXHAUSTED") << text;
  }
  EXPECT_EQ(at(0, "count(label_replace(x, 'a', '" + pad + "', '', ''))"), "RESOURCE_EXHAUSTED");
  EXPECT_EQ(at(0, "count_over_time(vector(1)[1d:1s])"), "RESOURCE_EXHAUSTED");
  EXPECT_EQ(until(100, "x"), "RESOURCE_EXHAUSTED");
}

TEST_F(Engine, a_repeated_aggregation_gives_each_use_its_own_values) {
  load("x{k='a'}", {1, 2, 3});
  load("x{k='b'}", {10, 20, 30});
  EXPECT_EQ(until(2, "-sum(x) + sum(x) * 3 + sum(x)"), "{} 33 66 99");
  EXPECT_EQ(at(2, "sum(x) by (k) - on () group_left sum(x)"), R"({k="a"} -30; {k="b"} -3)");
  EXPECT_EQ(until(2, "sum(x) + sum_over_time(sum(x)[2m:1m]) + sum(x)"), "{} 33 77 121");
  EXPECT_EQ(at(2, "max(sum(x)) + sum(x) + max(sum(x))"), "{} 99");
  EXPECT_EQ(at(2, "topk(2, x) and topk(2, x)"), R"(x{k="b"} 30; x{k="a"} 3)");
}

TEST_F(Engine, a_repeated_aggregation_reads_its_series_once) {
  struct Counting final : SeriesStorage {
    Result<> select(std::span<const Matcher>, TimeRange, const Visitor& visit) const override {
      ++selections;
      return visit({{"le", "+Inf"}}, std::vector<Sample>{{0, 1}});
    }
    void select_labels(std::span<const Matcher>, TimeRange, const std::function<void(const Labels&)>&) const override {}
    std::vector<SeriesExemplars> exemplars(std::span<const Matcher>, TimeRange) const override { return {}; }
    std::vector<MetricMetadata> metadata() const override { return {}; }
    Result<std::size_t> append(const std::string&, std::span<const LabelledSample>) override { return 0; }
    mutable int selections = 0;
  } storage;
  const char* text = "histogram_quantile(0.5, sum by (le) (x)) or histogram_quantile(0.9, sum by (le) (x)) or sum(x)";
  ASSERT_TRUE(instant_query(storage, *Expression::parse(text), 0));
  EXPECT_EQ(storage.selections, 2);
}

}  // namespace
}  // namespace skerry::platform::collector::promql
