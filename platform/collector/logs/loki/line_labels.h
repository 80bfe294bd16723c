// SPDX-License-Identifier: Apache-2.0
//
// LineLabels shows a log line as Loki shows an OTLP record. The stream labels are service_name, service_instance_id and
// level. The fields, resource attributes, trace_id, span_id and detected_level are structured metadata. Pipeline stages
// add parsed labels, and hide labels. In names, every character but letters and digits becomes an underscore.
// The level of a line without a severity is that of its field or parsed label `level`, if it has one.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/logs/log_line.h"

namespace skerry::platform::collector {

inline constexpr std::array<std::string_view, 3> kStreamLabels{"level", "service_instance_id", "service_name"};
inline constexpr std::size_t kMaxParsedLabels = 512;

using LokiLabels = std::map<std::string, std::string>;

class LineLabels {
 public:
  enum class Kind : std::uint8_t { kStream, kMetadata, kParsed };

  /// `line` must outlive this object.
  explicit LineLabels(const LogLine& line) : line_(line) {}

  /// Returns the value, or an empty string.
  std::string get(std::string_view name) const;
  /// For a label that names a level, the ways in which the line and common libraries write it, such as "warning",
  /// "warn" and "WARN". For any other label, none.
  std::vector<std::string> level_spellings(std::string_view name) const;
  LokiLabels of_kind(Kind kind) const;
  LokiLabels all() const;

  /// Adds the members of a message that is a JSON object; nested keys are joined with underscores.
  void parse_json();
  /// Adds the key=value pairs of the message.
  void parse_logfmt();
  /// Hides the labels with these names, or with `keep` all others. `names` must outlive this object.
  void hide(const std::vector<std::string>& names, bool keep) { hidden_.emplace_back(&names, keep); }

 private:
  bool is_hidden(std::string_view name) const;
  std::string field_value(std::string_view name) const;
  std::string own_value(std::string_view name) const;
  void add_parsed(std::string_view key, std::string value);

  const LogLine& line_;
  std::map<std::string, std::string, std::less<>> parsed_;
  std::vector<std::pair<const std::vector<std::string>*, bool>> hidden_;
};

}  // namespace skerry::platform::collector
