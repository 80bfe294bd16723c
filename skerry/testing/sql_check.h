// SPDX-License-Identifier: Apache-2.0
//
// check_sql finds mistakes in a service's SQL before a request runs it: it prepares each constant statement against the
// service's migrations, and compares its parameters and columns with the C++ types of the call. Call it in the SQL_TEST
// of skerry_add_service, which collects the statements.
//
// It covers query, one, exactly_one, stream, execute and insert_returning in the service's sources, with a literal or a
// constant of the same file, also inside sql::Query(...). It lists the other calls, and those in main.cc and in the
// headers beside a source. Put /* unchecked */ into a statement for another engine, another database or a temporary
// table, and into one that you pass to a class of your own with a member of such a name.
//
// It reports invalid SQL, unknown tables and columns, a wrong number of arguments, a member without a column, and an
// argument or a member of another kind than its column. It does not check constraints, NULL against std::optional, the
// widths of integers, or an argument that is part of a calculation. Only PostgreSQL tells the type of a computed
// column. Any type that is stored as text fits a text column.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "skerry/testing/test_service.h"

namespace skerry::testing {

struct SqlReport {
  std::size_t checked = 0;
  /// Each entry of these lists starts with "FILE:LINE: ".
  std::vector<std::string> mistakes;
  /// The calls that were not checked, or only in part, and why.
  std::vector<std::string> gaps;

  bool passed() const { return mistakes.empty(); }
};

/// Starts the service like TestService, and prints the report. The database is a scratch one that is removed at the
/// end: on the server that "--database" or the variable SKERRY_TEST_DATABASE names, or else on SQLite. Throws
/// std::runtime_error if the service does not start or the server cannot be used.
///
/// On a server, the database is called skerry_scratch_ID, and stays if the test is killed. On MySQL, a user of that
/// name is created too, so that a migration cannot write to another database. Outside APIs are replaced.
SqlReport check_sql(std::string name, const std::function<void(Service&)>& set_up, TestServiceOptions options = {});

}  // namespace skerry::testing
