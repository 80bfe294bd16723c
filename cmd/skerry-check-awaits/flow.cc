// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry-check-awaits/flow.h"

#include <algorithm>

namespace skerry::check_awaits {
namespace {

// How control can leave a statement, other than out of the function.
struct Exits {
  bool at_end = true;
  bool by_break = false;

  Exits operator|(Exits other) const { return {at_end || other.at_end, by_break || other.by_break}; }
};

bool is_always_true(Nodes condition) {
  return condition.empty() || (condition.size() == 1 && is_one_of(condition[0], {"true", "1"}));
}

bool never_returns(Nodes statement) {
  if (statement.empty()) return false;
  if (is_one_of(statement[0], {"co_return", "return", "throw", "goto", "continue"})) return true;
  return statement.size() > 1 && statement.back().is("(") &&
         is_one_of(statement[statement.size() - 2], {"unreachable", "__builtin_unreachable", "abort", "terminate",
                                                     "exit", "_exit", "rethrow_exception", "panic"});
}

// Takes statements from the start of a list.
class Statements {
 public:
  explicit Statements(Nodes nodes) : rest_(nodes) {}

  Exits take_all() {
    Exits all;
    while (!rest_.empty()) {
      const bool is_reached = all.at_end || starts_with_label(rest_);
      const Exits last = take_one();
      if (is_reached) all = {last.at_end, all.by_break || last.by_break};
    }
    return all;
  }

 private:
  bool take(std::string_view text) {
    if (rest_.empty() || !rest_[0].is(text)) return false;
    rest_ = rest_.subspan(1);
    return true;
  }

  // Returns what stands before the node, or the rest if there is none.
  Nodes take_through(std::string_view text) {
    const Nodes before(rest_.begin(), std::ranges::find(rest_, text, &Node::text));
    rest_ = rest_.subspan(std::min(before.size() + 1, rest_.size()));
    return before;
  }

  Nodes take_group() {
    if (rest_.empty()) return {};
    const Nodes children = rest_[0].children;
    rest_ = rest_.subspan(1);
    return children;
  }

  Exits take_if() {
    if (take("constexpr")) {
      const Exits exits = take_if();
      return {false, exits.by_break};
    }
    take_group();
    const Exits first = take_one();
    return first | (take("else") ? take_one() : Exits());
  }

  Exits take_loop(bool is_for) {
    const std::vector<Nodes> head = split(take_group(), ";");
    const bool is_endless = is_for ? head.size() == 3 && is_always_true(head[1]) : is_always_true(head[0]);
    return {take_one().by_break || !is_endless};
  }

  Exits take_one() {
    while (!rest_.empty() && is_attribute(rest_[0])) take_group();
    while (starts_with_label(rest_)) take_through(":");
    if (!rest_.empty() && rest_[0].is("{")) return Statements(take_group()).take_all();
    if (take("if")) return take_if();
    if (take("for")) return take_loop(true);
    if (take("while")) return take_loop(false);
    if (take("do")) {
      const Exits body = take_one();
      take("while");
      const bool is_endless = is_always_true(take_group());
      take(";");
      return {body.by_break || (body.at_end && !is_endless)};
    }
    if (take("switch")) {
      take_group();
      const Exits body = take_one();
      return {body.at_end || body.by_break};
    }
    if (take("try")) {
      Exits exits = take_one();
      while (take("catch")) {
        take_group();
        exits = exits | take_one();
      }
      return exits;
    }
    const Nodes statement = take_through(";");
    if (statement.size() == 1 && statement[0].is("break")) return {false, true};
    return {!never_returns(statement)};
  }

  Nodes rest_;
};

}  // namespace

bool may_reach_end(Nodes statements) { return Statements(statements).take_all().at_end; }

}  // namespace skerry::check_awaits
