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

OutboxRelay::OutboxRelay(OutboxStore& store, const OutboxOptions& options, RelaySender sender, EventMetrics& metrics)
    : store_(store),
      options_(options),
      // Includes the PID: after a fork, both processes generate the same random IDs.
      leases_(store.database(), fmt::format("{}-{}", ::getpid(), random_id()), options.lease),
      sender_(std::move(sender)),
      metrics_(metrics),
      // Large enough for all in-flight lanes.
      ends_(max_in_flight()) {}

Task<> OutboxRelay::run() {
  return finally(with_scope([this](Scope& scope) { return keep_working(scope); }), [this] { return leave(); },
                 {.timeout = kLeaveTimeout});
}

Task<> OutboxRelay::keep_working(Scope& scope) {
  scope.go([this] { return report_backlog(); });
  for (;;) {
    const Result<> done = co_await work(scope).result();
    if (done) continue;
    log::warning("the outbox relay cannot access its database; retrying", {{"error", done.error().to_string()}});
    co_await sleep(kDatabaseRetryPause);
  }
}

// After a failure, the rows are sent again and the lease expires, as after a crash.
Task<> OutboxRelay::leave() {
  end_lanes();
  if ((held_ | unread_).none() && acknowledged_.empty()) co_return;
  // The producer may still deliver a record whose send was cancelled, which another relay must not overtake.
  if (co_await leases_.leave(store_.shards() & ~sending(), removal()).result()) forget_deleted();
}

// One iteration. Fails only on a database error, without losing data.
Task<> OutboxRelay::work(Scope& scope) {
  co_await gather();
  const Moment now = steady_now();
  wake_lanes(now);
  if (now >= next_sweep_) {
    co_await sweep();
    co_await follow_retry_requests();
    next_sweep_ = steady_now() + options_.sweep_interval;
  }
  end_lanes();
  if (is_stepping_back_ && !is_sending()) co_await step_back();
  if (has_room()) co_await take_leases();
  const auto must_release = [this] { return idle().any() && steady_now() >= release_at_; };
  if (!must_release()) co_await settle();
  if (can_read()) co_await read_on(scope);
  if (must_release()) co_await give_back_leases();
  if (!can_read()) co_await wait();
}

Task<> OutboxRelay::gather() {
  if (steady_now() < next_round_) co_await sleep_until(next_round_);
  // Otherwise the relay would give back its lease, only to find this signal and ask for it again.
  if (store_.commits().wake.try_receive()) note_commit();
}

void OutboxRelay::delay_next_round(Moment now, std::chrono::milliseconds delay) {
  next_round_ = now + std::min(delay, options_.lease / 4);
}

// A commit in this process requests the lease again, so that a holder about to release it checks for rows once more.
void OutboxRelay::note_commit() {
  const Shards written(store_.commits().shards.exchange(0));
  unread_ |= written;
  for (std::size_t i = 0; i < kServerShards; ++i) {
    if (written[i]) shards_[i].ask_at = shards_[i].ask_after_commit_at;
  }
}

void OutboxRelay::read_again(Shards shards, std::int64_t after) {
  unread_ |= shards;
  if (shards.any()) cursor_ = std::min(cursor_, after);
}

Shards OutboxRelay::sending() const {
  Shards busy;
  for (std::size_t i = 0; i < kServerShards; ++i) busy[i] = shards_[i].busy_lanes > 0;
  return busy;
}

OutboxRelay::Moment OutboxRelay::renew_at() const {
  Moment first = Moment::max();
  for (std::size_t i = 0; i < kServerShards; ++i) {
    if (held_[i]) first = std::min(first, shards_[i].held_until - options_.lease / 2);
  }
  return first;
}

