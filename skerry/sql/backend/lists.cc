// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/lists.h"

#include <algorithm>
#include <array>
#include <span>

#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/backend/typed_value.h"
#include "skerry/sql/backend/unreadable.h"

namespace skerry::sql::internal {
namespace {

const std::string& list_mark() {
  static const std::string kMark = random_mark();
  return kMark;
}

// Precondition: is_list(list).
Result<std::vector<Value>> elements_of(const Value& list) {
  // Indexed like Value.
  constexpr std::array kKinds{TextKind::kText, TextKind::kInteger, TextKind::kReal, TextKind::kText, TextKind::kBlob};
  auto elements = parse_array(list, TextKind::kText);
  if (!elements) return fail(Error::internal("a list for in (?) must not contain lists"));
  const auto& text = std::get<std::string>(list);
  const ArgumentType type = type_of(list);
  std::size_t digit = without_list_mark(text).size();
  for (Value& element : *elements) {
    const TextKind kind = kKinds.at(static_cast<std::size_t>(text[digit++] - '0'));
    if (const auto* plain = std::get_if<std::string>(&element)) element = parse_text(*plain, kind);
    if (type.kind != Kind::kPlain) element = with_type(std::move(element), type);
  }
  return elements;
}

// Precondition: is_list(list).
bool is_escaped_list(const Value& list) {
  if (!without_list_mark(std::get<std::string>(list)).contains(R"(\\)")) return false;
  const Result<std::vector<Value>> elements = elements_of(list);
  return elements &&
         std::ranges::none_of(*elements, [](const Value& one) { return std::holds_alternative<Blob>(one); });
}

// What surrounds a placeholder.
class Surroundings {
 public:
  Surroundings(std::span<const Token> tokens, std::size_t at) : tokens_(tokens), at_(static_cast<std::ptrdiff_t>(at)) {}

  bool is_whole_in() const { return token(-2).is({"IN"}) && token(-1).text == "(" && token(1).text == ")"; }

  // any(?), ?::text[], cast(? as text[]) or an operand of @>, <@ or &&.
  bool is_array() const {
    if (token(-1).text == "(" && token(-2).is({"ANY", "ALL", "SOME", "UNNEST"})) return true;
    if (starts_array_operator(-2) || starts_array_operator(1)) return true;
    if (!token(1).is({":", "AS"})) return false;
    std::ptrdiff_t next = 2;
    while (token(next).is_name() || token(next).is({":", "."})) ++next;
    return token(next).text == "[";
  }

  // Inside the parentheses after IN, also after VALUES, but in a SELECT only as the start of a row.
  bool is_part_of_in() const {
    const bool starts_row = token(-1).is({"SELECT"}) || (token(-1).text == "(" && token(-2).is({"VALUES"}));
    int depth = token(0).depth;
    for (std::ptrdiff_t i = -1; depth > 0 && at_ + i >= 0; --i) {
      if (token(i).depth >= depth) continue;
      if (!starts_row && token(i + 1).is({"SELECT", "WITH"})) return false;
      if (token(i - 1).is({"IN"})) return true;
      --depth;
    }
    return false;
  }

  const Token& token(std::ptrdiff_t offset) const {
    static constexpr Token kNothing{" "};
    const std::ptrdiff_t index = at_ + offset;
    return index >= 0 && index < std::ssize(tokens_) ? tokens_[static_cast<std::size_t>(index)] : kNothing;
  }

 private:
  bool starts_array_operator(std::ptrdiff_t offset) const {
    const std::string pair{token(offset).text[0], token(offset + 1).text[0]};
    return pair == "@>" || pair == "<@" || pair == "&&";
  }

