// SPDX-License-Identifier: Apache-2.0
//
// Answer is the result of one statement as an engine returns it.
#pragma once

#include "skerry/sql/executor.h"

namespace skerry::sql::internal {

struct Answer : StatementResult {
  /// SQLite: the statement writes and the connection is read-only, so nothing was executed.
  bool needs_writer = false;
};

}  // namespace skerry::sql::internal
