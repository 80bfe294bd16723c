// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/dead_letters/redrive_forwarder.h"

#include <vector>

#include "skerry/events/dead_letters/retry_topic.h"

namespace skerry::events::internal {

Task<bool> RedriveForwarder::forward(kafka::Record original, std::int32_t partition) {
  const std::string topic = retry_topic(original.topic, group_);
  const Result<bool> sent = co_await send_if_moved(std::move(original), partition).result();
  if (sent) co_return *sent;
  outdated_ = true;
  if (sent.error().code() != Code::kPermissionDenied) co_return sent.error();
  co_return Error::failed_precondition(
      "its key has moved to another partition, and the group may not forward it: redrive it again, or grant Write and "
      "Alter on {} ({})",
      topic, sent.error().message());
}

void RedriveForwarder::forget_if_outdated() {
  if (!outdated_.exchange(false)) return;
  routers_.clear();
  grown_topics_.clear();
}

// Makes the partitions of the two topics pair up again. The subscriber reports it if they do not.
Task<> RedriveForwarder::grow_retry_topic(std::string topic) {
  const auto guard = co_await mutex_.lock();
  forget_if_outdated();
  if (grown_topics_.contains(topic)) co_return;
  RetryTopic retries(producer_, admin_, topic, group_);
  const Result<std::int32_t> opened = co_await retries.open().result();
  if (opened || opened.error().code() == Code::kPermissionDenied) grown_topics_.insert(std::move(topic));
}

Task<bool> RedriveForwarder::looks_moved(kafka::Record record) {
  const auto guard = co_await mutex_.lock();
  forget_if_outdated();
  const auto entry = routers_.try_emplace(record.topic, admin_, record.topic, group_, std::vector<DeadLetter>());
  const auto partition = record.partition;
  const kafka::Record routed = co_await entry.first->second.route(std::move(record));
  co_return routed.partition != partition;
}

Task<bool> RedriveForwarder::send_if_moved(kafka::Record record, std::int32_t partition) {
  std::vector<DeadLetter> letters(1);
  letters.front().record.key = record.key;
  letters.front().death.position = position_of(record);
  record.partition = partition;
  record.timestamp = {};
  co_await grow_retry_topic(record.topic);
  const bool moved = co_await looks_moved(record);
  if (!moved) co_return false;
  // Asks again, because members that remember different partition counts would send the record back and forth.
  RedriveRouter router(admin_, record.topic, group_, letters);
  RetryTopic retries(producer_, admin_, record.topic, group_);
  kafka::Record routed = co_await router.route_redrive(std::move(record));
  if (routed.partition == partition) co_return false;
  co_await retries.send(std::move(routed));
  co_return true;
}

}  // namespace skerry::events::internal
