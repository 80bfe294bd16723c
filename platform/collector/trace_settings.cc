// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/trace_settings.h"

#include <fmt/format.h>

#include <string_view>

#include "skerry/base/json.h"

namespace skerry::platform::collector {
namespace {

Result<> check_trace_quota(std::string_view field, std::optional<ByteSize> quota) {
  if (!quota || quota->value >= 64 * 1024) return {};
  return fail(invalid_field(field, "expected at least 64KiB; write the unit, as in 512MiB"));
}

}  // namespace

Result<> ServiceTraceSettings::validate() const {
  if (retention && *retention < std::chrono::minutes(1))
    return fail(invalid_field("retention", "expected at least 1m"));
  return check_trace_quota("quota", quota);
}

Result<> TraceSettings::validate() const {
  if (Result<> valid = ServiceTraceSettings{retention, quota}.validate(); !valid) return valid;
  if (max_services == 0U) return fail(invalid_field("max_services", "expected at least 1"));
  return check_trace_quota("total_quota", total_quota);
}

TraceStoreOptions TraceSettings::applied_to(TraceStoreOptions options) const {
  options.retention = retention.value_or(options.retention);
  if (quota) options.service_quota_bytes = quota->value;
  if (total_quota) options.total_quota_bytes = total_quota->value;
  if (min_free_space) options.min_free_bytes = min_free_space->value;
  options.max_services = max_services.value_or(options.max_services);
  for (const auto& [name, own] : services) {
    if (own.retention) options.services[name].retention = own.retention;
    if (own.quota) options.services[name].quota_bytes = own.quota->value;
  }
  return options;
}

Result<> SpanMetricsSettings::validate() const {
  // Queries look back five minutes for a sample.
  if (interval < std::chrono::milliseconds(100) || interval > std::chrono::minutes(2)) {
    return fail(invalid_field("interval", "expected 100ms to 2m"));
  }
  if (idle_timeout < interval) return fail(invalid_field("idle_timeout", "expected at least the interval"));
  if (max_operations == 0) return fail(invalid_field("max_operations", "expected at least 1"));
  if (max_total_operations == 0) return fail(invalid_field("max_total_operations", "expected at least 1"));
  if (max_edges == 0) return fail(invalid_field("max_edges", "expected at least 1"));
  return {};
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

}  // namespace skerry::platform::collector
