// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/expanded_values.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string_view>

#include "skerry/config/internal/references.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

// Descending, so that a value comes before one that it begins with.
using ReferencesByValue = std::map<std::string, std::string, std::greater<>>;

void add_references(std::string_view text, const Variables& variables, const std::filesystem::path& folder,
                    ReferencesByValue& found) {
  const auto each_name_after = [text](std::string_view opening, std::string_view ends, const auto& visit) {
    for (std::string_view rest = text; rest.contains(opening);) {
      rest.remove_prefix(rest.find(opening) + opening.size());
      visit(std::string(rest.substr(0, rest.find_first_of(ends))));
    }
  };
  each_name_after("${", ":}\n", [&](const std::string& name) {
    const std::string from_file = variables.contains(name) ? variables.at(name) : "";
    found.emplace(process_variable(name).value_or(from_file), "${" + name + "}");
  });
  each_name_after(config::internal::kFileReference, "}],\"' \r\n", [&](const std::string& path) {
    // A pipe can be read only once.
    if (std::error_code ignored; std::filesystem::is_regular_file(folder / path, ignored))
      found.emplace(config::internal::read_secret(folder / path).value_or(""), "${file:" + path + "}");
  });
}

bool may_be_own_word(std::string_view value) {
  const auto is_letter = [](char c) { return c >= 'a' && c <= 'z'; };
  return value.size() < 6 || (value.size() < 12 && std::ranges::all_of(value, is_letter));
}

void replace_after_key(std::string& message, const std::string& value, const std::string& reference) {
  for (std::size_t at = message.find(": "); (at = message.find(value, at)) != std::string::npos; at += reference.size())
    message.replace(at, value.size(), reference);
}

}  // namespace

void hide_expanded_values(const ProjectSource& source, const std::filesystem::path& folder,
                          std::vector<std::string>& messages) {
  if (messages.empty()) return;
  ReferencesByValue found;
  for (const ProjectLayer& layer : source.layers) add_references(layer.text, source.variables, folder, found);
  found.erase("");
  for (const auto& [value, reference] : found) {
    for (std::string& message : messages) {
      if (!may_be_own_word(value)) replace_after_key(message, value, reference);
      for (const char quote : {'"', '\''}) replace_after_key(message, quote + value + quote, quote + reference + quote);
    }
  }
}

}  // namespace skerry::platform
