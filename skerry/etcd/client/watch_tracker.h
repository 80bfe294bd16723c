// SPDX-License-Identifier: Apache-2.0
//
// WatchTracker is the state machine of one watch across reconnects, without I/O. It produces requests and turns
// responses into batches. It tracks the revision to resume from, so that every event is delivered exactly once.
#pragma once

#include <optional>

#include "proto/etcd/watch.pb.h"

#include "skerry/base/result.h"
#include "skerry/etcd/watch.h"

namespace skerry::etcd {

class WatchTracker {
 public:
  explicit WatchTracker(const WatchOptions& options);

  /// Returns a connection's first request. Discards any partial batch from the previous connection.
  etcdserverpb::WatchRequest begin();

  struct Step {
    /// The server has accepted the watch on this connection.
    bool established = false;
    /// Either the responding member or the store is behind a revision already seen. The
    /// caller must determine which (`check_store`) before reading anything else from
    /// this connection.
    bool behind = false;
    std::optional<WatchBatch> batch;
  };
  /// Takes one response. Fails when the server has canceled the watch: see watch_canceled in errors.h.
  Result<Step> accept(etcdserverpb::WatchResponse response);

  /// Checks the header of a linearizable read after `behind`. Fails if the store was rolled back.
  Result<> check_store(const ResponseHeader& header) const;

  /// The revision to resume from; 0 until the server accepts a watch that starts at the current revision.
  Revision next_revision() const { return next_revision_; }

 private:
  Step accept_created(const etcdserverpb::WatchResponse& response);
  Result<Step> accept_events(etcdserverpb::WatchResponse response);

  etcdserverpb::WatchCreateRequest request_;
  Revision next_revision_;
  std::optional<std::uint64_t> cluster_id_;
  std::vector<Event> fragments_;
};

}  // namespace skerry::etcd
