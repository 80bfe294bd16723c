// SPDX-License-Identifier: Apache-2.0
//
// Tests the cost of stalled watchers and flooding clients, and their effect on other clients.
#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "platform/etcd/engine/watch_session.h"
#include "platform/etcd/testing/engine_fixture.h"
#include "skerry/disk/memory_disk.h"

namespace skerry::platform::etcd {
namespace {

constexpr int kSessions = 100;
constexpr int kWatchersEach = 100;
constexpr int kPuts = 200;

Result<> run_on_memory(EngineOptions options, std::function<Task<>(Engine&)> body) {
  disk::MemoryDisk disk;
  return run_engine(disk, "data", options, std::move(body));
}

Task<> put_all(Engine& engine) {
  for (int i = 0; i < kPuts; ++i) {
    const auto put = co_await engine.put(put_request("watched", fmt::format("{:01000}", i)));
    EXPECT_EQ(put.header().revision(), i + 2);
  }
}

/// Every watcher of the session is given every event, once and in order.
Task<> expect_all_events(WatchSession& session) {
  std::map<WatchId, Revision> next;
  for (int events = 0; events < kWatchersEach * kPuts;) {
    const WatchOutput output = co_await session.next();
    if (output.created) next[output.watch_id] = 2;
    if (!output.events) continue;
    for (const Event& event : *output.events) {
      EXPECT_EQ(event.kv->mod_revision, next[output.watch_id]++);
      ++events;
    }
  }
}

TEST(WatchFlood, ten_thousand_stalled_watchers_block_no_writer_and_miss_nothing) {
  EngineOptions options;
  options.watch.max_queued_bytes = 16 << 10;
  const Result<> ended = run_on_memory(options, [](Engine& engine) -> Task<> {
    std::vector<std::unique_ptr<WatchSession>> sessions;
    for (int i = 0; i < kSessions; ++i) {
      sessions.push_back(engine.watch());
      for (int j = 0; j < kWatchersEach; ++j)
        sessions.back()->create(from_text<etcdserverpb::WatchCreateRequest>("key: 'watched'"));
    }
    co_await put_all(engine);
    // Most watchers are blocked, because each stream's queue is bounded.
    EXPECT_GT(engine.counts().unsynced_watchers, std::size_t{kSessions} * kWatchersEach / 2);
    co_await expect_all_events(*sessions.front());
    co_await expect_all_events(*sessions.back());
  });
  EXPECT_TRUE(ended) << ended.error().to_string();
}

TEST(WatchFlood, flooding_writer_is_throttled) {
  int done = 0;
  int refused = 0;
  const Result<> ended = run_on_memory({}, [&](Engine& engine) -> Task<> {
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 2 * kMaxQueuedEntries; ++i) {
        scope.go([&]() -> Task<> {
          const auto put = co_await engine.put(put_request("k", "v")).result();
          if (put) {
            ++done;
          } else {
            EXPECT_EQ(put.error(), Error::resource_exhausted("etcdserver: too many requests"));
            ++refused;
          }
        });
      }
      co_return;
    });
    // The engine still accepts writes afterwards.
    co_await engine.put(put_request("k", "v"));
  });
  EXPECT_TRUE(ended) << ended.error().to_string();
  EXPECT_GE(done, static_cast<int>(kMaxQueuedEntries));
  EXPECT_GT(refused, 0);
}

}  // namespace
}  // namespace skerry::platform::etcd
