// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/log/log_state.h"

#include <algorithm>

#include "platform/kafka/broker_limits.h"
#include "platform/kafka/log/errors.h"
#include "skerry/base/check.h"

namespace skerry::platform::kafka::log {
namespace {

using storage::Entry;

TopicConfigs configs_from(const google::protobuf::Map<std::string, std::string>& configs) {
  return {configs.begin(), configs.end()};
}

// Kafka's rule for names, org.apache.kafka.common.internals.Topic.
constexpr std::size_t kMaxTopicNameBytes = 249;

bool legal_topic_name(const std::string& name) {
  const auto legal = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  };
  return !name.empty() && name.size() <= kMaxTopicNameBytes && name != "." && name != ".." &&
         std::ranges::all_of(name, legal);
}

std::unexpected<Error> refuse(ErrorCode error, std::string message) {
  return fail(make_kafka_error(error, std::move(message)));
}

std::unexpected<Error> refuse_at_limit(std::size_t limit, std::string_view things, std::string_view key) {
  return refuse(ErrorCode::kPolicyViolation,
                fmt::format("the request would exceed the broker's limit of {} {}; delete unused ones, {}", limit,
                            things, limit_advice(key)));
}

void add_topic_to(storage::Checkpoint& checkpoint, const TopicState& state) {
  storage::CheckpointTopic& entry = *checkpoint.add_topics();
  storage::CreateTopic& topic = *entry.mutable_topic();
  topic.set_name(state.topic.name);
  topic.set_id(state.topic.id);
  topic.set_partitions(state.topic.partitions);
  topic.mutable_configs()->insert(state.topic.configs.begin(), state.topic.configs.end());
  for (const PartitionLog& partition : state.partitions) {
    entry.add_log_starts(partition.log_start());
    entry.add_next_offsets(partition.next_offset());
  }
}

void add_group_to(storage::Checkpoint& checkpoint, const std::string& name, const OffsetTable::Group& group) {
  storage::CheckpointGroup& entry = *checkpoint.add_groups();
  entry.set_active_at(to_milliseconds(group.active_at));
  entry.mutable_offsets()->set_group(name);
  for (const auto& [partition, committed] : group.offsets) {
    storage::Offset& offset = *entry.mutable_offsets()->add_offsets();
    offset.set_topic(partition.topic);
    offset.set_partition(partition.partition);
    offset.set_offset(committed.offset);
    offset.set_leader_epoch(committed.leader_epoch);
    offset.set_metadata(committed.metadata);
    offset.set_committed_at(to_milliseconds(committed.committed_at));
  }
}

void add_producer_to(storage::Checkpoint& checkpoint, const ProducerKey& key, const ProducerState& state) {
  storage::CheckpointProducer& entry = *checkpoint.add_producers();
  entry.set_producer_id(key.producer_id);
  entry.set_topic_id(key.partition.topic);
  entry.set_partition(key.partition.partition);
  entry.set_epoch(state.epoch);
  entry.set_used_at(to_milliseconds(state.used_at));
  entry.set_forgotten_records(state.forgotten_records);
  for (const auto& batch : state.batches) {
    entry.add_first_sequences(batch.first_sequence);
    entry.add_last_sequences(batch.last_sequence);
    entry.add_base_offsets(batch.base_offset);
  }
}

ProducerState producer_from(const storage::CheckpointProducer& entry) {
  ProducerState state;
  state.epoch = static_cast<std::int16_t>(entry.epoch());
  state.used_at = from_milliseconds(entry.used_at());
  state.forgotten_records = entry.forgotten_records();
  for (int i = 0; i < entry.first_sequences_size(); ++i)
    state.batches.push_back({entry.first_sequences(i), entry.last_sequences(i), entry.base_offsets(i)});
  return state;
}

}  // namespace

LogState::LogState(const LogOptions& options) : options_(options), producers_(options.limits.max_producers) {}

// ---- look-ups

const TopicState* LogState::find_topic(const std::string& name) const {
  const auto topic = topics_.find(name);
  return topic == topics_.end() ? nullptr : &topic->second;
}

