// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/outbox/relay.h"

#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "skerry/async/finally.h"
#include "skerry/async/select.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/events/outbox/retry_requests.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::milliseconds kDatabaseRetryPause{500};
constexpr std::chrono::milliseconds kLeaveTimeout{500};
// A holder that stops releases its lease without reading the rows of those who have requested it.
constexpr std::chrono::milliseconds kLeaseRequestInterval{500};

}  // namespace

std::chrono::milliseconds gather_delay(std::size_t lanes) {
  const auto counted = static_cast<std::int64_t>(lanes - std::min(lanes, kLanesWithoutDelay));
  return std::min(kMaxGatherDelay, counted * kGatherDelayPerLane);
}

OutboxRelay::OutboxRelay(OutboxStore& store, std::size_t shard, const OutboxOptions& options, Outbox::Send send,
                         Channel<bool> wake, EventMetrics& metrics)
    : store_(store),
      shard_(shard),
      options_(options),
      // Includes the PID: after a fork, both processes generate the same random IDs.
      owner_(fmt::format("{}-{}", ::getpid(), random_id())),
      send_(std::move(send)),
      wake_(std::move(wake)),
      metrics_(metrics),
      // Large enough for all in-flight lanes.
      ends_(options.max_batch * kMaxRelayBatches) {}

Task<> OutboxRelay::run() {
  return finally(with_scope([this](Scope& scope) { return keep_working(scope); }), [this] { return leave(); },
                 {.timeout = kLeaveTimeout});
}

Task<> OutboxRelay::keep_working(Scope& scope) {
  for (;;) {
    const Result<> done = co_await work(scope).result();
    if (done) continue;
    log::warning("the outbox relay cannot access its database; retrying", {{"error", done.error().to_string()}});
    co_await sleep(kDatabaseRetryPause);
  }
}

// After a failure, the rows are sent again and the lease expires, as after a crash.
Task<> OutboxRelay::leave() {
  if (!leased_) co_return;
  end_lanes();
  // The producer may still deliver a record whose send was cancelled, which another relay must not overtake.
  if (co_await store_.leave(shard_, acknowledged_, is_sending() ? std::nullopt : std::optional(owner_)).result())
    forget_deleted();
}

// One iteration. Fails only on a database error, without losing data.
Task<> OutboxRelay::work(Scope& scope) {
  co_await gather();
  const Moment now = steady_now();
  wake_lanes(now);
  if (now >= next_sweep_) {
    co_await sweep();
    co_await follow_retry_requests();
    next_sweep_ = now + options_.sweep_interval;
  }
  if (!leased_ && unread_) co_await take_lease();
  if (leased_) end_lanes();
  if (leased_ && is_stepping_back_ && !is_sending()) co_await step_back();
  if (leased_ && !(is_idle() && now >= release_at_)) co_await settle();
  if (can_read()) co_await read_on(scope);
  if (leased_ && is_idle() && steady_now() >= release_at_) co_await give_back_lease();
  if (!can_read()) co_await wait();
}

Task<> OutboxRelay::gather() {
  if (steady_now() < next_round_) co_await sleep_until(next_round_);
  // Otherwise the relay would give back its lease, only to find this signal and ask for it again.
  if (wake_.try_receive()) note_commit();
}

void OutboxRelay::delay_next_round(Moment now, std::chrono::milliseconds delay) {
  next_round_ = now + std::min(delay, options_.lease / 4);
}

void OutboxRelay::note_commit() {
  unread_ = true;
  // A commit in this process requests the lease again, so that a holder about to release it checks for rows once more.
  if (!leased_) lease_end_ = Moment();
}

bool OutboxRelay::can_read() const {
  return leased_ && unread_ && !is_stepping_back_ && in_flight_.size() <= options_.max_batch * (kMaxRelayBatches - 1);
}

// Polls for rows that no commit in this process has signalled.
Task<> OutboxRelay::sweep() {
  if (!in_flight_.empty()) {
    // A slow lane keeps the lease here, so this relay has to send the rows of other processes too.
    unread_ = true;
    co_return;
  }
  // Rows that were awaiting a retry and are now gone were sent by another relay.
  std::erase_if(lanes_, [](const auto& lane) { return lane.second.retry_at == Moment(); });
  // Restarting a long pass would keep it from reaching the end.
  if (unread_) co_return;
  const std::vector<OutboxRow> first = co_await store_.rows(shard_, {}, 1);
  if (first.empty()) co_return;
  unread_ = true;
  cursor_ = 0;
}

Task<> OutboxRelay::follow_retry_requests() {
  if (std::ranges::all_of(lanes_, [](const auto& lane) { return lane.second.retry_at == Moment(); })) co_return;
  const std::int64_t requests = co_await count_retry_requests(store_.database());
  if (std::exchange(retry_requests_, requests) == requests) co_return;
  const Moment now = steady_now();
  for (auto& [name, lane] : lanes_) lane.retry_at = std::min(lane.retry_at, now);
}

