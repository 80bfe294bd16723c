// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/otlp_metrics.h"

#include <fmt/format.h>
#include <google/protobuf/text_format.h>
#include <opentelemetry/proto/collector/metrics/v1/metrics_service.pb.h>

#include "platform/collector/metrics/otlp_names.h"
#include "platform/collector/testing/series_store_fixture.h"

namespace skerry::platform::collector {
namespace {

using Values = std::map<std::string, double>;

class OtlpMetricsTest : public fixtures::SeriesStoreFixture {
 protected:
  /// Takes protobuf's text format, in which NOW stands for the times of a point.
  Result<OtlpMetricsOutcome> send(const std::string& metrics, const std::string& resource = "") {
    std::string text = "resource_metrics { resource {" + resource + "} scope_metrics {" + metrics + "} }";
    const std::string times = " start_time_unix_nano: " + std::to_string(sample_time_now() - 1000) +
                              "000000 time_unix_nano: " + std::to_string(sample_time_now()) + "000000 ";
    for (std::size_t at = 0; (at = text.find("NOW")) != std::string::npos;) text.replace(at, 3, times);
    opentelemetry::proto::collector::metrics::v1::ExportMetricsServiceRequest request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request));
    return store_otlp_metrics(*store_, deltas_, request);
  }
  /// One point of the counter `a`, which ends now.
  static std::string counter(int temporality, Timestamp start, int value, const std::string& scope = "") {
    return fmt::format(
        "scope {{ name: '{}' }} metrics {{ name: 'a' sum {{ is_monotonic: true aggregation_temporality: {} "
        "data_points {{ start_time_unix_nano: {} time_unix_nano: {} as_int: {} }} }} }}",
        scope, temporality, start * 1'000'000, sample_time_now() * 1'000'000, value);
  }
  static std::string pod(const std::string& name) {
    return "attributes { key: 'service.name' value { string_value: 'cart' } } "
           "attributes { key: 'k8s.pod.name' value { string_value: '" +
           name + "' } }";
  }
  std::vector<double> values_of(const std::string& series, Timestamp since = 0) const {
    const std::vector<Sample> samples = select({}, {since, sample_time_now() + 1000})[series];
    std::vector<double> values;
    for (const Sample& sample : samples) values.push_back(sample.value);
    return values;
  }

  static constexpr int kDelta = 1;
  static constexpr int kCumulative = 2;
  DeltaTotals deltas_{{.max_series = 3}};
};

TEST(OtlpNames, follow_the_rules_of_prometheus) {
  using enum OtlpNameSuffix;
  EXPECT_EQ(prometheus_metric_name("http.server.duration", "ms", kNone), "http_server_duration_milliseconds");
  EXPECT_EQ(prometheus_metric_name("system.io", "By", kCounter), "system_io_bytes_total");
  EXPECT_EQ(prometheus_metric_name("cpu_seconds_total", "s", kCounter), "cpu_seconds_total");
  EXPECT_EQ(prometheus_metric_name("orders.total.placed", "{order}", kCounter), "orders_placed_total");
  EXPECT_EQ(prometheus_metric_name("cpu.utilization", "1", kGauge), "cpu_utilization_ratio");
  EXPECT_EQ(prometheus_metric_name("3d..speed", "m/s", kGauge), "_3d_speed_meters_per_second");
  EXPECT_EQ(prometheus_metric_name("rate", "{call}/m", kGauge), "rate_per_minute");
  EXPECT_EQ(prometheus_metric_name("...", "s", kGauge), "");
}

