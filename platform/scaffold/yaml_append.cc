// SPDX-License-Identifier: Apache-2.0
#include "platform/scaffold/yaml_append.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <span>

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::scaffold {
namespace {

using Keys = std::span<const std::string>;

constexpr std::string_view kBlanks = " \t\r\n";

/// The entry in flow style, inside the keys that are missing.
std::string flow_text(Keys missing, const YamlEntry& entry) {
  if (missing.empty()) return fmt::format("{{{}}}", fmt::join(entry.fields, ", "));
  const std::string inner = flow_text(missing.subspan(1), entry);
  return missing.front() + (missing.size() == 1 ? ": [" + inner + "]" : ": {" + inner + "}");
}

/// The same in block style. Each line starts with its line break. `gap` is the number of spaces after the dash.
std::string block_text(Keys missing, const YamlEntry& entry, std::size_t column, std::size_t gap = 1) {
  const std::string line = "\n" + std::string(column, ' ');
  if (!missing.empty()) return line + missing.front() + ":" + block_text(missing.subspan(1), entry, column + 2);
  const std::string spaces(gap, ' ');
  if (entry.is_one_line) return line + "-" + spaces + flow_text({}, entry);
  return fmt::format("{}-{}{}", line, spaces, fmt::join(entry.fields, line + " " + spaces));
}

/// Makes the edit that is right for usual files. It need not understand all of YAML, because its result is checked.
class YamlText {
 public:
  YamlText(std::string_view text, const YamlEntry& entry) : text_(text), entry_(entry) {}

  std::string appended() && {
    const YAML::Node root = YAML::Load(text_);
    if (root.IsNull()) {
      const std::string lines = block_text(entry_.path, entry_, 0) + "\n";
      insert(text_.size(), lines.substr(text_.empty() || text_.ends_with('\n') ? 1 : 0));
    } else {
      append_below(root, entry_.path);
    }
    return std::move(text_);
  }

 private:
  std::size_t start_of(const YAML::Node& node) const { return clamped(static_cast<std::size_t>(node.Mark().pos)); }
  std::size_t clamped(std::size_t at) const { return std::min(at, text_.size()); }
  std::size_t line_start(std::size_t at) const { return at == 0 ? 0 : text_.rfind('\n', at - 1) + 1; }
  std::size_t line_end(std::size_t at) const { return clamped(text_.find_first_of("\r\n", at)); }
  std::size_t after_spaces(std::size_t at) const { return clamped(text_.find_first_not_of(' ', at)); }
  std::size_t indentation(std::size_t at) const { return after_spaces(line_start(at)) - line_start(at); }
  bool is_dash(std::size_t at) const { return text_[at] == '-' && kBlanks.contains(text_[at + 1]); }
  void insert(std::size_t at, std::string_view lines) { text_.insert(at, with_line_endings_of(text_, lines)); }

  void append_below(const YAML::Node& node, Keys keys) {
    const bool is_flow = node.Style() == YAML::EmitterStyle::Flow;
    if (!keys.empty() && node.IsMap()) {
      for (const auto& member : node) {
        if (member.first.Scalar() != keys.front()) continue;
        if (!is_flow && member.second.size() == 0 && fill_empty(start_of(member.first), keys.subspan(1))) return;
        append_below(member.second, keys.subspan(1));
        return;
      }
    }
    if (is_flow) {
      append_to_flow(start_of(node), flow_text(keys, entry_));
    } else {
      append_to_block(start_of(node), keys);
    }
  }

  /// Turns `key:`, `key: []` and the like into a block. Returns false for another spelling.
  bool fill_empty(std::size_t key, Keys missing) {
    const std::size_t colon = text_.find(':', key);
    if (colon == std::string::npos) return false;
    std::string_view rest = std::string_view(text_).substr(colon + 1, line_end(colon) - colon - 1);
    rest = trim_end(take_until(rest, '#'), kBlanks);
    const std::string_view value = trim(rest);
    if (!value.empty() && value != "[]" && value != "{}" && value != "~" && value != "null") return false;
    text_.erase(colon + 1, rest.size());
    insert(line_end(colon), block_text(missing, entry_, indentation(key) + 2));
    return true;
  }

  /// Comments after the last entry stay with it if they are indented further.
  void append_to_block(std::size_t start, Keys missing) {
    const std::size_t column = indentation(start);
    const std::size_t gap = is_dash(start) ? std::max<std::size_t>(after_spaces(start + 1) - start - 1, 1) : 1;
    std::size_t end = line_end(start);
    for (std::size_t at = text_.find_first_not_of(kBlanks, end); at != std::string::npos;
         at = text_.find_first_not_of(kBlanks, line_end(at))) {
      if (indentation(at) <= column) {
        if (text_[at] == '#') continue;
        const bool is_sibling = missing.empty() ? is_dash(at) : !std::string_view(text_).substr(at).starts_with("...");
        if (indentation(at) < column || !is_sibling) break;
      }
      end = line_end(at);
    }
    insert(end, block_text(missing, entry_, column, gap));
  }

  std::size_t closing_quote(std::size_t open) const {
    std::size_t at = open + 1;
    while (at < text_.size() && text_[at] != text_[open]) at += text_[open] == '"' && text_[at] == '\\' ? 2U : 1U;
    return clamped(at);
  }

  void append_to_flow(std::size_t start, const std::string& item) {
    const std::size_t open = clamped(text_.find_first_of("[{", start));
    // The last character that is neither blank nor in a comment.
    std::size_t last = open;
    std::size_t column = indentation(open) + 2;
    int depth = 1;
    for (std::size_t at = open + 1; at < text_.size(); ++at) {
      const char c = text_[at];
      if (kBlanks.contains(c)) continue;
      if (c == '#' && kBlanks.contains(text_[at - 1])) {
        at = line_end(at);
        continue;
      }
      const bool starts_line = std::string_view(text_).substr(last, at - last).contains('\n');
      if ((c == ']' || c == '}') && --depth == 0) {
        // A closing bracket on a line of its own stays there.
        const bool has_comma = text_[last] == ',';
        if (starts_line) insert(line_end(last), "\n" + std::string(column, ' ') + item + (has_comma ? "," : ""));
        if (!starts_line) insert(last + 1, (last == open ? "" : " ") + item);
        if (last != open && !has_comma) insert(last + 1, ",");
        return;
      }
      if (depth == 1 && starts_line) column = indentation(at);
      if (c == '[' || c == '{') ++depth;
      if ((c == '"' || c == '\'') && std::string_view("[{,:'").contains(text_[last])) at = closing_quote(at);
      last = at;
    }
  }

  std::string text_;
  const YamlEntry& entry_;
};

Result<boost::json::value> document_with(std::string_view text, const YamlEntry& entry) {
  Result<boost::json::value> document = config::parse_yaml_as_strings(text);
  if (!document) return document;
  Result<boost::json::value> added = config::parse_yaml_as_strings(flow_text({}, entry));
  if (!added) return added;
  boost::json::value* at = &*document;
  for (const std::string& key : entry.path) {
    if (at->is_null()) at->emplace_object();
    if (!at->is_object()) return fail(Error::failed_precondition("expected a mapping with the key `{}`", key));
    at = &at->get_object()[key];
  }
  if (at->is_null()) at->emplace_array();
  if (!at->is_array()) return fail(Error::failed_precondition("`{}` is not a list", entry.path.back()));
  at->get_array().push_back(*std::move(added));
  return document;
}

}  // namespace

Result<std::string> append_to_yaml(std::string_view text, const YamlEntry& entry) {
  const Result<boost::json::value> expected = document_with(text, entry);
  if (!expected) return fail(expected.error());
  if (text.contains('\0')) return fail(Error::failed_precondition("it is not in UTF-8"));
  if (text.contains('\r') && !text.contains('\n')) return fail(Error::failed_precondition("its lines end in CR alone"));
  const std::string_view content = without_bom(text);
  std::string edited(text.substr(0, text.size() - content.size()));
  try {
    edited += YamlText(content, entry).appended();
  } catch (const YAML::Exception& error) {
    return fail(Error::failed_precondition("{}", error.what()));
  }
  const Result<boost::json::value> found = config::parse_yaml_as_strings(edited);
  if (found && *found == *expected) return edited;
  return fail(Error::failed_precondition("`{}` has an anchor, an alias or another form that an edit could break",
                                         entry.path.back()));
}

std::string with_line_endings_of(std::string_view file, std::string_view lines) {
  const bool has_crlf = take_until(file, '\n').ends_with('\r');
  std::string converted;
  for (const char c : lines) {
    if (c == '\n' && has_crlf) converted += '\r';
    converted += c;
  }
  return converted;
}

}  // namespace skerry::platform::scaffold
