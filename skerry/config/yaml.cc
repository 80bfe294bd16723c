// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/yaml.h"

#include <boost/json/value.hpp>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <optional>
#include <sstream>
#include <vector>

#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/utf8.h"
#include "skerry/config/internal/yaml_dialect.h"

namespace skerry::config {
namespace {

namespace json = boost::json;

Error at_mark(const YAML::Mark& mark, std::string_view problem) {
  if (mark.is_null()) return Error::invalid_argument("{}", problem);
  return Error::invalid_argument("line {}, column {}: {}", mark.line + 1, mark.column + 1, problem);
}

template <class T>
std::optional<T> whole(std::string_view text, int base = 10) {
  T number{};
  const auto [end, ec] = [&] {
    if constexpr (std::is_floating_point_v<T>) {
      return std::from_chars(text.data(), text.data() + text.size(), number);
    } else {
      return std::from_chars(text.data(), text.data() + text.size(), number, base);
    }
  }();
  if (ec != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// Integers of the core schema: decimal with a sign, 0o and 0x without one.
std::optional<json::value> integer(std::string_view text) {
  if (text.starts_with("0o") || text.starts_with("0x")) {
    if (const auto number = whole<std::uint64_t>(text.substr(2), text[1] == 'o' ? 8 : 16)) return json::value(*number);
    return std::nullopt;
  }
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  if (const auto number = whole<std::int64_t>(text)) return json::value(*number);
  if (const auto number = whole<std::uint64_t>(text)) return json::value(*number);
  return std::nullopt;
}

bool looks_like_a_real(std::string_view text) {
  return text.find_first_of("0123456789") != std::string_view::npos &&
         text.find_first_not_of("0123456789.eE+-") == std::string_view::npos;
}

std::optional<json::value> real(std::string_view text) {
  if (!looks_like_a_real(text)) return std::nullopt;
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  const auto number = whole<double>(text);
  if (!number || !std::isfinite(*number)) return std::nullopt;
  return json::value(*number);
}

bool is_not_finite(std::string_view text) {
  if (!text.empty() && (text[0] == '+' || text[0] == '-')) text.remove_prefix(1);
  return text == ".inf" || text == ".Inf" || text == ".INF" || text == ".nan" || text == ".NaN" || text == ".NAN";
}

Result<json::value> plain_scalar(const YAML::Node& node) {
  const std::string& text = node.Scalar();
  if (text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL") return json::value(nullptr);
  if (text == "true" || text == "True" || text == "TRUE") return json::value(true);
  if (text == "false" || text == "False" || text == "FALSE") return json::value(false);
  if (is_not_finite(text)) return fail(at_mark(node.Mark(), "expected a finite number"));
  if (auto number = integer(text)) return *std::move(number);
  if (auto number = real(text)) return *std::move(number);
  return json::value(json::string(text));
}

Error too_deep() { return Error::resource_exhausted("the document is nested deeper than {}", kMaxYamlDepth); }

// yaml-cpp gives the tag "?" to a plain node and "!" to a quoted scalar.
bool has_known_tag(const YAML::Node& node) {
  constexpr std::string_view kStandard = "tag:yaml.org,2002:";
  constexpr std::array<std::string_view, 10> kTypes{"str", "int", "float", "bool",      "null",
                                                    "seq", "map", "merge", "timestamp", "binary"};
  const std::string_view tag = node.Tag();
  if (tag.starts_with(kStandard)) return std::ranges::find(kTypes, tag.substr(kStandard.size())) != kTypes.end();
  return tag.empty() || tag == "?" || tag == "!";
}

bool is_string(const YAML::Node& node) { return node.Tag() == "!" || node.Tag() == "tag:yaml.org,2002:str"; }

// A lookalike that an unquoted scalar has where its author meant syntax. Inside prose such characters are content.
std::optional<Lookalike> misplaced_lookalike(std::string_view text) {
  const std::optional<Lookalike> first = leading_lookalike(text);
  if (first && first->is_blank()) return first;
  for (std::size_t i = 1; i < text.size(); ++i) {
    const std::optional<Lookalike> found = leading_lookalike(text.substr(i));
    if (!found) continue;
    const std::string_view before = text.substr(0, i);
    const std::string_view after = text.substr(i + found->bytes.size());
    const bool follows_syntax = before == "-" || (before.ends_with(':') && !before.contains(' '));
    if (found->is_blank() && (follows_syntax || after.empty() || after.starts_with('#'))) return found;
    if (found->is_quote() && after.empty() && first && first->is_quote()) return first;
  }
  return std::nullopt;
}

// The messages do not quote the node: it may be a password.
Result<> check_node(const YAML::Node& node) {
  if (!has_known_tag(node)) {
    return fail(at_mark(node.Mark(), "custom tags (!name) are not supported; quote a value that begins with !"));
  }
  if (!node.IsScalar()) return {};
  if (!is_utf8(node.Scalar())) return fail(at_mark(node.Mark(), "the text is not UTF-8; save the file as UTF-8"));
  if (is_string(node)) return {};
  if (const std::optional<Lookalike> found = misplaced_lookalike(node.Scalar())) {
    return fail(at_mark(node.Mark(), fmt::format("found {}, or quote the text to keep it", found->advice())));
  }
  return {};
}

// yaml-cpp turns the escapes \_ and \N into single Latin-1 bytes. A copy of a node shares its content.
void encode_latin1_escapes(YAML::Node node) {
  if (!node.IsScalar() || is_utf8(node.Scalar())) return;
  std::string encoded;
  for (std::string_view rest = node.Scalar(); !rest.empty();) {
    const int ones = std::countl_one(static_cast<unsigned char>(rest.front()));
    if (ones == 1) encoded.push_back('\xC2');
    const std::string_view character = rest.substr(0, static_cast<std::size_t>(std::max(ones, 1)));
    encoded.append(character);
    rest.remove_prefix(character.size());
  }
  node = encoded;
}

class Converter {
 public:
  Converter(internal::SpellScalar spell, bool is_from_utf8) : spell_(spell), is_from_utf8_(is_from_utf8) {}

  Result<json::value> convert(const YAML::Node& node, std::size_t depth) {
    if (depth > kMaxYamlDepth) return fail(too_deep());
    if (++nodes_ > kMaxYamlNodes) {
      return fail(Error::resource_exhausted("the document has more than {} values", kMaxYamlNodes));
    }
    if (is_from_utf8_) encode_latin1_escapes(node);
    if (Result<> checked = check_node(node); !checked) return fail(std::move(checked));
    switch (node.Type()) {
      case YAML::NodeType::Scalar:
        if (is_string(node)) return json::value(json::string(node.Scalar()));
        if (spell_ != nullptr) return json::value(json::string(spell_(node.Scalar())));
        return plain_scalar(node);
      case YAML::NodeType::Sequence:
        return sequence(node, depth);
      case YAML::NodeType::Map:
        return map(node, depth);
      default:
        return json::value(nullptr);
    }
  }

 private:
  Result<json::value> sequence(const YAML::Node& node, std::size_t depth) {
    json::array array;
    for (const YAML::Node& element : node) {
      Result<json::value> converted = convert(element, depth + 1);
      if (!converted) return converted;
      array.push_back(*std::move(converted));
    }
    return json::value(std::move(array));
  }

  Result<json::value> map(const YAML::Node& node, std::size_t depth) {
    json::object object;
    std::optional<json::array> merged;
    for (const auto& member : node) {
      const YAML::Mark mark = member.first.Mark();
      if (!member.first.IsScalar()) return fail(at_mark(mark, "expected a name before the colon"));
      if (is_from_utf8_) encode_latin1_escapes(member.first);
      if (Result<> checked = check_node(member.first); !checked) return fail(std::move(checked));
      const std::string& key = member.first.Scalar();
      const bool is_merge = key == "<<" && !is_string(member.first);
      if (is_merge && merged) return fail(at_mark(mark, "duplicate merge key; write <<: [*first, *second]"));
      if (object.contains(key)) return fail(at_mark(mark, fmt::format("duplicate key {}", key)));
      Result<json::value> converted = convert(member.second, depth + 1);
      if (!converted) return converted;
      if (!is_merge) {
        object.emplace(key, *std::move(converted));
        continue;
      }
      merged = converted->is_array() ? std::move(converted->get_array()) : json::array(1, *converted);
      if (!std::ranges::all_of(*merged, &json::value::is_object)) {
        return fail(at_mark(mark, "the merge key << takes a mapping or a list of mappings, as in <<: *anchor"));
      }
    }
    // emplace keeps an existing key, so the mapping's own keys win, and then those of earlier sources.
    for (const json::value& source : std::move(merged).value_or(json::array())) {
      for (const auto& member : source.get_object()) object.emplace(member.key(), member.value());
    }
    return json::value(std::move(object));
  }

  const internal::SpellScalar spell_;
  const bool is_from_utf8_;
  std::size_t nodes_ = 0;
};

// Notes what the loaded nodes do not tell: where a document starts, and where an alias is.
class Outline final : public YAML::EventHandler {
 public:
  void OnDocumentStart(const YAML::Mark& mark) override { latest_document_ = mark; }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    if (!cycle_ && std::ranges::count(open_, anchor) > 0) cycle_ = mark;
  }
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t, const std::string&) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    open_.push_back(anchor);
  }
  void OnSequenceEnd() override { open_.pop_back(); }
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t anchor, YAML::EmitterStyle::value) override {
    open_.push_back(anchor);
  }
  void OnMapEnd() override { open_.pop_back(); }

