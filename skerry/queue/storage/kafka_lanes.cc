// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/kafka_lanes.h"

#include <algorithm>

#include "skerry/base/internal/number.h"
#include "skerry/kafka/internal/topic_changes.h"

namespace skerry::queue::internal {
namespace {

constexpr std::chrono::milliseconds kNewTopicRetention = std::chrono::days(7);
constexpr std::chrono::milliseconds kMaxMarkedRetention = std::chrono::days(3650);
constexpr kafka::ReadLimits kScanLimits{.max_bytes = std::size_t{8} << 20};

// The topic's retention.ms less `base`, if that is a usual retention.
std::optional<std::chrono::milliseconds> retention_above(std::chrono::milliseconds base,
                                                         kafka::internal::TopicSettings& settings) {
  const std::chrono::milliseconds whole(parse_number<std::int64_t>(settings.effective["retention.ms"]).value_or(-1));
  if (whole < base || whole > base + kMaxMarkedRetention) return std::nullopt;
  return whole - base;
}

// Dead tasks never expire, and no worker deletes them.
std::string replacement_for(std::chrono::milliseconds retention, std::string_view topic) {
  return topic.ends_with(kDeadLane.suffix) ? "-1" : std::to_string((kRetentionMark + retention).count());
}

Task<bool> starts_with_event(kafka::Admin& admin, std::string topic) {
  const kafka::TopicDescription description = co_await admin.topic(topic);
  for (const kafka::PartitionDescription& one : description.partitions) {
    const kafka::TopicPartition partition{topic, one.partition};
    const kafka::Watermarks marks = co_await admin.watermarks(partition);
    if (marks.first == marks.end) continue;
    const auto records = co_await admin.read_range(partition, marks.first, marks.end, {.max_records = 1});
    co_return std::ranges::any_of(records, is_event);
  }
  co_return false;
}

// The first offset in [from, to) that is not marked as a task, or `to`.
Task<std::int64_t> end_of_tasks(kafka::Admin& admin, kafka::TopicPartition partition, std::int64_t from,
                                std::int64_t to) {
  // One record first, because one that is no task may stay in front for days.
  for (kafka::ReadLimits limits{.max_records = 1}; from < to; limits = kScanLimits) {
    const std::vector<kafka::Record> records = co_await admin.read_range(partition, from, to, limits);
    if (records.empty()) break;
    for (const kafka::Record& record : records) {
      if (record.header(kTaskHeader) == nullptr) co_return record.offset;
    }
    from = records.back().offset + 1;
  }
  co_return std::min(from, to);
}

}  // namespace

bool is_event(const kafka::Record& record) { return record.header("ce_specversion") != nullptr; }

Result<kafka::TopicSpec> KafkaLanes::topic_spec(Lane lane, const kafka::Properties& properties) const {
  kafka::TopicSpec spec{.name = queue_ + std::string(lane.suffix)};
  if (lane == kNormalLane || lane == kHighLane) spec.partitions = partitions_;
  spec.config = {{"retention.ms", replacement_for(kNewTopicRetention, spec.name)}, {"retention.bytes", "-1"}};
  return kafka::configure_topic(std::move(spec), properties,
                                lane == kDeadLane ? kafka::kDeadLetterPropertyPrefix : kafka::kTopicPropertyPrefix);
}

Task<> KafkaLanes::create_missing(kafka::Admin& admin) const {
  // Existing topics need no Create permission.
  const std::vector<kafka::TopicDescription> existing = co_await admin.topics();
  std::vector<Lane> lanes(kConsumedLanes.begin(), kConsumedLanes.end());
  lanes.push_back(kDeadLane);
  for (const Lane lane : lanes) {
    kafka::TopicSpec spec = co_await topic_spec(lane, admin.options().connection.properties);
    if (std::ranges::count(existing, spec.name, &kafka::TopicDescription::name) == 0) {
      co_await admin.ensure_topic(std::move(spec));
    }
  }
}

Task<std::optional<std::chrono::milliseconds>> KafkaLanes::take_over_retention(kafka::Admin& admin, std::string topic) {
  kafka::internal::TopicSettings settings = co_await kafka::internal::read_topic_settings(admin.options(), topic);
  if (settings.effective["cleanup.policy"] == "compact") co_return std::nullopt;
  if (settings.own.contains("retention.ms")) co_return retention_above(kRetentionMark, settings);
  const std::optional<std::chrono::milliseconds> usual = retention_above({}, settings);
  if (!usual) co_return std::nullopt;
  if (co_await starts_with_event(admin, topic)) co_return std::nullopt;
  // This deletes nothing. Without the permission for it, the topic would grow for ever.
  const kafka::TopicPartition first{topic, 0};
  co_await kafka::internal::delete_records_before(admin.options(), first, 0);
  settings.own["retention.ms"] = replacement_for(*usual, topic);
  settings.own.try_emplace("retention.bytes", "-1");
  co_await kafka::internal::replace_topic_settings(admin.options(), std::move(topic), std::move(settings.own));
  co_return usual;
}

Task<bool> KafkaLanes::is_left_to_workers(kafka::Admin& admin, std::string topic) {
  auto settings = co_await kafka::internal::read_topic_settings(admin.options(), std::move(topic));
  co_return retention_above(kRetentionMark, settings).has_value();
}

Task<> KafkaLanes::delete_finished(kafka::Admin& admin, kafka::PartitionOffset commit,
                                   std::chrono::milliseconds retention) {
  if (commit.offset <= 0) co_return;
  const kafka::Watermarks marks = co_await admin.watermarks(commit.partition);
  if (commit.offset <= marks.first || commit.offset > marks.end) co_return;
  const std::int64_t expired = co_await admin.offset_at(commit.partition, current_time() - retention);
  const std::int64_t end =
      co_await end_of_tasks(admin, commit.partition, std::max(expired, marks.first), commit.offset);
  if (end > marks.first) co_await kafka::internal::delete_records_before(admin.options(), commit.partition, end);
}

}  // namespace skerry::queue::internal
