// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/access_log/access_record.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>

#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/url.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::gateway {
namespace {

struct AccessField {
  std::string AccessRecord::* member;
  std::string_view json_key;
  std::string_view ecs_key;
};

constexpr AccessField kAccessFields[] = {
    {&AccessRecord::client, "client", "client.address"},
    {&AccessRecord::method, "method", "http.request.method"},
    {&AccessRecord::scheme, "scheme", "url.scheme"},
    {&AccessRecord::host, "host", "url.domain"},
    {&AccessRecord::path, "path", "url.path"},
    {&AccessRecord::query, "query", "url.query"},
    {&AccessRecord::http_version, "http_version", "http.version"},
    {&AccessRecord::referer, "referer", "http.request.referrer"},
    {&AccessRecord::user_agent, "user_agent", "user_agent.original"},
    {&AccessRecord::subject, "subject", "user.id"},
    {&AccessRecord::route, "route", "labels.route"},
    {&AccessRecord::upstream, "upstream", "service.target.name"},
    {&AccessRecord::cache, "cache", "labels.cache"},
    {&AccessRecord::error, "error", "error.code"},
    {&AccessRecord::request_id, "request_id", "http.request.id"},
    {&AccessRecord::trace_id, "trace_id", "trace.id"},
};

std::tm utc_fields(std::chrono::system_clock::time_point time) {
  const std::time_t seconds = std::chrono::system_clock::to_time_t(time);
  std::tm fields{};
  ::gmtime_r(&seconds, &fields);
  return fields;
}

std::string json_access_line(const AccessRecord& record, bool is_ecs) {
  JsonWriter json;
  json.begin_object().key(is_ecs ? "@timestamp" : "time");
  json.value(format_rfc3339<std::chrono::milliseconds>(record.time));
  for (const AccessField& field : kAccessFields) {
    const std::string_view value = record.*field.member;
    if (!value.empty()) json.key(is_ecs ? field.ecs_key : field.json_key).value(value.substr(0, kMaxAccessFieldBytes));
  }
  json.key(is_ecs ? "http.response.status_code" : "status").value(record.status);
  json.key(is_ecs ? "http.response.body.bytes" : "bytes").value(record.body_bytes);
  if (is_ecs) {
    json.key("event.duration").value(record.duration.count());
    json.key("event.dataset").value("skerry.access").key("ecs.version").value("8.11.0");
  } else {
    json.key("duration_ms")
        .raw(fmt::format("{:.3f}", std::chrono::duration<double, std::milli>(record.duration).count()));
  }
  json.end_object();
  return std::move(json).text() + "\n";
}

/// Writes bytes that could end the field or the line as \xHH.
std::string combined_field(std::string_view value, bool is_quoted) {
  if (value.empty()) return "-";
  std::string text;
  for (const char character : value.substr(0, kMaxAccessFieldBytes)) {
    const unsigned byte = static_cast<unsigned char>(character);
    if (byte < ' ' || byte > '~' || byte == '"' || byte == '\\' || (byte == ' ' && !is_quoted)) {
      text += fmt::format("\\x{:02X}", byte);
    } else {
      text += character;
    }
  }
  return text;
}

}  // namespace

std::string AccessRecord::format(AccessLogFormat as) const {
  if (as != AccessLogFormat::kCombined) return json_access_line(*this, as == AccessLogFormat::kEcs);
  return fmt::format("{} - {} [{:%d/%b/%Y:%H:%M:%S} +0000] \"{} {} HTTP/{}\" {} {} \"{}\" \"{}\"\n",
                     combined_field(client, false), combined_field(subject, false), utc_fields(time),
                     combined_field(method, false), combined_field(query.empty() ? path : path + "?" + query, false),
                     http_version, status, body_bytes, combined_field(referer, true), combined_field(user_agent, true));
}

std::string loggable_query(std::string_view query, std::span<const std::string> names) {
  std::string kept;
  while (!query.empty() && !names.empty()) {
    const std::string_view pair = query.substr(0, query.find_first_of("&;?"));
    if (std::ranges::count(names, pair.substr(0, pair.find('='))) > 0)
      kept.append(kept.empty() ? "" : "&").append(pair);
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
  }
  return kept;
}

std::string loggable_url(std::string_view url) {
  std::string text(url.substr(0, url.find_first_of("?#")));
  if (const Url parts(text); parts.login && !parts.scheme.empty())
    text = std::string(parts.scheme).append("://").append(parts.location);
  for (std::size_t at = text.find(';'); at != std::string::npos; at = text.find(';', at)) {
    text.erase(at, text.find('/', at) - at);
  }
  return text;
}

}  // namespace skerry::platform::gateway
