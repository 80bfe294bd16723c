// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/queue_model.h"

#include <algorithm>
#include <deque>

#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/ids.h"
#include "skerry/queue/storage/kafka_storage.h"
#include "skerry/queue/storage/kafka_subscription.h"

namespace skerry::queue::internal {
namespace {

std::uint64_t partition_count(Lane lane) { return lane == kNormalLane || lane == kHighLane ? 3 : 1; }

kafka::TopicPartition partition_of(Lane lane, std::uint64_t number) {
  return {"jobs" + std::string(lane.suffix), static_cast<std::int32_t>(number)};
}

}  // namespace

struct QueueModel::Session {
  void revoke(bool lost) {
    positions.clear();
    paused.clear();
    if (!owned.empty() && !std::exchange(is_revoking, true)) notices.emplace_back(kafka::Revoked{owned, lost});
    if (lost) owned.clear();
  }

  /// Null once the consumer is gone, which the coordinator notices only by the missing heartbeats.
  const sim::Host* host = nullptr;
  std::chrono::steady_clock::time_point heard_at;
  bool is_member = false;
  bool is_revoking = false;
  bool is_closing = false;
  std::vector<kafka::TopicPartition> owned;
  std::map<kafka::TopicPartition, std::size_t> positions;
  std::set<kafka::TopicPartition> paused;
  std::deque<kafka::Incoming> notices;
  Event changed;
};

class QueueModel::Member final : public GroupMember {
 public:
  Member(QueueModel& model, const sim::Host& host) : model_(model), host_(host) {
    session_->host = &host;
    model.sessions_.push_back(session_);
  }
  ~Member() override { session_->host = nullptr; }

  Task<std::optional<kafka::Incoming>> receive() override {
    while (session_->notices.empty()) {
      if (session_->is_closing && !session_->is_member) co_return std::nullopt;
      if (const kafka::Record* record = fetch()) co_return *record;
      session_->changed.reset();
      co_await session_->changed.wait();
    }
    kafka::Incoming notice = std::move(session_->notices.front());
    session_->notices.pop_front();
    co_return notice;
  }
  void confirm(const kafka::Revoked&) override {
    if (host_.is_up() && std::exchange(session_->is_revoking, false)) session_->owned.clear();
  }
  void pause(kafka::TopicPartition partition) override { session_->paused.insert(std::move(partition)); }
  void resume(kafka::TopicPartition partition) override {
    session_->paused.erase(partition);
    session_->changed.set();
  }

  Task<> commit(std::vector<kafka::PartitionOffset> offsets) override {
    const std::uint64_t generation = model_.generation_;
    const std::uint64_t number = ++model_.commits_;
    co_await model_.travel(&host_);
    for (const kafka::PartitionOffset& offset : offsets) {
      if (generation != model_.generation_ || std::ranges::count(session_->owned, offset.partition) == 0) {
        co_await Error::aborted("the partition is not assigned");
      }
      // Of concurrent commits, the last one counts.
      Partition& partition = model_.partitions_.at(offset.partition);
      if (number < partition.last_commit) continue;
      partition.last_commit = number;
      partition.committed = offset.offset;
      partition.metadata = offset.metadata;
    }
    co_await model_.travel(&host_);
  }

  Task<std::vector<kafka::PartitionOffset>> committed(std::vector<kafka::TopicPartition> partitions) override {
    co_await model_.travel(&host_);
    std::vector<kafka::PartitionOffset> offsets;
    for (const kafka::TopicPartition& name : partitions) {
      const Partition& partition = model_.partitions_.at(name);
      offsets.push_back({name, partition.committed, partition.metadata});
    }
    co_return offsets;
  }

  Task<> close() override {
    session_->is_closing = true;
    session_->revoke(false);
    session_->changed.set();
    co_return;
  }

 private:
  const kafka::Record* fetch() {
    if (!model_.reaches(host_)) return nullptr;
    for (auto& [name, position] : session_->positions) {
      const std::vector<kafka::Record>& log = model_.partitions_.at(name).log;
      if (position < log.size() && !session_->paused.contains(name)) return &log[position++];
    }
    return nullptr;
  }

  QueueModel& model_;
  const sim::Host& host_;
  const std::shared_ptr<Session> session_ = std::make_shared<Session>();
};

class QueueModel::Lanes final : public Storage {
 public:
  Lanes(QueueModel& model, const sim::Host& host) : Storage("jobs"), model_(model), host_(host) {}

  std::string_view system() const override { return "kafka"; }