// Polls for rows that no commit in this process has signalled.
Task<> OutboxRelay::sweep() {
  if (const Result<> raised = co_await floor_.raise(store_.database()).result(); !raised)
    log::warning("cannot find where the outbox begins, so its reads may get slower",
                 {{"error", raised.error().to_string()}});
  const auto ages = co_await store_.first_rows(floor_);
  swept_.try_send(!ages.empty());
  // A young row may be one that another relay has sent, and deletes in its next round.
  const bool is_patient = next_sweep_ != Moment();
  const auto patience = std::min(options_.sweep_interval, durable::kRoundInterval * 3 / 2);
  Shards found;
  for (const auto& [shard, age] : ages) found[shard] = held_[shard] || !is_patient || std::chrono::abs(age) >= patience;
  // Rows that were awaiting a retry and are now gone were sent by another relay.
  std::erase_if(lanes_, [this](const auto& lane) { return !lane.second.blocked() && !unread_[lane.second.shard]; });
  // Restarting a long pass would keep it from reaching the end.
  read_again(found, is_sending() || unread_.any() ? cursor_ : 0);
}

// Apart from the relay's loop, because counting a large backlog takes long.
Task<> OutboxRelay::report_backlog() {
  while (const std::optional<bool> has_rows = co_await swept_.receive()) {
    Result<OutboxBacklog> unsent = OutboxBacklog();
    if (*has_rows) unsent = co_await store_.backlog(floor_).result();
    if (!unsent) continue;  // the loop logs an outage of the database
    metrics_.outbox_events.set(static_cast<double>(unsent->events));
    metrics_.outbox_oldest.set(unsent->oldest_age ? std::chrono::duration<double>(*unsent->oldest_age).count() : 0);
  }
}

Task<> OutboxRelay::follow_retry_requests() {
  if (std::ranges::all_of(lanes_, [](const auto& lane) { return lane.second.retry_at == Moment(); })) co_return;
  const std::int64_t requests = co_await count_retry_requests(store_.database());
  if (std::exchange(retry_requests_, requests) == requests) co_return;
  const Moment now = steady_now();
  for (auto& [name, lane] : lanes_) lane.retry_at = std::min(lane.retry_at, now);
}

Task<> OutboxRelay::take_leases() {
  const Moment now = steady_now();
  Shards asked = unread_ & ~held_;
  for (std::size_t i = 0; i < kServerShards; ++i) {
    if (now < shards_[i].ask_at) asked.reset(i);  // another relay holds the lease and knows that work is pending
  }
  if (asked.none()) co_return;
  if (now < reserve_until_) co_return co_await watch_from_reserve();
  asked = (is_contended() ? unread_ : store_.shards()) & ~held_;
  const durable::LeaseView leases = co_await leases_.acquire(asked);
  for (std::size_t i = 0; i < kServerShards; ++i) {
    if (asked[i] && leases.own[i]) {
      shards_[i].held_until = now + options_.lease;
      shards_[i].ask_at = shards_[i].ask_after_commit_at = {};
    } else if (asked[i]) {
      shards_[i].ask_at = now + std::min(leases.left[i], kLeaseRequestInterval);
      // A holder that stays busy finds this process's rows without a request.
      shards_[i].ask_after_commit_at = now + std::min(leases.left[i], kMaxGatherDelay);
      note_contention();
    }
  }
  if ((asked & leases.own).any()) sender_.note_takeover();
  held_ |= asked & leases.own;
  read_again(asked & leases.own);
  note_leases(leases);
}

void OutboxRelay::note_contention() {
  if (!is_contended()) release_at_ = {};
  contended_until_ = steady_now() + kContentionMemory;
}

void OutboxRelay::note_leases(const durable::LeaseView& leases) {
  const Shards lost = held_ & ~leases.own;
  held_ &= leases.own;
  unread_ |= lost | leases.wanted;
  if ((lost | leases.wanted).any()) note_contention();
  next_watch_ = steady_now() + kLeaseWatchInterval;
}

Task<> OutboxRelay::give_back_leases() {
  const Shards given = idle();
  // After an error, the leases may or may not have been released, so they are taken again.
  held_ &= ~given;
  unread_ |= given;
  const durable::LeaseView leases = co_await leases_.release(given, removal());
  forget_deleted();
  const Shards kept = given & leases.own;
  held_ |= kept;
  unread_ &= ~given;
  read_again(kept);
  if (kept.any()) note_contention();
}

