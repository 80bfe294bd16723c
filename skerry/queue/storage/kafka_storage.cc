// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/kafka_storage.h"

#include <algorithm>
#include <set>

#include "skerry/async/context.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/json.h"
#include "skerry/kafka/internal/model.h"
#include "skerry/kafka/internal/record_sender.h"
#include "skerry/kafka/internal/topic_changes.h"
#include "skerry/queue/internal/layout.h"
#include "skerry/queue/storage/kafka_subscription.h"
#include "skerry/queue/storage/watchful_member.h"
#include "skerry/telemetry/log.h"

namespace skerry::queue::internal {
namespace {

constexpr std::string_view kContentTypeHeader = "content-type";
// A metadata request cannot be cancelled, so a worker's shutdown may have to wait this long.
constexpr std::chrono::seconds kTopicRequestTimeout{2};
constexpr std::chrono::milliseconds kMinRevokeTimeout = std::chrono::minutes(1);
constexpr std::chrono::nanoseconds kRetentionCheckTimeout = std::chrono::seconds(10);
constexpr std::chrono::minutes kRetentionRetryDelay{1};

Task<std::shared_ptr<kafka::Admin>> topic_admin(kafka::ConnectionOptions connection) {
  return kafka::Admin::create({.connection = std::move(connection), .timeout = kTopicRequestTimeout});
}

Task<> check_retention(kafka::ConnectionOptions connection, std::string topic) {
  const auto admin = co_await topic_admin(std::move(connection));
  co_await KafkaLanes::take_over_retention(*admin, std::move(topic));
}

Task<> read_partition(kafka::Admin& admin, kafka::TopicPartition partition, kafka::Watermarks range,
                      std::function<Task<bool>(kafka::Record)> wants_more) {
  while (range.first < range.end) {
    std::vector<kafka::Record> records = co_await admin.read_range(partition, range.first, range.end);
    if (records.empty()) break;
    range.first = records.back().offset + 1;
    for (kafka::Record& record : records) {
      const bool more = co_await wants_more(std::move(record));
      if (!more) co_return;
    }
  }
}

// The topic never expires. The removals stand if this fails, and the next one tries again.
Task<> delete_removed(kafka::Admin& admin, kafka::TopicPartition dead, std::int64_t end) {
  const Result<> deleted = co_await kafka::internal::delete_records_before(admin.options(), dead, end).result();
  if (deleted) co_return;
  log::warning("the data of redriven and discarded tasks stays in Kafka, because it could not be deleted",
               {{"topic", dead.topic}, {"error", deleted.error().to_string()}});
}

class ConsumerMember final : public GroupMember {
 public:
  explicit ConsumerMember(std::shared_ptr<kafka::Consumer> consumer) : consumer_(std::move(consumer)) {}

  Task<std::optional<kafka::Incoming>> receive() override { return consumer_->receive(); }
  void confirm(const kafka::Revoked& revoked) override { consumer_->confirm(revoked); }
  void pause(kafka::TopicPartition partition) override { consumer_->pause({std::move(partition)}); }
  void resume(kafka::TopicPartition partition) override { consumer_->resume({std::move(partition)}); }
  Task<> commit(std::vector<kafka::PartitionOffset> offsets) override { return consumer_->commit(std::move(offsets)); }
  Task<std::vector<kafka::PartitionOffset>> committed(std::vector<kafka::TopicPartition> partitions) override {
    return consumer_->committed(std::move(partitions));
  }
  Task<> close() override { return consumer_->close(); }

 private:
  const std::shared_ptr<kafka::Consumer> consumer_;
};

}  // namespace

class KafkaBroker final : public Broker {
 public:
  explicit KafkaBroker(BrokerOptions options)
      : connection{std::move(options.kafka), std::move(options.name), std::move(options.kafka_properties)},
        timeout(options.timeout) {}

