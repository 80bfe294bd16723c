// SPDX-License-Identifier: Apache-2.0
//
// What a source includes after skerry/testing/sql_scan has rewritten it. Each call that it wraps in noted_query() adds
// its types to a list when the program starts, whether or not the call ever runs.
#pragma once

#include <initializer_list>
#include <string_view>
#include <type_traits>
#include <utility>

#include "skerry/sql/internal/statement_check.h"

namespace skerry::testing::internal {

/// A call that looks like one of sql::Executor.
struct SqlSite {
  std::string_view file;
  int line = 0;
  std::string_view sql;
  /// Why it cannot be checked. Empty if it can.
  std::string_view obstacle;
  /// That of insert_returning(), if it is a literal.
  std::string_view key_column;
};

/// Both are for the start of the program. A site in a template may get several types.
bool note_sql_sites(std::initializer_list<const SqlSite*> sites);
bool note_sql_types(const SqlSite* site, sql::internal::TypedStatement (*describe)(std::string_view sql));

template <const SqlSite* kSite, class T, class... Args>
inline const bool kHasNotedTypes = note_sql_types(kSite, &sql::internal::typed_statement<T, Args...>);

template <const SqlSite* kSite, class T, class... Args>
sql::Query noted_query(std::string_view text, Args... arguments) {
  (void)&kHasNotedTypes<kSite, T, Args...>;
  return sql::Query(text, std::move(arguments)...);
}

}  // namespace skerry::testing::internal
