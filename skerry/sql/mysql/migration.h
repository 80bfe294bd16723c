// SPDX-License-Identifier: Apache-2.0
//
// Runs a migration on MySQL, where DDL commits by itself. Other statements commit together with the count of
// migration/stepwise.h, so they run once. Before DDL, the count notes that the outcome is unknown.
#pragma once

#include "skerry/sql/migration/stepwise.h"

namespace skerry::sql::internal::mysql {

/// `session` comes from Backend::without_transaction. Returns false if another instance has applied the step.
Task<bool> apply_migration(Transaction& session, const MigrationStep* step,
                           std::span<const ScriptStatement> statements);

}  // namespace skerry::sql::internal::mysql
