// SPDX-License-Identifier: Apache-2.0
//
// OutboxRelay sends the rows of the shards that it holds to Kafka, sequentially within a lane (a topic and key) and
// concurrently across lanes. One task owns the state. Each send runs in its own task and reports back through a
// channel.
//
// A cursor reads the table in position order. It skips rows whose lane is busy or backing off, and restarts when that
// lane is free, so blocked lanes never delay the others, however many rows they have. Where positions do not commit in
// order, a cursor would miss rows, so every read starts from the beginning and the database skips the blocked lanes.
//
// Every round of the relay costs a read and a request per partition, and wakes the subscribers for a commit each,
// however few rows it carries. So a busy relay pauses between rounds: the more lanes a read found, the longer. The
// pause dies away below one lane per kGatherDelayPerLane, and an idle relay sends at once.
//
// Taking a lease, deleting rows and releasing a lease are commits, behind which the service's own have to wait. So the
// relay takes all shards, lingers across the rounds of housekeeping, deletes the rows of a round together, and watches
// for requests. A lingering relay delays the events of other processes, so it stops doing so once it has met another.
// It then reads for the others for as long as it stays busy.
//
// A relay that cannot reach Kafka must not keep the lease from one that can. It cannot give it up while the producer
// may still deliver a record, so it stops reading, waits for its sends to fail, and then steps back. It stays in
// reserve for kReserveTime, or until the oldest row has waited for a whole lease, which shows that no other does
// better.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/scope.h"
#include "skerry/base/clock.h"
#include "skerry/events/outbox/failure_log.h"
#include "skerry/events/outbox/store.h"
#include "skerry/events/telemetry/metrics.h"

