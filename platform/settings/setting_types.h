// SPDX-License-Identifier: Apache-2.0
//
// The types of settings in the project file that are more than a plain string or number. Durations are
// std::chrono::milliseconds.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::platform {

/// Declares the keys of a struct of settings; see fields.h.
class Fields;
class SettingValue;

struct ByteSize {
  std::uint64_t value = 0;

  /// Reads a number of bytes, or "64KiB", "512MiB", "1.5GiB", "500MB". Fails with INVALID_ARGUMENT.
  static Result<ByteSize> parse(std::string_view text);
  /// In the largest binary unit that needs no fraction.
  std::string text() const;
  bool operator==(const ByteSize&) const = default;
};

/// Also accepts file:PATH. Never print it.
struct Secret {
  std::string value;
  /// Where the value came from, or empty.
  std::string file = {};

  /// Reads the file again, and returns whether the value has changed. A file that is missing or empty, as it may be
  /// while it is replaced, changes nothing. Blocks.
  bool reread();
  auto operator<=>(const Secret&) const = default;
};

/// Resolved relative to the project file. PEM text is kept as it is. Every setting of the gateway that names a local
/// file must have this type, which keeps a document from the registry away from such files.
struct FilePath {
  std::string value;
  bool operator==(const FilePath&) const = default;
};

/// Reads "0", "250ms", "1.5s", "1h30m", "15d", "2w" or "1y". Fails with INVALID_ARGUMENT.
Result<std::chrono::milliseconds> parse_duration_setting(std::string_view text);
/// In the largest unit, up to days, that needs no fraction.
std::string duration_setting_text(std::chrono::milliseconds duration);

/// Regular expressions for what the two parsers read.
std::string duration_pattern();
std::string size_pattern();

}  // namespace skerry::platform
