// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics_settings.h"

#include <fmt/format.h>

#include <set>
#include <tuple>

#include "platform/settings/fields.h"

namespace skerry::platform::collector {
namespace {

constexpr std::uint64_t kMinMetricsQuota = 64 * 1024;

Result<> check_metrics_quota(const std::string& field, ByteSize quota) {
  if (quota.value >= kMinMetricsQuota) return {};
  return fail(invalid_field(field, "expected at least 64KiB; write the unit, as in 512MiB"));
}

}  // namespace

void ServiceMetricsLimits::declare(Fields& fields) {
  fields.add("quota", quota, "The disk space of one service. Beyond it, the service loses its oldest data.");
  fields.add("max_series", max_series, "The most active series of one service.");
}

void StaticTarget::declare(Fields& fields) {
  fields.required("job", job, "The label `job` of the target's series.");
  fields.required("url", url,
                  "`host:port`, a URL, or `dns+host:port` for each address. The default path is `/metrics`.");
  fields.add("labels", labels, "Labels that are added to the target's series.");
  fields.add("interval", interval, "The time between scrapes of this target.");
  fields.add("bearer_token", bearer_token,
             "The token that the target asks for. No credentials follow a redirect to another host, port or scheme.");
  fields.add("basic_auth", basic_auth, "Instead of `bearer_token`: a user and a password.");
  fields.add("authorization", authorization, "Instead of `bearer_token`: the header `Authorization`.");
  fields.add("tls_config", tls_config, "The certificates for an `https` URL.");
  fields.add(
      "honor_labels", honor_labels,
      "Lets an exposed label win over the target's label of the same name. Otherwise it gets the prefix `exported_`.");
  fields.add("relabel_configs", relabel_configs,
             "Rules that change the target's labels and URL, or drop it. They can read and write `__address__`, "
             "`__scheme__`, `__metrics_path__`, `__param_NAME`, `__scrape_interval__` and `__scrape_timeout__`, and "
             "must leave `job`. Write a group as `$1`, since `${1}` is a variable.");
  fields.add("metric_relabel_configs", metric_relabel_configs, "Rules that change or drop the target's series.");
  fields.check(check_credentials(basic_auth, authorization));
  if (!bearer_token.value.empty() && !(basic_auth.username.empty() && authorization.credentials.value.empty())) {
    fields.refuse("bearer_token", "cannot be combined with basic_auth or authorization");
  }
  if (basic_auth.username.empty() && !basic_auth.password.value.empty()) {
    fields.refuse("basic_auth.username", "a password needs a user");
  }
  const std::string_view plain = std::string_view(url).substr(url.starts_with("dns+") ? 4 : 0);
  if (tls_config != ClientTls() && !plain.starts_with("https://") && relabel_configs.empty()) {
    fields.refuse("tls_config", "has no effect, because the url does not begin with https://");
  }
  if (job.empty()) fields.refuse("job", "expected a name");
  if (url.empty() || url.contains('@') ||
      (plain.substr(0, plain.find('?')).contains("://") && !plain.starts_with("http://") &&
       !plain.starts_with("https://"))) {
    fields.refuse("url", "expected host:port, or an http or https URL without credentials");
  }
  if (interval && *interval < kMinScrapeInterval) fields.refuse("interval", "expected at least 100ms");
  for (const auto& [name, value] : labels) {
    if (name.empty() || name.starts_with("__")) {
      fields.refuse("labels", "a label name must not be empty or start with __");
    }
  }
}

void ScrapeSettings::declare(Fields& fields) {
  fields.add("enabled", enabled,
             "Whether the collector scrapes. The generated alerts need it. `/api/v1/http_sd` lists the instances in "
             "any case.");
  fields.add("interval", interval, "The time between scrapes.");
  fields.add("timeout", timeout, "How long a scrape may take, but never longer than its interval.");
  fields.add("max_body_size", max_body_size, "A scrape with a larger response fails.");
  fields.add("max_samples", max_samples, "A scrape with more samples, after relabelling, fails.");
  fields.add("keep_down_for", keep_down_for,
             "How long `up` is 0 for a service that has lost all its instances. That series has no `instance`.");
  fields.add("targets", targets, "Targets that are not in the registry.");
  fields.add("max_targets", max_targets, "The most targets that are scraped.");
  fields.add("native_histograms", native_histograms,
             "Asks targets for native histograms, beside their classic ones. A bound that a target wrote as `1.0` then "
             "becomes `1`, in a new series.");
  fields.add(
      "metric_relabel_configs", metric_relabel_configs,
      "Rules that change or drop the series of all targets except the collector. They run after a target's own, and "
      "not on pushed metrics, `up` or `scrape_*`. Series that become the same are not added up: the first is stored.");
  if (interval < kMinScrapeInterval) fields.refuse("interval", "expected at least 100ms");
  if (timeout.count() == 0) fields.refuse("timeout", "expected more than 0");
  if (max_samples == 0) fields.refuse("max_samples", "expected at least 1");
  if (max_targets == 0) fields.refuse("max_targets", "expected at least 1");
  if (max_body_size.value == 0) fields.refuse("max_body_size", "expected more than 0");
  std::set<std::tuple<std::string_view, std::string_view, std::map<std::string, std::string>>> seen;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    if (seen.emplace(targets[i].job, targets[i].url, targets[i].labels).second) continue;
    fields.refuse(fmt::format("targets[{}]", i), "duplicate target");
  }
}

