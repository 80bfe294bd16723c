// SPDX-License-Identifier: Apache-2.0
//
// A SettingsDocument holds parsed YAML or JSON, and the mistakes that are found while its values are read. Reading goes
// on after a mistake, so readers need no checks between their steps.
#pragma once

#include <boost/json/fwd.hpp>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "platform/settings/setting_value.h"
#include "skerry/base/result.h"

namespace skerry::platform {

/// A document keeps only this many mistakes.
inline constexpr std::size_t kMaxMistakes = 1000;

class SettingsDocument {
 public:
  /// An empty document.
  SettingsDocument();
  explicit SettingsDocument(const boost::json::value& root);
  /// Every scalar is read as the text that was written. Fails like config::parse_yaml.
  static Result<SettingsDocument> from_yaml(std::string_view text);
  static Result<SettingsDocument> from_json(std::string_view text, std::size_t max_bytes);

  /// `path` is the root's name in messages, for a document that is a section of a file.
  SettingValue root(std::string path = {}, ReadingRules rules = {}) const;

  /// Each begins with the path of its key, as in "groups[0].name: this field is required".
  std::vector<std::string> mistakes() const;
  const std::vector<std::string>& warnings() const;
  /// Returns the first mistake as INVALID_ARGUMENT; for YAML, with its line.
  Result<> check() const;
  /// Like check(), but forgets the mistakes, so that further parts can be checked on their own.
  Result<> take_error();

 private:
  std::shared_ptr<DocumentState> state_;
};

}  // namespace skerry::platform
