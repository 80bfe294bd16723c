// SPDX-License-Identifier: Apache-2.0
//
// A SettingShape describes what a key accepts. shape_of() in fields.h makes it from the declarations that also read the
// key; the reference pages and the JSON Schema are written from it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace skerry::platform {

struct SettingShape {
  enum class Kind : std::uint8_t {
    kBoolean,
    kInteger,
    kNumber,
    kString,
    kDuration,
    kSize,
    kSecret,
    kPath,
    /// One of `words`.
    kWord,
    /// A list of `parts[0]`.
    kList,
    /// Names that the author chooses, each with a `parts[0]`.
    kNames,
    /// `parts` are its keys. Without any, it is the mapping with the same `name`, or else any mapping.
    kMapping,
    /// Any of `parts`.
    kEither,
  };

  Kind kind = Kind::kMapping;
  std::vector<SettingShape> parts = {};
  /// For other kinds than kWord, the words that are accepted as well.
  std::vector<std::string> words = {};
  /// Of a mapping that occurs in several places.
  std::string name = {};
  /// Of a mapping: keys that begin with it are ignored.
  std::string free_prefix = {};
  /// Whether true and false are accepted as well.
  bool is_switch = false;
  /// See ReadingRules.
  bool guards_access = false;
  /// As it would be written, or empty.
  std::string default_value = {};
  /// These three are set for the keys of a mapping.
  std::string key = {};
  std::string text = {};
  bool is_required = false;

  /// Such as "list of string".
  std::string type_text() const;
};

/// kRoundRobin is written as round_robin.
std::vector<std::string> enumerator_words(std::span<const char* const> names);

}  // namespace skerry::platform
