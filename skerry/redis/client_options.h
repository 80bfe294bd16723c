// SPDX-License-Identifier: Apache-2.0
//
// The options of redis::Client.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "skerry/net/tls.h"

namespace skerry::redis {

struct ClientOptions {
  /// For example, "redis://user:password@host:6379/0", "rediss+cluster://a,b" or "redis+sentinel://a,b/primary". One
  /// reachable node of a cluster is enough, and sentinels have the default port 26379. A database's number follows the
  /// host or the primary's name. A socket is "redis+unix:///run/redis.sock?db=2" or "unix:///run/redis.sock". "rediss"
  /// uses TLS, and "valkey" and "valkeys" mean the same as "redis" and "rediss".
  ///
  /// The parameters `ca`, `cert` and `key` name PEM files. `server_name` is the name in every server's certificate, for
  /// nodes that announce IP addresses. `sentinel_user` and `sentinel_password` log in to the sentinels, and
  /// `protocol=2` selects RESP2. Percent-encode special characters.
  std::string url;
  /// How long to wait for a connection and for a server that sends nothing, and how long to retry during a failover.
  std::chrono::milliseconds timeout = std::chrono::seconds(5);
  /// If set, these override the credentials in the URL.
  std::string user = {};
  std::string password = {};
  std::string sentinel_user = {};
  std::string sentinel_password = {};
  /// For rediss URLs. `protocols` is ignored.
  net::TlsClientOptions tls = {};
  /// The name of the connections in CLIENT LIST.
  std::string name = {};
  /// If false, the client speaks RESP2 without trying RESP3 first.
  bool resp3 = true;
  /// An unused connection is closed after this time.
  std::chrono::milliseconds idle_timeout = std::chrono::minutes(1);
  /// The calls that may wait for a reply on one connection. Further calls fail with RESOURCE_EXHAUSTED.
  std::size_t max_pending_calls = 65'536;
  /// The connections per worker and server for blocking commands, watches and subscriptions.
  std::size_t max_dedicated_connections = 64;
  /// The memory that one reply may take. A larger one fails with RESOURCE_EXHAUSTED, and breaks the connection for the
  /// other calls.
  std::size_t max_reply_bytes = 512 * 1024 * 1024;
  /// The memory per connection for unsent commands, and for the unread messages of a subscription.
  std::size_t max_buffered_bytes = 64 * 1024 * 1024;
};

}  // namespace skerry::redis
