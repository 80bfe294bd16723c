// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/kafka_subscription.h"

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/queue/storage/kafka_storage.h"
#include "skerry/telemetry/log.h"

namespace skerry::queue::internal {

class KafkaSubscription::RecordLease final : public Lease {
 public:
  RecordLease(KafkaSubscription& owner, LeaseTable::Grant grant, kafka::Record record)
      : owner_(owner), partition_(record.where()), offset_(record.offset), progress_(std::move(grant.progress)) {
    lane = grant.lane;
    interrupted = grant.interrupted;
    task = unpack_record(std::move(record));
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

 private:
  void leave_slot() {
    if (std::exchange(has_slot_, false)) owner_.free_slot(partition_.topic);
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
  bool has_slot_ = true;
  const kafka::TopicPartition partition_;
  const std::int64_t offset_;
  const std::weak_ptr<PartitionProgress> progress_;
};

KafkaSubscription::KafkaSubscription(const Storage& storage, std::uint32_t concurrency, Join join)
    : join_(std::move(join)) {
  for (const Lane lane : kConsumedLanes) leases_.add_lane(storage.name_of(lane), lane, concurrency);
}

Task<> KafkaSubscription::deliver(Start start) {
  if (!consumer_) consumer_ = co_await join_();
  start_ = std::move(start);
  const Defer stop([this] { start_ = nullptr; });
  co_await consumer_->watch_over(receive_until_revoked());
}

Task<> KafkaSubscription::receive_until_revoked() {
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
      const auto commits = co_await consumer_->committed(std::move(assigned->partitions));
      for (const kafka::PartitionOffset& commit : commits) leases_.restore(commit);
    } else {
      revoked_ = std::get<kafka::Revoked>(std::move(*incoming));
    }
  }
  if (revoked_->lost) leases_.expire_grants();
}

void KafkaSubscription::offer(kafka::Record record) {
  if (leases_.has_slot(record.topic)) return lend(std::move(record));
  consumer_->pause(record.where());
  leases_.park(std::move(record));
}

void KafkaSubscription::lend(kafka::Record record) {
  if (std::optional<LeaseTable::Grant> grant = leases_.lend(record)) {
    start_(std::make_unique<RecordLease>(*this, *std::move(grant), std::move(record)));
  }
}

void KafkaSubscription::free_slot(const std::string& topic) {
  leases_.free_slot(topic);
  if (!start_) return;
  while (std::optional<kafka::Record> record = leases_.unpark(topic)) {
    consumer_->resume(record->where());
    lend(*std::move(record));
  }
}

Task<> KafkaSubscription::stop_delivery(Start) {
  leases_.drop_parked();
  co_return;
}

Task<> KafkaSubscription::release() {
  leases_.expire_grants();
  if (revoked_) {
    consumer_->confirm(*std::exchange(revoked_, std::nullopt));
  } else if (consumer_) {
    // Only a new member reads the unfinished records again.
    const std::unique_ptr<GroupMember> leaving = std::exchange(consumer_, nullptr);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return leaving->close(); });
      while (const std::optional<kafka::Incoming> incoming = co_await leaving->receive()) {
        if (const auto* revoked = std::get_if<kafka::Revoked>(&*incoming)) leaving->confirm(*revoked);
      }
    });
  }
}

}  // namespace skerry::queue::internal
