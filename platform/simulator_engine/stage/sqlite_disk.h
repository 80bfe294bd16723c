// SPDX-License-Identifier: Apache-2.0
//
// The file system of SQLite in a simulated system: files, locks and shared memory on the machine of the running node,
// with the simulation's time and randomness.
#pragma once

#include "platform/simulator_engine/stage/stage.h"

namespace skerry::platform::simulator {

/// Makes it the default of this process, and reseeds SQLite's generator. May be called again.
void use_simulated_sqlite_disk();
/// Does what the kernel does for the files of a process that has ended.
void release_sqlite_locks(const Node& node);
void sync_sqlite_files(Machine& machine);
/// Precondition: none of the machine's files is open.
void cut_power_of_disk(Machine& machine);

/// Copies a database file with its log, as they are now.
void copy_sqlite_database(Machine& machine, const std::string& from, const std::string& to);

}  // namespace skerry::platform::simulator
