// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/json.h"

#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>
#include <vector>

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry {
namespace {

namespace json = boost::json;

constexpr std::size_t kMaxShownKeyBytes = 64;

// Builds the value from parser events. Boost.JSON's own builder is too lenient: it silently keeps the last duplicate
// key, rounds reals to a neighbour of the nearest double, and produces infinities.
class DocumentBuilder {
 public:
  // The limits that the parser asks its handler for; `bytes_max` bounds them all before it starts.
  static constexpr std::size_t max_object_size = json::object::max_size();
  static constexpr std::size_t max_array_size = json::array::max_size();
  static constexpr std::size_t max_key_size = json::string::max_size();
  static constexpr std::size_t max_string_size = json::string::max_size();

  bool on_document_begin(boost::system::error_code&) { return true; }
  bool on_document_end(boost::system::error_code&) { return true; }
  bool on_object_begin(boost::system::error_code&) { return open(json::object()); }
  bool on_object_end(std::size_t, boost::system::error_code& ec) { return close(ec); }
  bool on_array_begin(boost::system::error_code&) { return open(json::array()); }
  bool on_array_end(std::size_t, boost::system::error_code& ec) { return close(ec); }
  bool on_key_part(json::string_view part, std::size_t, boost::system::error_code&) { return extend(part); }
  bool on_key(json::string_view part, std::size_t, boost::system::error_code&) {
    extend(part);
    open_.back().key = std::move(text_);
    open_.back().awaits_value = true;
    text_.clear();
    return true;
  }
  bool on_string_part(json::string_view part, std::size_t, boost::system::error_code&) { return extend(part); }
  bool on_string(json::string_view part, std::size_t, boost::system::error_code& ec) {
    extend(part);
    json::string text(text_);
    text_.clear();
    return add(std::move(text), ec);
  }
  bool on_number_part(json::string_view, boost::system::error_code&) { return true; }
  bool on_int64(std::int64_t number, json::string_view, boost::system::error_code& ec) { return add(number, ec); }
  bool on_uint64(std::uint64_t number, json::string_view, boost::system::error_code& ec) { return add(number, ec); }
  bool on_double(double number, json::string_view token, boost::system::error_code& ec) {
    // The text was given to the parser as one piece, so the token is the whole number.
    std::from_chars(token.data(), token.data() + token.size(), number);
    if (!std::isfinite(number)) return refuse("number out of range for a double", ec);
    return add(number, ec);
  }
  bool on_bool(bool value, boost::system::error_code& ec) { return add(value, ec); }
  bool on_null(boost::system::error_code& ec) { return add(nullptr, ec); }
  bool on_comment_part(json::string_view, boost::system::error_code&) { return true; }
  bool on_comment(json::string_view, boost::system::error_code&) { return true; }

  json::value& document() { return document_; }
  /// Why this builder aborted the parse; empty if the parser itself found the error.
  const std::string& problem() const { return problem_; }
  /// The path of the innermost member that is being read.
  std::string current_field() const {
    std::string path;
    std::size_t end = 0;
    for (const Open& level : open_) {
      if (level.container.is_array()) {
        path += fmt::format("[{}]", level.container.get_array().size());
      } else if (level.awaits_value) {
        end = path.append(path.empty() ? "" : ".").append(utf8_prefix(level.key, kMaxShownKeyBytes)).size();
      }
    }
    return path.substr(0, end);
  }

 private:
  struct Open {
    json::value container;
    std::string key;  // key of the current member, if the container is an object
    bool awaits_value = false;
  };

  bool extend(json::string_view part) {
    text_.append(part.data(), part.size());
    return true;
  }

  bool open(json::value container) {
    open_.push_back({std::move(container), {}});
    return true;
  }

  bool close(boost::system::error_code& ec) {
    json::value done = std::move(open_.back().container);
    open_.pop_back();
    return add(std::move(done), ec);
  }

  bool add(json::value value, boost::system::error_code& ec) {
    if (open_.empty()) {
      document_ = std::move(value);
      return true;
    }
    Open& top = open_.back();
    if (top.container.is_array()) {
      top.container.get_array().push_back(std::move(value));
      return true;
    }
    if (top.container.get_object().emplace(top.key, std::move(value)).second) {
      top.awaits_value = false;
      return true;
    }
    return refuse(
        fmt::format("duplicate key {}", json::serialize(json::string(utf8_prefix(top.key, kMaxShownKeyBytes)))), ec);
  }

  bool refuse(std::string problem, boost::system::error_code& ec) {
    problem_ = std::move(problem);
    ec = json::error::syntax;
    return false;
  }

  std::vector<Open> open_;
  std::string text_;
  json::value document_;
  std::string problem_;
};

// The cause of a syntax error in a text that looks right to its author; empty if none is known.
std::string hidden_cause(std::string_view text, std::size_t offset) {
  if (text.starts_with("\x1F\x8B") || text.starts_with("\x28\xB5\x2F\xFD")) {
    return "the data is compressed (gzip or zstd); send it uncompressed";
  }
  if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) return "the text is UTF-16; save it as UTF-8";
  if (!is_utf8(text)) return "the text is not UTF-8; save it as UTF-8";
  const std::string_view rest = text.substr(std::min(offset, text.size()));
  if (const auto lookalike = leading_lookalike(rest)) return "found " + lookalike->advice();
  if (rest.starts_with("//") || rest.starts_with("/*") || rest.starts_with('#')) return "JSON has no comments";
  if (rest.starts_with('\'')) return "JSON strings need double quotes";
  const std::size_t last = text.substr(0, offset).find_last_not_of(" \t\r\n");
  if ((rest.starts_with('}') || rest.starts_with(']')) && last != std::string_view::npos && text[last] == ',') {
    return "remove the trailing comma";
  }
  return {};
}

Error parse_error(std::string_view text, std::size_t offset, std::string_view problem) {
  const std::string_view before = text.substr(0, std::min(offset, text.size()));
  const auto line = std::count(before.begin(), before.end(), '\n') + 1;
  const std::size_t line_start = before.rfind('\n') + 1;  // npos + 1 is 0
  const std::string cause = hidden_cause(text, offset);
  return Error::invalid_argument("not valid JSON at line {} column {}: {}{}{}", line, before.size() - line_start + 1,
                                 problem, cause.empty() ? "" : ": ", cause);
}

}  // namespace

