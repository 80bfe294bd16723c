// SPDX-License-Identifier: Apache-2.0
//
// check_sql finds mistakes in a service's SQL before a request runs it: it prepares each constant statement against the
// service's migrations, and compares its parameters and columns with the C++ types of the call. Call it in the SQL_TEST
// of skerry_add_service, which collects the statements. docs/build/testing.md says what it covers.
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
SqlReport check_sql(std::string name, const std::function<void(Service&)>& set_up, TestServiceOptions options = {});

}  // namespace skerry::testing