  std::span<const Token> tokens_;
  std::ptrdiff_t at_;
};

// One array parameter serves lists of every length, including none, with one prepared statement.
std::string compare_with_arrays(std::string_view sql, std::span<const Token> tokens,
                                std::span<const Placeholder> placeholders, std::span<const Value> arguments) {
  Rewriter rewriter(sql);
  for (const Placeholder& placeholder : placeholders) {
    const Surroundings around(tokens, placeholder.token);
    if (!is_list(arguments[placeholder.number - 1]) || !around.is_whole_in()) continue;
    const bool negated = around.token(-3).is({"NOT"});
    if (negated) rewriter.replace(around.token(-3), "");
    rewriter.replace(around.token(-2), negated ? " <> all" : " = any");
  }
  return std::move(rewriter).finish();
}

// Every placeholder becomes a bare `?`, because SQLite needs quadratic time to compile numbered ones.
Result<> spell_out_lists(Engine engine, std::string& sql, std::span<const Token> tokens,
                         std::span<const Placeholder> placeholders, std::vector<Value>& arguments) {
  Rewriter rewriter(sql);
  std::vector<Value> spelled;
  for (const Placeholder& placeholder : placeholders) {
    const Value& argument = arguments[placeholder.number - 1];
    auto elements = is_list(argument) && Surroundings(tokens, placeholder.token).is_whole_in()
                        ? elements_of(argument)
                        : std::vector<Value>{argument};
    if (!elements) return fail(std::move(elements));
    std::string marks;
    for (Value& element : *elements) {
      marks += marks.empty() ? "?" : ",?";
      spelled.push_back(std::move(element));
    }
    if (marks.empty() && engine == Engine::kMysql) marks = "select null from dual where false";
    rewriter.replace(tokens[placeholder.token], marks);
  }
  sql = std::move(rewriter).finish();
  arguments = std::move(spelled);
  return {};
}

Result<> rewrite_in(Engine engine, std::string& sql, std::vector<Value>& arguments) {
  const std::vector<Token> tokens = tokenize(sql, engine);
  auto placeholders = find_placeholders(tokens, engine);
  if (!placeholders) return fail(std::move(placeholders));
  // The engine reports a wrong number of arguments.
  if (placeholders->empty()) return {};
  const auto [lowest, highest] = std::ranges::minmax(*placeholders, {}, &Placeholder::number);
  if (lowest.number == 0 || highest.number != arguments.size()) return {};
  bool found = false;
  for (const Placeholder& placeholder : *placeholders) {
    if (!is_list(arguments[placeholder.number - 1])) continue;
    const Surroundings around(tokens, placeholder.token);
    if (around.is_whole_in()) {
      found = true;
    } else if (!around.is_array() && around.is_part_of_in()) {
      return fail(Error::internal("argument {} is a list, so its placeholder must stand alone, as in `in (?)`: {}",
                                  placeholder.number, sql));
    }
  }
  if (!found) return {};
  if (engine != Engine::kPostgres) return spell_out_lists(engine, sql, tokens, *placeholders, arguments);
  sql = compare_with_arrays(sql, tokens, *placeholders, arguments);
  return {};
}

}  // namespace

Value format_list(const std::vector<Value>& elements, TextKind kind) {
  std::string text = format_array(elements, kind);
  std::optional<ArgumentType> common;
  for (const Value& element : elements) {
    const ArgumentType type = type_of(element);
    text += static_cast<char>('0' + (type.kind == Kind::kPlain ? element.index() : plain_value(element).index()));
    if (element.index() != 0) common = common.value_or(type) == type ? type : ArgumentType();
  }
  text += list_mark();
  if (!common || common->kind == Kind::kPlain) return text;
  return with_type(std::move(text), *common);
}

bool is_list(const Value& value) {
  const auto* text = std::get_if<std::string>(&value);
  return text != nullptr && without_type(*text).ends_with(list_mark());
}

std::string_view without_list_mark(std::string_view text) {
  text = without_type(text);
  if (!text.ends_with(list_mark())) return text;
  text.remove_suffix(list_mark().size());
  return text.substr(0, text.rfind('}') + 1);
}

// Among arrays, only those of durations and of strings with backslashes have two forms.
void remove_marks(Engine engine, std::vector<Value>& arguments) {
  for (Value& argument : arguments) {
    const ArgumentType type = type_of(argument);
    if (is_list(argument)) {
      const bool is_escaped = engine == Engine::kPostgres && is_escaped_list(argument);
      auto& text = std::get<std::string>(argument);
      text.resize(without_list_mark(text).size());
      if (is_escaped) argument = with_type(std::move(argument), {Kind::kEscapedList});
      if (engine == Engine::kPostgres && type.kind == Kind::kDuration) argument = with_type(std::move(argument), type);
    } else if (engine == Engine::kSqlite && type.kind != Kind::kPlain && type.kind != Kind::kDuration &&
               type.kind != Kind::kDecimal && !is_midnight(argument)) {
      argument = plain_value(argument);
    }
  }
}

bool has_list(const std::vector<Value>& arguments) { return std::ranges::any_of(arguments, is_list); }

Result<> bind_lists(Engine engine, std::string& sql, std::vector<Value>& arguments) {
  if (Result<> readable = check_readable(arguments); !readable) return readable;
  if (Result<> rewritten = has_list(arguments) ? rewrite_in(engine, sql, arguments) : Result<>(); !rewritten) {
    return fail(std::move(rewritten).error().as_server_fault());
  }
  remove_marks(engine, arguments);
  return {};
}

Result<> bind_lists(Engine engine, std::vector<Statement>& statements) {
  for (Statement& statement : statements) {
    if (Result<> bound = bind_lists(engine, statement.sql, statement.arguments); !bound) return bound;
  }
  return {};
}

std::vector<Value> spread(Engine engine, std::string_view sql, std::vector<Value> list) {
  if (has_list(list)) return list;
  const std::vector<Token> tokens = tokenize(sql, engine);
  const auto placeholders = find_placeholders(tokens, engine);
  const auto takes_whole_list = [&](const Placeholder& placeholder) {
    const Surroundings around(tokens, placeholder.token);
    return around.is_whole_in() || around.is_array();
  };
  const auto is_first = [](const Placeholder& placeholder) { return placeholder.number == 1; };
  if (placeholders && std::ranges::all_of(*placeholders, is_first) &&
      std::ranges::any_of(*placeholders, takes_whole_list)) {
    return values(list);
  }
  return list;
}

}  // namespace skerry::sql::internal
