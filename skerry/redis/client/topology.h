// SPDX-License-Identifier: Apache-2.0
//
// One worker's view of which server holds which keys: the only server, the primary that the sentinels name, or the
// slot map of a cluster.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "skerry/redis/client/node.h"

namespace skerry::redis::internal {

/// Beyond this number of known servers, the unused ones are forgotten.
inline constexpr std::size_t kMaxKnownNodes = 1000;
/// A client in use asks the sentinels this often. After a planned failover, the old primary accepts writes for a while.
inline constexpr std::chrono::milliseconds kSentinelPollInterval{250};
/// A call waits for the sentinels if the client has not asked them for this long.
inline constexpr std::chrono::milliseconds kMaxSentinelViewAge{500};
/// How long a round waits for the other sentinels after one has answered. Later answers still count.
inline constexpr std::chrono::milliseconds kCrossCheckTimeout{50};
/// How long each other node may take to answer after one has called the cluster down. Some may well be frozen.
inline constexpr std::chrono::milliseconds kSecondOpinionTimeout{500};
/// How often the topology is loaded while a command blocks.
inline constexpr std::chrono::seconds kBlockedPollInterval{1};

class Topology : public std::enable_shared_from_this<Topology> {
 public:
  explicit Topology(std::shared_ptr<const Settings> settings);

  /// Call refresh() first if this is false.
  bool is_known() const { return !ranges_.empty(); }
  /// Call catch_up() first if this is true: the client has been quiet, and may have missed a failover.
  bool is_outdated() const;
  const std::shared_ptr<Node>& node_for(std::uint16_t slot);
  std::vector<std::shared_ptr<Node>> primaries() const;
  /// Returns the target of a MOVED or ASK reply of `sender`, or null if the reply is malformed.
  std::shared_ptr<Node> follow(const Reply& redirection, const Node& sender);
  /// Asks the sentinels or the cluster's nodes in turn until one answers. Concurrent calls share one round.
  Task<> refresh();
  void refresh_in_background();
  /// Asks the other nodes first, because a node that is cut off from them does not know that it was replaced.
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
  /// `epoch` is missing if an ACL rule hides it.
  Task<> apply_primary(Reply reply, std::optional<std::int64_t> epoch);
  Task<> refuse_while_primary(std::shared_ptr<Node> successor);
  Result<> apply_slots(const Reply& reply, const net::HostPort& informant);
  void abandon_replaced(const std::vector<std::shared_ptr<Node>>& previous_primaries) const;
  std::shared_ptr<Node> node_at(const net::HostPort& address, ServerRole role = ServerRole::kData);

  const std::shared_ptr<const Settings> settings_;
  std::map<net::HostPort, std::shared_ptr<Node>> nodes_;
  /// The primary of each range of slots, by the range's last slot.
  std::map<std::int64_t, std::shared_ptr<Node>> ranges_;
  /// The servers to ask, starting with the one that answered last.
  std::deque<net::HostPort> informants_;
  /// The server that the next round asks last.
  std::optional<net::HostPort> doubted_;
  /// The sentinels with a running cross-check, and those whose last one failed. A new round waits for neither.
  std::set<net::HostPort> checking_;
  std::set<net::HostPort> failing_;
  /// The sentinels' configuration epoch for the known primary, and the primary before it.
  std::int64_t epoch_ = 0;
  net::HostPort replaced_;
  bool has_warned_ = false;
  Mutex refreshing_;
  std::uint64_t rounds_ = 0;
  Result<> last_round_;
  Connection::TimePoint refreshed_at_;
  /// When the running round began.
  std::optional<Connection::TimePoint> asking_since_;
  bool refreshes_in_background_ = false;
};

}  // namespace skerry::redis::internal