Task<> OutboxRelay::step_back() {
  log::warning("the outbox relay cannot reach Kafka; leaving its events to the other instances");
  is_stepping_back_ = false;
  reserve_until_ = steady_now() + kReserveTime;
  oldest_.reset();
  // After an error, the leases may have been released all the same.
  unread_ |= std::exchange(held_, {});
  co_await leases_.leave(store_.shards(), removal());
  forget_deleted();
}

Task<> OutboxRelay::watch_from_reserve() {
  const std::vector<OutboxRow> first = (co_await store_.read(unread_, {}, 1, floor_)).rows;
  const Moment now = steady_now();
  for (ShardState& shard : shards_) shard.ask_at = shard.ask_after_commit_at = now + kLeaseRequestInterval;
  if (first.empty()) {
    unread_.reset();
    co_return;
  }
  if (std::exchange(oldest_, first.front().id) != first.front().id) oldest_since_ = now;
  if (now - oldest_since_ >= options_.lease) reserve_until_ = {};
}

// A quick refusal concerns one record, and a failure amid successes one partition.
void OutboxRelay::note_send(Moment begun, bool is_acknowledged) {
  const Moment now = steady_now();
  if (is_acknowledged) {
    acknowledged_at_ = now;
    is_stepping_back_ = false;
  } else if (acknowledged_at_ <= begun && now - begun >= options_.lease && is_contended()) {
    is_stepping_back_ = true;
  }
}

