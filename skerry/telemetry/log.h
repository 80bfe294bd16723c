// SPDX-License-Identifier: Apache-2.0
//
// Structured logging. Each line is a JSON object with the time, level, service, message and fields, and the trace and
// span ids of the running task.
//
//   log::info("order stored", {{"order_id", id}, {"total_cents", total}});
//
//   {"time":"2026-01-02T03:04:05.678901Z","level":"info","service":"order","trace_id":"4bf9...","span_id":"00f0...",
//    "message":"order stored","fields":{"order_id":"o1","total_cents":990}}
//
// Keep the message constant and put variable data in the fields. A call formats the line and queues it for a writer
// thread, so a stalled reader never blocks the service. If the queue is full, the oldest lines are dropped and counted.
//
// If the stream is closed or its disk is full, the lines are lost and the program keeps running.
#pragma once

#include <atomic>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/telemetry/attribute.h"
#include "skerry/telemetry/export_queue.h"
#include "skerry/telemetry/span_data.h"

namespace skerry::telemetry {

inline constexpr std::size_t kMaxQueuedLogLines = 4096;
inline constexpr std::size_t kMaxLogMessageBytes = 16 * 1024;
inline constexpr std::size_t kMaxLogFields = 64;

/// Returns "trace", "debug", "info", "warning", "error" or "off".
std::string_view log_level_name(LogLevel level);
/// Parses a level name; also accepts "warn". Returns nullopt for an unknown name.
std::optional<LogLevel> parse_log_level(std::string_view name);

/// A destination for log lines. `write` receives a line without its newline, must be thread-safe, and must not block
/// for long.
class LogSink {
 public:
  virtual ~LogSink() = default;
  virtual void write(std::string_view line) = 0;
  /// The number of lines dropped because the writer was too slow.
  virtual std::uint64_t dropped() const { return 0; }
};

enum class LogTarget : std::uint8_t { kStderr, kStdout, kNone };

/// Returns a sink that writes to a standard stream on a background thread, or null for kNone. The sink's destructor
/// flushes the queued lines.
std::unique_ptr<LogSink> make_stream_sink(LogTarget target);

struct LogOptions {
  LogLevel level = LogLevel::kInfo;
  LogTarget target = LogTarget::kStderr;
  /// If set, overrides `target`.
  std::unique_ptr<LogSink> sink = {};
  /// A longer message or field value is cut, and its line gets the field `log.truncated`.
  std::size_t max_message_bytes = kMaxLogMessageBytes;
  std::size_t max_field_bytes = kMaxAttributeBytes;
};

/// Formats log lines and passes them to a sink. Thread-safe.
class Logger {
 public:
  /// While `records` is open, it also receives each line as a LogRecord. `records` must outlive the logger.
  Logger(LogOptions options, std::string service, ExportQueue<LogRecord>& records);

  LogLevel level() const { return level_.load(std::memory_order_relaxed); }
  /// Takes effect with the next line.
  void set_level(LogLevel level) { level_.store(level, std::memory_order_relaxed); }
  bool enabled(LogLevel level) const { return level >= this->level(); }

  /// Writes a line with the running task's trace and span ids. Drops fields beyond kMaxLogFields and truncates long
  /// strings.
  void write(LogLevel level, std::string_view message, std::initializer_list<Field> fields = {});

  std::uint64_t dropped_lines() const { return sink_ == nullptr ? 0 : sink_->dropped(); }

 private:
  std::atomic<LogLevel> level_;
  const std::string service_;
  const std::unique_ptr<LogSink> sink_;
  ExportQueue<LogRecord>& records_;
  const std::size_t max_message_bytes_;
  const std::size_t max_field_bytes_;
};

}  // namespace skerry::telemetry

/// Shorthands that write to the running task's logger.
namespace skerry::log {

using Fields = std::initializer_list<telemetry::Field>;

void write(telemetry::LogLevel level, std::string_view message, Fields fields = {});

inline void debug(std::string_view message, Fields fields = {}) { write(telemetry::LogLevel::kDebug, message, fields); }
inline void info(std::string_view message, Fields fields = {}) { write(telemetry::LogLevel::kInfo, message, fields); }
inline void warning(std::string_view message, Fields fields = {}) {
  write(telemetry::LogLevel::kWarning, message, fields);
}
inline void error(std::string_view message, Fields fields = {}) { write(telemetry::LogLevel::kError, message, fields); }

}  // namespace skerry::log
