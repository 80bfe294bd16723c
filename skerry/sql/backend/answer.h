// SPDX-License-Identifier: Apache-2.0
//
// Answer is the result of one statement as an engine returns it.
#pragma once

#include "skerry/sql/executor.h"

namespace skerry::sql::internal {

struct Answer : StatementResult {
  /// SQLite: the statement writes and the connection is read-only, so nothing was executed.
  bool needs_writer = false;
  /// MySQL: the AUTO_INCREMENT value of the first row that was written, or 0.
  std::uint64_t generated_key = 0;
};

/// For a call that returns one list of rows: refuses the results of a procedure that would be joined in it.
Result<> check_one_result(const Answer& answer);

}  // namespace skerry::sql::internal
