// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/message_browser.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <re2/re2.h>

#include <algorithm>
#include <deque>
#include <map>
#include <vector>

#include "platform/operations/dead_letter_admin.h"
#include "platform/operations/listing.h"
#include "platform/operations/message_view.h"
#include "skerry/async/parallel_map.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"

namespace skerry::platform {
namespace {

// Each read has a Kafka client of its own.
constexpr std::size_t kMaxConcurrentPartitionReads = 3;
constexpr std::size_t kMaxBytesPerRead = std::size_t{2} << 20;
/// A search reads this many messages, shared among the partitions, before it looks at the time.
constexpr std::size_t kMessagesPerSearchStep = 10'000;
constexpr std::chrono::seconds kMessageSearchTime{2};

struct BrowsedMessage {
  std::int64_t offset = 0;
  skerry::kafka::Timestamp timestamp;
  boost::json::object json;
};

/// The newest messages of a partition that are not on an earlier page.
struct PartitionTail {
  skerry::kafka::TopicPartition partition;
  std::int64_t first = 0;
  /// The range that is read. `to` moves down as messages are taken.
  std::int64_t from = 0;
  std::int64_t to = 0;
  std::deque<BrowsedMessage> messages = {};
  std::size_t read = 0;
};

Result<std::map<std::int32_t, std::int64_t>> parse_page_end(std::string_view text) {
  std::map<std::int32_t, std::int64_t> ends;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find(','));
    const auto position = parse_letter_id(part);
    if (!position) return fail(invalid_field("before", position.error().message()));
    ends[position->partition] = position->offset;
    text.remove_prefix(std::min(part.size() + 1, text.size()));
  }
  return ends;
}

Task<std::vector<PartitionTail>> plan_page(skerry::kafka::Admin& admin, std::string topic, MessageQuery query) {
  const std::map<std::int32_t, std::int64_t> ends = co_await parse_page_end(query.before);
  const Result<skerry::kafka::TopicDescription> description = co_await admin.topic(topic).result();
  if (!description && description.error().code() == Code::kNotFound) {
    co_return Error::not_found("the broker has no topic {}", topic);
  }
  if (!description) co_return description.error();
  if (query.partition && std::cmp_greater_equal(*query.partition, description->partitions.size())) {
    co_return Error::not_found("{} has no partition {}", topic, *query.partition);
  }
  std::vector<skerry::kafka::TopicPartition> chosen;
  for (const skerry::kafka::PartitionDescription& partition : description->partitions) {
    const std::int32_t number = partition.partition;
    if (partition.leader < 0 || query.partition.value_or(number) != number) continue;
    if (ends.empty() || ends.contains(number)) chosen.push_back({topic, number});
  }
  const std::vector<skerry::kafka::Watermarks> marks = co_await admin.all_watermarks(chosen);
  const std::size_t window =
      query.text.empty() ? query.limit
                         : std::max(query.limit, kMessagesPerSearchStep / std::max<std::size_t>(chosen.size(), 1));
  std::vector<PartitionTail> tails;
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    const std::int64_t to = ends.empty() ? marks[i].end : std::min(marks[i].end, ends.at(chosen[i].partition));
    const std::int64_t from = std::max(marks[i].first, to - static_cast<std::int64_t>(window));
    if (from < to) tails.push_back({.partition = chosen[i], .first = marks[i].first, .from = from, .to = to});
  }
  if (tails.size() > kMaxBrowsedPartitions) {
    co_return Error::invalid_argument("{} has messages in more than {} partitions; choose one", topic,
                                      kMaxBrowsedPartitions);
  }
  co_return tails;
}

// The whole value too, because the data that is shown may be cut.
bool has_text(const skerry::kafka::Record& record, const boost::json::object& shown, const re2::RE2& wanted) {
  const auto is_in = [&](std::string_view text) { return re2::RE2::PartialMatch({text.data(), text.size()}, wanted); };
  return wanted.pattern().empty() || is_in(record.key.value_or("")) || (record.value && is_in(*record.value)) ||
         is_in(std::string_view(shown.at("data").at("text").as_string())) ||
         std::ranges::any_of(record.headers, [&](const skerry::kafka::Header& header) { return is_in(header.value); });
}

