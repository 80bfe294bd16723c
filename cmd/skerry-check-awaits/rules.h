// SPDX-License-Identifier: Apache-2.0
//
// Finds the statements that GCC 16 may compile wrongly. GCC moves each co_await and each temporary object of a
// statement that awaits to the statement's start, past the conditions and the calls that should come first.
// tests/awaits compares these rules with what the compilers do.
//
// Also finds two mistakes that only clang reports: a dropped `co_await task.result()`, and a forgotten co_return.
#pragma once

#include <string_view>
#include <vector>

#include "cmd/skerry-check-awaits/syntax.h"

namespace skerry::check_awaits {

struct Fault {
  int line;
  std::string_view problem;
  std::string_view safe_spelling;
};

/// At most one fault for each statement.
std::vector<Fault> find_faults(Nodes file);

}  // namespace skerry::check_awaits
