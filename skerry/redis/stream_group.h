// SPDX-License-Identifier: Apache-2.0
//
// consume_stream shares the entries of a Redis stream among the members of a consumer group. An entry is handled at
// least once, so the handler must tolerate duplicates. Needs Redis 6.2 or newer.
//
//   co_await redis::consume_stream(client, {.stream = "orders", .group = "billing"},
//                                  [](redis::StreamEntry entry) { return bill(std::move(entry)); });
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/redis/client.h"

namespace skerry::redis {

struct StreamEntry {
  /// The same in all attempts. Use it as an idempotency key.
  std::string id;
  std::vector<std::pair<std::string, std::string>> fields;
  /// Starts at 1.
  std::int64_t attempt = 1;

  /// Returns the value of the first field with this name.
  std::optional<std::string> field(std::string_view name) const;
};

struct StreamGroupOptions {
  /// The stream and the group are created if they are missing.
  std::string stream;
  std::string group;
  /// A new group starts after this id: "0" for all entries, or "$" for new ones only.
  std::string start_after = "0";
  /// How many entries this member handles at once.
  std::size_t concurrency = 1;
  /// After this many attempts, an entry is copied to the stream "STREAM:GROUP:dead" and acknowledged.
  int attempts = 5;
  /// The least time between a failure and the next attempt. At most `claim_timeout`.
  std::chrono::milliseconds retry_delay = std::chrono::seconds(10);
  /// An attempt is cancelled and counted as failed after this time. Less than `claim_timeout`.
  std::chrono::milliseconds attempt_timeout = std::chrono::seconds(30);
  /// An entry that has been unacknowledged for this long is taken from its member. All members must agree on it.
  std::chrono::milliseconds claim_timeout = std::chrono::minutes(1);
  /// While there are this many dead letters, further ones stay pending in the group.
  std::int64_t max_dead_letters = 100'000;
};

/// Runs the handler for each entry, on the calling worker thread, and acknowledges the entry if it succeeds. An entry
/// that fails with INVALID_ARGUMENT or UNIMPLEMENTED is a dead letter at once. Runs until cancelled, which cancels the
/// handlers and hands their entries back. Waits out outages. Fails if the options are invalid, the key is no stream, or
/// Redis rejects the credentials or the permissions.
///
/// Any member retries a failed entry, and later entries pass it. A crash counts as an attempt for each entry that the
/// member held; a stop does not. A handler that stays in blocking() beyond `claim_timeout` runs beside its own retry. A
/// dead letter has the added fields "skerry-id" and "skerry-error"; XADD it to the stream to run it again, for every
/// group. If Redis loses the group, a member creates it again, where "$" is the end at that member's start.
///
/// Acknowledged entries stay in the stream, so trim it, but leave room for a backlog: an entry that is trimmed before
/// the group has read it is lost without a dead letter. Entries carry no trace.
Task<> consume_stream(Client client, StreamGroupOptions options, std::function<Task<>(StreamEntry)> handler);

}  // namespace skerry::redis
