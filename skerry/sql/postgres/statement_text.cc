// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/statement_text.h"

#include <algorithm>
#include <span>
#include <vector>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal::postgres {
namespace {

// As in SQLite, a bare `?` has the number after the highest one so far.
void number_placeholders(std::string_view sql, std::span<const Token> tokens, StatementText& out) {
  const bool native = std::ranges::any_of(tokens, &Token::is_native_placeholder);
  for (const Token& token : tokens) {
    if (native ? !token.is_native_placeholder() : token.text[0] != '?') continue;
    const auto offset = static_cast<std::size_t>(token.text.data() - sql.data());
    out.sql += sql.substr(0, offset);
    sql.remove_prefix(offset + token.text.size());
    if (token.text == "??") {
      out.sql += '?';
      continue;
    }
    const std::size_t number = parse_number<std::size_t>(token.text.substr(1)).value_or(out.parameters + 1);
    out.parameters = std::max(out.parameters, number);
    if (!out.sql.empty() && continues_word(out.sql.back())) out.sql += ' ';
    out.sql += fmt::format("${}", number);
    if (!sql.empty() && continues_word(sql[0])) out.sql += ' ';
  }
  out.sql += sql;
}

bool has_control_statement(std::span<const Token> tokens) {
  bool in_function_body = false;  // BEGIN ATOMIC ...; END
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    if (i > 0 && tokens[i - 1].is({"BEGIN"}) && tokens[i].is({"ATOMIC"})) in_function_body = true;
    if (i > 0 && tokens[i - 1].text != ";") continue;
    if (tokens[i].is({"END"}) && std::exchange(in_function_body, false)) continue;
    if (tokens[i].is({"BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SAVEPOINT", "RELEASE", "PREPARE",
                      "DEALLOCATE", "DISCARD", "LISTEN"})) {
      return true;
    }
  }
  return false;
}

// In the next two functions, `tokens` is the rest of the text.
bool is_lasting_set_config(std::span<const Token> tokens) {
  if (tokens[1].text != "(" || upper_case(tokens[0].name()) != "SET_CONFIG") return false;
  const auto close = std::ranges::find(tokens.subspan(2), tokens[0].depth, &Token::depth);
  return close[-2].text != "," || !close[-1].is({"TRUE"});
}

bool is_lasting_temporary(std::span<const Token> tokens) {
  if (!tokens[0].is({"CREATE", "REPLACE", "GLOBAL", "LOCAL", "INTO"}) || !tokens[1].is({"TEMP", "TEMPORARY"}))
    return false;
  const auto end = std::ranges::find(tokens, std::string_view(";"), &Token::text);
  const auto drops = [](const Token& a, const Token& b) { return a.is({"COMMIT"}) && b.is({"DROP"}); };
  return std::adjacent_find(tokens.begin(), end, drops) == end;
}

std::vector<Token> tokens_in_dollar_quotes(std::string_view quoted) {
  const std::size_t tag = quoted.find('$', 1) + 1;
  if (quoted[0] != '$' || tag == 0 || quoted.size() < 2 * tag) return {};
  return tokenize(quoted.substr(tag, quoted.size() - (2 * tag)), Engine::kPostgres);
}

bool leaves_session_state(std::span<const Token> tokens, bool is_block = false) {
  bool is_in_do = false;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const bool is_first =
        i == 0 || tokens[i - 1].text == ";" || (is_block && tokens[i - 1].is({"BEGIN", "THEN", "ELSE", "LOOP"}));
    if (is_first) is_in_do = !is_block && tokens[i].is({"DO"});
    if (is_in_do && leaves_session_state(tokens_in_dollar_quotes(tokens[i].text), true)) return true;
    if (i + 1 == tokens.size()) break;
    const Token& next = tokens[i + 1];
    if (is_first && tokens[i].is({"SET", "RESET"}) && !next.is({"LOCAL", "TRANSACTION", "CONSTRAINTS"})) return true;
    if (tokens[i].is({"UPDATE"}) && next.is({"PG_SETTINGS"})) return true;
    if (tokens[i].is({"HOLD"}) && next.is({"FOR"})) return true;
    if (is_lasting_set_config(tokens.subspan(i)) || is_lasting_temporary(tokens.subspan(i))) return true;
  }
  return false;
}

