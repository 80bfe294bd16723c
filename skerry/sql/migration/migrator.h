// SPDX-License-Identifier: Apache-2.0
//
// Migrator carries out one call of Database::migrate, migration_status or baseline, which document them.
#pragma once

#include <string>
#include <vector>

#include "skerry/sql/backend/backend.h"
#include "skerry/sql/migration/ledger.h"
#include "skerry/sql/migration/script.h"

namespace skerry::sql::internal {

class Migrator {
 public:
  Migrator(Database& database, MigrationSet set, bool strict)
      : database_(database), set_(std::move(set)), strict_(strict) {}

  Task<> migrate(Backend& backend);
  Task<std::vector<MigrationStatus>> status();
  Task<> baseline(std::string version);

 private:
  struct Pending {
    const MigrationStep* step;
    std::vector<ScriptStatement> statements;
    bool is_stepwise = false;
  };

  Task<> load();
  Task<> locked(TransactionBody body);
  Result<> check_history(const Ledger& ledger) const;
  // Finds the mistakes that need no engine before any step runs.
  Task<std::vector<Pending>> plan(Transaction& tx);
  Task<> apply(Transaction& tx, const Pending* pending) const;
  // These return false if another instance has applied the file.
  Task<bool> apply_in_transaction(const Pending* file);
  Task<bool> apply_without_transaction(Backend& backend, const Pending* file) const;

  Database& database_;
  MigrationSet set_;
  const bool strict_;
  std::vector<MigrationStep> steps_;
};

}  // namespace skerry::sql::internal
