// SPDX-License-Identifier: Apache-2.0
//
// Reads C++ as far as the rules need it: tokens, nested by their brackets, with macros expanded. It knows no types,
// and accepts any text.
#pragma once

#include <functional>
#include <initializer_list>
#include <map>
#include <span>
#include <string_view>
#include <vector>

namespace skerry::check_awaits {

/// A token, or a pair of brackets with what is between them. It refers to the text that it was read from.
struct Node {
  enum class Kind { kName, kLiteral, kOperator, kGroup };

  Kind kind;
  std::string_view text;  ///< Of a group, its opening bracket.
  int line;
  std::vector<Node> children;
  std::string_view template_argument = {};  ///< Of a name such as `Task<int>`, the first token after the `<`.

  bool is(std::string_view other) const { return text == other; }
  bool is_name() const { return kind == Kind::kName; }
  bool is_group() const { return kind == Kind::kGroup; }
  bool is_await() const { return is("co_await") || is("co_yield"); }
};

using Nodes = std::span<const Node>;

/// Reads the files of one compilation. All branches of an #if count.
class Reader {
 public:
  /// Learns the macros of a file, whose text must outlive the reader.
  void define_macros(std::string_view text);

  /// Whether the text names co_await or co_yield, or a macro that leads to one of them.
  bool may_await(std::string_view text) const;

  /// The code of a file, without its comments, directives and template arguments.
  std::vector<Node> read(std::string_view text) const;

 private:
  struct Macro {
    bool takes_arguments = false;
    std::vector<std::string_view> parameters;
    std::vector<Node> body;
  };

  std::vector<Node> expand(Nodes nodes, std::vector<std::string_view>& open_macros) const;
  bool leads_to_await(Nodes nodes, int depth) const;

  std::map<std::string_view, Macro, std::less<>> macros_;
};

bool is_one_of(const Node& node, std::initializer_list<std::string_view> texts);

/// Whether these are braces that hold statements, and not the elements of an initializer.
bool is_block(const Node& node);

bool is_attribute(const Node& node);

bool starts_with_label(Nodes statement);

/// The parts between the separators, of which there is at least one.
std::vector<Nodes> split(Nodes nodes, std::string_view separator);

}  // namespace skerry::check_awaits
