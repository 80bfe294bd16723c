// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry-check-awaits/rules.h"

#include <algorithm>
#include <optional>

#include "cmd/skerry-check-awaits/flow.h"

namespace skerry::check_awaits {
namespace {

Fault skipped_await(int line) {
  return {line, "GCC may run this co_await even if the condition before it says no",
          "await under an if: `int n = 0; if (wanted) n = co_await count();`"};
}

Fault skipped_operand(int line) {
  return {line, "in a statement with co_await, GCC may evaluate this operand even if its condition says no",
          "choose in a statement of its own: `auto text = note ? render(*note) : \"\"; co_await send(text);`"};
}

Fault changed_order(int line) {
  return {line, "in a statement with co_await, GCC may evaluate this part before one that must come first",
          "use a statement for each step: `auto id = next_id(); auto row = co_await load(); use({id, row});`"};
}

Fault skipped_loop_condition(int line) {
  return {line, "after `continue`, GCC skips the condition of a do-while loop if it has co_await",
          "test in the body: `for (bool first = true;; first = false) { if (!first && !co_await more()) break; ... }`"};
}

Fault declaration_in_for(int line) {
  return {line, "GCC cannot compile a declaration with co_await as the condition of a for loop",
          "use `while (auto item = co_await next())`"};
}

Fault dropped_result(int line) {
  return {line, "this Result is dropped, and with it the task's error",
          "pass the error on with `co_await task;`, or ignore it with `(void)co_await task.result();`"};
}

Fault missing_return(int line) {
  return {line, "this task can reach the end of its body without co_return",
          "return a value or an Error on every path; after a call that never returns, write `std::unreachable();`"};
}

bool is_lower_case(char c) { return c >= 'a' && c <= 'z'; }

bool is_assignment(const Node& node) {
  return is_one_of(node, {"=", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "<<="});
}

// Asks `test` about each position of an expression, at any depth. The body of a lambda is no part of the expression;
// a statement expression, `({ ... })`, is.
template <class Test>
bool any_position(Nodes nodes, Test test) {
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (test(nodes, i)) return true;
    if ((!is_block(nodes[i]) || nodes.size() == 1) && any_position(nodes[i].children, test)) return true;
  }
  return false;
}

bool awaits(Nodes expression) {
  return any_position(
      expression, [](Nodes nodes, size_t i) { return nodes[i].is_await() && !(i > 0 && nodes[i - 1].is("operator")); });
}

// Whether an operand ends here, so that a `(` after it is a call and a `*` is a product.
bool ends_operand(const Node& node) {
  return node.kind != Node::Kind::kOperator && !node.is_await() && !is_one_of(node, {"co_return", "return", "throw"});
}

bool follows_operand(Nodes nodes, size_t i) { return i > 0 && ends_operand(nodes[i - 1]); }

// Casts do nothing by themselves, and neither does std::get.
bool is_call(Nodes nodes, size_t i) {
  if (!nodes[i].is("(") || !follows_operand(nodes, i)) return false;
  if (i > 2 && nodes[i - 3].is("std") && is_one_of(nodes[i - 1], {"move", "forward", "get"})) return false;
  return !is_one_of(nodes[i - 1], {"static_cast", "sizeof"});
}

// Whether a variable or a function is named here, as opposed to a member, a namespace or a keyword.
bool is_variable(Nodes nodes, size_t i) {
  if (!nodes[i].is_name() || !ends_operand(nodes[i])) return false;
  if (is_one_of(nodes[i], {"nullptr", "true", "false", "static_cast", "sizeof"})) return false;
  return !(i > 0 && is_one_of(nodes[i - 1], {".", "->", "::"})) && !(i + 1 < nodes.size() && nodes[i + 1].is("::"));
}

bool calls(Nodes expression) { return any_position(expression, is_call); }

// Whether an expression may change something. The standard containers' observers do not.
bool has_effects(Nodes expression) {
  return any_position(expression, [](Nodes nodes, size_t i) {
    if (is_one_of(nodes[i], {"++", "--", "<<", "co_await", "co_yield"})) return true;
    return is_call(nodes, i) &&
           !is_one_of(nodes[i - 1], {"begin", "end", "front", "back", "data", "size", "empty", "value_or"});
  });
}

// Whether an operand only reads variables and literals, so that it does no harm when it is evaluated in vain.
bool is_plain(Nodes operand) {
  return !any_position(operand, [](Nodes nodes, size_t i) {
    const Node& node = nodes[i];
    if (node.is("(")) return follows_operand(nodes, i) && !nodes[i - 1].is("sizeof");
    if (node.is("*")) return !follows_operand(nodes, i);
    if (node.is("{")) return !node.children.empty();
    return is_assignment(node) ||
           is_one_of(node, {"[", "->", "++", "--", "<<", "/", "%", "new", "throw", "co_await", "co_yield"});
  });
}

// Whether an operand is like `row->name : ""` or `row->count == 2`. With one variable among literals, there is no
// other class to convert it to, and so no temporary that would follow the pointer too early.
bool only_follows_a_pointer(Nodes operand) {
  int variables = 0;
  for (size_t i = 0; i < operand.size(); ++i) {
    const Node& node = operand[i];
    variables += is_variable(operand, i);
    const bool is_harmless = is_one_of(node, {".", "->", ":", "!", "==", "!=", "<", "<=", ">", ">="}) ||
                             (is_one_of(node, {"*", "&"}) && !follows_operand(operand, i));
    if (node.is_group() || node.is_await() || (node.kind == Node::Kind::kOperator && !is_harmless)) return false;
  }
  return variables <= 1;
}

// What the `?`, `&&` or `||` at the start of `nodes` may skip.
Nodes guarded_by(Nodes nodes) {
  const Node& guard = nodes[0];
  int open_choices = guard.is("?");
  size_t end = 1;
  for (; end < nodes.size(); ++end) {
    const Node& node = nodes[end];
    if (open_choices == 0 && is_one_of(node, {",", ":", ";"})) break;
    if (!guard.is("?") && (node.is("?") || is_assignment(node))) break;
    if (guard.is("&&") && node.is("||")) break;
    open_choices += node.is("?") - node.is(":");
  }
  return nodes.subspan(1, end - 1);
}

std::optional<Fault> find_in_conditions(Nodes expression) {
  std::optional<Fault> fault;
  any_position(expression, [&](Nodes nodes, size_t i) {
    if (!is_one_of(nodes[i], {"?", "&&", "||"}) || (i > 0 && nodes[i - 1].is("auto"))) return false;
    const Nodes operand = guarded_by(nodes.subspan(i));
    if (is_plain(operand) || only_follows_a_pointer(operand)) return false;
    fault = awaits(operand) ? skipped_await(nodes[i].line) : skipped_operand(nodes[i].line);
    return true;
  });
  return fault;
}

// The variable at `i` with its data members: `a.b` of `a.b.size()`.
Nodes object_at(Nodes nodes, size_t i) {
  size_t end = i + 1;
  while (end + 1 < nodes.size() && is_one_of(nodes[end], {".", "->"}) &&
         !(end + 2 < nodes.size() && nodes[end + 2].is("("))) {
    end += 2;
  }
  return nodes.subspan(i, end - i);
}

// Whether an expression uses the object, a part of it, or what it is a part of.
bool uses(Nodes expression, Nodes object) {
  return any_position(expression, [&](Nodes nodes, size_t i) {
    if (!is_variable(nodes, i)) return false;
    const Nodes other = object_at(nodes, i);
    const size_t shared = std::min(object.size(), other.size());
    return std::ranges::equal(object.first(shared), other.first(shared), {}, &Node::text, &Node::text);
  });
}

// Whether `later` moves from an object that `earlier` uses.
bool moves_from(Nodes later, Nodes earlier) {
  return any_position(later, [&](Nodes nodes, size_t i) {
    if (i == 0 || !nodes[i].is("(") || !is_one_of(nodes[i - 1], {"move", "forward", "exchange"})) return false;
    return any_position(nodes[i].children, [&](Nodes moved, size_t at) {
      return is_variable(moved, at) && uses(earlier, object_at(moved, at));
    });
  });
}

// Whether the two parts may act on the same thing: they share an object, or call the same function without arguments.
bool share_a_name(Nodes later, Nodes earlier) {
  return any_position(later, [&](Nodes nodes, size_t i) {
    const bool gets_arguments = i + 1 < nodes.size() && nodes[i + 1].is("(") && !nodes[i + 1].children.empty();
    return is_variable(nodes, i) && !gets_arguments && uses(earlier, object_at(nodes, i));
  });
}

// The language evaluates `earlier` before `later`. Whether it shows if GCC does not.
bool may_overtake(Nodes later, Nodes earlier) {
  if (moves_from(later, earlier)) return true;
  const bool earlier_acts = has_effects(earlier);
  if (awaits(later)) return earlier_acts || calls(earlier);
  const bool conflict = earlier_acts ? calls(later) : calls(earlier) && has_effects(later);
  return conflict && share_a_name(later, earlier);
}

// Whether `part` calls a member function, which may change the object, and `other` uses that object.
bool acts_on(Nodes part, Nodes other) {
  return any_position(part, [&](Nodes nodes, size_t i) {
    if (!is_variable(nodes, i)) return false;
    const Nodes object = object_at(nodes, i);
    const Nodes after = nodes.subspan(i + object.size());
    return after.size() > 2 && is_one_of(after[0], {".", "->"}) && has_effects(after.subspan(1, 2)) &&
           uses(other, object);
  });
}

// Whether a part of a list, which the language evaluates from left to right, may come before an earlier one.
bool has_overtaking_part(Nodes list) {
  const std::vector<Nodes> parts = split(list, ",");
  std::vector<Nodes> earlier_parts;
  for (const Nodes part : parts) {
    // The awaited task may change any variable.
    if (awaits(part) && any_position(Nodes(list.begin(), part.begin()), is_variable)) return true;
    if (!any_position(part, is_variable)) continue;
    for (const Nodes earlier : earlier_parts) {
      if (may_overtake(part, earlier) || acts_on(part, earlier) || acts_on(earlier, part)) return true;
    }
    earlier_parts.push_back(part);
  }
  return false;
}

// The start of the postfix expression, such as `a.b(c)->d`, that ends before `end`.
size_t start_of_postfix(Nodes nodes, size_t end) {
  size_t start = end;
  while (start > 0 && (ends_operand(nodes[start - 1]) || is_one_of(nodes[start - 1], {".", "->", "::"}))) --start;
  return start;
}

// Whether the part of an expression at `i` may be evaluated before a part on its left that the language puts first.
bool may_come_early(Nodes nodes, size_t i) {
  const Node& node = nodes[i];
  if ((node.is("(") || node.is("[")) && follows_operand(nodes, i)) {
    const size_t start = start_of_postfix(nodes, i);
    // Without the member's name, so that `a.f` does not seem to be a data member.
    const size_t end = i - start > 2 && is_one_of(nodes[i - 2], {".", "->"}) ? i - 2 : i;
    return may_overtake(node.children, nodes.subspan(start, end - start));
  }
  if (node.is_group() && !is_block(node)) {
    // GCC initializes the members of a variable such as `Row row{.id = ...}` one by one.
    if (i > 1 && nodes[i - 2].is_name() && nodes[i - 1].is_name() && ends_operand(nodes[i - 2]) &&
        !nodes[i - 2].is("new") && !node.children.empty() && node.children[0].is(".")) {
      return false;
    }
    // The elements of an initializer, the captures of a lambda, or the operands of a comma.
    return has_overtaking_part(node.children);
  }
  if (node.is("<<") || (node.is(">") && i > 0 && nodes[i - 1].is(">"))) {
    const Nodes left = split(nodes.first(i), ",").back();
    const Nodes right = split(nodes.subspan(i + 1), ",").front();
    // What follows a macro such as EXPECT_EQ is a statement of its own.
    const bool follows_macro = left.size() > 1 && left[1].is("(") && std::ranges::none_of(left[0].text, is_lower_case);
    return may_overtake(right, left) && (awaits(right) || !follows_macro);
  }
  if (is_assignment(node)) {
    return awaits(split(nodes.first(i), ",").back()) && has_effects(split(nodes.subspan(i + 1), ",").front());
  }
  return false;
}

std::optional<Fault> find_in_expression(Nodes expression) {
  if (!awaits(expression)) return std::nullopt;
  std::optional<Fault> fault = find_in_conditions(expression);
  if (fault) return fault;
  any_position(expression, [&](Nodes nodes, size_t i) {
    if (may_come_early(nodes, i)) fault = changed_order(nodes[i].line);
    return fault.has_value();
  });
  return fault;
}

// GCC gets `if (a && co_await b())` right, also with `||` and with more operands, as long as the last one awaits.
std::optional<Fault> find_in_if(Nodes condition) {
  size_t last = 0;
  for (size_t i = 0; i < condition.size(); ++i) {
    if (is_one_of(condition[i], {"?", ","}) || is_assignment(condition[i])) return find_in_expression(condition);
    if (is_one_of(condition[i], {"&&", "||"})) last = i;
  }
  if (last == 0 || !awaits(condition.subspan(last))) return find_in_expression(condition);
  if (std::optional<Fault> fault = find_in_expression(condition.first(last))) return fault;
  return find_in_expression(condition.subspan(last + 1));
}

bool has_continue(Nodes nodes) {
  return std::ranges::any_of(nodes,
                             [](const Node& node) { return node.is("continue") || has_continue(node.children); });
}

bool drops_result(Nodes statement) {
  const size_t size = statement.size();
  return size > 4 && statement[0].is("co_await") && start_of_postfix(statement, size) == 1 &&
         statement[size - 2].is("result") && statement[size - 3].is(".");
}

bool is_coroutine(Nodes body) {
  return std::ranges::any_of(
      body, [](const Node& node) { return node.is_await() || node.is("co_return") || is_coroutine(node.children); });
}

// Whether a function's return type stands at `i`, such as `Task<int>`, and its body can end without a value.
bool misses_return(Nodes nodes, size_t i) {
  const std::string_view value = nodes[i].template_argument;
  if (!nodes[i].is("Task") || value.empty() || value == "void") return false;
  size_t start = i;
  while (start > 1 && nodes[start - 1].is("::")) start -= nodes[start - 2].is_name() ? 2 : 1;
  bool is_function = start > 0 && nodes[start - 1].is("->");
  for (const Node& node : nodes.subspan(i)) {
    if (node.is("{")) return is_function && is_coroutine(node.children) && may_reach_end(node.children);
    if (is_one_of(node, {";", ",", "=", "try", "requires"})) break;
    is_function |= node.is("(");
  }
  return false;
}

class Walker {
 public:
  // Visits the statements of all blocks, at any depth.
  void visit(Nodes nodes) {
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (misses_return(nodes, i)) add(missing_return(nodes[i].line));
      if (is_block(nodes[i])) visit_statements(nodes[i].children);
      visit(nodes[i].children);
    }
  }

