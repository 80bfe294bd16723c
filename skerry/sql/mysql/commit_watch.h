// SPDX-License-Identifier: Apache-2.0
//
// Finds out whether a stored procedure has committed the transaction that it ran in, which its reply does not say.
//
// A savepoint that survives the procedure proves that it has not. A deadlock also removes the savepoint; then the
// session's counters show whether any statement that commits has run.
#pragma once

#include "skerry/sql/mysql/session.h"

namespace skerry::sql::internal::mysql {

class CommitWatch {
 public:
  CommitWatch(Session& session, Session::Timeout timeout) : session_(session), timeout_(timeout) {}

  /// Precondition: autocommit is off, and nothing is queued.
  Task<> start();
  /// Returns whether anything may have been committed since start(). Turns autocommit off again.
  Task<bool> finish(bool has_failed);

 private:
  Task<std::int64_t> count_commits();

  Session& session_;
  const Session::Timeout timeout_;
  std::int64_t commits_ = 0;
};

}  // namespace skerry::sql::internal::mysql
