// SPDX-License-Identifier: Apache-2.0
//
// Query is a statement that is put together at run time or has its own timeout, and named() supplies the values of
// `:name` parameters. Database and Transaction accept both.
//
//   sql::Query query("select name, age from users where age >= :age", sql::named("age", 18));
//   query.append_if("and name = ?", name).append("order by name limit ?", 20);
//   auto users = co_await db.query<User>(query.timeout(std::chrono::seconds(2)));
//
// A name may occur several times, and beside plain `?`. A parameter without a value fails with INTERNAL. Colons in
// strings, in comments, in `a::text` and in `a[1:n]` are left alone.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/sql/options.h"
#include "skerry/sql/types.h"

namespace skerry::sql {

namespace internal {

class RowTaker;

struct NamedValue {
  std::string name;
  Value value;
  bool is_member = false;
};

using CallTimeout = std::optional<std::chrono::milliseconds>;

/// Returns `list` as the arguments of the statement, or as its one argument if that must be a list or an array.
std::vector<Value> spread(Engine engine, std::string_view sql, std::vector<Value> list);

}  // namespace internal

/// The result of named().
struct NamedArguments {
  std::vector<internal::NamedValue> values;
};

/// The value of the parameter `:name`, which the statement must have. It overrides a struct's member of that name.
template <class T>
NamedArguments named(std::string name, T&& value) {
  NamedArguments arguments;
  arguments.values.push_back({std::move(name), internal::to_parameter(std::forward<T>(value))});
  return arguments;
}

/// Copies the members of a described struct, each for the parameter with its C++ name. The statement need not use all.
template <class T>
  requires boost::describe::has_describe_members<T>::value
NamedArguments named(const T& object) {
  static_assert(skerry::internal::WholeDescription<T>::value);
  using Members = boost::describe::describe_members<T, boost::describe::mod_public | boost::describe::mod_inherited>;
  NamedArguments arguments;
  boost::mp11::mp_for_each<Members>([&](auto member) {
    arguments.values.push_back({member.name, internal::to_parameter(object.*member.pointer), true});
  });
  return arguments;
}

namespace internal {

/// A statement on its way to an engine.
struct Call {
  std::string sql;
  std::vector<Value> arguments = {};
  std::vector<NamedValue> names = {};
  CallTimeout timeout = std::nullopt;
  /// An engine may pass the rows here instead of returning them, unless it has to check them before a commit.
  RowTaker* taker = nullptr;
};

void add_argument(Call& call, NamedArguments named);
template <class T>
void add_argument(Call& call, T&& argument) {
  call.arguments.push_back(internal::to_parameter(std::forward<T>(argument)));
}

Call make_call(Engine engine, std::string_view sql, std::vector<Value> list);
template <class... Args>
Call make_call(Engine, std::string_view sql, Args&&... arguments) {
  Call call{std::string(sql)};
  call.arguments.reserve(sizeof...(Args));
  (internal::add_argument(call, std::forward<Args>(arguments)), ...);
  return call;
}

}  // namespace internal

/// Owns its text and arguments, which are those of Executor::query. Never put a client's input into the text.
class Query {
 public:
  template <class... Args>
  explicit Query(std::string_view sql, Args&&... arguments) {
    append(sql, std::forward<Args>(arguments)...);
  }

  /// Adds a line to the statement, with the arguments of its parameters.
  template <class... Args>
  Query& append(std::string_view sql, Args&&... arguments) {
    // The engine only decides whether a std::vector<Value> is an array, and only PostgreSQL has those.
    return append_call(internal::make_call(Engine::kPostgres, sql, std::forward<Args>(arguments)...));
  }
  /// Adds the text and the arguments of another query, such as a filter that several statements share. Its timeout
  /// applies if this query has none.
  Query& append(Query part);
  /// Adds a line with one `?` if the argument has a value.
  template <class T>
  Query& append_if(std::string_view sql, const std::optional<T>& argument) {
    return argument ? append(sql, *argument) : *this;
  }

  /// Fails the statement, and its transaction, with DEADLINE_EXCEEDED if it runs for longer. The wait for a connection
  /// does not count. It replaces PostgresOptions::statement_timeout, but an earlier deadline of the task still applies.
  /// A limit of zero or less always fails; milliseconds::max() is none. The server's own statement_timeout applies too.
  ///
  /// On SQLite, a write that shares its commit with an earlier transaction runs to its end before it fails. On
  /// PostgreSQL, a statement that runs outside a transaction, such as DDL, fails with UNKNOWN.
  Query& timeout(std::chrono::milliseconds limit);

 private:
  friend class Executor;
  Query& append_call(internal::Call part);

  internal::Call call_;
};

}  // namespace skerry::sql