namespace skerry::events::internal {

/// Maximum number of in-flight batches, of max_batch rows, for each shard that the outbox has.
inline constexpr std::size_t kMaxRelayBatches = 4;
/// The relay reads no further rows while it is sending this much.
inline constexpr std::size_t kMaxRelayBytes = std::size_t{16} << 20;
/// The pause after a read: kGatherDelayPerLane for each lane beyond kLanesWithoutDelay, up to kMaxGatherDelay.
inline constexpr std::size_t kLanesWithoutDelay = 2;
inline constexpr std::chrono::milliseconds kGatherDelayPerLane{1};
inline constexpr std::chrono::milliseconds kMaxGatherDelay{30};

inline constexpr std::chrono::milliseconds kRelayLinger{50};
inline constexpr std::chrono::milliseconds kRelayLingerInRounds{2'000};
inline constexpr std::chrono::milliseconds kLeaseWatchInterval{200};
/// How long a relay does not linger after it has met another.
inline constexpr std::chrono::minutes kContentionMemory{10};
inline constexpr std::chrono::minutes kReserveTime{10};

/// Returns how long the relay lets rows gather after a read that started this many lanes.
std::chrono::milliseconds gather_delay(std::size_t lanes);

struct RelaySender {
  /// Sends some of the next records of one topic and key, and returns how many Kafka has acknowledged.
  std::function<Task<std::size_t>(std::span<kafka::Record>)> send_some;
  /// Called when the relay has got shards that another may have served.
  std::function<void()> note_takeover = [] {};
};

class OutboxRelay {
 public:
  /// The store and metrics must outlive the relay.
  OutboxRelay(OutboxStore& store, const OutboxOptions& options, RelaySender sender, EventMetrics& metrics);
  OutboxRelay(const OutboxRelay&) = delete;
  OutboxRelay& operator=(const OutboxRelay&) = delete;

  /// Runs until cancelled. It then deletes what it has sent, so that an orderly restart repeats no event.
  Task<> run();

 private:
  using Moment = std::chrono::steady_clock::time_point;
  /// The result of sending one lane's rows of a batch: Kafka has stored the first `acknowledged` rows.
  struct LaneEnd {
    std::string lane;
    std::vector<OutboxRowId> ids;
    std::size_t acknowledged = 0;
    std::optional<Error> error;
  };
  struct LaneState {
    std::size_t shard = 0;
    std::int64_t hash = 0;
    std::size_t bytes = 0;  // of the rows that it is sending
    bool busy = false;
    bool passed_over = false;  // rows of this lane were skipped in the meantime
    std::uint32_t failures = 0;
    Moment retry_at = {};

    bool blocked() const { return busy || retry_at != Moment(); }
  };
  struct ShardState {
    Moment held_until;
    /// While another relay holds it: when to ask again, and how soon after a commit of this process.
    Moment ask_at, ask_after_commit_at;
    std::size_t busy_lanes = 0;
  };

  Task<> keep_working(Scope& scope);
  Task<> work(Scope& scope);
  Task<> gather();
  Task<> take_leases();
  Task<> give_back_leases();
  Task<> step_back();
  Task<> watch_from_reserve();
  Task<> read_on(Scope& scope);
  Task<> settle();
  Task<> leave();
  Task<> wait();
  Task<> send_lane(std::string lane, std::deque<OutboxRow> rows);
  Task<> sweep();
  Task<> report_backlog();
  Task<> follow_retry_requests();

  void start_lane(Scope& scope, std::string lane, std::deque<OutboxRow> rows);
  void end_lanes();
  void end_lane(LaneEnd end);
  void forget_deleted();
  void note_leases(const durable::LeaseView& leases);
  void note_contention();
  bool is_contended() const { return steady_now() < contended_until_; }
  std::chrono::milliseconds linger() const;
  bool is_sending() const { return in_flight_.size() > acknowledged_.size(); }
  Shards sending() const;
  durable::Statements removal() const { return store_.removal_of(acknowledged_); }
  /// The shards to give back at `release_at_`.
  Shards idle() const { return (unread_ & held_).any() ? Shards() : held_ & ~sending(); }
  Moment renew_at() const;
  void read_again(Shards shards, std::int64_t after = 0);
  void note_send(Moment begun, bool is_acknowledged);
  void wake_lanes(Moment now);
  void note_commit();
  void delay_next_round(Moment now, std::chrono::milliseconds delay);
  bool can_read() const { return (held_ & unread_).any() && has_room(); }
  std::size_t max_in_flight() const { return options_.max_batch * kMaxRelayBatches * store_.shards().count(); }
  bool has_room() const {
    return !is_stepping_back_ && sending_bytes_ < kMaxRelayBytes &&
           in_flight_.size() + options_.max_batch <= max_in_flight();
  }
  Moment next_wake() const;

  OutboxStore& store_;
  const OutboxOptions options_;
  durable::ShardLeases leases_;
  const RelaySender sender_;
  EventMetrics& metrics_;

  Channel<LaneEnd> ends_;
  const Channel<bool> swept_{1};  // whether the sweep has found rows
  std::vector<LaneEnd> ended_;
  std::array<ShardState, kServerShards> shards_;
  Shards held_;
  Shards unread_;  // there may be rows after the cursor
  durable::OutboxFloor floor_;
  SendFailureLog failures_;
  // Retries restart the cursor. So that they cannot starve later rows, the next ones wait until the cursor has reached
  // the end or Kafka has acknowledged a row.
  bool may_retry_ = true;
  std::int64_t cursor_ = 0;
  std::int64_t retry_requests_ = 0;
  std::unordered_map<std::string, LaneState> lanes_;
  // The rows from their read to their deletion, or to the failure of their lane. Kafka has those in acknowledged_.
  std::set<OutboxRowId> in_flight_;
  std::vector<OutboxRowId> acknowledged_;
  std::size_t sending_bytes_ = 0;
  Moment delete_at_ = {};
  Moment release_at_ = {};
  Moment contended_until_ = {};
  Moment acknowledged_at_ = {};
  bool is_stepping_back_ = false;
  Moment reserve_until_ = {};
  std::optional<OutboxRowId> oldest_;
  Moment oldest_since_ = {};
  Moment next_sweep_ = {};
  Moment next_watch_ = {};
  Moment next_round_ = {};
};

}  // namespace skerry::events::internal
