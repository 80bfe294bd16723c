// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/sql_scan/rewrite.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/testing/sql_scan/source_tokens.h"

namespace skerry::testing::sql_scan {
namespace {

using Tokens = std::span<const SourceToken>;

// `static constexpr inline std::string_view const` has eight.
constexpr std::size_t kMaxTypeTokens = 10;

bool is_one_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, text) > 0;
}

bool starts_with(Tokens tokens, std::initializer_list<std::string_view> words) {
  return !tokens.empty() && is_one_of(tokens[0].text, words);
}

/// The number of tokens before the first of `ends` that is outside all brackets.
std::size_t count_until(Tokens tokens, std::initializer_list<std::string_view> ends, bool counts_angles = false) {
  int depth = 0;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const std::string_view text = tokens[i].text;
    if (depth <= 0 && is_one_of(text, ends)) return i;
    if (is_one_of(text, {"(", "[", "{"}) || (counts_angles && text == "<")) ++depth;
    if (is_one_of(text, {")", "]", "}"}) || (counts_angles && text == ">")) --depth;
  }
  return tokens.size();
}

/// The tokens on one line.
std::string joined(Tokens tokens) {
  std::string text;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    if (i > 0 && tokens[i - 1].text.end() != tokens[i].text.begin()) text += ' ';
    text += tokens[i].text;
  }
  return text;
}

std::optional<std::string> literal_of(Tokens expression) {
  if (expression.size() > 1 && is_one_of(expression.back().text, {"s", "sv"}))
    expression = expression.first(expression.size() - 1);
  const auto is_string = [](const SourceToken& token) { return token.kind == SourceToken::Kind::kString; };
  if (expression.empty() || !std::ranges::all_of(expression, is_string)) return std::nullopt;
  return joined(expression);
}

/// The literal of a name that the file sets once, in a declaration with const or constexpr.
std::optional<std::string> constant_of(Tokens file, std::string_view name) {
  std::optional<std::string> literal;
  std::size_t count = 0;
  for (std::size_t i = 0; i < file.size(); ++i) {
    if (file[i].text != name) continue;
    Tokens rest = file.subspan(i + 1);
    if (starts_with(rest, {"["}) && starts_with(rest.subspan(1), {"]"})) rest = rest.subspan(2);
    const bool is_declared =
        i > 0 && (is_one_of(file[i - 1].text, {"*", "&"}) ||
                  (file[i - 1].kind == SourceToken::Kind::kWord && !file[i - 1].text.ends_with("return")));
    if (is_declared || starts_with(rest, {"=", "{"})) ++count;
    if (!starts_with(rest, {"=", "{"})) continue;
    bool is_constant = false;
    for (std::size_t j = i; j > 0 && i - j < kMaxTypeTokens && !is_one_of(file[j - 1].text, {";", "{", "}", "(", ","});
         --j)
      is_constant = is_constant || is_one_of(file[j - 1].text, {"const", "constexpr"});
    if (is_constant) literal = literal_of(rest.subspan(1, count_until(rest.subspan(1), {";", "}"})));
  }
  return count == 1 ? literal : std::nullopt;
}

/// Other classes have members of the same names.
bool looks_like_sql(std::string_view literal) {
  constexpr std::array<std::string_view, 12> kWords{"select", "insert", "update", "delete", "replace", "from",
                                                    "into",   "where",  "call",   "values", "table",   "index"};
  const std::string text = lower_case(literal);
  return std::ranges::any_of(kWords, [&](std::string_view word) {
    return text.contains(fmt::format("{} ", word)) || text.contains(fmt::format("{}\n", word));
  });
}

/// What is passed to `sql::Query(...)` if that is the whole expression, and otherwise the expression.
Tokens inside_query(Tokens expression) {
  Tokens rest = expression;
  while (starts_with(rest, {":", "skerry", "sql"})) rest = rest.subspan(1);
  if (!starts_with(rest, {"Query"}) || !starts_with(rest.subspan(1), {"(", "{"})) return expression;
  rest = rest.subspan(2);
  return count_until(rest, {")", "}"}) + 1 == rest.size() ? rest.first(rest.size() - 1) : expression;
}

struct SqlCall {
  const SourceToken* name = nullptr;
  std::string row_type;
  /// The statement and its arguments.
  Tokens passed;
  std::string literal = "\"\"";
  std::string key_column = "\"\"";
  std::string_view obstacle;
};

