// SPDX-License-Identifier: Apache-2.0
//
// WatchSession connects one Watch call to the hub. One task submits requests while another takes the responses.
//
//   auto session = engine.watch();
//   session->create(request);
//   WatchOutput output = co_await session->next();
//
// The engine must outlive the session. Destroying the session removes its watchers.
#pragma once

#include "platform/etcd/engine/engine.h"
#include "platform/etcd/watch/watch_hub.h"

namespace skerry::platform::etcd {

/// Responses that may be queued before the session takes no more requests.
inline constexpr std::size_t kMaxQueuedWatchOutputs = 10'000;

class WatchSession {
 public:
  explicit WatchSession(Engine& engine);
  ~WatchSession();
  WatchSession(const WatchSession&) = delete;
  WatchSession& operator=(const WatchSession&) = delete;

  /// See WatchHub. Call from one task.
  void create(const etcdserverpb::WatchCreateRequest& request);
  void cancel(WatchId id);
  void request_progress();
  /// Waits until fewer than kMaxQueuedWatchOutputs are queued. Call before each request, so that a client that sends
  /// without reading gets backpressure instead of exhausting memory.
  Task<> room();

  /// Waits for the next output. Call from one task.
  Task<WatchOutput> next();

 private:
  Engine& engine_;
  Channel<bool> ready_{1};
  Channel<bool> drained_{1};
  WatchHub::StreamId stream_;
};

}  // namespace skerry::platform::etcd
