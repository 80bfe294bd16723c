// SPDX-License-Identifier: Apache-2.0
//
// Finds the calls of sql::Executor in a C++ source by their spelling, and makes a copy in which the compiler reports
// their types (skerry/testing/internal/noted_sql.h). The copy keeps the file's name and line numbers. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace skerry::testing::sql_scan {

/// Returns a source that lists the calls. It has the code only if a call can be checked, which it cannot unless
/// `is_compiled`: other files would go on including the original of a header.
std::string with_noted_sql(std::string_view path, std::string_view source, bool is_compiled);

/// The NAME of each `#include "NAME"`.
std::set<std::string> quoted_includes(std::string_view source);

}  // namespace skerry::testing::sql_scan