const TopicState* LogState::find_topic(TopicId id) const {
  const auto topic = topics_by_id_.find(id);
  return topic == topics_by_id_.end() ? nullptr : topic->second;
}

TopicState* LogState::find_mutable(const std::string& name) {
  const auto topic = topics_.find(name);
  return topic == topics_.end() ? nullptr : &topic->second;
}

PartitionLog* LogState::find(const PartitionKey& key) {
  return const_cast<PartitionLog*>(std::as_const(*this).find(key));  // NOLINT: the object is not const here
}

const PartitionLog* LogState::find(const PartitionKey& key) const {
  const TopicState* topic = find_topic(key.topic);
  if (topic == nullptr || key.partition < 0 || std::cmp_greater_equal(key.partition, topic->partitions.size()))
    return nullptr;
  return &topic->partitions[static_cast<std::size_t>(key.partition)];
}

Result<PartitionKey> LogState::key_of(const TopicPartition& partition) const {
  auto topic = existing(partition.topic);
  if (!topic) return fail(std::move(topic));
  const PartitionKey key = (*topic)->key(partition.partition);
  if (find(key) == nullptr)
    return fail(kafka_error(ErrorCode::kUnknownTopicOrPartition, "topic {} has no partition {}", partition.topic,
                            partition.partition));
  return key;
}

Result<const TopicState*> LogState::existing(const std::string& name) const {
  const TopicState* topic = find_topic(name);
  if (topic == nullptr) return fail(kafka_error(ErrorCode::kUnknownTopicOrPartition, "topic {} does not exist", name));
  return topic;
}

void LogState::for_each_partition(const std::function<void(const PartitionKey&, PartitionLog&)>& visit) {
  for (auto& [name, topic] : topics_)
    for (std::size_t i = 0; i < topic.partitions.size(); ++i)
      visit(topic.key(static_cast<std::int32_t>(i)), topic.partitions[i]);
}

EffectiveConfig LogState::effective(const TopicConfigs& configs) const {
  // The configs were validated when they were set. If the rules have since become stricter, fall back to the defaults.
  auto config = parse_configs(configs, options_.defaults);
  return config ? *config : parse_configs({}, options_.defaults).value();
}

// ---- changes

std::vector<PartitionKey> LogState::apply(const Entry& entry) {
  switch (entry.change_case()) {
    case Entry::kCreateTopic:
      add_topic(entry.create_topic());
      return {};
    case Entry::kDeleteTopic:
      return remove_topic(entry.delete_topic().name());
    case Entry::kSetPartitions:
      if (TopicState* topic = find_mutable(entry.set_partitions().name())) {
        const std::int32_t count = std::max(topic->topic.partitions, entry.set_partitions().partitions());
        partition_count_ += static_cast<std::size_t>(count - topic->topic.partitions);
        topic->topic.partitions = count;
        topic->partitions.resize(static_cast<std::size_t>(count), PartitionLog(0, 0));
      }
      return {};
    case Entry::kSetConfigs:
      if (TopicState* topic = find_mutable(entry.set_configs().name())) {
        topic->topic.configs = configs_from(entry.set_configs().configs());
        topic->config = effective(topic->topic.configs);
      }
      return {};
    case Entry::kSetLogStarts:
      return move_log_starts(entry.set_log_starts());
    case Entry::kReserveProducerIds:
      next_producer_id_ = std::max(next_producer_id_, entry.reserve_producer_ids().next());
      return {};
    case Entry::kCommitOffsets:
      for (const auto& offset : entry.commit_offsets().offsets()) commit_offset(entry.commit_offsets().group(), offset);
      return {};
    case Entry::kDeleteOffsets:
      for (const auto& offset : entry.delete_offsets().offsets())
        offsets_.remove(entry.delete_offsets().group(), {offset.topic(), offset.partition()});
      return {};
    case Entry::kDeleteGroups:
      for (const auto& group : entry.delete_groups().groups()) offsets_.remove_group(group);
      return {};
    case Entry::kTouchGroups:
      for (const auto& group : entry.touch_groups().groups())
        offsets_.touch(group, from_milliseconds(entry.touch_groups().active_at()));
      return {};
    case Entry::kSetUser:
      users_[entry.set_user().name()] = entry.set_user();
      if (entry.set_user().credentials().empty()) users_.erase(entry.set_user().name());
      return {};
    case Entry::kCheckpoint:  // only the first one read during recovery matters
    case Entry::CHANGE_NOT_SET:
      return {};
  }
  return {};
}