Task<> OutboxRelay::take_lease() {
  const Moment now = steady_now();
  if (now < lease_end_) co_return;  // another relay holds the lease and knows that work is pending
  if (now < reserve_until_) co_return co_await watch_from_reserve();
  const auto left = co_await store_.acquire(shard_, owner_, options_.lease);
  leased_ = !left;
  lease_end_ = now + (left ? std::min(*left, kLeaseRequestInterval) : options_.lease);
  if (leased_) {
    is_stepping_back_ = false;
    cursor_ = 0;
    co_return;
  }
  note_contention();
  // Each request is a commit, and a holder that stays busy finds this process's rows without one.
  delay_next_round(now, kMaxGatherDelay);
}

Task<> OutboxRelay::give_back_lease() {
  const bool is_released = co_await store_.release(shard_, acknowledged_, owner_);
  forget_deleted();
  if (is_released) {
    leased_ = false;
    lease_end_ = {};
  } else {
    note_contention();
    unread_ = true;
    cursor_ = 0;
  }
}

Task<> OutboxRelay::step_back() {
  log::warning("the outbox relay cannot reach Kafka; leaving its events to the other instances", {{"shard", shard_}});
  reserve_until_ = steady_now() + kReserveTime;
  oldest_.reset();
  // After an error, the lease may have been released all the same.
  leased_ = false;
  lease_end_ = {};
  unread_ = true;
  co_await store_.leave(shard_, acknowledged_, owner_);
  forget_deleted();
}

Task<> OutboxRelay::watch_from_reserve() {
  const std::vector<OutboxRow> first = co_await store_.rows(shard_, {}, 1);
  const Moment now = steady_now();
  lease_end_ = now + kLeaseRequestInterval;
  delay_next_round(now, kLeaseRequestInterval);
  unread_ = !first.empty();
  if (!unread_) co_return;
  if (std::exchange(oldest_, first.front().id) != first.front().id) oldest_since_ = now;
  if (now - oldest_since_ >= options_.lease) reserve_until_ = {};
}

// A quick refusal concerns one record, and a failure amid successes one partition.
void OutboxRelay::note_send(Moment begun, bool is_acknowledged) {
  const Moment now = steady_now();
  if (is_acknowledged) {
    acknowledged_at_ = now;
    is_stepping_back_ = false;
  } else if (acknowledged_at_ <= begun && now - begun >= options_.lease && now < contended_until_) {
    is_stepping_back_ = true;
  }
}

// Reads the next rows and sends those whose lane is free.
Task<> OutboxRelay::read_on(Scope& scope) {
  OutboxCursor cursor{.after = cursor_};
  if (!store_.commits_in_order()) {
    for (auto& [name, lane] : lanes_) {
      if (!lane.blocked()) continue;
      lane.passed_over = true;
      cursor.blocked_lanes.push_back(lane.hash);
    }
  }
  std::vector<OutboxRow> rows = co_await store_.rows(shard_, std::move(cursor), options_.max_batch);
  unread_ = rows.size() == options_.max_batch;
  if (!unread_) may_retry_ = true;
  std::map<std::string, std::deque<OutboxRow>> batch;
  for (OutboxRow& row : rows) {
    cursor_ = row.id.position;
    if (in_flight_.contains(row.id)) continue;
    const auto known = lanes_.find(row.lane);
    if (known != lanes_.end()) {
      known->second.passed_over = true;
      if (known->second.blocked()) continue;
    }
    std::string lane = row.lane;
    batch[std::move(lane)].push_back(std::move(row));
  }
  if (!unread_) delay_next_round(steady_now(), gather_delay(batch.size()));
  for (auto& [lane, of_lane] : batch) start_lane(scope, lane, std::move(of_lane));
}

void OutboxRelay::start_lane(Scope& scope, std::string lane, std::deque<OutboxRow> rows) {
  LaneState& state = lanes_[lane];
  state.hash = rows.front().lane_hash;
  state.busy = true;
  state.passed_over = false;
  for (const OutboxRow& row : rows) in_flight_.insert(row.id);
  scope.go(
      [this](std::string name, std::deque<OutboxRow> taken) { return send_lane(std::move(name), std::move(taken)); },
      std::move(lane), std::move(rows));
}

Task<> OutboxRelay::send_lane(std::string lane, std::deque<OutboxRow> rows) {
  LaneEnd end{.lane = std::move(lane), .ids = {}, .acknowledged = 0, .error = {}};
  for (const OutboxRow& row : rows) end.ids.push_back(row.id);
  bool is_cancelled = true;
  const Defer keep_progress([&] {
    if (is_cancelled) std::copy_n(end.ids.begin(), end.acknowledged, std::back_inserter(acknowledged_));
  });
  for (OutboxRow& row : rows) {
    const Moment begun = steady_now();
    if (begun >= lease_end_) {
      // This process stalled long enough for another to have taken over.
      end.error = Error::aborted("the outbox lease has expired");
      break;
    }
    if (!row.record) {
      end.error = row.record.error();
      break;
    }
    Result<> sent = co_await send_(*std::move(row.record)).result();
    note_send(begun, sent.has_value());
    if (!sent) {
      end.error = std::move(sent).error();
      break;
    }
    ++end.acknowledged;
  }
  is_cancelled = false;
  co_await ends_.send(std::move(end));
}