  std::vector<Fault> faults;

 private:
  void add(std::optional<Fault> fault) {
    if (fault) faults.push_back(*fault);
  }

  void visit_head(const Node& keyword, Nodes head) {
    const std::vector<Nodes> parts = split(head, ";");
    for (const Nodes& part : parts) {
      add(keyword.is("if") && &part == &parts.back() ? find_in_if(part) : find_in_expression(part));
    }
    if (parts.size() == 3 && parts[1].size() > 3 && awaits(parts[1])) {
      const std::vector<Nodes> sides = split(parts[1], "=");
      const bool declares = sides.size() > 1 && sides[0].size() > 1 && sides[0].back().is_name() &&
                            !is_one_of(sides[0][sides[0].size() - 2], {".", "->", "::"});
      if (declares) add(declaration_in_for(keyword.line));
    }
  }

  void visit_statements(Nodes nodes) {
    // For each `do` whose `while` is yet to come, its position.
    std::vector<size_t> open_loops;
    for (size_t i = 0; i < nodes.size(); ++i) {
      const Node& node = nodes[i];
      const Nodes rest = nodes.subspan(i);
      if (is_one_of(node, {"if", "for", "while", "switch", "catch"})) {
        while (i + 1 < nodes.size() && !nodes[i].is_group()) ++i;
        visit_head(node, nodes[i].children);
        if (node.is("while") && !open_loops.empty() && i + 1 < nodes.size() && nodes[i + 1].is(";")) {
          const Nodes body = nodes.first(i).subspan(open_loops.back());
          open_loops.pop_back();
          if (awaits(nodes[i].children) && has_continue(body)) add(skipped_loop_condition(node.line));
        }
      } else if (node.is("do")) {
        open_loops.push_back(i);
      } else if (starts_with_label(rest)) {
        while (i < nodes.size() && !nodes[i].is(":")) ++i;
      } else if (!is_one_of(node, {"else", "try", "{"}) && !is_attribute(node)) {
        const auto end = std::ranges::find(rest, ";", &Node::text);
        const Nodes statement(rest.begin(), end);
        add(drops_result(statement) ? dropped_result(node.line) : find_in_expression(statement));
        i += statement.size();
      }
    }
  }
};

}  // namespace

std::vector<Fault> find_faults(Nodes file) {
  Walker walker;
  walker.visit(file);
  std::ranges::stable_sort(walker.faults, {}, &Fault::line);
  return walker.faults;
}

}  // namespace skerry::check_awaits