Task<PartitionTail> read_tail(skerry::kafka::Admin& admin, MessageTypes& types, PartitionTail tail, MessageQuery query,
                              const re2::RE2* wanted) {
  const skerry::kafka::ReadLimits limits{.max_bytes = kMaxBytesPerRead};
  for (std::int64_t next = tail.from; next < tail.to;) {
    const std::vector<skerry::kafka::Record> records = co_await admin.read_range(tail.partition, next, tail.to, limits);
    if (records.empty()) break;
    next = records.back().offset + 1;
    for (const skerry::kafka::Record& record : records) {
      const std::shared_ptr<const grpc::RemoteType> type = co_await types.of(&record);
      boost::json::object shown = message_json(record, type.get());
      if (has_text(record, shown, *wanted))
        tail.messages.push_back({record.offset, record.timestamp, std::move(shown)});
      if (tail.messages.size() <= query.limit) continue;
      tail.from = tail.messages.front().offset + 1;
      tail.messages.pop_front();
    }
    tail.read += records.size();
    co_await yield();
  }
  co_return tail;
}

// Null if no tail has a message left.
PartitionTail* newest_tail(std::vector<PartitionTail>& tails) {
  PartitionTail* newest = nullptr;
  for (PartitionTail& tail : tails) {
    if (tail.messages.empty()) continue;
    if (newest == nullptr || tail.messages.back().timestamp > newest->messages.back().timestamp) newest = &tail;
  }
  return newest;
}

boost::json::object merge_tails(std::vector<PartitionTail> tails, std::size_t limit) {
  boost::json::array messages;
  for (PartitionTail* tail = newest_tail(tails); tail != nullptr && messages.size() < limit;
       tail = newest_tail(tails)) {
    tail->to = tail->messages.back().offset;
    messages.push_back(std::move(tail->messages.back().json));
    tail->messages.pop_back();
  }
  std::string older;
  for (const PartitionTail& tail : tails) {
    // Compaction and transactions leave offsets without a message.
    const std::int64_t end = tail.messages.empty() ? tail.from : tail.to;
    if (end > tail.first) older += (older.empty() ? "" : ",") + letter_id(tail.partition.partition, end);
  }
  return {{"messages", std::move(messages)}, {"older", older}};
}

}  // namespace

Result<> MessageQuery::validate() const {
  if (partition.value_or(0) < 0) return fail(invalid_field("partition", "expected 0 or more"));
  return check_list_limit(limit, kMaxMessagesPerPage);
}

Task<boost::json::object> browse_messages(skerry::kafka::Admin& admin, MessageTypes& types, std::string topic,
                                          MessageQuery query) {
  const auto deadline = steady_now() + kMessageSearchTime;
  // RE2 knows the cases of all letters.
  re2::RE2::Options options(re2::RE2::Quiet);
  options.set_literal(true);
  options.set_case_sensitive(false);
  const re2::RE2 wanted(query.text, options);
  if (!wanted.ok()) co_return invalid_field("text", "expected a short text in UTF-8");
  const auto read = [&](PartitionTail tail) { return read_tail(admin, types, std::move(tail), query, &wanted); };
  for (std::size_t searched = 0;;) {
    std::vector<PartitionTail> planned = co_await plan_page(admin, topic, query);
    std::vector<PartitionTail> tails = co_await parallel_map(std::move(planned), kMaxConcurrentPartitionReads, read);
    for (const PartitionTail& tail : tails) searched += tail.read;
    boost::json::object page = merge_tails(std::move(tails), query.limit);
    if (query.text.empty()) co_return page;
    page["searched"] = searched;
    query.before = std::string(page.at("older").as_string());
    if (!page.at("messages").as_array().empty() || query.before.empty() || steady_now() >= deadline) co_return page;
  }
}

}  // namespace skerry::platform