std::optional<SqlCall> call_at(Tokens file, std::size_t at) {
  const std::string_view name = file[at].text;
  const bool reads = is_one_of(name, {"query", "one", "exactly_one", "stream"});
  const bool is_other = is_one_of(name, {"execute_each", "copy_in", "copy_out"});
  const bool is_patch = name == "patch" && at > 2 && file[at - 3].text == "sql";
  const bool is_member = at > 1 && (file[at - 1].text == "." || (file[at - 1].text == ">" && file[at - 2].text == "-"));
  if (!is_patch && (!is_member || !(reads || is_other || is_one_of(name, {"execute", "insert_returning", "batch"}))))
    return std::nullopt;
  SqlCall call{.name = &file[at], .row_type = reads ? "::skerry::sql::Row" : "void"};
  Tokens rest = file.subspan(at + 1);
  if (starts_with(rest, {"<"})) {
    const std::size_t count = count_until(rest.subspan(1), {">", ";"}, true);
    if (count > 0) call.row_type = joined(rest.subspan(1, count));
    rest = rest.subspan(std::min(count + 2, rest.size()));
  }
  if (!starts_with(rest, {"("})) return std::nullopt;
  call.passed = rest.subspan(1, count_until(rest.subspan(1), {")"}));
  if (name == "insert_returning") {
    const std::size_t count = count_until(call.passed, {","});
    call.key_column = literal_of(call.passed.first(count)).value_or(call.key_column);
    call.passed = call.passed.subspan(std::min(count + 1, call.passed.size()));
  }
  if (name == "stream") call.passed = call.passed.first(count_until(call.passed, {","}));
  call.passed = inside_query(call.passed);
  if (call.passed.empty()) return std::nullopt;
  const Tokens statement = call.passed.first(count_until(call.passed, {","}));
  const auto literal = statement.size() == 1 && statement[0].kind == SourceToken::Kind::kWord
                           ? constant_of(file, statement[0].text)
                           : literal_of(statement);
  if (is_other || is_patch || name == "batch") {
    call.obstacle = "the types of this kind of call are not known";
  } else if (!literal) {
    call.obstacle = "the statement is no constant of this file";
  } else if (!looks_like_sql(*literal)) {
    call.obstacle = "the text does not look like a statement";
  } else if (literal->contains("/* unchecked */")) {
    call.obstacle = "the statement is marked as unchecked";
  } else {
    call.literal = *literal;
  }
  return call;
}

std::string as_literal(std::string_view text) {
  std::string literal = "\"";
  for (const char c : text) literal += c == '"' || c == '\\' ? std::string{'\\', c} : std::string{c};
  return literal + '"';
}

}  // namespace

std::string with_noted_sql(std::string_view path, std::string_view source, bool is_compiled) {
  source = without_bom(source);
  const std::vector<SourceToken> tokens = source_tokens(source);
  const std::string file = as_literal(path);
  // A copy also lists the calls of its headers.
  const std::string space = fmt::format("skerry_sql_{:x}", std::hash<std::string_view>()(path));
  std::string sites;
  std::string list;
  std::map<const char*, std::string> insertions;
  for (std::size_t at = 0; at < tokens.size(); ++at) {
    std::optional<SqlCall> call = call_at(tokens, at);
    if (!call) continue;
    if (!is_compiled && call->obstacle.empty()) call->obstacle = "the call is not in one of the SOURCES";
    const auto line = std::count(source.begin(), call->name->text.begin(), '\n') + 1;
    sites += fmt::format("constexpr ::skerry::testing::internal::SqlSite site_{}{{{}, {}, {}, \"{}\", {}}};\n", at,
                         file, line, call->literal, call->obstacle, call->key_column);
    list += fmt::format("&site_{},", at);
    if (!call->obstacle.empty()) continue;
    insertions[call->passed.front().text.data()] +=
        fmt::format("::skerry::testing::internal::noted_query<&::{}::site_{}, {}>(", space, at, call->row_type);
    insertions[call->passed.back().text.data() + call->passed.back().text.size()] += ')';
  }
  std::string copy = fmt::format(
      "#include \"skerry/testing/internal/noted_sql.h\"\nnamespace {} {{\n{}"
      "[[maybe_unused]] const bool is_noted = ::skerry::testing::internal::note_sql_sites({{{}}});\n}}\n",
      space, sites, list);
  if (insertions.empty()) return copy;
  copy += fmt::format("#line 1 {}\n", file);
  const char* done = source.data();
  for (const auto& [place, text] : insertions) {
    copy.append(done, place).append(text);
    done = place;
  }
  return copy.append(done, source.data() + source.size());
}

std::set<std::string> quoted_includes(std::string_view source) {
  const std::vector<SourceToken> tokens = source_tokens(source);
  std::set<std::string> names;
  for (std::size_t i = 2; i < tokens.size(); ++i) {
    if (tokens[i - 2].text == "#" && tokens[i - 1].text == "include" && tokens[i].text.starts_with('"'))
      names.emplace(trim(tokens[i].text, "\""));
  }
  return names;
}

}  // namespace skerry::testing::sql_scan