// Reads the next rows and sends those whose lane is free.
Task<> OutboxRelay::read_on(Scope& scope) {
  const Shards read = is_contended() ? held_ : held_ & unread_;
  OutboxCursor cursor{.after = cursor_};
  if (!store_.commits_in_order()) {
    cursor.sent = acknowledged_;
    for (auto& [name, lane] : lanes_) {
      if (!lane.blocked() || !read[lane.shard]) continue;
      lane.passed_over = true;
      cursor.blocked_lanes.push_back(lane.hash);
    }
  }
  OutboxRead found = co_await store_.read(read, std::move(cursor), options_.max_batch, floor_);
  const bool is_at_end = found.is_at_end;
  unread_ = is_at_end ? unread_ & ~read : unread_ | read;
  if (is_at_end) may_retry_ = true;
  std::map<std::string, std::deque<OutboxRow>> batch;
  for (OutboxRow& row : found.rows) {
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
  if (is_at_end) delay_next_round(steady_now(), gather_delay(batch.size()));
  for (auto& [lane, of_lane] : batch) start_lane(scope, lane, std::move(of_lane));
}

void OutboxRelay::start_lane(Scope& scope, std::string lane, std::deque<OutboxRow> rows) {
  LaneState& state = lanes_[lane];
  state.hash = rows.front().lane_hash;
  state.shard = rows.front().shard;
  ++shards_[state.shard].busy_lanes;
  // A slow lane keeps only its own shard for longer.
  release_at_ = steady_now() + std::max(linger(), kRelayLinger);
  state.busy = true;
  state.passed_over = false;
  for (const OutboxRow& row : rows) {
    in_flight_.insert(row.id);
    state.bytes += row.bytes;
  }
  sending_bytes_ += state.bytes;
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
  const std::size_t shard = rows.front().shard;
  std::vector<kafka::Record> records;
  for (OutboxRow& row : rows) {
    if (row.record)
      records.push_back(*std::move(row.record));
    else
      end.error = row.record.error();  // a damaged row has a lane of its own
  }
  while (!end.error && end.acknowledged < records.size()) {
    const Moment begun = steady_now();
    if (!held_[shard] || begun >= shards_[shard].held_until) {
      // This process stalled long enough for another to have taken over.
      end.error = Error::aborted("the outbox lease has expired");
      break;
    }
    Result<std::size_t> sent = co_await sender_.send_some(std::span(records).subspan(end.acknowledged)).result();
    note_send(begun, sent.value_or(0) > 0);
    end.acknowledged += sent.value_or(0);
    if (!sent) end.error = std::move(sent).error();
  }
  is_cancelled = false;
  co_await ends_.send(std::move(end));
}

// Deletes the rows that Kafka has acknowledged, renews the leases and looks for requests, if any of that is due.
Task<> OutboxRelay::settle() {
  const Moment now = steady_now();
  const bool must_delete =
      !acknowledged_.empty() && (now >= delete_at_ || 2 * acknowledged_.size() >= options_.max_batch);
  if (must_delete || now >= renew_at()) {
    note_leases(co_await leases_.renew(held_, removal()));
    forget_deleted();
    for (ShardState& shard : shards_) shard.held_until = now + options_.lease;
  } else if (held_.any() && !is_contended() && now >= next_watch_) {
    note_leases(co_await leases_.read());
  }
}

void OutboxRelay::forget_deleted() {
  metrics_.outbox_relayed.add(static_cast<double>(acknowledged_.size()));
  for (const OutboxRowId& id : std::exchange(acknowledged_, {})) in_flight_.erase(id);
}

std::chrono::milliseconds OutboxRelay::linger() const {
  return is_contended() ? std::chrono::milliseconds(0) : kRelayLingerInRounds;
}

void OutboxRelay::end_lanes() {
  while (std::optional<LaneEnd> end = ends_.try_receive()) ended_.push_back(*std::move(end));
  for (LaneEnd& end : std::exchange(ended_, {})) end_lane(std::move(end));
}

void OutboxRelay::end_lane(LaneEnd end) {
  // In the middle of a round, so that the commit carries those who have joined it.
  if (acknowledged_.empty()) delete_at_ = leases_.housekeeping().next_round() + durable::kRoundWindow / 2;
  const auto unsent = end.ids.begin() + static_cast<std::ptrdiff_t>(end.acknowledged);
  acknowledged_.insert(acknowledged_.end(), end.ids.begin(), unsent);
  std::for_each(unsent, end.ids.end(), [this](const OutboxRowId& id) { in_flight_.erase(id); });
  const auto lane = lanes_.find(end.lane);
  LaneState& state = lane->second;
  state.busy = false;
  sending_bytes_ -= std::exchange(state.bytes, 0);
  --shards_[state.shard].busy_lanes;
  if (!is_sending()) release_at_ = steady_now() + linger();
  if (end.acknowledged > 0) may_retry_ = true;
  if (end.error) {
    ++state.failures;
    metrics_.outbox_failures.increment();
    const auto pause = backoff_delay({.first = options_.first_retry, .max = options_.max_retry}, state.failures);
    state.retry_at = steady_now() + pause;
    failures_.note(end.lane, end.ids.at(end.acknowledged).position, state.failures, *end.error);
    return;
  }
  if (state.passed_over) read_again(Shards().set(state.shard), end.ids.back().position);
  lanes_.erase(lane);
}

// Rereads the lanes whose retry backoff has elapsed.
void OutboxRelay::wake_lanes(Moment now) {
  if (!may_retry_) return;
  for (auto& [name, lane] : lanes_) {
    if (lane.busy || lane.retry_at == Moment() || lane.retry_at > now) continue;
    lane.retry_at = Moment();
    may_retry_ = false;
    read_again(Shards().set(lane.shard));
  }
}

OutboxRelay::Moment OutboxRelay::next_wake() const {
  Moment wake = std::min(next_sweep_, renew_at());
  if (!acknowledged_.empty()) wake = std::min(wake, delete_at_);
  if (idle().any()) wake = std::min(wake, release_at_);
  if (held_.any() && !is_contended()) wake = std::min(wake, next_watch_);
  for (std::size_t i = 0; i < kServerShards; ++i) {
    if (unread_[i] && !held_[i] && has_room()) wake = std::min(wake, shards_[i].ask_at);
  }
  for (const auto& [name, lane] : lanes_) {
    if (may_retry_ && lane.retry_at != Moment()) wake = std::min(wake, lane.retry_at);
  }
  return wake;
}

Task<> OutboxRelay::wait() {
  std::optional<bool> woken;
  std::optional<LaneEnd> end;
  const auto left = next_wake() - steady_now();
  const std::size_t chosen = co_await select(ends_.on_receive(end), store_.commits().wake.on_receive(woken),
                                             after(std::max(left, Moment::duration::zero())));
  if (chosen == 0) ended_.push_back(*std::move(end));
  if (chosen == 1) note_commit();
}

}  // namespace skerry::events::internal
