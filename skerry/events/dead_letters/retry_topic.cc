// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/dead_letters/retry_topic.h"

#include <algorithm>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/events/dead_letters/letter_format.h"
#include "skerry/kafka/internal/record_sender.h"
#include "skerry/kafka/internal/topic_limit.h"

namespace skerry::events::internal {
namespace {

// A cluster's brokers learn of a new topic or limit one by one, and the producer believes the last one that it asked.
constexpr std::chrono::seconds kNewRetryTopicWait{5};
constexpr std::chrono::milliseconds kNewRetryTopicPause{200};
// The broker's limit applies to the batch around a record.
constexpr std::int64_t kBatchMarginBytes = 64 * 1024;

/// A broker that has not heard of a new topic denies it. If another one has already listed it, the client drops the
/// partition with the records that wait for it.
bool may_be_too_new(const Error& error) {
  return error.code() == Code::kNotFound || (error.code() == Code::kUnavailable && error.detail("stored") == "no");
}

}  // namespace

Task<std::int32_t> RetryTopic::open() {
  if (partitions_ > 0) co_return partitions_;
  const std::vector<kafka::TopicDescription> topics = co_await admin_.topics();
  const auto partitions_of = [&topics](const std::string& name) {
    const auto found = std::ranges::find(topics, name, &kafka::TopicDescription::name);
    return found == topics.end() ? 0 : static_cast<std::int32_t>(found->partitions.size());
  };
  const std::int32_t wanted = partitions_of(topic_);
  const std::int32_t existing = partitions_of(name_);
  if (wanted == 0 && existing == 0) co_return Error::not_found("there is no topic {}: create it first", topic_);
  Result<> made;
  if (existing == 0) {
    kafka::TopicSpec spec = co_await permanent_topic(admin_.options().connection.properties);
    spec.name = name_;
    spec.partitions = wanted;
    made = co_await admin_.ensure_topic(std::move(spec)).result();
  } else if (existing < wanted) {
    made = co_await admin_.add_partitions(name_, wanted).result();
  }
  if (!made) co_return std::move(made).error().annotate(fmt::format("{} needs {} partitions", name_, wanted));
  partitions_ = std::max(existing, wanted);
  co_return partitions_;
}

Task<> RetryTopic::send(kafka::Record record) {
  const std::int32_t partitions = co_await open();
  record.topic = name_;
  // The original topic may have been re-created with fewer partitions.
  if (record.partition) *record.partition %= partitions;
  co_await producer_.prepare(name_);
  bool raised = false;
  for (auto deadline = steady_now() + kNewRetryTopicWait;;) {
    const Result<kafka::Delivery> sent = co_await producer_.send(record).result();
    if (sent) co_return;
    const bool too_large = kafka::internal::is_too_large(sent.error());
    if (too_large && !std::exchange(raised, true)) {
      const std::int64_t bytes = static_cast<std::int64_t>(record.size_bytes()) + kBatchMarginBytes;
      const Result<> set = co_await kafka::internal::raise_topic_limit(admin_.options(), name_, bytes).result();
      if (!set) co_await Error::resource_exhausted("the record is too large for {}: {}", name_, set.error().message());
      deadline = steady_now() + kNewRetryTopicWait;
      continue;
    }
    if ((!too_large && !may_be_too_new(sent.error())) || steady_now() >= deadline) co_await sent.error();
    co_await sleep(kNewRetryTopicPause);
  }
}

Result<kafka::TopicSpec> permanent_topic(const kafka::Properties& properties) {
  const kafka::TopicSpec spec{.partitions = 1, .config = {{"retention.ms", "-1"}, {"retention.bytes", "-1"}}};
  return kafka::configure_topic(spec, properties, kafka::kDeadLetterPropertyPrefix);
}

std::optional<kafka::Record> restore_original(kafka::Record record, const std::string& topic,
                                              const std::string& group) {
  const std::optional<Redrive> redrive = redrive_of(record).value_or(std::nullopt);
  if (!redrive || redrive->group != group || redrive->died.topic != topic) return std::nullopt;
  record.topic = topic;
  // A key release names no partition; its key has chosen one.
  if (redrive->died.offset != kAllLettersOfKey) record.partition = redrive->died.partition;
  record.offset = redrive->died.offset;
  record.timestamp = original_timestamp(record);
  return record;
}

kafka::Timestamp original_timestamp(const kafka::Record& record) {
  const std::string* header = record.header("dlq_timestamp");
  const bool redriven = header != nullptr && record.header("dlq_redrive") != nullptr;
  return redriven ? parse_record_time(*header).value_or(record.timestamp) : record.timestamp;
}

}  // namespace skerry::events::internal
