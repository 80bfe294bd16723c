// SPDX-License-Identifier: Apache-2.0
//
// `skerry etcd` runs the registry on its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "platform/etcd/engine_options.h"
#include "platform/standalone/server_command.h"

namespace skerry::platform {

struct EtcdCommand : ServerCommand {
  /// Lifetime of a client token after its last use.
  std::int64_t auth_token_ttl_seconds = 300;
  /// Work factor for password hashing.
  int bcrypt_cost = 10;
  /// Writes are rejected once the store reaches this size.
  std::uint64_t quota_bytes = std::uint64_t{2} << 30;
  /// The client URLs in the member list. "host:port" stands for a URL with the server's own scheme.
  std::vector<std::string> advertise;
  int max_txn_operations = etcd::kMaxTxnOperations;
  std::size_t max_request_bytes = etcd::kDefaultRequestBytes;
};

int run_etcd(const EtcdCommand& command);

/// Restores command.data from a file written by `etcdctl snapshot save`.
int restore_etcd(const ServerCommand& command, const std::string& file);

}  // namespace skerry::platform
