// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/target_json.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {
namespace {

void write_target_labels(JsonWriter& json, std::string_view key, const Labels& labels) {
  json.key(key).begin_object();
  for (const Label& label : labels) json.key(label.name).value(label.value);
  json.end_object();
}

std::string scrape_time_text(Timestamp time) {
  // Go's zero time, which Prometheus reports before the first scrape.
  if (time == 0) return "0001-01-01T00:00:00Z";
  return format_rfc3339<std::chrono::milliseconds>(time);
}

std::string scrape_duration_text(std::chrono::milliseconds duration) {
  return duration.count() % 1000 == 0 ? fmt::format("{}s", duration.count() / 1000)
                                      : fmt::format("{}ms", duration.count());
}

}  // namespace

std::string targets_json(std::span<const TargetStatus> targets, std::span<const ScrapeTarget> dropped) {
  JsonWriter json;
  json.begin_object().key("status").value("success").key("data").begin_object().key("activeTargets").begin_array();
  for (const TargetStatus& status : targets) {
    const ScrapeTarget& target = status.target;
    const std::string url = target.url.substr(0, target.url.find('?'));
    json.begin_object();
    write_target_labels(json, "discoveredLabels", target.discovered.empty() ? target.labels : target.discovered);
    write_target_labels(json, "labels", target.labels);
    json.key("scrapePool").value(target.pool()).key("scrapeUrl").value(url).key("globalUrl").value(url);
    json.key("health").value(status.last_scrape == 0 ? "unknown" : status.last_error.empty() ? "up" : "down");
    json.key("lastError").value(status.last_error.empty() ? status.last_warning : status.last_error);
    json.key("lastScrape").value(scrape_time_text(status.last_scrape));
    json.key("lastScrapeDuration").value(status.last_seconds);
    json.key("scrapeInterval").value(scrape_duration_text(target.interval));
    json.key("scrapeTimeout").value(scrape_duration_text(status.timeout)).end_object();
  }
  json.end_array().key("droppedTargets").begin_array();
  std::map<std::string_view, std::int64_t> counts;
  for (const ScrapeTarget& target : dropped) {
    write_target_labels(json.begin_object(), "discoveredLabels", target.discovered);
    json.key("scrapePool").value(target.pool()).end_object();
    ++counts[target.pool()];
  }
  json.end_array().key("droppedTargetCounts").begin_object();
  for (const auto& [pool, count] : counts) json.key(pool).value(count);
  json.end_object().end_object().end_object();
  return std::move(json).text();
}

std::string http_sd_json(std::span<const discovery::Instance> instances) {
  JsonWriter json;
  json.begin_array();
  for (const discovery::Instance& instance : instances) {
    if (instance.admin_address.empty()) continue;
    json.begin_object().key("targets").begin_array().value(instance.admin_address).end_array();
    write_target_labels(json, "labels", instance_labels(instance));
    json.end_object();
  }
  json.end_array();
  return std::move(json).text();
}

}  // namespace skerry::platform::collector
