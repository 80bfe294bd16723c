// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/record_sender.h"

#include <algorithm>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/kafka/producer/core.h"

namespace skerry::kafka::internal {
namespace {

// A failure ends the gapless producer and all its runs. Single records show what fails, and why.
constexpr std::chrono::minutes kPauseAfterFailedRun{1};

// Each refusal would leave a gap in the sequence numbers of an idempotent producer, which stalls it.
ProducerOptions without_batches(ProducerOptions options) {
  options.idempotent = false;
  auto& properties = options.connection.properties;
  for (const char* name :
       {"enable.idempotence", "enable.gapless.guarantee", "max.in.flight", "max.in.flight.requests.per.connection"}) {
    properties.erase(name);
  }
  properties["batch.num.messages"] = "1";
  return options;
}

}  // namespace

bool is_too_large(const Error& error) {
  return error.code() == Code::kResourceExhausted && error.detail("retry") != "yes";
}

RecordSender::RecordSender(std::shared_ptr<Producer> producer, ProducerOptions options)
    : producer_(std::move(producer)), options_(std::move(options)) {}

RecordSender::~RecordSender() {
  if (gapless_) gapless_->begin_close();
}

Task<> RecordSender::send(Record record, std::int64_t* offset) {
  const Delivery delivery = co_await deliver(std::move(record));
  if (offset != nullptr) *offset = delivery.offset;
}

// A run follows a single record into its partition, because two producers may learn of added partitions at different
// times. The next record carries that partition to the next call.
Task<std::size_t> RecordSender::send_some(std::span<Record> records) {
  std::optional<std::int32_t> partition = std::exchange(records.front().partition, std::nullopt);
  std::size_t sent = 1;
  if (partition && records.size() >= kMinRunRecords && may_send_run(records.front().topic)) {
    sent = co_await send_run({records.front().topic, *partition}, records);
  } else {
    co_await wait_for_partitions(records.front().topic);
    partition = (co_await deliver(std::move(records.front()))).partition.partition;
  }
  if (sent > 0 && sent < records.size()) records[sent].partition = partition;
  co_return sent;
}

bool RecordSender::may_send_run(const std::string& topic) {
  const std::lock_guard lock(mutex_);
  std::erase_if(runs_paused_until_, [](const auto& one) { return one.second <= steady_now(); });
  return current_model() == nullptr && !runs_paused_until_.contains(topic);
}

void RecordSender::refresh_partitions() {
  const std::lock_guard lock(mutex_);
  lookups_.emplace();
}

Task<> RecordSender::wait_for_partitions(std::string topic) {
  std::shared_ptr<Once> lookup;
  {
    const std::lock_guard lock(mutex_);
    if (lookups_) lookup = lookups_->try_emplace(topic, std::make_shared<Once>()).first->second;
  }
  if (!lookup || lookup->is_done() || current_model() != nullptr) co_return;
  const std::shared_ptr<ProducerCore> core = producer_->core_;
  co_await core->within_delivery_timeout(topic,
                                         lookup->run([&] { return ProducerCore::learn_partitions(core, topic); }));
}

Task<std::size_t> RecordSender::send_run(TopicPartition to, std::span<const Record> records) {
  co_await gapless_created_.run([this]() -> Task<> {
    auto core = std::make_shared<ProducerCore>(options_, true);
    co_await ProducerCore::start(core);
    gapless_ = std::move(core);
  });
  co_await ProducerCore::prepare(gapless_, to.topic);
  const RunEnd end = co_await ProducerCore::send_run(gapless_, to, records);
  const std::lock_guard lock(mutex_);
  if (end.has_failed) runs_paused_until_[to.topic] = steady_now() + kPauseAfterFailedRun;
  co_return end.acknowledged;
}

Task<Delivery> RecordSender::deliver(Record record) {
  if (!is_likely_too_large(record)) {
    co_await producer_->prepare(record.topic);
    Result<Delivery> sent = co_await producer_->send(record).result();
    if (sent) co_return *std::move(sent);
    if (!is_too_large(sent.error()) && sent.error().code() != Code::kInvalidArgument) co_await sent.error();
  }
  co_return co_await send_alone(std::move(record));
}

Task<Delivery> RecordSender::send_alone(Record record) {
  co_await unbatched_created_.run(
      [this]() -> Task<> { unbatched_ = co_await Producer::create(without_batches(options_)); });
  const std::string topic = record.topic;
  const std::size_t bytes = record.size_bytes();
  co_await unbatched_->prepare(topic);
  // Neither producer may know fewer partitions than the other did.
  const bool follows_partitions = [this] {
    const std::lock_guard lock(mutex_);
    return lookups_.has_value() && current_model() == nullptr;
  }();
  const std::shared_ptr<ProducerCore> core = unbatched_->core_;
  if (follows_partitions) co_await core->within_delivery_timeout(topic, ProducerCore::learn_partitions(core, topic));
  Result<Delivery> sent = co_await unbatched_->send(std::move(record)).result();
  if (follows_partitions) refresh_partitions();
  if (sent || is_too_large(sent.error())) {
    const std::lock_guard lock(mutex_);
    const auto refused = refused_bytes_.try_emplace(topic, bytes).first;
    if (!sent) refused->second = std::min(refused->second, bytes);
    if (sent && bytes >= refused->second) refused_bytes_.erase(refused);
  }
  co_return co_await std::move(sent);
}

bool RecordSender::is_likely_too_large(const Record& record) {
  const std::lock_guard lock(mutex_);
  const auto refused = refused_bytes_.find(record.topic);
  return refused != refused_bytes_.end() && record.size_bytes() >= refused->second;
}

Task<> RecordSender::close() {
  co_await producer_->close();
  if (unbatched_created_.is_done()) co_await unbatched_->close();
  if (gapless_created_.is_done()) co_await ProducerCore::close(gapless_);
}

}  // namespace skerry::kafka::internal
