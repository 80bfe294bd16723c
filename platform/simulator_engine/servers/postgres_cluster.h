// SPDX-License-Identifier: Apache-2.0
//
// The files and the process of the private PostgreSQL. Each run starts a server of its own on a copy of the files that
// the start of the system has left, so that even its transaction IDs and the places of its rows are the same each time.
#pragma once

#include "platform/simulator_engine/servers/private_server.h"

namespace skerry::platform::simulator {

inline constexpr const char* kPostgresSocket = ".s.PGSQL.5432";

/// Without it, the server knows the cases only of ASCII letters.
bool has_unicode_locale();

/// Returns the files of an empty server, which a process makes once. FAILED_PRECONDITION says how to get the programs.
Result<std::filesystem::path> empty_postgres_files();

struct PostgresCluster {
  std::unique_ptr<PrivateServer> server;
  std::filesystem::path files;
  /// Such as "15".
  std::string version;
};

/// Starts a server on a copy of the files, and waits until it accepts connections.
Result<PostgresCluster> start_postgres(const std::filesystem::path& files, std::size_t max_connections,
                                       std::chrono::system_clock::time_point now);

}  // namespace skerry::platform::simulator