ByteSize MetricsSettings::quota_of(const std::string& service) const {
  const auto found = services.find(service);
  return found == services.end() ? quota : found->second.quota.value_or(quota);
}

std::size_t MetricsSettings::max_series_of(const std::string& service) const {
  const auto found = services.find(service);
  return found == services.end() ? max_series : found->second.max_series.value_or(max_series);
}

void OtlpMetricsSettings::declare(Fields& fields) {
  fields.add("promote_resource_attributes", promote_resource_attributes,
             "The resource attributes that become labels. A point's own attribute of that name wins.");
  fields.add("promote_scope_name", promote_scope_name,
             "Adds the label `otel_scope_name`. Use it if two libraries of a process use the same metric name.");
  fields.add("exponential_histograms", exponential_histograms,
             "Whether they become `_bucket` series, native histograms, or both.");
  for (const std::string_view key : {"derive_instance", "zero_at_start", "keep_clashing_attributes"}) {
    bool is_on = true;
    fields.add(key, is_on, "Always on.");
    if (!is_on) fields.refuse(key, "cannot be turned off, because counts would be lost; remove the key");
  }
}

void MetricsSettings::declare(Fields& fields) {
  fields.add("retention", retention, "How long samples are kept, by their own time.");
  fields.add("quota", quota, "The disk space of one service. Beyond it, the service loses its oldest data.");
  fields.add("total_quota", total_quota,
             "The disk space of all services. Beyond it, the largest loses its oldest data.");
  fields.add("max_series", max_series, "The most active series of one service.");
  fields.add(
      "max_total_series", max_total_series,
      "The most active series of all services. Each service can always have this number divided by `max_services`.");
  fields.add("services", services, "Other limits for single services.");
  fields.add("scrape", scrape, "How the collector fetches metrics.");
  fields.add("max_services", max_services,
             "The senders with limits of their own, and as many scrape targets. Further ones share the limits of "
             "`(other)`. Those in `services` always have a place.");
  fields.add("max_unsaved_size", max_unsaved_size,
             "The memory for samples while the disk cannot be written. It holds scrapes, span metrics and the results "
             "of rules, so that alerts keep working.");
  fields.add("otlp", otlp, "How metrics from OTLP become series.");
  fields.add("out_of_order_window", out_of_order_window,
             "How much older than the newest one of its series a pushed sample may be. Rules are not repeated for it, "
             "two senders that share a series go unnoticed, and OTLP deltas are exempt.");
  fields.add("allow_deletion", allow_deletion,
             "Whether the query port deletes series on request. Anyone who may use that port can then run `skerry ctl "
             "delete-series`. Stop the sender first, and repeat a deletion that fails.");
  if (retention < std::chrono::minutes(1)) fields.refuse("retention", "expected at least 1m");
  if (max_series == 0) fields.refuse("max_series", "expected at least 1");
  if (max_total_series == 0) fields.refuse("max_total_series", "expected at least 1");
  if (max_services == 0) fields.refuse("max_services", "expected at least 1");
  for (const auto& [name, limits] : services) {
    if (limits.quota) fields.check(check_metrics_quota("services." + name + ".quota", *limits.quota));
  }
  fields.check(check_metrics_quota("quota", quota));
  fields.check(check_metrics_quota("total_quota", total_quota));
}

}  // namespace skerry::platform::collector
