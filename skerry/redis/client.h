// SPDX-License-Identifier: Apache-2.0
//
// A client for a Redis server, a cluster, or a primary that sentinels monitor. Each worker has its own connections, and
// the commands of concurrent tasks are pipelined automatically. Guide: docs/build/cache.md.
//
//   const redis::Client client = co_await redis::Client::make({.url = "redis://localhost"});
//   const redis::Reply visits = co_await client.call("INCRBY", "visits", 1);
//
// A command is sent again only if it did not run or only reads. If the connection fails while a write is in flight,
// the call fails with UNAVAILABLE and the detail "outcome" = "unknown".
//
// During a failover, or while a server loads its data, a call is retried for up to ClientOptions::timeout. Once a
// server is known to be down, calls fail fast. The caller's deadline applies, but a command that is already queued
// still runs. Other errors are UNAUTHENTICATED for a wrong password or certificate, PERMISSION_DENIED for an ACL rule,
// and RESOURCE_EXHAUSTED, which names the limit. An error reply keeps its prefix in the detail "redis_error".
//
// In a cluster, the client follows MOVED and ASK, and the keys of one command, script or transaction need the same
// {hash tag}. With sentinels, it asks for the primary after each failure and every 250 ms while it is in use, and
// follows the newest epoch whose primary answers. So list all sentinels, and allow their user SENTINEL MASTER. Any
// failover can lose the latest writes. It fails blocking commands with UNAVAILABLE, and moves watches and
// subscriptions.
//
// The client does not support reading from replicas, SSUBSCRIBE, CLIENT TRACKING or MONITOR. Its spans have the
// command's name and the server's address, but no keys or values.
//
// If no sentinel answers, the client stays with the primary that it knows.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/redis/client_options.h"
#include "skerry/redis/command.h"
#include "skerry/redis/reply.h"
#include "skerry/redis/script.h"
#include "skerry/redis/subscription.h"

namespace skerry::redis {

inline constexpr std::uint32_t kMaxWatchAttempts = 20;

/// A handle that all workers of one runtime may use. Copies share the connections, which close with the last copy. Some
/// copy must outlive each call.
class Client {
 public:
  /// Checks the options and loads the TLS files. Connections are opened on first use.
  static Result<Client> make(ClientOptions options);

  /// Runs a command. An error reply fails the task. A blocking command gets a connection of its own. A cancelled pop
  /// first puts back what it has taken; allow the user CLIENT ID and CLIENT UNBLOCK for that. The blocking commands of
  /// server modules are not recognised, so give them a client of their own. Commands that would change a shared
  /// connection, such as SELECT, MULTI and SUBSCRIBE, are refused.
  Task<Reply> call(Command command) const;
  template <class... Args>
  SKERRY_COPIES_ARGUMENTS Task<Reply> call(std::string_view name, const Args&... arguments) const {
    return call(Command(name, arguments...));
  }

  /// Returns nullopt if the key does not exist.
  SKERRY_COPIES_ARGUMENTS Task<std::optional<std::string>> get(std::string_view key) const;
  /// Without a time to live, the key does not expire.
  SKERRY_COPIES_ARGUMENTS Task<> set(std::string_view key, std::string_view value,
                                     std::optional<std::chrono::milliseconds> ttl = std::nullopt) const;

  /// Runs a script by its digest, and sends the source if the server lacks it. The script must outlive the call.
  template <class... Args>
  SKERRY_COPIES_ARGUMENTS Task<Reply> eval(const Script& script, const std::vector<std::string_view>& keys,
                                           const Args&... arguments) const {
    return run_script(script, Command("EVALSHA", script.digest(), keys.size(), keys, arguments...));
  }

  /// Sends the commands together and returns one reply for each, which may be an error. Not atomic. WAIT covers only
  /// the writes before it in the same pipeline. In a cluster, a pipeline may span nodes unless it holds a blocking
  /// command, and redirected commands may run out of order.
  Task<std::vector<Reply>> pipeline(std::vector<Command> commands) const;
  /// Runs the commands between MULTI and EXEC. Fails, with nothing run, if the server rejects one while queuing. Redis
  /// does not roll back: a command that fails while running has an error reply, and the others take effect. If an ACL
  /// rule forbids MULTI, they run one by one, and the call fails with PERMISSION_DENIED and the "outcome" "unknown".
  Task<std::vector<Reply>> transaction(std::vector<Command> commands) const;
  /// An optimistic transaction. Watches the keys, calls `prepare`, which reads with this client, and runs the commands
  /// that it returns. Starts over if a key has changed, and fails with ABORTED after kMaxWatchAttempts.
  SKERRY_COPIES_ARGUMENTS Task<std::vector<Reply>> watch(const std::vector<std::string_view>& keys,
                                                         std::function<Task<std::vector<Command>>()> prepare) const;

  /// Runs a command without keys, such as DBSIZE, on every primary. In a cluster, call() sends such a command to only
  /// one node.
  Task<std::vector<Reply>> call_on_primaries(Command command) const;
  /// Passes the keys that match a glob pattern to `visit`, in batches, from every primary. A key may appear twice.
  Task<> scan(std::string pattern, std::function<Task<>(std::vector<std::string>)> visit) const;

  /// Returns once the server has confirmed the subscription. It subscribes again after a lost connection. The messages
  /// in between are lost; see SubscribeOptions::report_gaps.
  Task<Subscription> subscribe(SubscribeOptions options) const;

 private:
  explicit Client(std::shared_ptr<internal::Dispatchers> dispatchers) : dispatchers_(std::move(dispatchers)) {}
  SKERRY_COPIES_ARGUMENTS Task<Reply> run_script(const Script& script, Command by_digest) const;

  std::shared_ptr<internal::Dispatchers> dispatchers_;
};

}  // namespace skerry::redis
