// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/record_sender.h"

#include <algorithm>
#include <utility>

namespace skerry::kafka::internal {
namespace {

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
    : producer_(std::move(producer)), unbatched_options_(without_batches(std::move(options))) {}

Task<> RecordSender::send(Record record, std::int64_t* offset) {
  if (!is_likely_too_large(record)) {
    co_await producer_->prepare(record.topic);
    const Result<Delivery> sent = co_await producer_->send(record).result();
    if (sent && offset != nullptr) *offset = sent->offset;
    if (sent) co_return;
    if (!is_too_large(sent.error()) && sent.error().code() != Code::kInvalidArgument) co_await sent.error();
  }
  const Delivery alone = co_await send_alone(std::move(record));
  if (offset != nullptr) *offset = alone.offset;
}

Task<Delivery> RecordSender::send_alone(Record record) {
  co_await unbatched_created_.run([this]() -> Task<> { unbatched_ = co_await Producer::create(unbatched_options_); });
  const std::string topic = record.topic;
  const std::size_t bytes = record.size_bytes();
  co_await unbatched_->prepare(topic);
  Result<Delivery> sent = co_await unbatched_->send(std::move(record)).result();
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
}

}  // namespace skerry::kafka::internal