// Deletes the rows that Kafka has acknowledged and renews the lease, if either is due.
Task<> OutboxRelay::settle() {
  const Moment now = steady_now();
  // Where every read starts from the beginning, the acknowledged rows must leave it room for others.
  const bool must_delete =
      !acknowledged_.empty() && (now >= delete_at_ || 2 * acknowledged_.size() >= options_.max_batch);
  if (!must_delete && lease_end_ - now > options_.lease / 2) co_return;
  const OutboxLease lease = co_await store_.finish(shard_, acknowledged_, owner_, options_.lease);
  forget_deleted();
  leased_ = lease != OutboxLease::kLost;
  lease_end_ = leased_ ? now + options_.lease : Moment();
  if (!leased_) unread_ = true;
  if (lease == OutboxLease::kHeld) co_return;
  note_contention();
  release_at_ = {};
}

void OutboxRelay::forget_deleted() {
  metrics_.outbox_relayed.add(static_cast<double>(acknowledged_.size()));
  for (const OutboxRowId& id : std::exchange(acknowledged_, {})) in_flight_.erase(id);
}

OutboxRelay::Moment OutboxRelay::linger_from(Moment now) const {
  return now < contended_until_ ? now : now + std::min(kRelayLinger, options_.lease / 4);
}

void OutboxRelay::end_lanes() {
  while (std::optional<LaneEnd> end = ends_.try_receive()) ended_.push_back(*std::move(end));
  for (LaneEnd& end : std::exchange(ended_, {})) end_lane(std::move(end));
}

void OutboxRelay::end_lane(LaneEnd end) {
  const Moment until = linger_from(steady_now());
  if (acknowledged_.empty()) delete_at_ = until;
  release_at_ = until;
  const auto unsent = end.ids.begin() + static_cast<std::ptrdiff_t>(end.acknowledged);
  acknowledged_.insert(acknowledged_.end(), end.ids.begin(), unsent);
  std::for_each(unsent, end.ids.end(), [this](const OutboxRowId& id) { in_flight_.erase(id); });
  const auto lane = lanes_.find(end.lane);
  LaneState& state = lane->second;
  state.busy = false;
  if (end.acknowledged > 0) may_retry_ = true;
  if (end.error) {
    ++state.failures;
    metrics_.outbox_failures.increment();
    const auto pause = backoff_delay({.first = options_.first_retry, .max = options_.max_retry}, state.failures);
    state.retry_at = steady_now() + pause;
    log::warning("cannot send an outbox event; retrying until it is sent or removed with `skerry ctl outbox discard`",
                 {{"id", end.ids.at(end.acknowledged).position},
                  {"lane", end.lane},
                  {"failures", state.failures},
                  {"error", end.error->to_string()}});
    return;
  }
  const bool more = state.passed_over;
  lanes_.erase(lane);
  if (!more) return;
  // The cursor would only read the acknowledged rows again.
  if (store_.commits_in_order()) delete_at_ = {};
  unread_ = true;
  cursor_ = 0;
}

// Rereads the lanes whose retry backoff has elapsed.
void OutboxRelay::wake_lanes(Moment now) {
  if (!may_retry_) return;
  for (auto& [name, lane] : lanes_) {
    if (lane.busy || lane.retry_at == Moment() || lane.retry_at > now) continue;
    lane.retry_at = Moment();
    may_retry_ = false;
    unread_ = true;
    cursor_ = 0;
  }
}

OutboxRelay::Moment OutboxRelay::next_wake() const {
  Moment wake = next_sweep_;
  if (leased_) wake = std::min(wake, lease_end_ - options_.lease / 2);
  if (leased_ && !acknowledged_.empty()) wake = std::min(wake, delete_at_);
  if (leased_ && is_idle()) wake = std::min(wake, release_at_);
  if (!leased_ && unread_) wake = std::min(wake, std::max(lease_end_, steady_now()));
  for (const auto& [name, lane] : lanes_) {
    if (may_retry_ && lane.retry_at != Moment()) wake = std::min(wake, lane.retry_at);
  }
  return wake;
}

Task<> OutboxRelay::wait() {
  std::optional<bool> woken;
  std::optional<LaneEnd> end;
  const auto left = next_wake() - steady_now();
  const std::size_t chosen =
      co_await select(ends_.on_receive(end), wake_.on_receive(woken), after(std::max(left, Moment::duration::zero())));
  if (chosen == 0) ended_.push_back(*std::move(end));
  if (chosen == 1) note_commit();
}

}  // namespace skerry::events::internal