// `tokens` starts with the operation.
std::string find_table(std::span<const Token> tokens) {
  auto at = std::ranges::find_if(tokens, [&](const Token& token) {
    return token.depth == tokens[0].depth && token.is({"FROM", "INTO", "UPDATE", "TABLE", "COPY", "TRUNCATE"});
  });
  if (at == tokens.end()) return {};
  at = std::find_if(at + 1, tokens.end(),
                    [](const Token& token) { return !token.is({"ONLY", "TABLE", "IF", "NOT", "EXISTS"}); });
  if (at == tokens.end() || !at->is_name()) return {};
  std::string table(at->text);
  if (tokens.end() - at > 2 && at[1].text == "." && at[2].is_name()) table.append(".") += at[2].text;
  std::erase(table, '"');
  return table;
}

StatementKind classify(std::span<const Token> tokens, const Token& operation) {
  if (has_control_statement(tokens)) return StatementKind::kControl;
  if (operation.is({"COPY"})) return StatementKind::kCopy;
  if (!operation.is_write() && !operation.is({"SELECT", "VALUES", "TABLE", "SHOW", "EXPLAIN"}))
    return StatementKind::kUtility;
  return std::ranges::any_of(tokens, &Token::is_write) ? StatementKind::kWrite : StatementKind::kRead;
}

void find_places(std::span<const Token> tokens, StatementText& out) {
  if (out.parameters == 0 || out.parameters > kMaxArguments) return;
  out.places.resize(out.parameters);
  for (const ParameterUse& use : find_parameter_uses(tokens, Engine::kPostgres)) {
    if (use.argument >= out.places.size()) continue;
    ParameterPlace& known = out.places[use.argument];
    known.place = std::max(known.place, use.place);
    known.is_concatenated |= use.is_concatenated;
    known.is_arithmetic |= use.is_arithmetic;
    known.is_in_division |= use.is_in_division;
    known.is_compared |= use.is_compared;
    known.is_cast |= use.is_cast;
    known.is_ordered |= use.is_ordered;
    known.meets_difference |= use.meets_difference && !use.is_cast;
    known.is_constrained |= use.has_column() || use.meets_unknown;
    if (use.is_indifferent()) continue;
    const bool is_clear = (use.unit != 0 || use.takes_count()) && known.unit.value_or(use.unit) == use.unit;
    known.unit = is_clear ? use.unit : ParameterPlace::kUnclear;
  }
  const auto converts = [](const Token& a, const Token& b) {
    return (a.text == ">" && b.text == ">") || (a.is({":", "AS"}) && b.is({"TEXT"})) ||
           a.is({"JSON_EXTRACT_PATH_TEXT", "JSONB_EXTRACT_PATH_TEXT"});
  };
  out.converts_to_text = std::ranges::adjacent_find(tokens, converts) != tokens.end();
}

}  // namespace

StatementText scan_statement(std::string_view sql) {
  const std::vector<Token> tokens = tokenize(sql, Engine::kPostgres);
  StatementText out;
  number_placeholders(sql, tokens, out);
  find_places(tokens, out);
  auto operation = std::ranges::find_if(tokens, &Token::is_word);
  if (operation == tokens.end()) return out;
  if (operation->is({"WITH"})) {
    const auto main = std::find_if(operation, tokens.end(), [&](const Token& token) {
      return token.depth == operation->depth && (token.is_write() || token.is({"SELECT", "VALUES", "TABLE"}));
    });
    if (main != tokens.end()) operation = main;
  }
  out.kind = classify(tokens, *operation);
  out.changes_settings = leaves_session_state(tokens);
  std::ranges::transform(operation->text, std::back_inserter(out.operation), to_upper);
  out.table = find_table({operation, tokens.end()});
  out.summary = out.table.empty() ? out.operation : out.operation + ' ' + out.table;
  return out;
}

}  // namespace skerry::sql::internal::postgres
