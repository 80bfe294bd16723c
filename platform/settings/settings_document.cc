// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/settings_document.h"

#include <utility>

#include "platform/settings/state/document_state.h"
#include "platform/settings/yaml_positions.h"
#include "skerry/base/json.h"
#include "skerry/config/yaml.h"

namespace skerry::platform {

SettingsDocument::SettingsDocument() : state_(std::make_shared<DocumentState>()) {}

SettingsDocument::SettingsDocument(const boost::json::value& root) : SettingsDocument() { state_->root = root; }

Result<SettingsDocument> SettingsDocument::from_yaml(std::string_view text) {
  Result<boost::json::value> root = config::parse_yaml_as_strings(text);
  if (!root) return fail(std::move(root));
  SettingsDocument document;
  document.state_->root = *std::move(root);
  document.state_->yaml = text;
  return document;
}

Result<SettingsDocument> SettingsDocument::from_json(std::string_view text, std::size_t max_bytes) {
  Result<boost::json::value> root = parse_json_value(text, {.bytes_max = max_bytes});
  if (!root) return fail(std::move(root));
  SettingsDocument document;
  document.state_->root = *std::move(root);
  return document;
}

SettingValue SettingsDocument::root(std::string path, ReadingRules rules) const {
  return {state_.get(), &state_->root, std::move(path), std::make_shared<const ReadingRules>(std::move(rules))};
}

std::vector<std::string> SettingsDocument::mistakes() const {
  std::vector<std::string> messages;
  for (const Error& mistake : state_->mistakes) messages.push_back(mistake.message());
  return messages;
}

const std::vector<std::string>& SettingsDocument::warnings() const { return state_->warnings; }

Result<> SettingsDocument::check() const {
  if (state_->mistakes.empty()) return {};
  Error error = state_->mistakes.front();
  if (state_->yaml.empty()) return fail(std::move(error));
  const int line = locate_messages(state_->yaml, {error.message()}).front().line;
  return fail(std::move(error).annotate(fmt::format("line {}", line)));
}

Result<> SettingsDocument::take_error() {
  Result<> valid = check();
  state_->mistakes.clear();
  state_->unsound.clear();
  return valid;
}

}  // namespace skerry::platform
