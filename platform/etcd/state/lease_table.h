// SPDX-License-Identifier: Apache-2.0
//
// LeaseTable tracks leases, their expiry times and their attached keys. Pure: it takes the time as an argument and
// returns the expired ids, which its owner revokes through the log, so an expiry is an ordinary write. A lease
// therefore exists until it is revoked; expiry only makes it due.
//
//   LeaseTable leases;
//   leases.grant(7, 10s, now);
//   leases.attach(7, "/services/a");
//   for (LeaseId id : leases.take_due(now + 10s, 16)) propose_revoke(id);
//
// A long-running lease is checkpointed: its remaining TTL is logged and applies after a restart. A renewal clears the
// checkpoint through the log before the client gets its response, so no lease expires early.
//
// Rules: etcd API reference, "Lease API".
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "platform/etcd/mvcc/key_value.h"
#include "skerry/base/result.h"

namespace skerry::platform::etcd {

/// A shorter time to live is raised to this one: 1.5 times etcd's default election timeout, in whole seconds.
inline constexpr std::chrono::seconds kMinLeaseTimeToLive{2};
/// Longer TTLs are rejected.
inline constexpr std::chrono::seconds kMaxLeaseTimeToLive{9'000'000'000};
/// A lease that was reported due and is still there after this time is reported again.
inline constexpr std::chrono::seconds kDueAgainAfter{3};
/// restart() spreads out lease expiries to at most this many per second.
inline constexpr std::size_t kMaxExpiriesPerSecond = 750;
/// Interval between checkpoints of a lease, as in etcd.
inline constexpr std::chrono::minutes kCheckpointInterval{5};

class LeaseTable {
 public:
  /// Any monotonic clock's time; the caller uses the same clock for every call.
  using Time = std::chrono::steady_clock::time_point;

  struct Status {
    std::chrono::seconds granted;
    std::chrono::seconds remaining;   // rounded down; 0 when due
    std::chrono::seconds checkpoint;  // see set_checkpoint
  };
  struct Checkpoint {
    LeaseId id;
    std::chrono::seconds remaining;  // rounded up
    bool operator==(const Checkpoint&) const = default;
  };

  LeaseTable() = default;
  LeaseTable(const LeaseTable&) = delete;
  LeaseTable& operator=(const LeaseTable&) = delete;

  /// Creates a lease and returns its time to live, raised to the minimum. Fails with NotFound for id 0, with OutOfRange
  /// for a time above the maximum, and with FailedPrecondition when the id is taken.
  Result<std::chrono::seconds> grant(LeaseId id, std::chrono::seconds time_to_live, Time now);

  /// Removes the lease and returns its keys in key order, for the caller to delete. Fails with NotFound.
  Result<std::vector<std::string>> revoke(LeaseId id);

  /// Resets the lease's TTL and returns it. Returns nullopt if the lease is unknown or already due (its revocation may
  /// be in progress and is not undone).
  std::optional<std::chrono::seconds> renew(LeaseId id, Time now);

  bool contains(LeaseId id) const { return leases_.contains(id); }
  /// True if the lease exists and has expired.
  bool is_due(LeaseId id, Time now) const;
  std::optional<Status> status(LeaseId id, Time now) const;
  /// The keys attached to the lease, in key order; empty when there is no such lease.
  std::vector<std::string> keys(LeaseId id) const;
  /// All leases, in expiry order.
  std::vector<LeaseId> ids() const;
  std::size_t size() const { return leases_.size(); }

  /// Attaches the key to the lease. Precondition: the lease exists.
  void attach(LeaseId id, std::string_view key);
  /// Detaches the key from the lease, if both exist.
  void detach(LeaseId id, std::string_view key);

  /// Returns up to `max_leases` expired leases, earliest first. Each is reported again only after kDueAgainAfter.
  std::vector<LeaseId> take_due(Time now, std::size_t max_leases);
  /// At most `max_leases` leases whose time has run for kCheckpointInterval, to be written to the log.
  std::vector<Checkpoint> take_checkpoints(Time now, std::size_t max_leases);
  /// When take_due or take_checkpoints next has work; nullopt if there are no leases.
  std::optional<Time> next_due() const;

  /// Sets the remaining TTL recorded in the log; 0 means the full TTL. No-op for an unknown lease.
  void set_checkpoint(LeaseId id, std::chrono::seconds remaining);
  /// True when the log has a checkpoint of the lease, or is about to: a renewal sets it back to 0.
  bool has_checkpoint(LeaseId id) const;

  /// Resets each lease to its last checkpointed remaining TTL, or its full TTL if it has none, as a new leader does
  /// because the downtime is unknown. Expiries beyond kMaxExpiriesPerSecond in one second are deferred to later
  /// seconds.
  void restart(Time now);

 private:
  struct Lease {
    std::chrono::seconds granted;
    Time end;     // expiry time
    Time report;  // when take_due reports it: `end`, and later again after a report
    std::optional<Time> next_checkpoint = std::nullopt;
    std::chrono::seconds checkpoint{0};
    bool has_checkpoint = false;
    std::set<std::string, std::less<>> keys = {};
  };
  void set_end(LeaseId id, Lease& lease, Time end, Time now);
  void set_report(LeaseId id, Lease& lease, Time report);
  void schedule_checkpoint(LeaseId id, Lease& lease, Time now);

  std::unordered_map<LeaseId, Lease> leases_;
  std::set<std::pair<Time, LeaseId>> by_report_;  // exactly one entry for each lease
  std::set<std::pair<Time, LeaseId>> by_checkpoint_;
};

}  // namespace skerry::platform::etcd
