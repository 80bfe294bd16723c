// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/log.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <iterator>

#include "skerry/base/clock.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/utf8.h"
#include "skerry/telemetry/internal/process_logger.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::telemetry {
namespace {

constexpr std::array<std::string_view, 6> kLevelNames{"trace", "debug", "info", "warning", "error", "off"};

constexpr std::string_view kCutField = "log.truncated";

struct BoundedFields {
  std::initializer_list<Field> all;
  std::size_t max_value_bytes = 0;
  bool is_line_cut = false;
};

bool is_longer(const Field& field, std::size_t max_bytes) {
  const auto* text = std::get_if<std::string_view>(&field.value.variant());
  return text != nullptr && text->size() > max_bytes;
}

void append_value(std::string& out, const FieldValue& value, std::size_t max_bytes) {
  if (const auto* flag = std::get_if<bool>(&value.variant())) {
    out += *flag ? "true" : "false";
  } else if (const auto* whole = std::get_if<std::int64_t>(&value.variant())) {
    fmt::format_to(std::back_inserter(out), "{}", *whole);
  } else if (const auto* number = std::get_if<double>(&value.variant())) {
    // JSON cannot represent infinity or NaN.
    const char* quote = std::isfinite(*number) ? "" : "\"";
    fmt::format_to(std::back_inserter(out), "{}{}{}", quote, *number, quote);
  } else {
    append_json_string(out, bounded_text(std::get<std::string_view>(value.variant()), max_bytes));
  }
}

void append_fields(std::string& out, const BoundedFields& fields) {
  if (fields.all.size() == 0 && !fields.is_line_cut) return;
  out += ",\"fields\":{";
  std::size_t count = 0;
  for (const Field& field : fields.all) {
    if (count == kMaxLogFields) break;
    if (count++ > 0) out += ',';
    append_json_string(out, field.key);
    out += ':';
    append_value(out, field.value, fields.max_value_bytes);
  }
  if (fields.is_line_cut) out += fmt::format("{}\"{}\":true", count > 0 ? "," : "", kCutField);
  out += '}';
}

void append_ids(std::string& out, const SpanContext& span) {
  if (!span.valid()) return;
  char trace_id[TraceId::kHexDigits];
  char span_id[SpanId::kHexDigits];
  span.trace_id.write_hex(trace_id);
  span.span_id.write_hex(span_id);
  out += ",\"trace_id\":\"";
  out.append(trace_id, sizeof trace_id);
  out += "\",\"span_id\":\"";
  out.append(span_id, sizeof span_id);
  out += '"';
}

std::unique_ptr<LogRecord> make_record(WallTime time, LogLevel level, std::string message, const SpanContext& span,
                                       const BoundedFields& fields) {
  auto record = std::make_unique<LogRecord>();
  record->time = time;
  record->level = level;
  record->message = std::move(message);
  for (const Field& field : fields.all) {
    if (record->attributes.size() == kMaxLogFields) break;
    record->attributes.push_back(to_attribute(field));
    if (is_longer(field, std::min(fields.max_value_bytes, kMaxAttributeBytes))) {
      record->attributes.back().value =
          bounded_text(std::get<std::string_view>(field.value.variant()), fields.max_value_bytes);
    }
  }
  if (fields.is_line_cut) record->attributes.push_back(to_attribute({kCutField, true}));
  record->trace_id = span.trace_id;
  record->span_id = span.span_id;
  record->flags = span.flags;
  return record;
}

}  // namespace

std::string_view log_level_name(LogLevel level) { return kLevelNames[static_cast<std::size_t>(level)]; }

std::optional<LogLevel> parse_log_level(std::string_view name) {
  if (name == "warn") return LogLevel::kWarning;
  for (std::size_t i = 0; i < kLevelNames.size(); ++i) {
    if (kLevelNames[i] == name) return static_cast<LogLevel>(i);
  }
  return std::nullopt;
}

Logger::Logger(LogOptions options, std::string service, ExportQueue<LogRecord>& records)
    : level_(options.level),
      service_(std::move(service)),
      sink_(options.sink != nullptr ? std::move(options.sink) : make_stream_sink(options.target)),
      records_(records),
      max_message_bytes_(options.max_message_bytes),
      max_field_bytes_(options.max_field_bytes) {}

void Logger::write(LogLevel level, std::string_view message, std::initializer_list<Field> fields) {
  if (!enabled(level) || level == LogLevel::kOff) return;
  const WallTime now = system_now();
  const SpanContext& span = current_span();
  const bool is_cut =
      message.size() > max_message_bytes_ || fields.size() > kMaxLogFields ||
      std::ranges::any_of(fields, [this](const Field& field) { return is_longer(field, max_field_bytes_); });
  const BoundedFields bounded{fields, max_field_bytes_, is_cut};
  std::string text = bounded_text(message, max_message_bytes_);
  if (sink_ != nullptr) {
    std::string line = "{\"time\":\"";
    line.reserve(256);
    append_rfc3339<std::chrono::microseconds>(line, now);
    line += "\",\"level\":\"";
    line += log_level_name(level);
    line += "\",\"service\":";
    append_json_string(line, service_);
    append_ids(line, span);
    line += ",\"message\":";
    append_json_string(line, text);
    append_fields(line, bounded);
    line += '}';
    sink_->write(line);
  }
  if (records_.is_open()) records_.push(make_record(now, level, std::move(text), span, bounded));
}

}  // namespace skerry::telemetry

namespace skerry::log {

void write(telemetry::LogLevel level, std::string_view message, Fields fields) {
  if (telemetry::internal::current_trace() == nullptr)
    return telemetry::internal::ProcessLogger::write(level, message, fields);
  telemetry::current().logger().write(level, message, fields);
}

}  // namespace skerry::log
