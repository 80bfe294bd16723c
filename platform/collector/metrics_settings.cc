// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics_settings.h"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "skerry/base/json.h"

namespace skerry::platform::collector {
namespace {

constexpr std::chrono::milliseconds kMinScrapeInterval{100};
constexpr std::uint64_t kMinMetricsQuota = 64 * 1024;

Result<> check_metrics_quota(const std::string& field, ByteSize quota) {
  if (quota.value >= kMinMetricsQuota) return {};
  return fail(invalid_field(field, "expected at least 64KiB; write the unit, as in 512MiB"));
}

}  // namespace

Result<> StaticTarget::validate() const {
  if (job.empty()) return fail(invalid_field("job", "expected a name"));
  if (url.empty() || url.contains('@') ||
      (url.contains("://") && !url.starts_with("http://") && !url.starts_with("https://"))) {
    return fail(invalid_field("url", "expected host:port, or an http or https URL without credentials"));
  }
  if (interval && *interval < kMinScrapeInterval) return fail(invalid_field("interval", "expected at least 100ms"));
  for (const auto& [name, value] : labels) {
    if (name.empty() || name.starts_with("__")) {
      return fail(invalid_field("labels", "a label name must not be empty or start with __"));
    }
  }
  return {};
}

Result<> ScrapeSettings::validate() const {
  if (interval < kMinScrapeInterval) return fail(invalid_field("interval", "expected at least 100ms"));
  if (timeout.count() == 0) return fail(invalid_field("timeout", "expected more than 0"));
  if (max_samples == 0) return fail(invalid_field("max_samples", "expected at least 1"));
  if (max_targets == 0) return fail(invalid_field("max_targets", "expected at least 1"));
  if (max_body_size.value == 0) return fail(invalid_field("max_body_size", "expected more than 0"));
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    if (seen.emplace(targets[i].job, targets[i].url).second) continue;
    return fail(invalid_field(fmt::format("targets[{}]", i), "duplicate target"));
  }
  return {};
}

ByteSize MetricsSettings::quota_of(const std::string& service) const {
  const auto found = services.find(service);
  return found == services.end() ? quota : found->second.quota.value_or(quota);
}

std::size_t MetricsSettings::max_series_of(const std::string& service) const {
  const auto found = services.find(service);
  return found == services.end() ? max_series : found->second.max_series.value_or(max_series);
}

Result<> MetricsSettings::validate() const {
  if (retention < std::chrono::minutes(1)) return fail(invalid_field("retention", "expected at least 1m"));
  if (max_series == 0) return fail(invalid_field("max_series", "expected at least 1"));
  if (max_total_series == 0) return fail(invalid_field("max_total_series", "expected at least 1"));
  if (max_services == 0) return fail(invalid_field("max_services", "expected at least 1"));
  for (const auto& [name, limits] : services) {
    Result<> valid = check_metrics_quota("services." + name + ".quota", limits.quota.value_or(quota));
    if (limits.quota && !valid) return valid;
  }
  if (Result<> valid = check_metrics_quota("quota", quota); !valid) return valid;
  return check_metrics_quota("total_quota", total_quota);
}

}  // namespace skerry::platform::collector