Result<> LogState::apply(const BatchHead& head, const BatchLocation& location, Timestamp keep_after) {
  PartitionLog* partition = find(head.partition);
  if (partition == nullptr || head.base_offset != partition->next_offset())
    return fail(Error::data_loss("the batch at offset {} does not follow the previous batch", head.base_offset));
  partition->append(location);
  if (head.producer_id != kNoProducerId) producers_.record({head.producer_id, head.partition}, head, keep_after);
  return {};
}

void LogState::add_topic(const storage::CreateTopic& create) {
  TopicState state;
  state.topic = {.name = create.name(),
                 .id = create.id(),
                 .partitions = create.partitions(),
                 .configs = configs_from(create.configs())};
  state.config = effective(state.topic.configs);
  state.partitions.resize(static_cast<std::size_t>(create.partitions()), PartitionLog(0, 0));
  next_topic_id_ = std::max(next_topic_id_, create.id() + 1);
  const auto [place, is_new] = topics_.try_emplace(create.name(), std::move(state));
  if (!is_new) return;
  topics_by_id_[create.id()] = &place->second;
  partition_count_ += static_cast<std::size_t>(create.partitions());
}

std::vector<PartitionKey> LogState::remove_topic(const std::string& name) {
  const auto found = topics_.find(name);
  if (found == topics_.end()) return {};
  const TopicState& topic = found->second;
  std::vector<PartitionKey> keys;
  for (std::int32_t i = 0; i < topic.topic.partitions; ++i) keys.push_back(topic.key(i));
  partition_count_ -= topic.partitions.size();
  producers_.forget_topic(topic.topic.id);
  offsets_.remove_topic(name);
  topics_by_id_.erase(topic.topic.id);
  topics_.erase(found);
  return keys;
}

void LogState::commit_offset(const std::string& group, const storage::Offset& offset) {
  const TopicPartition partition{offset.topic(), offset.partition()};
  if (!key_of(partition)) return;
  offsets_.commit(group, partition,
                  {.offset = offset.offset(),
                   .leader_epoch = offset.leader_epoch(),
                   .metadata = offset.metadata(),
                   .committed_at = from_milliseconds(offset.committed_at())});
}

std::vector<PartitionKey> LogState::move_log_starts(const storage::SetLogStarts& change) {
  std::vector<PartitionKey> keys;
  for (const auto& start : change.starts()) {
    const PartitionKey key{start.topic_id(), start.partition()};
    PartitionLog* partition = find(key);
    if (partition == nullptr) continue;
    partition->set_log_start(start.offset());
    keys.push_back(key);
  }
  return keys;
}

// ---- validating changes

Result<> LogState::check(Entry& entry) const {
  switch (entry.change_case()) {
    case Entry::kCreateTopic:
      return check_create(*entry.mutable_create_topic());
    case Entry::kDeleteTopic:
      return check_delete(entry.delete_topic());
    case Entry::kSetUser:
      return check_user(entry.set_user());
    case Entry::kSetPartitions:
      return check_partitions(entry.set_partitions());
    case Entry::kSetConfigs: {
      if (auto topic = existing(entry.set_configs().name()); !topic) return fail(std::move(topic));
      const auto& configs = entry.set_configs().configs();
      if (auto config = parse_configs({configs.begin(), configs.end()}, options_.defaults); !config)
        return fail(std::move(config));
      return {};
    }
    case Entry::kSetLogStarts:
      return check_starts(*entry.mutable_set_log_starts());
    case Entry::kCommitOffsets:
      return check_offsets(entry.commit_offsets());
    case Entry::kDeleteOffsets:
      if (offsets_.find(entry.delete_offsets().group()) == nullptr)
        return refuse(ErrorCode::kGroupIdNotFound,
                      fmt::format("group {} has no committed offsets", entry.delete_offsets().group()));
      return {};
    case Entry::kDeleteGroups:
      for (const auto& group : entry.delete_groups().groups())
        if (offsets_.find(group) == nullptr)
          return refuse(ErrorCode::kGroupIdNotFound, fmt::format("group {} has no committed offsets", group));
      return {};
    default:
      return {};
  }
}

