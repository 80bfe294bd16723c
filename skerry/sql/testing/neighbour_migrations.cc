// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration_set.h"

// A program may declare and call the function before it includes the generated header.
skerry::sql::MigrationSet compiled_migrations();

skerry::sql::MigrationSet neighbour_migrations() { return compiled_migrations(); }

#include "compiled_migrations.h"
