// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/redis/client.h"
#include "skerry/redis/lock.h"
#include "skerry/redis/stream_group.h"

namespace skerry::samples {

Task<> client_sample() {
  const redis::Client client = co_await redis::Client::make({.url = "redis://localhost"});
  const redis::Reply visits = co_await client.call("INCRBY", "visits", 1);
}

Task<> write_report(std::int64_t token);

Task<> lock_sample(redis::Client client) {
  co_await redis::with_lock(client, "report", [&](std::int64_t token) { return write_report(token); });
}

Task<> bill(redis::StreamEntry entry);

Task<> stream_group_sample(redis::Client client) {
  co_await redis::consume_stream(client, {.stream = "orders", .group = "billing"},
                                 [](redis::StreamEntry entry) { return bill(std::move(entry)); });
}

}  // namespace skerry::samples
