// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/write_report.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kMaxQuotedSeriesBytes = 300;

constexpr std::array<std::pair<std::string_view, std::string_view>, kSampleDrops> kDropTexts{{
    {"duplicate", "the sample is already stored"},
    {"conflict", "the series has another value at this time; give each sender its own instance label"},
    {"out_of_order",
     "the series has a newer sample; give each sender its own instance label and check its clock, or raise "
     "telemetry.metrics.out_of_order_window"},
    {"too_old", "the sample is older than telemetry.metrics.retention; check the sender's clock"},
    {"too_new", "the sample is more than 10 minutes in the future; check the sender's clock"},
    {"invalid_labels", "a series needs a metric name and at most 128 labels, with at most 16 KiB of UTF-8"},
    {"invalid_point", "an OTLP data point is invalid; the response to its export says why"},
    {"invalid_histogram", "a native histogram is invalid; the error of its write, scrape or rule says why"},
    {"series_limit",
     "there are too many series; find the label with many values at /api/v1/status/tsdb, or raise "
     "telemetry.metrics.max_series and max_total_series"},
    {"service_limit",
     "the services beyond telemetry.metrics.max_services have too many series together; keep instance IDs out of the "
     "service or job name, or raise that limit"},
    {"disk", "the data directory cannot be written; check its free space, its permissions and the limit on open files"},
}};

std::string drop_message(const Labels& labels, Timestamp time, std::string_view why) {
  std::string series;
  append_valid_utf8(series, labels.to_string().substr(0, kMaxQuotedSeriesBytes));
  return fmt::format("{} at {} ms: {}", series, time, why);
}

}  // namespace

std::string_view drop_name(SampleDrop reason) { return kDropTexts[static_cast<std::size_t>(reason)].first; }
std::string_view drop_advice(SampleDrop reason) { return kDropTexts[static_cast<std::size_t>(reason)].second; }

void WriteReport::drop(SampleDrop reason, std::size_t position, const LabelledSample& sample) {
  ++dropped[static_cast<std::size_t>(reason)];
  if (reason == SampleDrop::kDuplicate) return;
  rejected.push_back(static_cast<std::uint32_t>(position));
  if (!message.empty()) return;
  const Timestamp time = sample.sample.time;
  message = reason == SampleDrop::kInvalidHistogram
                ? invalid_histogram_message(*sample.labels, time, histogram_problem(*sample.histogram))
                : drop_message(*sample.labels, time, drop_advice(reason));
}

std::string invalid_histogram_message(const Labels& labels, Timestamp time, std::string_view problem) {
  return drop_message(labels, time, fmt::format("the native histogram is invalid: {}", problem));
}

Timestamp sample_time_now() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(system_now().time_since_epoch()).count();
}

}  // namespace skerry::platform::collector
