// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/kafka_subscription.h"

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/queue/internal/layout.h"
#include "skerry/telemetry/log.h"

namespace skerry::queue::internal {

class KafkaSubscription::RecordLease final : public Lease {
 public:
  RecordLease(KafkaSubscription& owner, Topic& topic, kafka::Record record)
      : owner_(owner),
        topic_(&topic),
        partition_(record.where()),
        offset_(record.offset),
        progress_(owner.progress_.at(partition_)) {
    lane = topic.lane;
    task = unpack_record(std::move(record));
    --topic.free_slots;
  }
  ~RecordLease() override { leave_slot(); }

  bool is_held() const override { return !progress_.expired(); }
  Task<> finish() override {
    if (const auto progress = progress_.lock()) progress->finish(offset_);
    // Before the commit, so that the start of the next task can share the request.
    leave_slot();
    co_await commit();
  }
  Task<> record_start() override { return commit(); }
  Task<> record_finish() override { co_return; }

 private:
  void leave_slot() {
    if (topic_ != nullptr) owner_.free_slot(*std::exchange(topic_, nullptr));
  }

  // The consumer merges concurrent commits into one request with the latest state.
  Task<> commit() {
    for (Backoff backoff(kBrokerBackoff); is_held();) {
      std::vector<kafka::PartitionOffset> state;
      state.push_back({partition_, progress_.lock()->offset(), progress_.lock()->metadata()});
      const Result<> committed = co_await owner_.consumer_->commit(std::move(state)).result();
      if (committed) co_return;
      log::warning("queue progress could not be committed",
                   {{"topic", partition_.topic}, {"error", committed.error().to_string()}});
      co_await sleep(backoff.next());
    }
  }

  KafkaSubscription& owner_;
  Topic* topic_;
  const kafka::TopicPartition partition_;
  const std::int64_t offset_;
  const std::weak_ptr<PartitionProgress> progress_;
};

KafkaSubscription::KafkaSubscription(KafkaStorage& storage, std::uint32_t concurrency) : storage_(storage) {
  for (const Lane lane : kConsumedLanes)
    topics_.emplace(storage.name_of(lane), Topic{lane, lane_capacity(lane, concurrency)});
}

Task<> KafkaSubscription::join() {
  co_await storage_.ensure_topics();
  kafka::ConsumerOptions options{.connection = storage_.connection(),
                                 .group = worker_group(storage_.queue()),
                                 .revoke_limit = kMaxDrainTimeout + 3 * kHandBackTimeout,
                                 .close_limit = kHandBackTimeout};
  for (const auto& entry : topics_) options.topics.push_back(entry.first);
  consumer_ = co_await kafka::Consumer::create(std::move(options));
}

Task<> KafkaSubscription::deliver(Start start) {
  if (!consumer_) co_await join();
  start_ = std::move(start);
  const Defer stop([this] { start_ = nullptr; });
  while (!revoked_) {
    Result<std::optional<kafka::Incoming>> received = co_await consumer_->receive().result();
    if (!received && received.error().code() == Code::kDataLoss) {
      log::error("unreadable task skipped", {{"error", received.error().to_string()}});
      continue;
    }
    std::optional<kafka::Incoming> incoming = co_await std::move(received);
    if (!incoming) co_await Error::failed_precondition("the Kafka consumer is closed");
    if (auto* record = std::get_if<kafka::Record>(&*incoming)) {
      offer(std::move(*record));
    } else if (auto* assigned = std::get_if<kafka::Assigned>(&*incoming)) {
      co_await restore_progress(std::move(assigned->partitions));
    } else {
      revoked_ = std::get<kafka::Revoked>(std::move(*incoming));
    }
  }
  if (revoked_->lost) progress_.clear();
}

Task<> KafkaSubscription::restore_progress(std::vector<kafka::TopicPartition> partitions) {
  const std::vector<kafka::PartitionOffset> commits = co_await consumer_->committed(std::move(partitions));
  for (const kafka::PartitionOffset& commit : commits) {
    progress_[commit.partition] = std::make_shared<PartitionProgress>(commit.offset, commit.metadata);
  }
}

void KafkaSubscription::offer(kafka::Record record) {
  Topic& topic = topics_.at(record.topic);
  if (topic.free_slots > 0) return lend(topic, std::move(record));
  consumer_->pause({record.where()});
  topic.waiting.push_back(std::move(record));
}

void KafkaSubscription::lend(Topic& topic, kafka::Record record) {
  std::shared_ptr<PartitionProgress>& progress = progress_[record.where()];
  if (!progress || progress->is_rewind(record.offset)) progress = std::make_shared<PartitionProgress>();
  const PartitionProgress::Status status = progress->start(record.offset);
  if (status == PartitionProgress::Status::kFinished) return;
  auto lease = std::make_unique<RecordLease>(*this, topic, std::move(record));
  lease->interrupted = status == PartitionProgress::Status::kInterrupted;
  start_(std::move(lease));
}

void KafkaSubscription::free_slot(Topic& topic) {
  ++topic.free_slots;
  while (start_ && topic.free_slots > 0 && !topic.waiting.empty()) {
    kafka::Record record = std::move(topic.waiting.front());
    topic.waiting.pop_front();
    consumer_->resume({record.where()});
    lend(topic, std::move(record));
  }
}

Task<> KafkaSubscription::stop_delivery(Start) {
  for (auto& entry : topics_) entry.second.waiting.clear();
  co_return;
}

Task<> KafkaSubscription::release() {
  progress_.clear();
  if (revoked_) {
    consumer_->confirm(*std::exchange(revoked_, std::nullopt));
  } else if (consumer_) {
    // Only a new member reads the unfinished records again.
    const std::shared_ptr<kafka::Consumer> leaving = std::exchange(consumer_, nullptr);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return leaving->close(); });
      while (const std::optional<kafka::Incoming> incoming = co_await leaving->receive()) {
        if (const auto* revoked = std::get_if<kafka::Revoked>(&*incoming)) leaving->confirm(*revoked);
      }
    });
  }
}

}  // namespace skerry::queue::internal
