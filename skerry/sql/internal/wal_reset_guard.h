// SPDX-License-Identifier: Apache-2.0
//
// Keeps a connection out of the race of https://sqlite.org/wal.html#walresetbug. Before SQLite 3.51.3, a checkpoint
// does not notice that another connection has just restarted the write-ahead log. It marks frames of the new log as
// copied, and their commits are lost. Any checkpoint can do so: even a full one goes on without the write lock.
//
// The guard refuses two locks, which SQLite takes for a reader that is in the way:
//
// - A checkpoint may not copy if the log has restarted since it began. SQLite's own fix makes the same comparison.
// - A commit may not restart the log during a checkpoint, and appends to it instead.
//
// So one guarded side is enough. The other may be a program with an older SQLite, whichever version this one has.
#pragma once

struct sqlite3;

namespace skerry::sql::internal {

/// Call it once, before the first statement. It works with any VFS, and lasts until the connection closes. A connection
/// that neither commits changes nor asks for checkpoints needs none: the checkpoint on closing locks the whole file.
void guard_wal_resets(sqlite3* connection);

}  // namespace skerry::sql::internal
