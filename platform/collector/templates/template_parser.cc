// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/templates/template_parser.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>
#include <utility>

#include "platform/collector/metrics/promql/literals.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"

namespace skerry::platform::collector {
namespace {

constexpr std::string_view kTemplateBlanks = " \t\r\n";

/// Recursive descent. An error empties the remaining input, which ends every loop.
class TemplateParser {
 public:
  TemplateParser(std::string_view text, const TemplateDialect& dialect, std::vector<std::string> variables)
      : rest_(text), dialect_(dialect), variables_(std::move(variables)) {
    variables_.emplace_back("$");
  }

  Result<TemplateTree> parse() {
    const Ending ending = read_list(tree_.nodes);
    if (ending != Ending::kInput) refuse(ending == Ending::kEnd ? "unexpected {{end}}" : "unexpected {{else}}");
    if (error_) return fail(*error_);
    return std::move(tree_);
  }

 private:
  using Kind = TemplateNode::Kind;
  enum class Ending : std::uint8_t { kInput, kEnd, kElse };

  void refuse(std::string problem) {
    if (!error_) error_ = Error(Code::kInvalidArgument, std::move(problem));
    rest_ = {};
  }

  void refuse_next() {
    refuse(rest_.empty() ? "an action is not closed with }}"
                         : fmt::format("unexpected {} in an action", rest_.substr(0, rest_.find_first_of(" \n", 1))));
  }

  bool enter() {
    if (++depth_ > kMaxTemplateDepth) refuse(fmt::format("nested deeper than {}", kMaxTemplateDepth));
    return !error_;
  }

  void skip_blanks() { rest_ = trim_start(rest_, kTemplateBlanks); }

