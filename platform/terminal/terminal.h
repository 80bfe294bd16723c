// SPDX-License-Identifier: Apache-2.0
//
// Terminal is the combined output of `skerry dev`: its own messages and the output of all services. JSON log lines are
// reformatted for reading; other lines are passed through. On a terminal, lines are wrapped between words and coloured.
//
//   order-1      12:00:01.042 INFO    order stored  order_id=o1  total_cents=990
//                    trace=4bf92f3577b34da6a3ce929d0e0e4736
//   order-1      not a log line
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "platform/terminal/line_layout.h"
#include "platform/terminal/output_queue.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform {

/// A longer line is truncated.
inline constexpr std::size_t kMaxShownLineBytes = std::size_t{16} * 1024;

/// The line without its label, as valid UTF-8 that cannot change the state of a terminal. A Skerry log record is
/// formatted for reading; it becomes several lines, the later ones indented, if it contains line breaks. Escape
/// sequences are removed, a progress bar is reduced to its last state, and other control characters become '?'.
/// `utc_offset` is added to a record's time.
std::string readable_line(std::string_view line, std::chrono::minutes utc_offset = {});

/// The current offset of the local time zone, and its name: "CET (UTC+01:00)", "UTC".
std::chrono::minutes local_utc_offset();
std::string local_time_zone();

/// The line as one JSON object, with the label under "source". An object keeps its members, and any other text becomes
/// the message of a record.
std::string json_line(std::string_view label, std::string_view line, std::chrono::system_clock::time_point now);

enum class OutputFormat : std::uint8_t { kText, kJson };

/// Makes a message an entry of the dashboard's timeline.
struct ChangeNote {
  /// "release", "restart", "crash" or "scaling".
  std::string_view kind;
  /// Empty if it concerns all.
  std::string_view service = {};
  std::string_view trace_id = {};
};

/// Thread-safe. A dedicated thread writes the lines, so a stalled terminal does not block callers.
class Terminal {
 public:
  explicit Terminal(OutputFormat format = OutputFormat::kText);

  /// Prints a message from `skerry dev` itself.
  void say(std::string_view line, Tone tone = Tone::kPlain);
  /// Like say(), about an instance or a service.
  void note(std::string_view label, std::string_view text, Tone tone = Tone::kPlain);
  /// Like note(), or say() if the label is empty.
  void note_change(const ChangeNote& change, std::string_view label, std::string_view text, Tone tone = Tone::kPlain);
  /// Sends the message to the collector without printing it.
  void record_change(const ChangeNote& change, std::string_view message, Tone tone = Tone::kPlain);
  /// A line of a service's output.
  void show(std::string_view label, std::string_view line);
  /// The number of lines that were dropped because standard output was too slow.
  std::uint64_t dropped() const;
  /// Blocks until the queued lines have been written, or for a few seconds if nobody reads them.
  void flush();
  /// What goes to the collector. say() and terminal_sink() add their lines to it, and show() does not.
  OutputQueue& output() { return output_; }

 private:
  LineLayout layout() const;
  void write(std::string_view line);
  void print_own(std::string_view label, std::string_view text, Tone tone);

  const OutputFormat format_;
  const bool is_terminal_;
  const bool has_colors_;
  mutable std::mutex sink_mutex_;
  std::unique_ptr<telemetry::LogSink> sink_;
  OutputQueue output_;
};

/// Returns a sink that prints an in-process component's log like a service's.
std::unique_ptr<telemetry::LogSink> terminal_sink(std::shared_ptr<Terminal> terminal, std::string label,
                                                  std::string instance = {});

}  // namespace skerry::platform
