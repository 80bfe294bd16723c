// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/binding.h"

#include <algorithm>
#include <map>

#include "skerry/sql/backend/lists.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/backend/typed_value.h"

namespace skerry::sql::internal {
namespace {

Result<Value> take_named_value(std::vector<NamedValue>& names, std::string_view name) {
  for (const bool is_member : {false, true}) {
    NamedValue* found = nullptr;
    for (NamedValue& named : names) {
      if (named.is_member != is_member || named.name != name) continue;
      if (found != nullptr && plain_value(found->value) != plain_value(named.value)) {
        return fail(Error::internal("got two different arguments for the parameter :{}", name));
      }
      found = &named;
    }
    if (found != nullptr) return std::move(found->value);
  }
  return fail(Error::internal("got no argument for the parameter :{}", name));
}

// All uses of a name become one parameter, so that PostgreSQL can infer its type from the first.
Result<> bind_names(Engine engine, Call& call) {
  Rewriter rewriter(call.sql);
  std::map<std::string_view, std::size_t> numbers;
  const std::size_t unnamed = call.arguments.size();
  std::size_t marks = 0;
  for (const Token& token : tokenize(call.sql, engine)) {
    if (token.text == "?") {
      rewriter.replace(token, fmt::format("?{}", ++marks));
    } else if (token.is_native_placeholder() || (token.text[0] == '?' && token.text != "??")) {
      return fail(Error::internal("{} cannot be mixed with named parameters; use ? or a name", token.text));
    } else if (const std::string_view parameter = named_parameter_at(call.sql, token); !parameter.empty()) {
      const auto [known, is_new] = numbers.try_emplace(parameter.substr(1), call.arguments.size() + 1);
      rewriter.replace({parameter}, fmt::format("?{}", known->second));
      if (!is_new) continue;
      Result<Value> value = take_named_value(call.names, known->first);
      if (!value) return fail(std::move(value));
      call.arguments.push_back(*std::move(value));
    } else if (engine == Engine::kSqlite && std::string_view(":@$#").contains(token.text[0])) {
      return fail(Error::internal("write the parameter {} as :name, with a space before it", token.text));
    }
  }
  if (marks != unnamed) return fail(Error::internal("got {} arguments without a name for {} `?`", unnamed, marks));
  for (const NamedValue& named : call.names) {
    if (named.is_member || numbers.contains(named.name)) continue;
    return fail(Error::internal("the statement has no parameter :{}", named.name));
  }
  call.sql = std::move(rewriter).finish();
  return {};
}

}  // namespace

std::string_view named_parameter_at(std::string_view sql, const Token& token) {
  if (token.text[0] != ':') return {};
  const auto start = static_cast<std::size_t>(token.text.data() - sql.data());
  if (start > 0 && (continues_word(sql[start - 1]) || std::string_view(":)]").contains(sql[start - 1]))) return {};
  std::size_t end = start + 1;
  while (end < sql.size() && continues_word(sql[end])) ++end;
  const std::string_view parameter = sql.substr(start, end - start);
  return parameter.size() > 1 && Token{parameter.substr(1)}.is_word() ? parameter : std::string_view();
}

Result<> bind_call(Engine engine, Call& call) {
  if (Result<> bound = call.names.empty() ? Result<>() : bind_names(engine, call); !bound) {
    return fail(Error::internal("{}: {}", bound.error().message(), call.sql).as_server_fault());
  }
  return bind_lists(engine, call.sql, call.arguments);
}

std::chrono::milliseconds bounded_timeout(std::chrono::milliseconds timeout) {
  return std::clamp<std::chrono::milliseconds>(timeout, {}, std::chrono::years(1));
}

Result<> check_time_left(CallTimeout timeout) {
  if (!timeout || timeout->count() > 0) return {};
  return fail(
      Error::deadline_exceeded("the statement's timeout is zero or less; for no limit, pass milliseconds::max()"));
}

}  // namespace skerry::sql::internal