Result<> LogState::check_spec(const TopicSpec& spec) const {
  if (!legal_topic_name(spec.name))
    return refuse(
        ErrorCode::kInvalidTopicException,
        fmt::format("invalid topic name: use 1 to {} letters, digits, '.', '_' or '-'; '.' and '..' are not allowed",
                    kMaxTopicNameBytes));
  if (spec.partitions < 1) return refuse(ErrorCode::kInvalidPartitions, "a topic must have at least one partition");
  if (auto config = parse_configs(spec.configs, options_.defaults); !config) return fail(std::move(config));
  if (find_topic(spec.name) != nullptr)
    return refuse(ErrorCode::kTopicAlreadyExists, fmt::format("topic {} already exists", spec.name));
  if (topics_.size() >= options_.limits.max_topics)
    return refuse_at_limit(options_.limits.max_topics, "topics", "max_topics");
  if (static_cast<std::size_t>(spec.partitions) + partition_count_ > options_.limits.max_partitions)
    return refuse_at_limit(options_.limits.max_partitions, "partitions", "max_partitions");
  return {};
}

Result<> LogState::check_create(storage::CreateTopic& create) const {
  create.set_id(next_topic_id_);
  return check_spec({.name = create.name(),
                     .partitions = create.partitions(),
                     .configs = {create.configs().begin(), create.configs().end()}});
}

Result<> LogState::check_delete(const storage::DeleteTopic& change) const {
  if (change.id() != 0 && find_topic(change.id()) == nullptr)
    return refuse(ErrorCode::kUnknownTopicId, "no topic has this id");
  if (auto topic = existing(change.name()); !topic) return fail(std::move(topic));
  return {};
}

Result<> LogState::check_user(const storage::User& user) const {
  if (users_.size() < options_.limits.max_users || users_.contains(user.name())) return {};
  return refuse(ErrorCode::kPolicyViolation,
                fmt::format("the limit of {} users has been reached; delete unused users", users_.size()));
}

Result<> LogState::check_partitions(const storage::SetPartitions& change) const {
  auto topic = existing(change.name());
  if (!topic) return fail(std::move(topic));
  const std::int32_t now = (*topic)->topic.partitions;
  if (change.partitions() <= now)
    return refuse(ErrorCode::kInvalidPartitions,
                  fmt::format("topic {} already has {} partitions; the count can only increase", change.name(), now));
  if (partition_count_ + static_cast<std::size_t>(change.partitions() - now) > options_.limits.max_partitions)
    return refuse_at_limit(options_.limits.max_partitions, "partitions", "max_partitions");
  return {};
}

Result<> LogState::check_starts(storage::SetLogStarts& change) const {
  for (auto& start : *change.mutable_starts()) {
    const PartitionLog* partition = find({start.topic_id(), start.partition()});
    if (partition == nullptr) return refuse(ErrorCode::kUnknownTopicOrPartition, "the partition no longer exists");
    if (const TopicState* topic = find_topic(start.topic_id()); !topic->config.deletes)
      return refuse(ErrorCode::kPolicyViolation,
                    fmt::format("records of topic {} cannot be deleted by offset: its cleanup.policy lacks delete",
                                topic->topic.name));
    if (start.offset() == -1) start.set_offset(partition->next_offset());
    if (start.offset() < 0 || start.offset() > partition->next_offset())
      return refuse(ErrorCode::kOffsetOutOfRange, fmt::format("offset {} is not between 0 and the high watermark {}",
                                                              start.offset(), partition->next_offset()));
  }
  return {};
}

