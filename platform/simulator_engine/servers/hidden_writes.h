// SPDX-License-Identifier: Apache-2.0
//
// The text of a statement does not show what a function, a procedure or a WITH clause writes. HiddenWrites asks
// PostgreSQL: its catalog knows which functions may write, and a transaction has locked each table that it has written.
#pragma once

#include <optional>
#include <set>

#include "platform/simulator_engine/servers/postgres_request.h"
#include "platform/simulator_engine/watch/transaction_watch.h"

namespace skerry::platform::simulator {

class HiddenWrites {
 public:
  /// Reads the catalog, unless nothing has changed it since.
  Result<> learn_functions(PostgresProcess& monitor);
  void forget_functions() { functions_.reset(); }
  bool are_possible_in(const PostgresStatement& statement) const;

  /// A write without a table is such a statement. Replaces it by one for each table that no other write names.
  /// Precondition: the transaction is open in that process.
  static Result<> name_tables(std::vector<TransactionWatch::Write>& writes, const Machine& service, pid_t process);

 private:
  std::optional<std::set<std::string>> functions_;
};

}  // namespace skerry::platform::simulator
