// SPDX-License-Identifier: Apache-2.0
//
// One worker's view of which server holds which keys: the only server, the primary that the sentinels name, or the
// slot map of a cluster. This class asks the servers; the decisions are in skerry/redis/routing.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "skerry/redis/client/node.h"
#include "skerry/redis/routing/informants.h"
#include "skerry/redis/routing/primary_choice.h"
#include "skerry/redis/routing/refresh_schedule.h"
#include "skerry/redis/routing/slots.h"

namespace skerry::redis::internal {

/// Beyond this number of known servers, the unused ones are forgotten.
inline constexpr std::size_t kMaxKnownNodes = 1000;
/// How long a round waits for the other sentinels after one has answered. Later answers still count.
inline constexpr std::chrono::milliseconds kCrossCheckTimeout{50};
/// How long each other node may take to answer after one was doubted. Some may well be frozen.
inline constexpr std::chrono::milliseconds kSecondOpinionTimeout{500};

class Topology : public std::enable_shared_from_this<Topology> {
 public:
  explicit Topology(std::shared_ptr<const Settings> settings);

  /// Call refresh() first if this is false.
  bool is_known() const { return !ranges_.empty(); }
  /// Call catch_up() first if this is true: the client has been quiet, and may have missed a failover.
  bool is_outdated() const;
  const std::shared_ptr<Node>& node_for(std::uint16_t slot);
  std::vector<std::shared_ptr<Node>> primaries() const { return primaries_in(ranges_); }
  std::shared_ptr<Node> node_at(const net::HostPort& address, ServerRole role = ServerRole::kData);
  /// Asks the sentinels or the cluster's nodes in turn until one answers. Concurrent calls share one round.
  Task<> refresh();
  void refresh_in_background();
  /// Asks the other nodes first, starting at a random one, because a node that is cut off hears of no failover.
  void doubt(const Node& node);
  /// Waits for a refresh. If that fails, the previous view stays in use.
  Task<> catch_up();
  /// Refreshes the view until it is cancelled.
  Task<> keep_current();

 private:
  Task<> ask(net::HostPort informant);
  /// Asks the other sentinels too, because the one that answered may be cut off together with a replaced primary.
  Task<> cross_check(net::HostPort answered);
  /// Follows the sentinel if it names a running primary with a newer epoch.
  Task<> follow_if_newer(net::HostPort sentinel);
  Task<> refuse_if_outdated(SentinelReport report);
  void follow(const SentinelReport& report);
  /// Sends calls to these primaries from now on, and abandons the others.
  void route_to(const SlotRanges<net::HostPort>& addresses);

  const std::shared_ptr<const Settings> settings_;
  std::map<net::HostPort, std::shared_ptr<Node>> nodes_;
  SlotRanges<std::shared_ptr<Node>> ranges_;
  Informants informants_;
  PrimaryChoice choice_;
  RefreshSchedule schedule_;
  Mutex refreshing_;
  std::uint64_t rounds_ = 0;
  Result<> last_round_;
  bool refreshes_in_background_ = false;
};

}  // namespace skerry::redis::internal