Result<> LogState::check_offsets(const storage::CommitOffsets& change) const {
  const OffsetTable::Group* group = offsets_.find(change.group());
  std::size_t bytes = 0;
  std::size_t growth = 0;
  for (const auto& offset : change.offsets()) {
    const TopicPartition partition{offset.topic(), offset.partition()};
    if (auto key = key_of(partition); !key) return fail(std::move(key));
    if (offset.metadata().size() > kMaxOffsetMetadataBytes)
      return refuse(ErrorCode::kInvalidRequest,
                    fmt::format("offset metadata exceeds the limit of {} bytes", kMaxOffsetMetadataBytes));
    if (group != nullptr && group->offsets.contains(partition)) {
      growth +=
          offset.metadata().size() - std::min(offset.metadata().size(), group->offsets.at(partition).metadata.size());
      continue;
    }
    bytes += OffsetTable::bytes_of(change.group(), partition, offset.metadata().size());
  }
  if (growth > 0 && offsets_.bytes() + bytes + growth > kMaxOffsetTableBytes)
    return refuse(ErrorCode::kPolicyViolation,
                  fmt::format("committed offsets would exceed {} bytes; commit less metadata, or delete unused groups",
                              kMaxOffsetTableBytes));
  const LogLimits& limits = options_.limits;
  // The limits do not apply to updates of existing offsets.
  if (bytes == 0) return {};
  if (group == nullptr && offsets_.groups().size() >= limits.max_groups)
    return refuse_at_limit(limits.max_groups, "consumer groups", "max_groups");
  if (offsets_.bytes() + bytes > limits.max_offset_bytes)
    return refuse_at_limit(limits.max_offset_bytes, "bytes of committed offsets", "max_offsets");
  if (offsets_.size() + static_cast<std::size_t>(change.offsets_size()) > limits.max_offsets)
    return refuse_at_limit(limits.max_offsets, "committed offsets", "max_offsets");
  return {};
}

// ---- checkpoints: the state as the first entry of a segment

storage::Checkpoint LogState::checkpoint() const {
  storage::Checkpoint checkpoint;
  checkpoint.set_next_topic_id(next_topic_id_);
  checkpoint.set_next_producer_id(next_producer_id_);
  checkpoint.set_forgotten_producers_up_to(producers_.forgotten_up_to());
  for (const auto& [name, topic] : topics_) add_topic_to(checkpoint, topic);
  for (const auto& [name, group] : offsets_.groups()) add_group_to(checkpoint, name, group);
  for (const auto& [name, user] : users_) *checkpoint.add_users() = user;
  producers_.for_each(
      [&](const ProducerKey& key, const ProducerState& state) { add_producer_to(checkpoint, key, state); });
  return checkpoint;
}

void LogState::restore(const storage::Checkpoint& checkpoint) {
  SKERRY_CHECK(topics_.empty() && producers_.size() == 0, "restore() requires an empty LogState");
  for (const auto& entry : checkpoint.topics()) {
    add_topic(entry.topic());
    TopicState* topic = find_mutable(entry.topic().name());
    SKERRY_CHECK(
        entry.log_starts_size() == topic->topic.partitions && entry.next_offsets_size() == topic->topic.partitions,
        "a checkpoint must contain the offsets of every partition");
    for (int i = 0; i < entry.log_starts_size(); ++i)
      topic->partitions[static_cast<std::size_t>(i)] = PartitionLog(entry.log_starts(i), entry.next_offsets(i));
  }
  for (const auto& group : checkpoint.groups()) {
    for (const auto& offset : group.offsets().offsets()) commit_offset(group.offsets().group(), offset);
    offsets_.touch(group.offsets().group(), from_milliseconds(group.active_at()));
  }
  for (const auto& entry : checkpoint.producers())
    producers_.restore({entry.producer_id(), {entry.topic_id(), entry.partition()}}, producer_from(entry));
  producers_.restore_forgotten_up_to(checkpoint.forgotten_producers_up_to());
  for (const storage::User& user : checkpoint.users()) users_.emplace(user.name(), user);
  next_topic_id_ = checkpoint.next_topic_id();
  next_producer_id_ = checkpoint.next_producer_id();
}

}  // namespace skerry::platform::kafka::log
