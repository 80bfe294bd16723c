// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/protobuf_exposition.h"

#include <cmath>
#include <cstdlib>

#include "platform/collector/metrics/bytes.h"
#include "platform/collector/metrics/scrape/scrape_recorder.h"
#include "platform/collector/testing/series_store_fixture.h"
#include "skerry/telemetry/internal/prometheus_protobuf.h"

namespace skerry::platform::collector {
namespace {

class ProtobufExposition : public fixtures::SeriesStoreFixture {
 protected:
  ProtobufExposition() {
    ::setenv(telemetry::internal::kNativeHistogramsVariable, "true", 1);  // NOLINT(concurrency-mt-unsafe)
    metrics_.emplace(telemetry::MetricsOptions{.process_metrics = false});
    ::unsetenv(telemetry::internal::kNativeHistogramsVariable);  // NOLINT(concurrency-mt-unsafe)
  }
  std::string page() const { return telemetry::internal::prometheus_protobuf(*metrics_).value(); }
  static std::map<Labels, double> floats_of(const std::string& body, ExpositionFormat format) {
    std::map<Labels, double> values;
    const Exposition exposition = parse_exposition(body, format, 1000).value();
    for (const ExposedSample& sample : exposition.samples) {
      EXPECT_EQ(parse_series_text(sample.series_text).value(), sample.labels);
      if (sample.histogram == nullptr) values[sample.labels] = sample.value;
    }
    return values;
  }
  static std::string nested(int field, std::string_view bytes) {
    std::string out = field == 0 ? "" : std::string(1, static_cast<char>(field << 3 | 2));
    tsdb::put_text(out, bytes);
    return out;
  }

  std::optional<telemetry::Metrics> metrics_;
};

TEST_F(ProtobufExposition, the_library_gives_the_series_of_its_text_format_with_and_without_native_histograms) {
  telemetry::Metrics plain({.process_metrics = false});
  EXPECT_FALSE(telemetry::internal::prometheus_protobuf(plain));
  for (telemetry::Metrics* metrics : {&plain, &*metrics_}) {
    metrics->counter("a_total", "A", {{"path", "\"x\\\n"}}).add(2);
    metrics->gauge("b", "B").set(-1.5);
    metrics->histogram("size_bytes", "C", {}, {0.07, 1 << 20}).observe(5);
    for (const double seconds : {-1.0, 0.0, 0.0001, 0.00011, 0.25, 0.26, 1.0, 9.99, 1e9}) {
      metrics->histogram("wait_seconds", "D").observe(seconds);
    }
  }
  EXPECT_EQ(metrics_->text(), plain.text());
  EXPECT_EQ(floats_of(page(), ExpositionFormat::kProtobufOfSkerry), floats_of(plain.text(), ExpositionFormat::kText));
  EXPECT_TRUE(floats_of(page(), ExpositionFormat::kProtobuf)
                  .contains({{"__name__", "size_bytes_bucket"}, {"le", "1.048576e+06"}}));
}

TEST_F(ProtobufExposition, a_native_histogram_is_stored_beside_its_buckets_and_goes_stale) {
  const telemetry::Histogram wait = metrics_->histogram("wait_seconds", "D");
  ScrapeRecorder recorder(*store_, {{"job", "a"}}, 1000);
  const Timestamp now = sample_time_now();
  ASSERT_TRUE(recorder.record(now, 0, ScrapedPage{page(), ExpositionFormat::kProtobufOfSkerry}));
  NativeHistogram expected{.schema = 3, .zero_threshold = 0x1p-20};
  for (const double seconds : {0.0, 1e-6, 0.13, 0.13, 0.25, 0.26, 600.0}) {
    wait.observe(seconds);
    observe(expected, seconds);
  }
  ASSERT_TRUE(recorder.record(now + 1, 0, ScrapedPage{page(), ExpositionFormat::kProtobufOfSkerry}));
  EXPECT_EQ(histograms("wait_seconds").at(now).count, 0);
  EXPECT_TRUE(has_same_values(histograms("wait_seconds").at(now + 1), expected));
  ASSERT_TRUE(recorder.record(now + 2, 0, ScrapedPage{metrics_->text()}));
  EXPECT_TRUE(is_stale_marker(newest("wait_seconds").at(R"({job="a"})")));
  EXPECT_EQ(newest("wait_seconds_bucket").at(R"({job="a", le="0.25"})"), 5);
}

TEST_F(ProtobufExposition, a_summary_has_its_quantiles_and_a_metric_its_time) {
  std::string quantile = "\x09";
  append_integer(quantile, std::bit_cast<std::uint64_t>(0.99));
  const std::string body =
      nested(0, nested(1, "s") + "\x18\x02" + nested(4, nested(4, "\x08\x07" + nested(3, quantile)) + "\x30\x05"));
  EXPECT_EQ(floats_of(body, ExpositionFormat::kProtobuf),
            (std::map<Labels, double>{{{{"__name__", "s"}, {"quantile", "0.99"}}, 0},
                                      {Labels{{"__name__", "s_count"}}, 7},
                                      {Labels{{"__name__", "s_sum"}}, 0}}));
  EXPECT_EQ(parse_exposition(body, ExpositionFormat::kProtobuf, 9)->samples[0].time, 5);
}

TEST_F(ProtobufExposition, refuses_what_is_malformed_or_too_large) {
  const auto histogram = [](const std::string& labels, const std::string& fields) {
    return nested(0, nested(1, "h") + "\x18\x04" + nested(4, labels + nested(7, fields)));
  };
  std::string buckets;
  for (int i = 0; i < 200; ++i) buckets += nested(3, "");
  const std::pair<std::string, std::string_view> cases[] = {
      {histogram("", "").substr(0, 5), "truncated"},
      {nested(0, "\x18\x01"), "no name"},
      {histogram(nested(1, nested(1, "\xff")), ""), "UTF-8"},
      {histogram("", "\x08\x02\x38\x01"), "do not add up"},
      {histogram("", buckets), "max_samples"},
      {histogram(nested(1, nested(1, "a") + nested(2, std::string(1 << 20, 'x'))), buckets), "take more than"}};
  for (const auto& [body, expected] : cases) {
    const Error error = parse_exposition(body, ExpositionFormat::kProtobuf, 150).error();
    EXPECT_TRUE(error.message().contains(expected)) << error.message();
  }
}

}  // namespace
}  // namespace skerry::platform::collector
