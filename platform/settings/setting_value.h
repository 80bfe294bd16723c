// SPDX-License-Identifier: Apache-2.0
//
// A SettingValue is a place in a SettingsDocument, which must outlive it. It reads scalars in the grammar of the
// project file, and records mistakes under its path. fields.h reads whole structs.
#pragma once

#include <boost/json/fwd.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace skerry::platform {

struct DocumentState;
class SettingValue;

/// What becomes of ${NAME} and ${file:PATH}.
enum class References : std::uint8_t {
  kVerbatim,
  kExpanded,
  /// Another machine will resolve them, so whatever depends on such a value is not checked.
  kDeferred,
};

/// These hold for a value and everything below it.
struct ReadingRules {
  /// The directory that relative paths start from.
  std::filesystem::path folder = {};
  References references = References::kVerbatim;
  /// Whether a key without a value is a mistake. Otherwise it counts as missing.
  bool needs_values = false;
  /// For settings that decide about access: a single text is no list, and nothing is rounded to 0.
  bool guards_access = false;
  /// For settings that take no effect: their mistakes are only warnings.
  bool is_unused = false;
  /// The keys of the section whose values must not refer to local files or environment variables.
  std::vector<std::string> remote_keys = {};
  /// See Fields::use_defaults(). May be null.
  const SettingValue* defaults = nullptr;
};

/// What to write instead of keys from other products. Each of `keys` has a space on both sides.
struct KeyAdvice {
  std::string_view keys;
  std::string_view advice;
};

class SettingValue {
 public:
  const ReadingRules& rules() const { return *rules_; }
  SettingValue with(ReadingRules rules) const;
  SettingValue with(References references) const;
  /// The same place with one of the rules changed.
  SettingValue with(bool ReadingRules::* rule, bool holds) const;
  /// The same place with another content, such as a part of its text.
  SettingValue holding(const boost::json::value& content) const;

  /// A key without a value is written, but not set.
  bool is_written() const { return value_ != nullptr; }
  bool is_set() const;
  bool is_text() const;
  bool is_list() const;
  bool is_mapping() const;
  /// Whether nothing at or below this key has been refused or deferred so far.
  bool is_sound() const;

  /// These refuse a value of another kind, and take an unset one as empty.
  SettingValue operator[](std::string_view key) const;
  std::vector<std::string> keys() const;
  std::vector<SettingValue> elements() const;
  std::string text() const;
  std::string required_text() const;
  bool flag(bool fallback) const;
  /// Like elements(), but a single value stands for a list of one.
  std::vector<SettingValue> one_or_more() const;
  /// The value with the references in all its texts resolved.
  boost::json::value json() const;
  /// Empty, without a refusal, unless the value is true or false.
  std::optional<bool> as_switch() const;
  std::optional<std::uint64_t> as_count() const;

  /// These refuse an unset value. A number, a duration or a size that is refused leaves `out` as it was.
  void read(bool& out) const;
  void read(double& out) const;
  void read(std::string& out) const;
  void read(std::chrono::milliseconds& out) const;
  void read(ByteSize& out) const;
  void read(Secret& out) const;
  void read(FilePath& out) const;
  /// A result above the range of its type wraps around.
  std::optional<std::int64_t> integer(std::int64_t min, std::uint64_t max) const;
  /// Returns the index of the value in `words`, or 0 after a refusal.
  std::size_t one_of(const std::vector<std::string>& words) const;

  /// Refuses every other key, except those that begin with `free_prefix`. Returns the keys that were probably meant.
  std::vector<std::string_view> expect_keys(const std::vector<std::string_view>& known,
                                            std::span<const KeyAdvice> advice = {},
                                            std::string_view free_prefix = {}) const;
  /// Only the first mistake of each value is kept.
  void refuse(std::string_view problem) const;
  /// An error from invalid_field() refuses that key of this mapping.
  void refuse(const Error& error) const;
  /// Reports a setting that is valid but probably not what its author meant.
  void warn(std::string_view text) const;
  /// Refuses this value with the result's error, if it has one.
  template <class T>
  std::optional<T> take(Result<T> result) const {
    if (result) return *std::move(result);
    refuse(result.error().message());
    return std::nullopt;
  }

 private:
  friend class Fields;
  friend class SettingsDocument;
  SettingValue(DocumentState* document, const boost::json::value* value, std::string path,
               std::shared_ptr<const ReadingRules> rules);
  SettingValue child(std::string_view key) const;
  std::string_view written_text() const;
  bool is_remote() const;

  DocumentState* document_;
  const boost::json::value* value_;
  std::string path_;
  std::shared_ptr<const ReadingRules> rules_;
};

}  // namespace skerry::platform
