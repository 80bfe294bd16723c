// SPDX-License-Identifier: Apache-2.0
//
// The field numbers are those of io.prometheus.client in Prometheus's metrics.proto.
#include "skerry/telemetry/internal/prometheus_protobuf.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <utility>

#include "skerry/base/internal/proto_writer.h"
#include "skerry/base/internal/varint.h"
#include "skerry/telemetry/metrics/registry.h"

namespace skerry::telemetry::internal {
namespace {

using skerry::internal::ProtoWriter;

std::uint64_t signed_code(std::int64_t number) {
  return static_cast<std::uint64_t>(number) << 1 ^ static_cast<std::uint64_t>(number >> 63);
}

ProtoWriter exemplar_message(const MetricSnapshot::Exemplar& exemplar) {
  constexpr std::uint64_t kSecond = 1'000'000'000;
  const auto time = static_cast<std::uint64_t>(std::chrono::nanoseconds(exemplar.time.time_since_epoch()).count());
  ProtoWriter out;
  out.pair(1, "trace_id", exemplar.trace_id).pair(1, "span_id", exemplar.span_id).real(2, exemplar.value);
  return out.message(3, ProtoWriter().integer(1, time / kSecond).integer(2, time % kSecond));
}

// One span from the first bucket that is not empty to the last. An empty span marks a histogram without any as native.
void add_native_buckets(ProtoWriter& out, std::span<const std::uint64_t> counts) {
  out.integer(5, signed_code(kNativeSchema)).real(6, native_bounds().front()).integer(7, counts.front());
  std::size_t first = 1;
  while (counts.size() > first && counts.back() == 0) counts = counts.first(counts.size() - 1);
  while (first < counts.size() && counts[first] == 0) ++first;
  const std::int64_t offset = first < counts.size() ? kNativeZeroIndex + static_cast<std::int64_t>(first) : 0;
  out.message(12, ProtoWriter().integer(1, signed_code(offset)).integer(2, counts.size() - first));
  std::uint64_t previous = 0;
  for (const std::uint64_t count : counts.subspan(first)) {
    out.integer(13, signed_code(static_cast<std::int64_t>(count - std::exchange(previous, count))));
  }
}

ProtoWriter histogram_message(const MetricSnapshot& snapshot, const MetricSnapshot::Sample& sample,
                              const NativeCounts& natives) {
  ProtoWriter out;
  std::uint64_t total = 0;
  for (std::size_t i = 0; i < sample.bucket_counts.size(); ++i) {
    const double bound = i < snapshot.bounds.size() ? snapshot.bounds[i] : std::numeric_limits<double>::infinity();
    ProtoWriter bucket;
    bucket.integer(1, total += sample.bucket_counts[i]).real(2, bound);
    const auto exemplar = std::ranges::find(sample.exemplars, i, &MetricSnapshot::Exemplar::bucket);
    if (exemplar != sample.exemplars.end()) bucket.message(3, exemplar_message(*exemplar));
    out.message(3, bucket);
    // A histogram may name +Inf itself.
    if (bound == std::numeric_limits<double>::infinity()) break;
  }
  out.integer(1, total).real(2, sample.sum);
  const auto native = natives.find({snapshot.name, sample.label_values});
  if (native == natives.end()) return out;
  add_native_buckets(out, native->second);
  // A scraper recognizes only the last exemplar of a series when it comes again.
  const auto latest = std::ranges::max_element(sample.exemplars, {}, &MetricSnapshot::Exemplar::time);
  if (latest != sample.exemplars.end()) out.message(16, exemplar_message(*latest));
  return out;
}

ProtoWriter family_message(const MetricSnapshot& snapshot, const NativeCounts& natives) {
  const bool is_counter = snapshot.type == MetricType::kCounter;
  const bool is_histogram = snapshot.type == MetricType::kHistogram;
  ProtoWriter out;
  out.text(1, snapshot.name).text(2, snapshot.help).integer(3, is_histogram ? 4 : (is_counter ? 0 : 1));
  for (const MetricSnapshot::Sample& sample : snapshot.samples) {
    ProtoWriter metric;
    for (std::size_t i = 0; i < snapshot.label_names.size(); ++i) {
      metric.pair(1, snapshot.label_names[i], sample.label_values[i]);
    }
    if (is_histogram) {
      metric.message(7, histogram_message(snapshot, sample, natives));
    } else {
      metric.message(is_counter ? 3 : 2, ProtoWriter().real(1, sample.value));
    }
    out.message(4, metric);
  }
  return out;
}

}  // namespace

std::optional<std::string> prometheus_protobuf(const Metrics& metrics) {
  const MetricsRegistry* const registry = MetricsRegistry::with_native_histograms(metrics);
  if (registry == nullptr) return std::nullopt;
  NativeCounts natives;
  std::string out;
  for (const MetricSnapshot& snapshot : registry->snapshot(&natives)) {
    if (snapshot.samples.empty()) continue;
    const ProtoWriter family = family_message(snapshot, natives);
    put_varint(out, family.bytes.size());
    out += family.bytes;
  }
  return out;
}

}  // namespace skerry::telemetry::internal
