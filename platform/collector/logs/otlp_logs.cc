// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/otlp_logs.h"

#include <opentelemetry/proto/collector/logs/v1/logs_service.pb.h>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "platform/collector/logs/loki/line_parsers.h"
#include "skerry/base/encoding.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {
namespace {

using opentelemetry::proto::collector::logs::v1::ExportLogsServiceRequest;
using opentelemetry::proto::common::v1::AnyValue;
using opentelemetry::proto::logs::v1::LogRecord;
using OtlpLogAttributes = google::protobuf::RepeatedPtrField<opentelemetry::proto::common::v1::KeyValue>;

constexpr std::size_t kMaxInterruptedLogRequests = 1024;
// Lines can be much larger than their records, so a large request is stored in parts.
constexpr std::size_t kMaxConvertedBytes = 1024 * 1024;
// A map under a longer key is kept as JSON, because flattening would repeat the key for each member.
constexpr std::size_t kMaxFlattenedKeyBytes = 256;
constexpr std::size_t kMaxLogNameBytes = 512;
// The scope attribute with which platform/terminal/output_exporter.cc marks the lines that were printed as JSON.
constexpr std::string_view kPrintedJsonAttribute = "skerry.printed_json";

// The protobuf parser limits the depth.
void write_any_value(JsonWriter& json, const AnyValue& value) {
  switch (value.value_case()) {
    case AnyValue::kStringValue:
      json.value(value.string_value());
      break;
    case AnyValue::kBoolValue:
      json.value(value.bool_value());
      break;
    case AnyValue::kIntValue:
      json.value(value.int_value());
      break;
    case AnyValue::kDoubleValue:
      json.value(value.double_value());
      break;
    case AnyValue::kBytesValue:
      json.value(base64_encode(value.bytes_value()));
      break;
    case AnyValue::kArrayValue:
      json.begin_array();
      for (const AnyValue& element : value.array_value().values()) write_any_value(json, element);
      json.end_array();
      break;
    case AnyValue::kKvlistValue:
      json.begin_object();
      for (const auto& member : value.kvlist_value().values()) write_any_value(json.key(member.key()), member.value());
      json.end_object();
      break;
    case AnyValue::VALUE_NOT_SET:
      json.null();
  }
}

LogField log_field_of(std::string key, const AnyValue& value) {
  if (value.has_string_value()) return {std::move(key), value.string_value()};
  JsonWriter json;
  write_any_value(json, value);
  std::string text = std::move(json).text();
  // Base64, NaN and infinity, none of which has escapes.
  if (text.starts_with('"')) return {std::move(key), text.substr(1, text.size() - 2)};
  return {std::move(key), std::move(text), true};
}

// Stops one field past the limit, so that the store marks the line as truncated. The first of equal keys counts.
void add_log_fields(std::vector<LogField>& fields, const std::string& prefix, const OtlpLogAttributes& attributes) {
  for (const auto& attribute : attributes) {
    if (fields.size() > kMaxFieldsPerLogLine) return;
    std::string key = prefix + attribute.key();
    const OtlpLogAttributes& members = attribute.value().kvlist_value().values();
    if (!members.empty() && key.size() < kMaxFlattenedKeyBytes) {
      add_log_fields(fields, key + ".", members);
    } else if (std::ranges::find(fields, key, &LogField::key) == fields.end()) {
      fields.push_back(log_field_of(std::move(key), attribute.value()));
    }
  }
}

std::string take_log_field(std::vector<LogField>& fields, std::string_view key) {
  const auto found = std::ranges::find(fields, key, &LogField::key);
  if (found == fields.end()) return {};
  std::string value = std::move(found->value);
  fields.erase(found);
  return value;
}

std::shared_ptr<const LogSource> log_source_of(const OtlpLogAttributes& attributes) {
  LogSource source;
  add_log_fields(source.attributes, "", attributes);
  const bool has_too_many = source.attributes.size() > kMaxFieldsPerLogLine;
  // The store compares the name for each line. One that is cut here is still long enough for it to reject.
  source.service = take_log_field(source.attributes, "service.name").substr(0, kMaxLogNameBytes);
  if (source.service.empty()) source.service = "unknown_service";
  source.instance = take_log_field(source.attributes, "service.instance.id").substr(0, kMaxLogNameBytes);
  std::size_t bytes = 0;
  const std::size_t left_out = std::erase_if(source.attributes, [&bytes](const LogField& attribute) {
    const std::size_t with_it = bytes + attribute.key.size() + attribute.value.size();
    if (with_it <= kMaxLogSourceBytes) bytes = with_it;
    return with_it > kMaxLogSourceBytes;
  });
  if (has_too_many || left_out > 0) source.attributes.push_back({std::string(kTruncatedField), "true", true});
  return std::make_shared<const LogSource>(std::move(source));
}

Severity severity_of(const LogRecord& record) {
  const int number = record.severity_number();
  if (number >= 1 && number <= 24) return static_cast<Severity>((number + 3) / 4);
  return parse_severity(record.severity_text()).value_or(Severity::kUnknown);
}

// A line that was read from a file has no severity, but often names its level in an attribute, in JSON or in logfmt.
Severity severity_named_in(const LogLine& line) {
  LineLabels labels(line);
  const auto named = [&labels] {
    for (const std::string_view name : {"level", "log_level", "severity", "levelname", "lvl"}) {
      const Severity severity = parse_severity(labels.get(name)).value_or(Severity::kUnknown);
      if (severity != Severity::kUnknown) return severity;
    }
    return Severity::kUnknown;
  };
  const Severity in_attributes = named();
  const std::string& text = line.message;
  const bool may_name_it = text.contains("level") || text.contains("severity") || text.contains("lvl");
  if (in_attributes != Severity::kUnknown || !may_name_it || text.size() > kMaxLogLineBytes) return in_attributes;
  if (text.starts_with('{')) {
    extract_json(labels);
  } else {
    extract_logfmt(labels);
  }
  return named();
}

LogLine log_line_of(const LogRecord& record, const std::shared_ptr<const LogSource>& source, const std::string& scope) {
  const std::uint64_t time = record.time_unix_nano() != 0 ? record.time_unix_nano() : record.observed_time_unix_nano();
  LogLine line{.time = static_cast<std::int64_t>(time), .source = source, .severity = severity_of(record)};
  line.trace_id = telemetry::TraceId::from_bytes(record.trace_id()).value_or(telemetry::TraceId());
  line.span_id = telemetry::SpanId::from_bytes(record.span_id()).value_or(telemetry::SpanId());
  line.fields.reserve(std::min<std::size_t>(record.attributes().size() + 1, kMaxFieldsPerLogLine));
  if (record.body().has_kvlist_value()) {
    add_log_fields(line.fields, "", record.body().kvlist_value().values());
    line.message = take_log_field(line.fields, "message");
    if (line.message.empty()) line.message = take_log_field(line.fields, "msg");
  } else if (record.body().value_case() != AnyValue::VALUE_NOT_SET) {
    line.message = log_field_of("", record.body()).value;
  }
  add_log_fields(line.fields, "", record.attributes());
  if (line.severity == Severity::kUnknown) line.severity = severity_named_in(line);
  const auto add_name = [&line](std::string_view key, const std::string& name) {
    if (name.empty() || line.find(key) != nullptr) return;
    line.fields.push_back({std::string(key), name.substr(0, kMaxLogNameBytes)});
  };
  add_name("event.name", record.event_name());
  add_name(kScopeNameField, scope);
  return line;
}

// Begins at the record `next`, and after a disk error leaves there the first one that is still to be stored. Each part
// has the lines of one service, because the store keeps their order.
LogAppendOutcome append_records(LogStore& store, const ExportLogsServiceRequest& request, std::size_t& next) {
  LogAppendOutcome total;
  std::vector<LogLine> lines;
  std::size_t bytes = 0;
  const auto flush = [&] {
    const std::size_t count = lines.size();
    LogAppendOutcome outcome = store.append(std::exchange(lines, {}));
    total.accepted += outcome.accepted;
    total.rejected += outcome.rejected;
    if (total.message.empty()) total.message = std::move(outcome.message);
    total.disk_error = std::move(outcome.disk_error);
    next += total.disk_error.empty() ? count : outcome.accepted;
    bytes = 0;
  };
  std::size_t position = 0;
  for (const auto& resource_logs : request.resource_logs()) {
    const std::shared_ptr<const LogSource> source = log_source_of(resource_logs.resource().attributes());
    for (const auto& scope_logs : resource_logs.scope_logs()) {
      const bool is_printed_json = std::ranges::any_of(scope_logs.scope().attributes(), [](const auto& attribute) {
        return attribute.key() == kPrintedJsonAttribute;
      });
      for (const LogRecord& record : scope_logs.log_records()) {
        if (position++ < next) continue;
        if (!lines.empty() && (bytes >= kMaxConvertedBytes || lines.back().source->service != source->service)) flush();
        if (!total.disk_error.empty()) return total;
        bytes += lines.emplace_back(log_line_of(record, source, scope_logs.scope().name())).bytes();
        lines.back().printed_json = is_printed_json ? PrintedJson::kYes : PrintedJson::kNo;
      }
    }
  }
  flush();
  return total;
}

std::size_t hash_of_logs(const ExportLogsServiceRequest& request) {
  return std::hash<std::string>()(request.SerializeAsString());
}

}  // namespace

LogAppendOutcome OtlpLogWriter::append(const ExportLogsServiceRequest& request) {
  std::size_t next = 0;
  std::unique_lock lock(mutex_);
  if (!interrupted_.empty()) {
    if (const auto found = interrupted_.find(hash_of_logs(request)); found != interrupted_.end()) {
      next = found->value;
      interrupted_.erase(found);
    }
  }
  lock.unlock();
  LogAppendOutcome outcome = append_records(store_, request, next);
  if (outcome.disk_error.empty() || next == 0) return outcome;
  const std::size_t hash = hash_of_logs(request);
  lock.lock();
  if (!interrupted_.contains(hash)) interrupted_.insert(hash, next);
  if (interrupted_.size() > kMaxInterruptedLogRequests) interrupted_.erase(interrupted_.begin());
  return outcome;
}

}  // namespace skerry::platform::collector