  Task<> put(Lane lane, Envelope task) override {
    co_await model_.travel(&host_);
    kafka::Record record = pack_record(name_of(lane), std::move(task));
    if (lane == kDeadLane) {
      model_.dead_.push_back(unpack_record(std::move(record)));
    } else {
      record.partition = static_cast<std::int32_t>(random_below(partition_count(lane)));
      std::vector<kafka::Record>& log = model_.partitions_.at(record.where()).log;
      record.offset = std::ssize(log);
      log.push_back(std::move(record));
      for (const std::shared_ptr<Session>& session : model_.sessions_) session->changed.set();
    }
    co_await model_.travel(&host_);
  }

  std::unique_ptr<Subscription> subscribe(const WorkOptions& options) override {
    return std::make_unique<KafkaSubscription>(
        *this, options.concurrency,
        [this]() -> Task<std::unique_ptr<GroupMember>> { co_return std::make_unique<Member>(model_, host_); });
  }

  Task<> sweep_dead(std::size_t limit, Visitor visit) override {
    std::vector<Envelope> tasks = model_.dead_;
    tasks.resize(std::min(limit, tasks.size()));
    for (const Envelope& task : tasks) {
      const Verdict verdict = co_await visit(task);
      if (verdict.remove) std::erase(model_.dead_, task);
      if (verdict.last) break;
    }
  }

 private:
  QueueModel& model_;
  const sim::Host& host_;
};

class QueueModel::Client final : public Broker {
 public:
  Client(QueueModel& model, const sim::Host& host) : model_(model), host_(host) {}
  Task<> close() override { co_return; }

 private:
  std::unique_ptr<Storage> storage(const std::string&, QueueOptions) override {
    return std::make_unique<Lanes>(model_, host_);
  }

  QueueModel& model_;
  const sim::Host& host_;
};

QueueModel::QueueModel() {
  for (const Lane lane : kConsumedLanes) {
    for (std::uint64_t i = 0; i < partition_count(lane); ++i) partitions_.try_emplace(partition_of(lane, i));
  }
}

std::shared_ptr<Broker> QueueModel::connect(const sim::Host& host) { return std::make_shared<Client>(*this, host); }

bool QueueModel::is_empty() const {
  return std::ranges::all_of(partitions_, [](const auto& entry) {
    return entry.second.log.empty() || entry.second.committed == std::ssize(entry.second.log);
  });
}

bool QueueModel::has_used(Lane lane) const { return !partitions_.at(partition_of(lane, 0)).log.empty(); }

// Now and then, a message is slow enough for a whole retry to overtake it.
Task<> QueueModel::travel(const sim::Host* host) const {
  co_await sleep(std::chrono::milliseconds(random_below(random_below(20) == 0 ? 100 : 4)));
  if (!reaches(*host) || random_fraction() < loss_chance) co_await Error::unavailable("the broker did not answer");
}

Task<> QueueModel::coordinate() {
  for (;;) {
    co_await sleep(std::chrono::milliseconds(50));
    for (const std::shared_ptr<Session>& session : sessions_) check_heartbeat(*session);
    std::erase_if(sessions_, [](const auto& session) { return session->host == nullptr && !session->is_member; });
    if (!is_balanced_) rebalance();
    for (const std::shared_ptr<Session>& session : sessions_) session->changed.set();
  }
}

void QueueModel::check_heartbeat(Session& session) {
  const bool was_member = session.is_member;
  if (session.host != nullptr && reaches(*session.host)) {
    session.heard_at = steady_now();
    if (!session.is_revoking) session.is_member = !session.is_closing;
  } else if (steady_now() - session.heard_at > kSessionTimeout) {
    session.is_member = false;
    session.revoke(true);
  }
  if (session.is_member != was_member) is_balanced_ = false;
}

void QueueModel::rebalance() {
  std::vector<Session*> members;
  for (const std::shared_ptr<Session>& session : sessions_) {
    session->revoke(false);
    if (session->is_member) members.push_back(session.get());
  }
  if (members.empty() || std::ranges::any_of(members, &Session::is_revoking)) return;
  for (const auto& [name, partition] : partitions_) {
    Session& owner = *members[random_below(members.size())];
    owner.owned.push_back(name);
    owner.positions[name] = static_cast<std::size_t>(std::max<std::int64_t>(partition.committed, 0));
  }
  for (Session* member : members) member->notices.emplace_back(kafka::Assigned{member->owned});
  ++generation_;
  is_balanced_ = true;
}

}  // namespace skerry::queue::internal
