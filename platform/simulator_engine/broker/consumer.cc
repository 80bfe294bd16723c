// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "platform/simulator_engine/broker/clients.h"
#include "platform/simulator_engine/broker/link.h"
#include "skerry/async/go.h"
#include "skerry/async/timeout.h"

namespace skerry::platform::simulator {
namespace {

constexpr Millis kCommitTimeout{10'000};

/// What librdkafka's threads do: heartbeats, rebalances and fetches. It outlives its consumer until it has left.
struct Membership {
  struct Reading {
    const Partition* stored;
    std::int64_t next;
    /// `end` is how far the records have been fetched.
    kafka::PartitionLag progress;
  };

  std::shared_ptr<Member> member;
  Link link = {};
  Group& group = link.broker->groups()[member->options.group];
  std::vector<Reading> readings = {};
  std::deque<kafka::Incoming> events = {};
  /// When the revocation in progress ends.
  std::optional<Instant> revoked_at = {};
  std::optional<Instant> close_deadline = {};
  bool waits_for_confirmation = true;
  kafka::ConsumerStats stats = {};
  Event changed = {};
  Event closed = {};

  std::vector<kafka::TopicPartition> assignment() const {
    std::vector<kafka::TopicPartition> partitions;
    for (const Reading& reading : readings) partitions.push_back(reading.progress.partition);
    return partitions;
  }

  Reading* find(const kafka::TopicPartition& partition) {
    const auto found =
        std::ranges::find_if(readings, [&](const auto& one) { return one.progress.partition == partition; });
    return found != readings.end() ? &*found : nullptr;
  }

  void announce(kafka::Incoming event) {
    events.push_back(std::move(event));
    changed.set();
  }

  void lose_partitions() {
    if (!readings.empty() && !revoked_at) {
      ++stats.lost_assignments;
      announce(kafka::Revoked{assignment(), true, ++stats.revocations});
    }
    readings.clear();
    revoked_at.reset();
  }

  /// Returns true once it has none.
  bool give_up_partitions() {
    if (readings.empty()) return true;
    if (!revoked_at) {
      revoked_at = steady_now() + member->options.revoke_limit;
      announce(kafka::Revoked{assignment(), false, ++stats.revocations});
    }
    if (waits_for_confirmation && steady_now() < *revoked_at) return false;
    lose_partitions();
    return true;
  }

  std::int64_t start_at(const Partition& stored, std::int64_t offset) const {
    if (offset >= 0 && offset <= stored.end()) return offset;
    return member->options.offset_reset == kafka::OffsetReset::kEarliest ? 0 : stored.end();
  }

  void take_partitions() {
    for (const kafka::TopicPartition& partition : member->partitions) {
      const Partition* stored = *link.broker->find(partition);
      readings.push_back({stored, start_at(*stored, group.committed(partition).offset), {partition}});
    }
    ++stats.assignments;
    if (!readings.empty()) announce(kafka::Assigned{assignment()});
  }

  void talk_to_broker() {
    member->last_heard = steady_now();
    if (close_deadline) return;
    if (member->is_in_group && std::exchange(member->has_news, false)) take_partitions();
    if (!member->is_in_group || (group.is_rebalancing && !member->has_joined)) {
      if (give_up_partitions()) link.broker->join(member);
    }
    for (Reading& reading : readings) {
      reading.progress.end = std::max(reading.progress.end, reading.stored->visible_end());
      if (reading.next < reading.progress.end) changed.set();
    }
  }
};

Task<> keep_membership(std::shared_ptr<Membership> self) {
  Member& member = *self->member;
  bool must_rejoin = false;
  for (;;) {
    co_await sleep(Link::latency());
    member.called.reset();
    const bool is_up = self->link.is_up();
    if (!self->readings.empty() && !self->revoked_at &&
        steady_now() > member.last_heard + member.options.session_timeout) {
      self->lose_partitions();
      must_rejoin = true;
    }
    if (is_up && std::exchange(must_rejoin, false)) self->link.broker->leave(member);
    if (is_up) self->talk_to_broker();
    if (self->close_deadline && (self->give_up_partitions() || steady_now() >= *self->close_deadline)) break;
    const bool is_waiting = !is_up || self->revoked_at;
    const Millis pause = is_waiting ? Link::kReconnectDelay : member.options.heartbeat_interval;
    (void)co_await with_timeout(pause, member.called.wait()).result();
  }
  self->lose_partitions();
  if (self->link.is_up()) self->link.broker->leave(member);
  self->closed.set();
  self->changed.set();
}

class SimulatedConsumer final : public kafka::internal::ModelConsumer {
 public:
  explicit SimulatedConsumer(const kafka::ConsumerOptions& options)
      : own_(std::make_shared<Membership>(std::make_shared<Member>(Stage::current_node(), options))) {
    go_named("kafka consumer", keep_membership, own_);
  }
  ~SimulatedConsumer() override {
    own_->waits_for_confirmation = false;
    begin_close();
  }
  SimulatedConsumer(const SimulatedConsumer&) = delete;
  SimulatedConsumer& operator=(const SimulatedConsumer&) = delete;

  Task<std::optional<kafka::Incoming>> receive() override {
    for (;;) {
      co_await skerry::internal::EndIfCancelled();
      std::optional<kafka::Incoming> incoming = next_incoming();
      if (incoming || own_->closed.is_set()) co_return incoming;
      own_->changed.reset();
      co_await own_->changed.wait();
    }
  }

  void confirm(const kafka::Revoked& revoked) override {
    if (!own_->revoked_at || revoked.id != own_->stats.revocations) return;
    own_->revoked_at = steady_now();
    own_->member->called.set();
  }

  void set_paused(const std::vector<kafka::TopicPartition>& partitions, bool paused) override {
    for (const kafka::TopicPartition& partition : partitions) {
      if (Membership::Reading* reading = own_->find(partition)) reading->progress.paused = paused;
    }
    if (!paused) own_->changed.set();
  }

  Result<> seek(const std::vector<kafka::PartitionOffset>& offsets) override {
    if (Result<> assigned = check_assigned(offsets); !assigned || offsets.empty()) return assigned;
    if (own_->revoked_at) return fail(Error::aborted("the partitions are being revoked"));
    kafka::Assigned again;
    for (const auto& [partition, offset, metadata] : offsets) {
      Membership::Reading& reading = *own_->find(partition);
      reading.next = own_->start_at(*reading.stored, offset);
      reading.progress.paused = false;
      reading.progress.position = -1;
      again.partitions.push_back(partition);
    }
    own_->announce(std::move(again));
    return {};
  }

  Task<> commit(std::vector<kafka::PartitionOffset> offsets) override {
    if (offsets.empty()) co_return;
    co_await check_assigned(offsets);
    const auto store = [this, &offsets, assignment = own_->stats.assignments]() -> Result<> {
      if (!own_->member->is_in_group || own_->member->has_news || own_->stats.assignments != assignment)
        return fail(Error::aborted("the group has rebalanced"));
      for (const kafka::PartitionOffset& offset : offsets) {
        own_->group.offsets[offset.partition] = offset;
        if (Membership::Reading* reading = own_->find(offset.partition)) reading->progress.committed = offset.offset;
      }
      return {};
    };
    const auto in_order = co_await committing_.lock();
    Result<> stored = co_await own_->link.call(kCommitTimeout, store).result();
    ++(stored ? own_->stats.commits : own_->stats.failed_commits);
    co_await std::move(stored);
  }

  Task<std::vector<kafka::PartitionOffset>> committed(std::vector<kafka::TopicPartition> partitions) override {
    co_await own_->link.travel(steady_now() + kCommitTimeout);
    std::vector<kafka::PartitionOffset> offsets;
    for (const kafka::TopicPartition& partition : partitions) offsets.push_back(own_->group.committed(partition));
    co_return offsets;
  }

  std::vector<kafka::TopicPartition> assignment() const override { return own_->assignment(); }

  std::vector<kafka::PartitionLag> lag() const override {
    std::vector<kafka::PartitionLag> all;
    for (const Membership::Reading& reading : own_->readings) {
      kafka::PartitionLag& one = all.emplace_back(reading.progress);
      const std::int64_t done = one.committed >= 0 ? one.committed : one.position;
      one.lag = done >= 0 ? std::max<std::int64_t>(one.end - done, 0) : 0;
      one.read_ahead = static_cast<std::size_t>(std::max<std::int64_t>(one.end - reading.next, 0));
    }
    return all;
  }

  Task<> close() override {
    begin_close();
    co_await shielded(std::chrono::nanoseconds::max(), own_->closed.wait());
  }

  kafka::ConnectionState connection() const override { return own_->link.state(); }
  kafka::ConsumerStats stats() const override { return own_->stats; }

 private:
  void begin_close() {
    if (!own_->close_deadline) own_->close_deadline = steady_now() + own_->member->options.close_limit;
    own_->member->called.set();
  }

  Result<> check_assigned(const std::vector<kafka::PartitionOffset>& offsets) const {
    for (const auto& [partition, offset, metadata] : offsets) {
      if (own_->find(partition) == nullptr)
        return fail(Error::aborted("{} is not assigned", kafka::to_string(partition)));
    }
    return {};
  }

  std::optional<kafka::Incoming> next_incoming() {
    if (!own_->events.empty()) {
      kafka::Incoming event = std::move(own_->events.front());
      own_->events.pop_front();
      return event;
    }
    for (std::size_t left = own_->revoked_at ? 0 : own_->readings.size(); left > 0; --left) {
      Membership::Reading& reading = own_->readings[++turn_ % own_->readings.size()];
      if (reading.progress.paused || reading.next >= reading.progress.end) continue;
      const kafka::Record& record = reading.stored->records[static_cast<std::size_t>(reading.next)];
      reading.progress.position = ++reading.next;
      ++own_->stats.records;
      own_->stats.bytes += record.size_bytes();
      return record;
    }
    return std::nullopt;
  }

  const std::shared_ptr<Membership> own_;
  Mutex committing_;
  std::size_t turn_ = 0;
};

}  // namespace

std::unique_ptr<kafka::internal::ModelConsumer> model_consumer(const kafka::ConsumerOptions& options) {
  return std::make_unique<SimulatedConsumer>(options);
}

}  // namespace skerry::platform::simulator