  Task<std::int64_t> send(kafka::Record record) {
    co_await created_.run([this]() -> Task<> {
      kafka::ProducerOptions options{
          .connection = connection, .delivery_timeout = timeout, .close_limit = kHandBackTimeout};
      // A worker must be able to retry the tasks of any pusher.
      options.max_record_bytes += kMaxJsonBytes;
      std::shared_ptr<kafka::Producer> producer = co_await kafka::Producer::create(options);
      sender_ = std::make_unique<kafka::internal::RecordSender>(std::move(producer), options);
    });
    std::int64_t offset = -1;
    co_await sender_->send(std::move(record), &offset);
    co_return offset;
  }

  Task<> close() override {
    if (created_.is_done()) co_await sender_->close();
  }

  const kafka::ConnectionOptions connection;
  const std::chrono::milliseconds timeout;

 private:
  std::unique_ptr<Storage> storage(const std::string& name, QueueOptions options) override {
    return std::make_unique<KafkaStorage>(*this, name, options.partitions);
  }

  Once created_;
  std::unique_ptr<kafka::internal::RecordSender> sender_;
};

std::shared_ptr<Broker> make_kafka_broker(BrokerOptions options) {
  return std::make_shared<KafkaBroker>(std::move(options));
}

kafka::Record pack_record(std::string topic, Envelope task) {
  kafka::Record record{.topic = std::move(topic)};
  write_headers(task, [&](std::string_view name, std::string value) {
    record.headers.push_back({std::string(name), std::move(value)});
  });
  record.headers.push_back({std::string(kContentTypeHeader), std::move(task.content_type)});
  record.headers.push_back({std::string(kTaskHeader), "true"});
  record.key = std::move(task.id);
  record.value = std::move(task.body);
  return record;
}

Envelope unpack_record(kafka::Record record) {
  Envelope task{.id = std::move(record.key).value_or(""), .body = std::move(record.value).value_or("")};
  for (const kafka::Header& header : record.headers) {
    if (header.name == kContentTypeHeader) task.content_type = header.value;
    read_header(task, header.name, header.value);
  }
  return task;
}

Task<> KafkaStorage::ensure_topics() {
  return topics_.run([this]() -> Task<> {
    const auto admin = co_await topic_admin(broker_.connection);
    for (Backoff backoff(kBrokerBackoff);;) {
      const Result<> created = co_await lanes_.create_missing(*admin).result();
      if (created) co_return;
      const Error& error = created.error();
      if (error.code() != Code::kUnavailable && error.code() != Code::kDeadlineExceeded) co_await error;
      log::warning("queue is waiting for Kafka", {{"queue", queue()}, {"error", error.to_string()}});
      co_await sleep(backoff.next());
    }
  });
}

Task<std::int64_t> KafkaStorage::send(kafka::Record record) {
  if (!topics_.is_done()) co_await with_timeout(broker_.timeout, ensure_topics());
  co_return co_await broker_.send(std::move(record));
}

Task<> KafkaStorage::put(Lane lane, Envelope task) {
  kafka::Record record = pack_record(name_of(lane), std::move(task));
  if (lane == kDeadLane) record.partition = 0;
  Result<std::int64_t> sent = co_await send(std::move(record)).result();
  if (!sent && sent.error().code() == Code::kDeadlineExceeded) {
    co_await Error::unavailable("Kafka at {} did not confirm the task: {}", broker_.connection.brokers,
                                sent.error().message());
  }
  const std::int64_t offset = co_await std::move(sent);
  if (kafka::internal::current_model() == nullptr) co_await keep_from_expiring(lane, offset == 0);
}

Task<> KafkaStorage::keep_from_expiring(Lane lane, bool may_be_new) {
  {
    const std::lock_guard lock(mutex_);
    auto& next = next_retention_check_[lane.suffix];
    if (!may_be_new && steady_now() < next) co_return;
    next = steady_now() + kRetentionRetryDelay;
  }
  // The task is stored, so the check must not make its push fail.
  const auto timeout = std::min(kRetentionCheckTimeout, time_left().value_or(2 * kRetentionCheckTimeout) / 2);
  const Result<> checked = co_await with_timeout(timeout, check_retention(broker_.connection, name_of(lane))).result();
  // A pusher that may only write leaves the topic to the workers.
  if (checked || checked.error().code() == Code::kPermissionDenied) {
    const std::lock_guard lock(mutex_);
    next_retention_check_[lane.suffix] = std::chrono::steady_clock::time_point::max();
  }
  if (!checked) {
    log::info("cannot check whether Kafka lets a queue's tasks expire; a worker does so when it runs",
              {{"topic", name_of(lane)}, {"error", checked.error().to_string()}});
  }
}

std::unique_ptr<Subscription> KafkaStorage::subscribe(const WorkOptions& options) {
  return std::make_unique<KafkaSubscription>(*this, options.concurrency,
                                             [this, drain = options.drain_timeout] { return join(drain); });
}

Task<std::unique_ptr<GroupMember>> KafkaStorage::join(std::chrono::milliseconds drain_timeout) {
  co_await ensure_topics();
  kafka::ConsumerOptions options{.connection = broker_.connection,
                                 .group = worker_group(queue()),
                                 .revoke_limit = std::max(drain_timeout, kMinRevokeTimeout) + 3 * kHandBackTimeout,
                                 .close_limit = kHandBackTimeout};
  // The broker waits this long for the members in a rebalance.
  options.stall_limit = std::max(options.stall_limit, options.revoke_limit + kMinRevokeTimeout);
  for (const Lane lane : kConsumedLanes) options.topics.push_back(name_of(lane));
  std::ranges::sort(options.topics);
  // A simulated broker deletes nothing, so there is nothing to watch.
  std::shared_ptr<kafka::Admin> admin;
  if (kafka::internal::current_model() == nullptr) admin = co_await topic_admin(broker_.connection);
  std::shared_ptr<kafka::Consumer> consumer = co_await kafka::Consumer::create(std::move(options));
  std::unique_ptr<GroupMember> member = std::make_unique<ConsumerMember>(std::move(consumer));
  if (admin == nullptr) co_return member;
  co_return std::make_unique<WatchfulMember>(std::move(member), std::move(admin), lanes_);
}

Task<> KafkaStorage::sweep_dead(std::size_t limit, Visitor visit) {
  co_await with_timeout(broker_.timeout, ensure_topics());
  const auto admin = co_await kafka::Admin::create({.connection = broker_.connection});
  const kafka::TopicPartition dead{name_of(kDeadLane), 0};
  const kafka::Watermarks range = co_await admin->watermarks(dead);
  std::set<std::int64_t> present;
  co_await read_partition(*admin, dead, range, [&](kafka::Record record) -> Task<bool> {
    if (record.header(kRemovalHeader) != nullptr) {
      present.erase(parse_number<std::int64_t>(record.key.value_or("")).value_or(-1));
    } else {
      present.insert(record.offset);
    }
    co_return true;
  });
  const std::size_t found = present.size();
  std::size_t left = std::min(limit, found);
  if (left == 0) co_return;
  co_await read_partition(*admin, dead, range, [&](kafka::Record record) -> Task<bool> {
    kafka::Record removal{.topic = dead.topic, .partition = dead.partition, .key = std::to_string(record.offset)};
    const std::int64_t offset = record.offset;
    if (!present.contains(offset)) co_return true;
    removal.headers.push_back({std::string(kRemovalHeader), "true"});
    const Verdict verdict = co_await visit(unpack_record(std::move(record)));
    if (verdict.remove) {
      co_await send(std::move(removal));
      present.erase(offset);
    }
    co_return --left > 0 && !verdict.last;
  });
  const std::int64_t first_present = present.empty() ? range.end : *present.begin();
  if (present.size() < found && kafka::internal::current_model() == nullptr)
    co_await delete_removed(*admin, dead, first_present);
}

}  // namespace skerry::queue::internal
