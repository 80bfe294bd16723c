// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry-check-awaits/syntax.h"

#include <algorithm>
#include <cctype>
#include <utility>

namespace skerry::check_awaits {
namespace {

using Kind = Node::Kind;

// Deeper brackets stay plain tokens, and deeper macros stay names, so that no text overflows the stack.
constexpr size_t kMaxBracketDepth = 256;
constexpr size_t kMaxMacroDepth = 8;

// Longer ones first. `>>` is two tokens, because it may close two templates.
constexpr std::string_view kLongOperators[] = {"<<=", "<=>", "...", "::", "->", "&&", "||", "<<", "==", "!=", "<=",
                                               ">=",  "++",  "--",  "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^="};

bool is_word_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) || c == '_' || static_cast<unsigned char>(c) >= 0x80;
}

// The tokens of a file, with those of each directive apart.
class Lexer {
 public:
  explicit Lexer(std::string_view text) : rest_(text) {
    bool in_directive = false;
    while (!rest_.empty()) {
      if (rest_.starts_with("\\\n") || rest_.starts_with("\\\r\n")) {
        take(end_of("\n", 0));
      } else if (rest_.starts_with("//")) {
        take(rest_.find('\n'));
      } else if (rest_.starts_with("/*")) {
        take(end_of("*/", 2));
      } else if (std::isspace(static_cast<unsigned char>(rest_[0]))) {
        in_directive &= take(1) != "\n";
      } else if (rest_[0] == '#' && !in_directive) {
        take(1);
        in_directive = true;
        directives.emplace_back();
      } else {
        (in_directive ? directives.back() : code).push_back(token());
      }
    }
  }

  std::vector<Node> code;
  std::vector<std::vector<Node>> directives;

 private:
  std::string_view take(size_t size) {
    const std::string_view taken = rest_.substr(0, size);
    line_ += static_cast<int>(std::ranges::count(taken, '\n'));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  size_t end_of(std::string_view closer, size_t from) const {
    const size_t at = rest_.find(closer, from);
    return at == rest_.npos ? rest_.size() : at + closer.size();
  }

  size_t end_of_quoted() const {
    size_t at = 1;
    while (at < rest_.size() && rest_[at] != rest_[0] && rest_[at] != '\n') at += rest_[at] == '\\' ? 2 : 1;
    return at < rest_.size() && rest_[at] == rest_[0] ? at + 1 : at;
  }

  size_t end_of_raw_string(size_t quote) const {
    const size_t content = end_of("(", quote);
    const std::string_view delimiter = rest_.substr(quote + 1, content - quote - 2);
    for (size_t at = end_of(")", content); at < rest_.size(); at = end_of(")", at)) {
      const std::string_view after = rest_.substr(at);
      if (after.starts_with(delimiter) && after.substr(delimiter.size()).starts_with('"')) {
        return at + delimiter.size() + 1;
      }
    }
    return rest_.size();
  }

  Node token() {
    const int line = line_;
    if (rest_[0] == '"' || rest_[0] == '\'') return {Kind::kLiteral, take(end_of_quoted()), line, {}};
    if (!is_word_character(rest_[0])) {
      const auto* found = std::ranges::find_if(kLongOperators, [&](auto text) { return rest_.starts_with(text); });
      return {Kind::kOperator, take(found == std::end(kLongOperators) ? 1 : found->size()), line, {}};
    }
    const bool is_number = std::isdigit(static_cast<unsigned char>(rest_[0]));
    size_t size = 1;
    while (size < rest_.size() &&
           (is_word_character(rest_[size]) || (is_number && (rest_[size] == '\'' || rest_[size] == '.')))) {
      ++size;
    }
    if (rest_.substr(size - 1).starts_with("R\"")) return {Kind::kLiteral, take(end_of_raw_string(size)), line, {}};
    const std::string_view word = take(size);
    if (word == "and") return {Kind::kOperator, "&&", line, {}};
    if (word == "or") return {Kind::kOperator, "||", line, {}};
    if (word == "not") return {Kind::kOperator, "!", line, {}};
    return {is_number ? Kind::kLiteral : Kind::kName, word, line, {}};
  }

  std::string_view rest_;
  int line_ = 1;
};

// The branches of an #if can leave brackets without a partner, so any closing bracket ends the innermost group.
std::vector<Node> nest(Nodes tokens) {
  std::vector<Node> open(1);
  const auto close = [&] {
    Node group = std::move(open.back());
    open.pop_back();
    open.back().children.push_back(std::move(group));
  };
  for (const Node& token : tokens) {
    if ((token.is("(") || token.is("[") || token.is("{")) && open.size() < kMaxBracketDepth) {
      open.push_back({Kind::kGroup, token.text, token.line, {}});
    } else if ((token.is(")") || token.is("]") || token.is("}")) && open.size() > 1) {
      close();
    } else {
      open.back().children.push_back(token);
    }
  }
  while (open.size() > 1) close();
  return std::move(open[0].children);
}

// The number of nodes from a `<` to its `>`, or 0 if this looks like a comparison.
size_t template_arguments_size(Nodes nodes) {
  int depth = 0;
  bool has_call = false;
  for (size_t i = 0; i + 1 < nodes.size(); ++i) {
    const Node& node = nodes[i];
    const Node& next = nodes[i + 1];
    depth += node.is("<") - node.is(">");
    if (depth == 0) return next.is("(") || next.is("{") || next.is("::") || !has_call ? i + 1 : 0;
    has_call |= node.is_group();
    const bool is_reference = node.is("&&") && (next.is(">") || next.is(","));
    const bool fits_a_type = node.is("<") || node.is(">") || node.is("::") || node.is(",") || node.is("*") ||
                             node.is("&") || node.is("...") || is_reference;
    if (node.is_await() || node.is("{") || (node.kind == Kind::kOperator && !fits_a_type)) break;
    if (std::ranges::any_of(node.children, &Node::is_await)) break;
  }
  return 0;
}

// Their commas would seem to end an operand.
void drop_template_arguments(std::vector<Node>& nodes) {
  std::vector<Node> kept;
  for (size_t i = 0; i < nodes.size();) {
    const bool may_open = nodes[i].is("<") && !kept.empty() && kept.back().is_name();
    if (const size_t size = may_open ? template_arguments_size(Nodes(nodes).subspan(i)) : 0) {
      if (size > 2) kept.back().template_argument = nodes[i + 1].text;
      i += size;
    } else {
      drop_template_arguments(nodes[i].children);
      kept.push_back(std::move(nodes[i++]));
    }
  }
  nodes = std::move(kept);
}

// A macro's body with the arguments in it, all on the line of its use. An argument behind `#` is only text.
std::vector<Node> substitute(Nodes body, std::span<const std::string_view> parameters, const Node& use) {
  const std::vector<Nodes> arguments = split(use.children, ",");
  std::vector<Node> result;
  for (const Node& node : body) {
    const auto index = static_cast<size_t>(std::ranges::find(parameters, node.text) - parameters.begin());
    if (index == parameters.size()) {
      result.push_back({node.kind, node.text, use.line, substitute(node.children, parameters, use)});
    } else if (!result.empty() && result.back().is("#")) {
      result.back() = {Kind::kLiteral, "\"\"", use.line, {}};
    } else if (index < arguments.size()) {
      const Nodes last = node.is("__VA_ARGS__") ? arguments.back() : arguments[index];
      result.insert(result.end(), arguments[index].begin(), last.end());
    }
  }
  return result;
}

}  // namespace