TEST_F(OtlpMetricsTest, resources_become_job_instance_and_target_info) {
  const auto outcome = send(R"(metrics { name: "queue.depth" description: "Depth" gauge { data_points { NOW as_int: 4
      attributes { key: "a_b" value { int_value: 2 } } attributes { key: "a.b" value { bool_value: true } }
      attributes { key: "1st" value { array_value { values { string_value: "x" }
                                                    values { double_value: 1.5 } } } } } } })",
                            R"(attributes { key: "service.name" value { string_value: "cart" } }
      attributes { key: "service.namespace" value { string_value: "shop" } }
      attributes { key: "service.instance.id" value { string_value: "c1" } }
      attributes { key: "host.name" value { string_value: "h" } })");
  EXPECT_EQ(outcome->accepted, 1U);
  EXPECT_EQ(newest("queue_depth"),
            (Values{{R"({a_b="true;2", instance="c1", job="shop/cart", key_1st="[\"x\",1.5]"})", 4}}));
  EXPECT_EQ(newest("target_info"), (Values{{R"({host_name="h", instance="c1", job="shop/cart"})", 1}}));
  EXPECT_EQ(store_->metadata().at(0).help, "Depth");
}

TEST_F(OtlpMetricsTest, histograms_and_summaries_become_classic_series) {
  ASSERT_TRUE(send(R"(
    metrics { name: "h" histogram { data_points { NOW count: 6 sum: 9
      bucket_counts: [1, 2, 3] explicit_bounds: [0.0001, 2]
      exemplars { as_double: 1.5 trace_id: "0123456789abcdef" span_id: "01234567" } } } }
    metrics { name: "s" summary { data_points { NOW count: 2 sum: 3 quantile_values { quantile: 0.5 value: 7 } } } }
    metrics { name: "gone" gauge { data_points { NOW flags: 1 } } })"));
  EXPECT_EQ(newest("h_bucket"), (Values{{R"({le="0.0001"})", 1}, {R"({le="2"})", 3}, {R"({le="+Inf"})", 6}}));
  EXPECT_EQ(newest("h_sum").at("{}"), 9);
  EXPECT_EQ(newest("s"), (Values{{R"({quantile="0.5"})", 7}}));
  EXPECT_EQ(newest("s_count").at("{}"), 2);
  EXPECT_TRUE(is_stale_marker(newest("gone").at("{}")));
  const SeriesExemplars found = store_->exemplars({}, {0, INT64_MAX}).at(0);
  EXPECT_EQ(found.series.get("le"), "2");
  EXPECT_EQ(found.exemplars.at(0).labels.get("span_id"), "3031323334353637");
}

TEST_F(OtlpMetricsTest, exponential_histograms_get_the_same_bounds_at_every_scale) {
  // At scale 2, the buckets end at 2^(-1/4), 1, 2^(1/4), 2^(2/4) and 2^(3/4).
  ASSERT_TRUE(send(R"(
    metrics { name: "fine" unit: "s" exponential_histogram { data_points { NOW count: 33 scale: 2 zero_count: 1
      negative { bucket_counts: 1 } positive { offset: -2 bucket_counts: [1, 2, 4, 8, 16] } } } }
    metrics { name: "coarse" unit: "s" exponential_histogram { data_points { NOW count: 3 scale: -2
      positive { offset: 0 bucket_counts: [1, 2] } } } })"));
  const Values fine = newest("fine_seconds_bucket");
  EXPECT_EQ(fine.at(R"({le="0"})"), 2);
  EXPECT_EQ(fine.at(R"({le="0.7071067811865476"})"), 2);
  EXPECT_EQ(fine.at(R"({le="1"})"), 5);
  EXPECT_EQ(fine.at(R"({le="1.4142135623730951"})"), 17);
  EXPECT_EQ(fine.at(R"({le="2"})"), 33);
  const Values coarse = newest("coarse_seconds_bucket");
  EXPECT_EQ(coarse.size(), fine.size());
  EXPECT_EQ(coarse.at(R"({le="8"})"), 0);
  EXPECT_EQ(coarse.at(R"({le="128"})"), 1);
  EXPECT_EQ(coarse.at(R"({le="+Inf"})"), 3);
}

TEST_F(OtlpMetricsTest, deltas_add_up_once_even_if_they_are_retried) {
  const auto delta = [](const std::string& name) {
    return "metrics { name: '" + name +
           "' sum { is_monotonic: true aggregation_temporality: 1 data_points { NOW as_int: 5 } } }";
  };
  ASSERT_TRUE(send(delta("a")));
  ASSERT_EQ(send(delta("a"))->rejected, 0U);
  pass(std::chrono::seconds(1));
  disk_->set_capacity(disk_->used_bytes());
  EXPECT_EQ(send(delta("a")).error().code(), Code::kUnavailable);
  disk_->set_capacity(1 << 20);
  ASSERT_TRUE(send(delta("a")));
  EXPECT_TRUE(
      std::ranges::equal(select().at(R"({__name__="a_total"})"), std::vector{0.0, 5.0, 10.0}, {}, &Sample::value));

  EXPECT_EQ(send(delta("b") + delta("c") + delta("d"))->rejected, 1U);
  EXPECT_EQ(dropped(SampleDrop::kSeriesLimit), 1U);
  pass(std::chrono::hours(2));
  deltas_.expire();
  EXPECT_EQ(send(delta("d"))->rejected, 0U);
}

TEST_F(OtlpMetricsTest, a_retry_of_several_deltas_stores_no_wrong_total) {
  std::string batch = "metrics { name: 'a' sum { is_monotonic: true aggregation_temporality: 1 ";
  for (Timestamp end = sample_time_now() - 2000; end <= sample_time_now(); end += 1000) {
    batch += "data_points { as_int: 5 start_time_unix_nano: " + std::to_string(end - 1000) +
             "000000 time_unix_nano: " + std::to_string(end) + "000000 } ";
  }
  batch += "} }";
  disk_->set_capacity(1);
  ASSERT_FALSE(send(batch));
  disk_->set_capacity(1 << 20);
  ASSERT_TRUE(send(batch));
  EXPECT_TRUE(
      std::ranges::equal(select().at(R"({__name__="a_total"})"), std::vector{0.0, 5.0, 15.0}, {}, &Sample::value));
}

TEST_F(OtlpMetricsTest, a_bad_point_is_rejected_alone) {
  const auto outcome = send(R"(
    metrics { name: "good" gauge { data_points { NOW as_double: 1 } } }
    metrics { name: "" gauge { data_points { NOW as_double: 1 } } }
    metrics { name: "h" histogram { data_points { NOW bucket_counts: [1] explicit_bounds: [1, 2] }
                                    data_points { NOW bucket_counts: [1, 1, 1] explicit_bounds: [2, 1] }
                                    data_points { time_unix_nano: 5 count: 1 sum: 1 } } })");
  EXPECT_EQ(outcome->accepted, 1U);
  EXPECT_EQ(outcome->rejected, 4U);
  EXPECT_EQ(dropped(SampleDrop::kInvalidPoint), 3U);
  EXPECT_EQ(select().size(), 1U);
}

TEST_F(OtlpMetricsTest, a_delta_after_a_silence_comes_with_the_total_before_it) {
  const std::string series = R"({__name__="a_total"})";
  ASSERT_TRUE(send(counter(kDelta, sample_time_now() - 60'000, 5)));
  double total = 5;
  // SDKs begin such a delta at their last collection, at the end of the previous delta, or not at all.
  for (const Timestamp length : {Timestamp{60'000}, Timestamp{600'000}, Timestamp{0}}) {
    pass(std::chrono::minutes(10));
    ASSERT_EQ(send(counter(kDelta, length > 0 ? sample_time_now() - length : 0, 5))->rejected, 0U);
    EXPECT_EQ(values_of(series, sample_time_now() - 120'000), (std::vector{total, total + 5})) << length;
    total += 5;
  }
  pass(std::chrono::minutes(1));
  ASSERT_TRUE(send(counter(kDelta, sample_time_now() - 60'000, 5)));
  EXPECT_EQ(values_of(series, sample_time_now() - 60'000), (std::vector{20.0, 25.0})) << "no gap, so nothing between";
}

TEST_F(OtlpMetricsTest, the_deltas_of_several_scopes_add_up_for_each_sender) {
  for (int round = 1; round <= 2; ++round, pass(std::chrono::seconds(1))) {
    for (int attempt = 0; attempt < 2; ++attempt) {
      ASSERT_EQ(send(counter(kDelta, sample_time_now() - 1000, 1, "one"), pod("a"))->rejected, 0U);
      ASSERT_EQ(send(counter(kDelta, sample_time_now() - 1000, 10, "two"), pod("a"))->rejected, 0U);
      ASSERT_EQ(send(counter(kDelta, sample_time_now() - 1000, 100, "one"), pod("b"))->rejected, 0U);
      EXPECT_EQ(newest("a_total"), (Values{{R"({instance="a", job="cart"})", 11 * round},
                                           {R"({instance="b", job="cart"})", 100 * round}}));
    }
  }
}

TEST_F(OtlpMetricsTest, the_deltas_of_workers_with_the_same_resource_add_up_in_any_order) {
  std::vector<std::string> exports;
  for (int round = 1; round <= 3; ++round, pass(std::chrono::seconds(1))) {
    const std::string slow = counter(kDelta, sample_time_now() - 1000, 1);
    pass(std::chrono::milliseconds(5));
    for (const std::string& one :
         {counter(kDelta, sample_time_now() - 1000, 10), counter(kDelta, sample_time_now() - 999, 100), slow}) {
      ASSERT_EQ(send(exports.emplace_back(one), pod("a"))->rejected, 0U);
    }
    for (const std::string& retry : exports) ASSERT_TRUE(send(retry, pod("a")));
    EXPECT_EQ(newest("a_total"), (Values{{R"({instance="a", job="cart"})", 111 * round}}));
  }
}

TEST_F(OtlpMetricsTest, the_deltas_of_scopes_that_differ_only_in_attributes_add_up) {
  for (const std::string key : {"one", "two"}) {
    ASSERT_TRUE(send("scope { attributes { key: '" + key + R"(' value { int_value: 1 } } }
      metrics { name: "a" sum { is_monotonic: true aggregation_temporality: 1 data_points { NOW as_int: 5 } } })"));
  }
  EXPECT_EQ(newest("a_total").at("{}"), 10);
}

TEST_F(OtlpMetricsTest, deltas_count_again_after_the_clock_was_ahead) {
  clock_.system += std::chrono::days(3);
  ASSERT_TRUE(send(counter(kDelta, sample_time_now() - 1000, 5)));
  clock_.system -= std::chrono::days(3);
  EXPECT_EQ(send(counter(kDelta, sample_time_now() - 1000, 5))->rejected, 0U);
  EXPECT_EQ(values_of(R"({__name__="a_total"})"), (std::vector{5.0, 10.0}));
}

TEST_F(OtlpMetricsTest, each_sender_without_an_instance_id_gets_series_of_its_own) {
  const Timestamp start = sample_time_now() - 5000;
  for (int round = 0; round < 2; ++round, pass(std::chrono::seconds(1))) {
    ASSERT_EQ(send(counter(kCumulative, start, 1000 + round), pod("a"))->rejected, 0U);
    ASSERT_EQ(send(counter(kCumulative, start, 10 + round), pod("b"))->rejected, 0U);
  }
  EXPECT_EQ(values_of(R"({__name__="a_total", instance="a", job="cart"})"), (std::vector{0.0, 1000.0, 1001.0}));
  EXPECT_EQ(values_of(R"({__name__="a_total", instance="b", job="cart"})"), (std::vector{0.0, 10.0, 11.0}));
  EXPECT_EQ(newest("a_total").size(), 2U);
}

TEST_F(OtlpMetricsTest, settings_turn_resources_and_scopes_into_labels) {
  settings_.otlp = {.promote_resource_attributes = {"k8s.pod.name"}, .promote_scope_name = true};
  reopen();
  ASSERT_TRUE(
      send(counter(kCumulative, 0, 4, "lib"), pod("a") + "attributes { key: 'process.pid' value { int_value: 7 } }"));
  EXPECT_EQ(newest("a_total"),
            (Values{{R"({instance="a:7", job="cart", k8s_pod_name="a", otel_scope_name="lib"})", 4}}));
  EXPECT_EQ(newest("target_info"), (Values{{R"({instance="a:7", job="cart", k8s_pod_name="a", process_pid="7"})", 1}}));
}

TEST_F(OtlpMetricsTest, deltas_whose_attributes_give_the_same_labels_add_up) {
  for (int attempt = 0; attempt < 2; ++attempt) {
    ASSERT_TRUE(send(R"(metrics { name: "a" sum { is_monotonic: true aggregation_temporality: 1
      data_points { NOW as_int: 1 attributes { key: "job" value { string_value: "cart" } } }
      data_points { NOW as_int: 20 }
      data_points { NOW as_int: 300 attributes { key: "empty" value { string_value: "" } } } } })",
                     pod("a")));
    EXPECT_EQ(newest("a_total"), (Values{{R"({instance="a", job="cart"})", 321}}));
  }
}

TEST_F(OtlpMetricsTest, a_negative_delta_does_not_lower_a_counter) {
  ASSERT_TRUE(send(counter(kDelta, 0, 10)));
  pass(std::chrono::seconds(1));
  EXPECT_EQ(send(counter(kDelta, 0, -3))->rejected, 1U);
  EXPECT_EQ(newest("a_total").at("{}"), 10);
}

TEST_F(OtlpMetricsTest, a_long_attribute_does_not_cost_the_target_info) {
  const std::string path = "attributes { key: 'path' value { string_value: '" + std::string(20'000, 'p') + "' } }";
  ASSERT_TRUE(send(counter(kCumulative, 0, 1), pod("a") + path));
  ASSERT_EQ(newest("target_info").size(), 1U);
  EXPECT_TRUE(newest("target_info").begin()->first.contains(R"(k8s_pod_name="a")"));
  EXPECT_EQ(dropped(SampleDrop::kInvalidLabels), 0U);
}

TEST_F(OtlpMetricsTest, a_cumulative_series_begins_with_a_zero_at_each_start) {
  const std::string series = R"({__name__="a_total"})";
  ASSERT_TRUE(send(counter(kCumulative, sample_time_now() - 3'600'000, 2)));
  EXPECT_EQ(values_of(series), (std::vector{2.0})) << "it has been counting for long";
  for (const int value : {3, 4}) {
    pass(std::chrono::seconds(10));
    const Timestamp start = sample_time_now() - 1000;
    ASSERT_EQ(send(counter(kCumulative, start, value))->rejected, 0U);
    pass(std::chrono::seconds(10));
    ASSERT_EQ(send(counter(kCumulative, start, value))->rejected, 0U);
  }
  EXPECT_EQ(values_of(series), (std::vector{2.0, 0.0, 3.0, 3.0, 0.0, 4.0, 4.0}));
  EXPECT_EQ(dropped(SampleDrop::kOutOfOrder), 0U);
  ASSERT_TRUE(send(R"(metrics { name: "g" sum { aggregation_temporality: 2 data_points { NOW as_int: 4 } } }
    metrics { name: "s" summary { data_points { NOW count: 2 quantile_values { quantile: 0.5 value: 7 } } } })"));
  EXPECT_EQ(values_of(R"({__name__="g"})"), (std::vector{4.0}));
  EXPECT_EQ(values_of(R"({__name__="s", quantile="0.5"})"), (std::vector{7.0}));
  EXPECT_EQ(values_of(R"({__name__="s_count"})"), (std::vector{0.0, 2.0}));
}

TEST_F(OtlpMetricsTest, an_attribute_named_job_is_kept) {
  ASSERT_TRUE(send(R"(metrics { name: "g" gauge {
    data_points { NOW as_int: 1 attributes { key: "job" value { string_value: "mail" } } }
    data_points { NOW as_int: 2 attributes { key: "job" value { string_value: "cart" } } } } })",
                   pod("a")));
  EXPECT_EQ(newest("g"),
            (Values{{R"({exported_job="mail", instance="a", job="cart"})", 1}, {R"({instance="a", job="cart"})", 2}}));
}

TEST_F(OtlpMetricsTest, a_very_short_delta_comes_with_the_total_before_it_too) {
  ASSERT_TRUE(send(counter(kDelta, sample_time_now(), 5)));
  EXPECT_EQ(values_of(R"({__name__="a_total"})"), (std::vector{0.0, 5.0}));
}

std::string exponential_point(int temporality, const std::string& fields) {
  return fmt::format(
      "metrics {{ name: 'e' exponential_histogram {{ aggregation_temporality: {} data_points {{ NOW {} }} }} }}",
      temporality, fields);
}

TEST_F(OtlpMetricsTest, an_exponential_histogram_is_native_only_by_the_setting) {
  const std::string fields =
      "scale: 9 count: 7 sum: 2 zero_count: 1 zero_threshold: 0.5 positive { offset: -1 "
      "bucket_counts: [1, 0, 2] } negative { offset: 4 bucket_counts: 3 } exemplars { as_double: 1 trace_id: 'a' }";
  send(exponential_point(kCumulative, fields)).value();
  EXPECT_TRUE(histograms("e").empty());
  for (const HistogramForm form : {HistogramForm::kBoth, HistogramForm::kNative}) {
    settings_.otlp.exponential_histograms = form;
    reopen();
    pass(std::chrono::seconds(1));
    EXPECT_EQ(send(exponential_point(kCumulative, fields))->accepted, 1U);
    EXPECT_TRUE(has_same_values(histograms("e").at(sample_time_now()), {.schema = 8,
                                                                        .count = 7,
                                                                        .sum = 2,
                                                                        .zero_threshold = 0.5,
                                                                        .zero_count = 1,
                                                                        .positive = {{0, 1}, {1, 2}},
                                                                        .negative = {{3, 3}}}));
    EXPECT_EQ(values_of(R"({__name__="e_count"})"), (std::vector{0.0, 7.0, 7.0}));
  }
  EXPECT_EQ(store_->exemplars(std::vector{Matcher::equal("__name__", "e")}, {0, INT64_MAX}).size(), 1U);
  pass(std::chrono::seconds(1));
  EXPECT_TRUE(send(exponential_point(kCumulative, "scale: -5"))->message.contains("scale is below -4"));
  send(exponential_point(kCumulative, "flags: 1")).value();
  EXPECT_TRUE(is_stale_marker(newest("e").at("{}")));
}

TEST_F(OtlpMetricsTest, exponential_deltas_add_up_over_scales_from_zero_and_a_retry_counts_once) {
  settings_.otlp.exponential_histograms = HistogramForm::kNative;
  reopen();
  for (const char* fields : {"scale: 20 count: 1 positive { offset: 5 bucket_counts: 1 }", "scale: -2",
                             "scale: 1 count: 5 positive { bucket_counts: [2, 3] }"}) {
    pass(std::chrono::seconds(1));
    for (int attempt = 0; attempt < 2; ++attempt) EXPECT_EQ(send(exponential_point(kDelta, fields))->accepted, 1U);
  }
  const std::map<Timestamp, NativeHistogram> stored = histograms("e");
  ASSERT_EQ(stored.size(), 4U);
  EXPECT_EQ(stored.begin()->second.count, 0);
  EXPECT_TRUE(has_same_values(stored.rbegin()->second, {.schema = 1, .count = 6, .positive = {{1, 3}, {2, 3}}}));
}

}  // namespace
}  // namespace skerry::platform::collector
