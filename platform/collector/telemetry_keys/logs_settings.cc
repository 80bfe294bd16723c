// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs_settings.h"

#include "platform/settings/failed_checks.h"
#include "platform/settings/fields.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector {
namespace {

// Several times the longest line.
constexpr std::uint64_t kMinLogsQuota = 1024 * 1024;
constexpr std::size_t kMaxIndexNameBytes = 250;

Result<> check_logs_quota(std::string_view field, ByteSize quota) {
  if (quota.value >= kMinLogsQuota) return {};
  return fail(invalid_field(field, "expected at least 1MiB; write the unit, as in 512MiB"));
}

bool is_index_name(std::string_view name) {
  if (name.empty() || name.size() > kMaxIndexNameBytes || name.starts_with('-') || name.starts_with('_')) return false;
  for (std::size_t at = 0; at < name.size(); ++at) {
    const bool is_date = name[at] == '%' && at + 1 < name.size() && std::string_view("Ymd").contains(name[at + 1]);
    if (is_date) {
      ++at;
    } else if (!std::string_view("abcdefghijklmnopqrstuvwxyz0123456789.-_").contains(name[at])) {
      return false;
    }
  }
  return true;
}

}  // namespace

void ServiceLogsLimits::declare(Fields& fields) {
  fields.required("quota", quota, "The disk space of one service. Beyond it, the service loses its oldest data.");
}

Result<> ServiceLogsLimits::validate() const { return check_logs_quota("quota", quota); }

void ElasticsearchSettings::declare(Fields& fields) {
  fields.required("url", url, "The URL of the cluster. A path and `?pipeline=NAME` are kept.");
  fields.add("index", index, "An index or data stream. `%Y`, `%m` and `%d` stand for the line's date in UTC.");
  fields.add("username", username, "The user for basic authentication.");
  fields.add("password", password, "That user's password.");
  fields.add("api_key", api_key, "Instead of `username`: an API key in its encoded form.");
  fields.add("ca", ca, "The CAs to trust instead of the system's.");
}

Result<> ElasticsearchSettings::validate() const {
  FailedChecks failed;
  // The URL is never quoted, because it may contain a password.
  const Result<http::Uri> uri = http::Uri::parse(url);
  if (!uri) {
    failed.refuse("url", "expected a URL such as https://host:9200; set credentials in their own fields");
  }
  if (!is_index_name(index)) {
    failed.refuse("index", "expected lower-case letters, digits, . - _ and the date parts %Y, %m and %d");
  }
  if (!api_key.value.empty() && !username.empty()) {
    failed.refuse("api_key", "conflicts with username");
  } else if (username.empty() != password.value.empty()) {
    failed.refuse(username.empty() ? "username" : "password", "set both username and password");
  }
  if (!ca.value.empty() && uri && uri->scheme != "https") failed.refuse("ca", "needs an https URL");
  return failed.result();
}

void LogsSettings::declare(Fields& fields) {
  fields.add("retention", retention,
             "How long lines are kept, from their arrival. They are deleted within 1.25 times that time.");
  fields.add("quota", quota, "The disk space of one service. Beyond it, the service loses its oldest data.");
  fields.add("total_quota", total_quota,
             "The disk space of all services. Beyond it, the largest loses its oldest data.");
  fields.add("services", services, "Other limits for single services.");
  fields.add("elasticsearch", elasticsearch,
             "An Elasticsearch or OpenSearch cluster that gets a copy of every line. Delivery starts with the next "
             "line. During an outage, lines wait in the store within their quota. A line that the cluster refuses for "
             "its content is dropped and counted, and every other failure is retried.");
  fields.add("max_services", max_services, "The most services in the store. Those in `services` always have a place.");
  fields.add("max_line_size", max_line_size,
             "A longer line is truncated, and gets the field `log.truncated`. From 256KiB to 1MiB.");
  fields.add("max_query_series", max_query_series, "The most series of a LogQL metric query.");
  if (retention < std::chrono::minutes(1)) fields.refuse("retention", "expected at least 1m");
  if (max_query_series == 0) fields.refuse("max_query_series", "expected at least 1");
  if (max_services == 0) fields.refuse("max_services", "expected at least 1");
  if (max_line_size.value < 256 * 1024 || max_line_size.value > 1024 * 1024) {
    fields.refuse("max_line_size", "expected 256KiB to 1MiB");
  }
  fields.check(check_logs_quota("quota", quota));
  fields.check(check_logs_quota("total_quota", total_quota));
}

}  // namespace skerry::platform::collector
