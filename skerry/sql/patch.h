// SPDX-License-Identifier: Apache-2.0
//
// Runs an update that sets only the columns that a client sent. In the statement, `{changes}` stands for one assignment
// for each member of a described struct, except an absent Patch (skerry/base/patch.h) and an empty optional.
//
//   auto user = co_await sql::patch<User>(db, "update users set {changes} where id = ? returning *", change, id);
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/base/patch.h"
#include "skerry/sql/executor.h"

namespace skerry::sql {
namespace internal {

struct ColumnChange {
  std::string_view column;
  /// Empty if the column keeps its value.
  std::optional<Value> value;
};

/// Precondition: `changes` is not empty.
Result<Statement> patch_statement(Engine engine, std::string_view sql, std::vector<ColumnChange> changes,
                                  std::vector<Value> arguments);

template <class M>
std::optional<Value> changed_value(const M& member) {
  if constexpr (skerry::internal::kIsPatch<M>) {
    if (member.is_null()) return Value();
  }
  if constexpr (skerry::internal::Nullable<M>) {
    if (!member.has_value()) return std::nullopt;
    return internal::to_parameter(*member);
  } else {
    return internal::to_parameter(member);
  }
}

template <class T>
using Patched = std::conditional_t<std::is_void_v<T>, std::int64_t, std::optional<T>>;

template <class T>
Task<Patched<T>> run_patch(Executor& db, Result<Statement> built) {
  Statement statement = co_await std::move(built);
  if constexpr (std::is_void_v<T>) {
    co_return co_await db.execute(statement.sql, std::move(statement.arguments));
  } else {
    co_return co_await db.one<T>(statement.sql, std::move(statement.arguments));
  }
}

}  // namespace internal

/// Returns the number of rows like Executor::execute, or with T, the returned row like Executor::one. If there is
/// nothing to change, the statement still runs, so the result tells whether the row exists. A column has the name of
/// its member, in lower case. `db` must outlive the task.
/// Errors: those of Executor; INTERNAL unless the statement has one `{changes}` and a plain `?` for each argument.
template <class T = void, skerry::internal::DescribedStruct Change, class... Args>
SKERRY_COPIES_ARGUMENTS Task<internal::Patched<T>> patch(Executor& db, std::string_view sql, const Change& change,
                                                         const Args&... arguments) {
  using Members = skerry::internal::JsonMembers<Change>;
  static_assert(skerry::internal::WholeDescription<Change>::value);
  static_assert(!boost::mp11::mp_empty<Members>::value, "the struct of changes needs a member");
  std::vector<internal::ColumnChange> changes;
  boost::mp11::mp_for_each<Members>([&](auto member) {
    changes.push_back({skerry::internal::json_key(member.name), internal::changed_value(change.*member.pointer)});
  });
  return internal::run_patch<T>(
      db, internal::patch_statement(db.engine(), sql, std::move(changes), internal::to_parameters(arguments...)));
}

}  // namespace skerry::sql