  // yaml-cpp limits its own recursion, but reports that limit as "bad file". The depth tells the two apart.
  std::size_t depth() const { return open_.size(); }
  const YAML::Mark& latest_document() const { return latest_document_; }
  const std::optional<YAML::Mark>& cycle() const { return cycle_; }

 private:
  std::vector<YAML::anchor_t> open_;
  YAML::Mark latest_document_;
  std::optional<YAML::Mark> cycle_;
};

// Reads at most two documents. For some inputs the parser yields empty documents forever, so YAML::LoadAll would hang.
bool has_second_document(const std::string& text, Outline& outline) {
  // yaml-cpp overlooks an unclosed quote if the text ends with white space, and takes the rest of the file as a string.
  const bool ends_blank = text.ends_with('\n') || text.ends_with(' ') || text.ends_with('\t');
  std::istringstream stream(ends_blank ? text + "#" : text);
  YAML::Parser parser(stream);
  return parser.HandleNextDocument(outline) && parser.HandleNextDocument(outline);
}

std::string without_quoted_texts(std::string_view line) {
  std::string plain;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const std::size_t end = line[i] == '"' || line[i] == '\'' ? line.find(line[i], i + 1) : std::string_view::npos;
    if (end != std::string_view::npos) i = end;
    plain += line[i];
  }
  return plain;
}

