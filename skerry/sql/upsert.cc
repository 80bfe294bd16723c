// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/upsert.h"

#include <algorithm>

#include "skerry/sql/backend/tokens.h"

namespace skerry::sql {

// What it cannot translate stays as it is, so that the server refuses it.
std::string upsert(const Executor& executor, std::string_view statement) {
  using internal::Token;
  if (executor.engine() != Engine::kMysql) return std::string(statement);
  const std::vector<Token> tokens = internal::tokenize(statement, Engine::kMysql);
  const auto on = std::ranges::adjacent_find(
      tokens, [](const Token& a, const Token& b) { return a.is({"ON"}) && b.is({"CONFLICT"}); });
  const auto action = std::find_if(on, tokens.end(), [](const Token& token) { return token.is({"DO", "WHERE"}); });
  if (tokens.end() - action < 2 || action->is({"WHERE"})) return std::string(statement);
  const auto through = [](const Token& first, const Token& last) {
    return Token{{first.text.begin(), last.text.end()}};
  };
  internal::Rewriter rewriter(statement);
  if (action[1].is({"NOTHING"})) {
    const auto list = std::find_if(on[2].text == "(" ? on : tokens.begin(), action,
                                   [](const Token& token) { return token.is({"(", "VALUES", "SELECT"}); });
    // INSERT IGNORE would also hide other errors, and cut values that are too long.
    if (list->text == "(")
      rewriter.replace(through(*on, action[1]), fmt::format("on duplicate key update {0} = {0}", list[1].text));
  } else if (tokens.end() - action > 2) {
    rewriter.replace(through(*on, action[2]), "on duplicate key update");
    for (auto at = action + 3; tokens.end() - at > 2; ++at) {
      if (!at->is({"EXCLUDED"}) || at[1].text != ".") continue;
      rewriter.replace(through(*at, at[2]), fmt::format("values({})", at[2].text));
      at += 2;
    }
  }
  return std::move(rewriter).finish();
}

}  // namespace skerry::sql
