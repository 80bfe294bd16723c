// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/ecs_bulk.h"

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "platform/collector/logs/log_time.h"
#include "platform/collector/logs/otlp_logs.h"
#include "skerry/base/encoding.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kMaxBulkProblemBytes = 300;
// OpenTelemetry's attributes that have a field of their own in ECS. All others become labels.
constexpr std::array<std::pair<std::string_view, std::string_view>, 15> kEcsFields{{
    {"service.version", "service.version"},
    {"deployment.environment.name", "service.environment"},
    {"deployment.environment", "service.environment"},
    {"host.name", "host.name"},
    {"container.id", "container.id"},
    {"exception.type", "error.type"},
    {"exception.message", "error.message"},
    {"exception.stacktrace", "error.stack_trace"},
    {"error.type", "error.type"},
    {"error.message", "error.message"},
    {"error.stack_trace", "error.stack_trace"},
    {"error", "error.message"},
    {"log.logger", "log.logger"},
    {kScopeNameField, "log.logger"},
    {"event.name", "event.action"},
}};

std::string dated_index(std::string_view pattern, std::string_view time) {
  std::string index;
  for (std::size_t at = 0; at < pattern.size(); ++at) {
    if (pattern[at] != '%' || at + 1 == pattern.size()) {
      index += pattern[at];
      continue;
    }
    ++at;
    index += pattern[at] == 'Y' ? time.substr(0, 4) : time.substr(pattern[at] == 'm' ? 5 : 8, 2);
  }
  return index;
}

// Labels are strings and have no dots in their names, so that two services cannot disagree about a field's type.
void write_ecs_fields(JsonWriter& json, const LogLine& line) {
  std::set<std::string_view> written;
  std::set<std::string> names;
  JsonWriter labels;
  labels.begin_object();
  for (const std::vector<LogField>* fields : {&line.fields, &line.source->attributes}) {
    for (const LogField& field : *fields) {
      const auto* known = std::ranges::find(kEcsFields, field.key, [](const auto& entry) { return entry.first; });
      if (known != kEcsFields.end() && written.insert(known->second).second) {
        json.key(known->second).value(field.value);
        continue;
      }
      std::string name = field.key.empty() ? "_" : field.key;
      std::ranges::replace_if(name, [](char c) { return c == '.' || c == ' ' || c == '*' || c == '\\'; }, '_');
      if (names.insert(name).second) labels.key(name).value(field.value);
    }
  }
  labels.end_object();
  if (!names.empty()) json.key("labels").raw(std::move(labels).text());
}

const boost::json::value* bulk_member(const boost::json::value* value, std::string_view key) {
  return value != nullptr && value->is_object() ? value->get_object().if_contains(key) : nullptr;
}

std::string_view bulk_text(const boost::json::value* value) {
  return value != nullptr && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
}

// The cluster also answers 400 if it cannot take any document: its shards are used up, or the index is closed, has an
// invalid name, is an alias without a write index, or lacks its pipeline.
bool is_fault_of_cluster(std::string_view type, std::string_view reason) {
  if (type != "illegal_argument_exception") {
    return type == "validation_exception" || type == "index_closed_exception" || type == "invalid_index_name_exception";
  }
  return reason.starts_with("Validation Failed") || reason.starts_with("no write index") ||
         reason.starts_with("pipeline with id");
}

BulkItemResult bulk_item_result(std::int64_t status, const boost::json::value* error) {
  using enum BulkItemResult::Outcome;
  // A conflict means that an earlier attempt stored the document.
  if (status / 100 == 2 || status == 409) return {kStored};
  const std::string_view type = bulk_text(bulk_member(error, "type"));
  const std::string_view reason = bulk_text(bulk_member(error, "reason"));
  // Only a fault of the document is final. An operator can repair anything else.
  const bool is_final = (status == 400 && !is_fault_of_cluster(type, reason)) || status == 413;
  return {is_final ? kRejected : kRetry,
          fmt::format("status {}, {:.100}: {}", status, type, reason.substr(0, kMaxBulkProblemBytes))};
}

}  // namespace

std::string ecs_bulk_item(const LogLine& line, std::string_view index) {
  const std::string time = format_log_time(line.time);
  const LogSource& source = *line.source;
  // The sequence number alone would repeat in another collector, or after the data directory is deleted.
  const std::uint32_t checksum = crc32c(line.message, crc32c(source.instance, crc32c(source.service)));
  JsonWriter json;
  json.begin_object().key("@timestamp").value(time).key("message").value(line.message);
  if (line.severity != Severity::kUnknown) json.key("log.level").value(severity_name(line.severity));
  json.key("service.name").value(source.service);
  if (!source.instance.empty()) json.key("service.node.name").value(source.instance);
  if (line.trace_id.valid()) json.key("trace.id").value(line.trace_id.to_hex());
  if (line.span_id.valid()) json.key("span.id").value(line.span_id.to_hex());
  json.key("ecs.version").value("8.11.0");
  write_ecs_fields(json, line);
  json.end_object();
  return fmt::format("{{\"create\":{{\"_index\":\"{}\",\"_id\":\"{:x}-{:x}-{:x}\"}}}}\n{}\n", dated_index(index, time),
                     line.time, line.sequence, checksum, std::move(json).text());
}

Result<std::vector<BulkItemResult>> read_bulk_response(std::string_view body, std::size_t items) {
  const auto malformed = [] {
    return fail(Error::unavailable("the response is not that of the bulk API; check the URL"));
  };
  boost::system::error_code failed;
  const boost::json::value response = boost::json::parse(body, failed);
  const boost::json::value* list = bulk_member(&response, "items");
  if (list == nullptr || !list->is_array() || list->get_array().size() != items) return malformed();
  std::vector<BulkItemResult> results;
  for (const boost::json::value& item : list->get_array()) {
    const boost::json::value* action = bulk_member(&item, "create");
    const boost::json::value* status = bulk_member(action, "status");
    if (status == nullptr || !status->is_int64()) return malformed();
    results.push_back(bulk_item_result(status->get_int64(), bulk_member(action, "error")));
  }
  return results;
}

}  // namespace skerry::platform::collector