Result<json::value> parse_json_value(std::string_view text, const JsonOptions& options) {
  if (text.size() > options.bytes_max) {
    return fail(Error::resource_exhausted("JSON document of {} bytes exceeds the limit of {} bytes", text.size(),
                                          options.bytes_max));
  }
  text = without_bom(text);  // RFC 8259 section 8.1 allows this.
  json::parse_options parse_options;
  parse_options.max_depth = options.depth_max;
  json::basic_parser<DocumentBuilder> parser(parse_options);
  boost::system::error_code ec;
  const std::size_t used = parser.write_some(false, text.data(), text.size(), ec);
  if (ec) {
    std::string problem = parser.handler().problem().empty() ? ec.message() : parser.handler().problem();
    const std::string path = parser.handler().current_field();
    if (path.empty() || ec == json::error::incomplete) return fail(parse_error(text, used, problem));
    if (ec == json::error::too_deep) problem += " in " + path;
    return fail(parse_error(text, used, problem).with_detail("field", path));
  }
  if (used != text.size()) return fail(parse_error(text, used, "unexpected text after the document"));
  return std::move(parser.handler().document());
}

std::string json_text(const json::value& value) { return json::serialize(value); }

void merge_json(json::value& target, const json::value& layer) {
  if (!target.is_object() || !layer.is_object()) {
    target = layer;
    return;
  }
  for (const auto& member : layer.get_object()) {
    merge_json(target.get_object()[member.key()], member.value());
  }
}

Error invalid_field(std::string_view field, std::string_view problem) {
  return Error::invalid_argument("{}: {}", field, problem).with_detail("field", std::string(field));
}

}  // namespace skerry