  bool take(std::string_view token) {
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  std::string_view next_word() const {
    const auto is_letter = [](unsigned char byte) { return std::isalnum(byte) != 0 || byte == '_' || byte >= 0x80; };
    return {rest_.begin(), std::ranges::find_if_not(rest_, is_letter)};
  }

  std::string take_word() {
    std::string word(next_word());
    rest_.remove_prefix(word.size());
    return word;
  }

  bool take_keyword(std::string_view keyword) {
    skip_blanks();
    return next_word() == keyword && take(keyword);
  }

  bool at_close() {
    skip_blanks();
    return rest_.starts_with("}}") || rest_.starts_with("-}}");
  }

  void close_action() {
    skip_blanks();
    if (take("-}}")) return skip_blanks();
    if (!take("}}")) refuse_next();
  }

  // Reads text up to and including the next "{{". Returns false at the end of the input.
  bool open_action(std::vector<TemplateNode>& nodes) {
    std::string_view text = rest_.substr(0, rest_.find("{{"));
    rest_.remove_prefix(text.size());
    const bool opened = take("{{");
    if (rest_.size() > 1 && rest_[0] == '-' && kTemplateBlanks.contains(rest_[1])) {
      rest_.remove_prefix(2);
      text = trim_end(text, kTemplateBlanks);
    }
    if (!text.empty()) nodes.push_back({.text = std::string(text)});
    return opened;
  }

  // After kElse, the action is still open.
  Ending read_list(std::vector<TemplateNode>& nodes) {
    while (open_action(nodes)) {
      if (take("/*")) {
        rest_.remove_prefix(std::min(rest_.size(), rest_.find("*/")));
        if (!take("*/")) refuse("a comment is not closed with */");
        close_action();
      } else if (take_keyword("end")) {
        close_action();
        return Ending::kEnd;
      } else if (take_keyword("else")) {
        return Ending::kElse;
      } else if (take_keyword("define")) {
        read_definition(read_name());
      } else {
        nodes.push_back(read_action());
      }
    }
    return Ending::kInput;
  }

  TemplateNode read_action() {
    if (take_keyword("if")) return read_control(Kind::kIf);
    if (take_keyword("with")) return read_control(Kind::kWith);
    if (take_keyword("range")) return read_control(Kind::kRange);
    TemplateNode node{.kind = Kind::kAction};
    const bool defines = take_keyword("block");
    if (defines || take_keyword("template")) {
      node = {.kind = Kind::kCall, .text = read_name()};
      tree_.calls.insert(node.text);
      if (!at_close()) node.pipeline = read_pipeline();
    } else if (const bool breaks = take_keyword("break"); breaks || take_keyword("continue")) {
      if (loops_ == 0) refuse("{{break}} and {{continue}} are allowed only in {{range}}");
      node.kind = breaks ? Kind::kBreak : Kind::kContinue;
    } else {
      node.pipeline = read_pipeline();
    }
    defines ? read_definition(node.text) : close_action();
    return node;
  }

  void read_until_end(std::vector<TemplateNode>& nodes) {
    if (read_list(nodes) != Ending::kEnd) refuse("a block is not closed with {{end}}");
  }

  TemplateNode read_control(Kind kind) {
    TemplateNode node{.kind = kind};
    if (!enter()) return node;
    const std::size_t outer_variables = variables_.size();
    node.pipeline = read_pipeline(kind == Kind::kRange ? 2 : 1);
    close_action();
    const std::size_t outer_loops = std::exchange(loops_, loops_ + (kind == Kind::kRange ? 1 : 0));
    const Ending ending = read_list(node.body);
    loops_ = outer_loops;
    if (ending == Ending::kInput) refuse("a block is not closed with {{end}}");
    if (ending == Ending::kElse) {
      if (kind != Kind::kRange && take_keyword(kind == Kind::kIf ? "if" : "with")) {
        node.otherwise.push_back(read_control(kind));
      } else {
        close_action();
        read_until_end(node.otherwise);
      }
    }
    variables_.resize(outer_variables);
    --depth_;
    return node;
  }

  std::string read_name() {
    skip_blanks();
    if (!rest_.starts_with('"') && !rest_.starts_with('`')) refuse("expected the name of a template in quotes");
    return error_ ? "" : read_string();
  }

  void read_definition(const std::string& name) {
    close_action();
    if (!enter()) return;
    std::vector<std::string> outer_variables = std::exchange(variables_, {"$"});
    const std::size_t outer_loops = std::exchange(loops_, 0);
    std::vector<TemplateNode> nodes;
    read_until_end(nodes);
    tree_.definitions[name] = std::move(nodes);
    variables_ = std::move(outer_variables);
    loops_ = outer_loops;
    --depth_;
  }

  void expect_variable(const std::string& name) {
    if (std::ranges::find(variables_, name) == variables_.end()) refuse(fmt::format("undefined variable {}", name));
  }

  void read_declaration(TemplatePipeline& pipeline, std::size_t max_variables) {
    const std::string_view start = rest_;
    do {
      skip_blanks();
      if (!take("$")) break;
      pipeline.variables.push_back("$" + take_word());
      skip_blanks();
      pipeline.declares = take(":=");
      if (pipeline.declares || take("=")) return;
    } while (pipeline.variables.size() < max_variables && take(","));
    pipeline.variables.clear();
    rest_ = start;
  }

  TemplatePipeline read_pipeline(std::size_t max_variables = 1) {
    TemplatePipeline pipeline;
    read_declaration(pipeline, max_variables);
    do {
      // Go accepts a final "|".
      if (!pipeline.commands.empty() && at_close()) break;
      std::vector<TemplateOperand>& command = pipeline.commands.emplace_back();
      while (!at_close() && !rest_.empty() && rest_[0] != '|' && rest_[0] != ')') command.push_back(read_operand());
      if (command.empty()) rest_.empty() ? refuse_next() : refuse("an action has no value");
    } while (take("|"));
    for (const std::string& name : pipeline.variables) {
      pipeline.declares ? variables_.push_back(name) : expect_variable(name);
    }
    return pipeline;
  }

  bool at_number() const {
    const std::size_t digit = rest_.find_first_not_of("+-.");
    return digit <= 2 && rest_[digit] >= '0' && rest_[digit] <= '9';
  }

  TemplateOperand read_operand() {
    TemplateOperand operand;
    if (rest_[0] == '"' || rest_[0] == '`') {
      operand.constant.data = read_string();
    } else if (at_number()) {
      operand.constant = read_number();
    } else if (take(".")) {
      operand.kind = TemplateOperand::Kind::kDot;
      if (!next_word().empty()) operand.fields.push_back(take_word());
    } else if (take("$")) {
      operand = {.kind = TemplateOperand::Kind::kVariable, .name = "$" + take_word()};
      expect_variable(operand.name);
    } else if (take("(")) {
      if (!enter()) return operand;
      operand.kind = TemplateOperand::Kind::kPipeline;
      operand.pipeline = std::make_shared<const TemplatePipeline>(read_pipeline());
      if (!take(")")) refuse("a parenthesis is not closed");
      --depth_;
    } else {
      operand = read_identifier();
    }
    while (take(".")) {
      if (next_word().empty()) refuse("expected the name of a field after the dot");
      operand.fields.push_back(take_word());
    }
    if (!rest_.empty() && !kTemplateBlanks.contains(rest_[0]) && !std::string_view("|)}").contains(rest_[0])) {
      refuse_next();
    }
    return operand;
  }

  TemplateOperand read_identifier() {
    std::string word = take_word();
    if (word == "true" || word == "false") return {.constant = {word == "true"}};
    if (word == "nil") return {};
    if (word.empty()) refuse_next();
    if (word != "and" && word != "or" && dialect_.find(word) == nullptr) {
      refuse(fmt::format("function \"{}\" is not defined", word));
    }
    return {.kind = TemplateOperand::Kind::kFunction, .name = std::move(word)};
  }

  TemplateValue read_number() {
    std::string text(rest_.substr(0, rest_.find_first_not_of("0123456789abcdefABCDEFx._+-")));
    rest_.remove_prefix(text.size());
    std::erase(text, '_');
    const bool hexadecimal = text.starts_with("0x");
    const char* const end = text.data() + text.size();
    std::int64_t integer = 0;
    const std::size_t prefix = hexadecimal ? 2 : text.starts_with('+') ? 1 : 0;
    const auto parsed = std::from_chars(text.data() + prefix, end, integer, hexadecimal ? 16 : 10);
    if (parsed.ec == std::errc() && parsed.ptr == end) return {integer};
    const std::optional<double> real = promql::parse_float(text);
    if (!real) refuse(fmt::format("invalid number {}", text));
    return {real.value_or(0)};
  }

  std::string read_string() {
    const char quote = rest_[0];
    rest_.remove_prefix(1);
    std::string text;
    while (!rest_.empty() && rest_[0] != quote && (quote == '`' || rest_[0] != '\n')) {
      if (quote == '"' && take("\\")) {
        text += read_escape();
      } else {
        text += rest_[0];
        rest_.remove_prefix(1);
      }
    }
    if (!take(std::string_view(&quote, 1))) refuse("a string is not closed");
    return text;
  }

  std::string read_escape() {
    const std::size_t simple = rest_.empty() ? std::string_view::npos : std::string_view("abfnrtv\\\"").find(rest_[0]);
    if (simple != std::string_view::npos) {
      rest_.remove_prefix(1);
      return {"\a\b\f\n\r\t\v\\\""[simple]};
    }
    const std::string_view escape = rest_.substr(0, rest_.starts_with('u') ? 5 : 3);
    rest_.remove_prefix(escape.size());
    if (escape.starts_with('x') && escape.size() == 3) {
      if (std::optional<std::string> byte = hex_decode(escape.substr(1))) return *std::move(byte);
    } else if (escape.starts_with('u')) {
      if (auto character = parse_json<std::string>(fmt::format("\"\\{}\"", escape))) return *std::move(character);
    }
    refuse(
        fmt::format("invalid escape \\{} in a string; double the backslash, or use `backquotes`", escape.substr(0, 1)));
    return {};
  }

  std::string_view rest_;
  const TemplateDialect& dialect_;
  std::vector<std::string> variables_;
  TemplateTree tree_;
  std::size_t depth_ = 0;
  std::size_t loops_ = 0;
  std::optional<Error> error_;
};

}  // namespace

Result<TemplateTree> parse_template(std::string_view text, const TemplateDialect& dialect,
                                    std::vector<std::string> variables) {
  return TemplateParser(text, dialect, std::move(variables)).parse();
}

}  // namespace skerry::platform::collector
