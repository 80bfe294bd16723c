// SPDX-License-Identifier: Apache-2.0
//
// Transaction is the handle passed to the body of Database::transaction. Each statement sees the changes of earlier
// statements in the transaction.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/sql/executor.h"

namespace skerry::sql {

class Database;
namespace internal {
class TransactionTurn;
}

/// Valid only while the body runs. Child tasks of a scope in the body may share it; their calls are serialized.
class Transaction final : public Executor {
 public:
  explicit Transaction(internal::TransactionTurn& turn) : turn_(turn) {}

  /// Runs a statement once per argument list, as one job on the blocking pool. Use it for bulk inserts. Returns the
  /// total number of rows changed.
  Task<std::int64_t> execute_each(std::string_view sql, std::vector<std::vector<Value>> lists);

  /// Runs several semicolon-separated statements without parameters.
  Task<> script(std::string_view sql);

  /// Registers `call` to run after the commit is on disk and before Database::transaction returns. It does not run
  /// after a rollback. Use it to wake tasks that wait for the data; it must be fast and must not fail.
  void on_commit(std::function<void()> call) { on_commit_.push_back(std::move(call)); }

 protected:
  Task<std::vector<Row>> fetch(std::string sql, std::vector<Value> arguments, internal::RowCheck check) override;
  Task<internal::Answer> write(std::string sql, std::vector<Value> arguments) override;

 private:
  friend class Database;

  void committed() {
    for (const auto& call : on_commit_) call();
  }

  internal::TransactionTurn& turn_;
  std::vector<std::function<void()>> on_commit_;
};

}  // namespace skerry::sql