// What may have caused a syntax error in or after this line; empty if nothing is suspicious.
std::string suspicion(std::string_view line) {
  line = line.substr(0, line.find('#'));
  const std::size_t indent = line.find_first_not_of(" \t");
  if (indent == std::string_view::npos) return {};
  if (line.substr(0, indent).contains('\t') || line.substr(indent).starts_with("-\t")) {
    return "is indented with a tab: use spaces";
  }
  if (line.substr(indent).starts_with("```")) return "is a Markdown code fence: delete it";
  if (line.substr(indent).starts_with("//")) return "begins with //, but YAML comments begin with #";
  for (std::size_t i = indent; i < line.size(); ++i) {
    if (const std::optional<Lookalike> found = leading_lookalike(line.substr(i))) return "has " + found->advice();
  }
  const std::string plain = without_quoted_texts(line);
  line = plain;
  if (line.contains('?') && line.find_first_of("{[") < line.find('?') && !line.contains("${")) {
    return "has a value with ?, which needs quotes inside {...} or [...]";
  }
  const std::size_t brace = line.rfind('{');
  if (brace != std::string_view::npos && line.find_first_of("{[") < brace &&
      (line.contains("${") || line.contains("/{"))) {
    return "has a value with braces, which needs quotes inside {...} or [...]";
  }
  return {};
}

Error syntax_error(const std::string& text, const YAML::Exception& error) {
  if (error.msg == YAML::ErrorMsg::EOF_IN_SCALAR) return at_mark(error.mark, "a quote above is never closed");
  if (error.msg.starts_with(YAML::ErrorMsg::INVALID_UNICODE)) {
    return at_mark(error.mark, error.msg + R"(; write the character itself, or one escape such as \U0001F600)");
  }
  std::string hint;
  std::istringstream lines(text);
  std::string line;
  for (int number = 0; number <= error.mark.line && std::getline(lines, line); ++number) {
    if (const std::string found = suspicion(line); !found.empty()) {
      hint = fmt::format("; line {} {}", number + 1, found);
    }
  }
  return at_mark(error.mark, error.msg + hint);
}

}  // namespace

Result<json::value> internal::parse_yaml_dialect(std::string_view bytes, SpellScalar spell) {
  if (bytes.size() > kMaxYamlBytes) {
    return fail(Error::resource_exhausted("the document is longer than {} bytes", kMaxYamlBytes));
  }
  const Result<std::string> text = decode_saved_text(bytes);
  if (!text) return fail(text.error());
  Outline outline;
  // yaml-cpp reports errors by throwing.
  try {
    if (has_second_document(*text, outline)) {
      return fail(
          at_mark(outline.latest_document(), "expected one document, got several; remove the one that starts here"));
    }
    if (const std::optional<YAML::Mark>& alias = outline.cycle()) {
      return fail(at_mark(*alias, "this alias is inside the value that it refers to; move it out or remove it"));
    }
    return Converter(spell, is_utf8(*text)).convert(YAML::Load(*text), 0);
  } catch (const YAML::Exception& error) {
    return fail(outline.depth() > kMaxYamlDepth ? too_deep() : syntax_error(*text, error));
  }
}

Result<boost::json::value> parse_yaml(std::string_view text) { return internal::parse_yaml_dialect(text, nullptr); }

Result<boost::json::value> parse_yaml_as_strings(std::string_view text) {
  return internal::parse_yaml_dialect(text, [](std::string_view plain) { return std::string(plain); });
}

Result<boost::json::value> read_yaml_file(const std::string& path) {
  const Result<std::string> text = read_file(path, kMaxYamlBytes);
  if (!text) return fail(text.error());
  Result<json::value> parsed = parse_yaml(*text);
  if (!parsed) return fail(std::move(parsed).error().annotate(path));
  return parsed;
}

}  // namespace skerry::config
