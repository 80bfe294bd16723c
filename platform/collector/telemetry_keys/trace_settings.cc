// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/trace_settings.h"

#include <fmt/format.h>

#include <string_view>

#include "platform/settings/failed_checks.h"
#include "platform/settings/fields.h"

namespace skerry::platform::collector {
namespace {

Result<> check_trace_quota(std::string_view field, std::optional<ByteSize> quota) {
  if (!quota || quota->value >= 64 * 1024) return {};
  return fail(invalid_field(field, "expected at least 64KiB; write the unit, as in 512MiB"));
}

Result<> check_trace_retention(std::optional<std::chrono::milliseconds> retention) {
  if (!retention || *retention >= std::chrono::minutes(1)) return {};
  return fail(invalid_field("retention", "expected at least 1m"));
}

}  // namespace

void ServiceTraceSettings::declare(Fields& fields) {
  fields.add("retention", retention, "How long this service's spans are kept.");
  fields.add("quota", quota, "The disk space of this service.");
  fields.check(check_trace_retention(retention));
  fields.check(check_trace_quota("quota", quota));
}

void TraceSettings::declare(Fields& fields) {
  fields.add("retention", retention, "How long spans are kept, from their arrival. Defaults to 7d.");
  fields.add("quota", quota,
             "The disk space of one service. Beyond it, the service loses its oldest data. Defaults to 2GiB, which "
             "holds about 7 million spans.");
  fields.add("total_quota", total_quota,
             "The disk space of all services. Beyond it, the largest loses its oldest data. Defaults to 8GiB.");
  fields.add("min_free_space", min_free_space,
             "While the disk has less free space, new spans replace old ones. Defaults to `telemetry.min_free_space`.");
  fields.add("max_services", max_services,
             "The most services in the store. Those in `services` always have a place. Defaults to 256. A further one "
             "replaces a service that has been idle for an hour, or is rejected.");
  fields.add(
      "max_spans_per_trace", max_spans_per_trace,
      "The most spans of one trace that a query returns. Defaults to 20000, and may be up to 500000. All are stored.");
  fields.add("max_span_size", max_span_size, "A larger span is rejected. From 1KiB to 2MiB; defaults to 128KiB.");
  fields.add("services", services, "Other limits for single services.");
  fields.check(check_trace_retention(retention));
  fields.check(check_trace_quota("quota", quota));
  if (max_services == 0U) fields.refuse("max_services", "expected at least 1");
  fields.check(check_trace_quota("total_quota", total_quota));
  if (max_spans_per_trace == 0U || max_spans_per_trace > kMaxSpansPerSearch) {
    fields.refuse("max_spans_per_trace", fmt::format("expected 1 to {}", kMaxSpansPerSearch));
  }
  if (max_span_size && (max_span_size->value < 1024 || max_span_size->value > kMaxSpanBytes)) {
    fields.refuse("max_span_size", "expected 1KiB to " + ByteSize{kMaxSpanBytes}.text());
  }
}

TraceStoreOptions TraceSettings::applied_to(TraceStoreOptions options) const {
  options.retention = retention.value_or(options.retention);
  if (quota) options.service_quota_bytes = quota->value;
  if (total_quota) options.total_quota_bytes = total_quota->value;
  if (min_free_space) options.min_free_bytes = min_free_space->value;
  options.max_services = max_services.value_or(options.max_services);
  options.max_spans_per_trace = max_spans_per_trace.value_or(options.max_spans_per_trace);
  if (max_span_size) options.max_span_bytes = max_span_size->value;
  for (const auto& [name, own] : services) {
    if (own.retention) options.services[name].retention = own.retention;
    if (own.quota) options.services[name].quota_bytes = own.quota->value;
  }
  return options;
}

void SpanMetricsSettings::declare(Fields& fields) {
  fields.add("enabled", enabled, "Whether metrics are derived from spans.");
  fields.add("interval", interval, "The time between their samples.");
  fields.add("idle_timeout", idle_timeout, "The series of an operation end after this long without a span.");
  fields.add("max_operations", max_operations,
             "The most combinations of span name, kind and status in one service. Further ones count as `other`.");
  fields.add("max_total_operations", max_total_operations,
             "The most operations of all services. The project's own services are always measured.");
  fields.add("max_edges", max_edges, "The most edges in the service graph.");
  fields.add("max_peers", max_peers, "The most peers of one service. Further external ones count as `other`.");
  fields.add("native_histograms", native_histograms, "Whether the durations are also stored as native histograms.");
}

Result<> SpanMetricsSettings::validate() const {
  FailedChecks failed;
  // Queries look back five minutes for a sample.
  if (interval < std::chrono::milliseconds(100) || interval > std::chrono::minutes(2)) {
    failed.refuse("interval", "expected 100ms to 2m");
  } else if (idle_timeout < interval) {
    failed.refuse("idle_timeout", "expected at least the interval");
  }
  if (max_operations == 0) failed.refuse("max_operations", "expected at least 1");
  if (max_total_operations == 0) failed.refuse("max_total_operations", "expected at least 1");
  if (max_edges == 0) failed.refuse("max_edges", "expected at least 1");
  if (max_peers == 0) failed.refuse("max_peers", "expected at least 1");
  return failed.result();
}

void AnomalySettings::declare(Fields& fields) {
  fields.add("annotate", annotate,
             "Whether up to ten scores of 6 or more are recorded after each window, as `skerry_anomaly_score`.");
  fields.add("window", window,
             "The period that is compared with the baseline. Keep it at least four times the scrape interval.");
  fields.add("baseline", baseline,
             "The time before the window that counts as normal: 5 to 120 windows, by default 30.");
}

Result<> AnomalySettings::validate() const {
  if (window < std::chrono::seconds(1) || window > std::chrono::hours(6)) {
    return fail(invalid_field("window", "expected 1s to 6h"));
  }
  if (baseline && (*baseline < kMinBaselineWindows * window || *baseline > kMaxBaselineWindows * window)) {
    return fail(invalid_field(
        "baseline", fmt::format("expected {} to {} times the window", kMinBaselineWindows, kMaxBaselineWindows)));
  }
  return {};
}

void AnalysisSettings::declare(Fields& fields) {
  fields.add("span_metrics", span_metrics, "Request metrics and the service graph.");
  fields.add("anomalies", anomalies, "The ranking of unusual behaviour.");
}

}  // namespace skerry::platform::collector
