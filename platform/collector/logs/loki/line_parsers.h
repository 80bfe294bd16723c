// SPDX-License-Identifier: Apache-2.0
//
// LogQL's parsers, which turn parts of a message into labels: json, logfmt, pattern and regexp.
#pragma once

#include <boost/json/fwd.hpp>

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/logs/loki/line_labels.h"
#include "skerry/base/result.h"

namespace re2 {
class RE2;
}

namespace skerry::platform::collector {

/// An argument of json or logfmt.
struct WantedField {
  std::string label;
  /// A JSON Pointer (RFC 6901), or a key of logfmt.
  std::string source;
};

struct ParserOptions {
  /// Whether logfmt stops at a malformed pair, such as one with = or " in an unquoted value.
  bool strict = false;
};

/// A string without its quotes, nothing for null, and any other value as JSON.
std::string json_label_value(const boost::json::value& value);
/// Turns a path such as `a.b[0]["c d"]` into a JSON Pointer.
Result<std::string> json_pointer_of(std::string_view path);
/// Without `wanted`, adds all members but arrays, and joins nested keys with underscores. Returns false if the message
/// is not JSON, or without `wanted`, not an object.
bool extract_json(LineLabels& labels, std::span<const WantedField> wanted = {});
/// Returns false if a pair is malformed.
bool extract_logfmt(LineLabels& labels, std::span<const WantedField> wanted = {}, ParserOptions options = {});
/// Adds the named groups of the first match.
void extract_groups(LineLabels& labels, const re2::RE2& regex);

/// Such as `<ip> - <_> "<method> <path>"`.
struct LinePattern {
  struct Capture {
    /// "_" for one that is skipped.
    std::string name;
    /// The text after it, which only the last one may lack.
    std::string until = {};
  };
  std::string prefix = {};
  std::vector<Capture> captures = {};

  static Result<LinePattern> parse(std::string_view text);
  /// As in Loki, a capture whose end is missing takes the rest of the message.
  void extract(LineLabels& labels) const;
  /// A regular expression for the messages that have this form, with no capture empty.
  std::string to_regex() const;
};

}  // namespace skerry::platform::collector