bool is_one_of(const Node& node, std::initializer_list<std::string_view> texts) {
  return std::ranges::contains(texts, node.text);
}

bool is_block(const Node& node) {
  if (!node.is("{") || node.children.empty()) return false;
  return is_block(node.children[0]) || std::ranges::any_of(node.children, [](const Node& child) {
           return is_one_of(child, {";", "if", "for", "while", "switch", "try"});
         });
}

bool is_attribute(const Node& node) { return node.is("[") && node.children.size() == 1 && node.children[0].is("["); }

bool starts_with_label(Nodes statement) {
  return statement.size() > 1 && (statement[0].is("case") || (statement[0].is_name() && statement[1].is(":")));
}

std::vector<Nodes> split(Nodes nodes, std::string_view separator) {
  std::vector<Nodes> parts;
  size_t start = 0;
  for (size_t i = 0; i <= nodes.size(); ++i) {
    if (i == nodes.size() || nodes[i].is(separator)) {
      parts.push_back(nodes.subspan(start, i - start));
      start = i + 1;
    }
  }
  return parts;
}

void Reader::define_macros(std::string_view text) {
  if (!text.contains("define")) return;
  for (const std::vector<Node>& directive : Lexer(text).directives) {
    if (directive.size() < 3 || !directive[0].is("define")) continue;
    const std::string_view name = directive[1].text;
    Macro macro{.takes_arguments = directive[2].is("(") && directive[2].text.begin() == name.end(),
                .parameters = {},
                .body = nest(Nodes(directive).subspan(2))};
    if (macro.takes_arguments) {
      for (const Node& parameter : macro.body[0].children) {
        if (!parameter.is(",")) macro.parameters.push_back(parameter.is("...") ? "__VA_ARGS__" : parameter.text);
      }
      macro.body.erase(macro.body.begin());
    }
    // Of two definitions, one is usually a stub.
    Macro& known = macros_[name];
    if (macro.body.size() >= known.body.size()) known = std::move(macro);
  }
}

bool Reader::leads_to_await(Nodes nodes, int depth) const {
  return std::ranges::any_of(nodes, [&](const Node& node) {
    const auto macro = macros_.find(node.text);
    return node.is_await() || leads_to_await(node.children, depth) ||
           (macro != macros_.end() && depth > 0 && leads_to_await(macro->second.body, depth - 1));
  });
}

bool Reader::may_await(std::string_view text) const {
  return text.contains("co_await") || text.contains("co_yield") || std::ranges::any_of(macros_, [&](const auto& macro) {
           return leads_to_await(macro.second.body, kMaxMacroDepth) && text.contains(macro.first);
         });
}

std::vector<Node> Reader::expand(Nodes nodes, std::vector<std::string_view>& open_macros) const {
  std::vector<Node> result;
  for (size_t i = 0; i < nodes.size(); ++i) {
    const Node& node = nodes[i];
    const auto found = macros_.find(node.text);
    const bool has_arguments = i + 1 < nodes.size() && nodes[i + 1].is("(");
    if (found == macros_.end() || (found->second.takes_arguments && !has_arguments) ||
        open_macros.size() == kMaxMacroDepth || std::ranges::contains(open_macros, node.text)) {
      result.push_back({node.kind, node.text, node.line, expand(node.children, open_macros)});
      continue;
    }
    const Macro& macro = found->second;
    Node use{Kind::kGroup, "(", node.line, {}};
    if (macro.takes_arguments) use.children = expand(nodes[++i].children, open_macros);
    open_macros.push_back(node.text);
    for (Node& made : expand(substitute(macro.body, macro.parameters, use), open_macros)) {
      result.push_back(std::move(made));
    }
    open_macros.pop_back();
  }
  return result;
}

std::vector<Node> Reader::read(std::string_view text) const {
  std::vector<std::string_view> open_macros;
  std::vector<Node> nodes = expand(nest(Lexer(text).code), open_macros);
  drop_template_arguments(nodes);
  return nodes;
}

}  // namespace skerry::check_awaits
