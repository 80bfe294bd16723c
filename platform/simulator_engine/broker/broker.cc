// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/broker/broker.h"

#include <algorithm>
#include <utility>

#include "skerry/base/ids.h"
#include "skerry/events/publish.h"
#include "skerry/kafka/internal/partitioner.h"
#include "skerry/sim/internal/controls.h"

namespace skerry::platform::simulator {
namespace {

constexpr Millis kSessionCheckInterval{500};

constinit thread_local Broker* this_broker = nullptr;

telemetry::TraceId trace_of(const kafka::Record& record) {
  for (const kafka::Header& header : record.headers) {
    if (header.name.ends_with("traceparent"))
      return telemetry::parse_trace_headers(header.value, "").value_or(telemetry::SpanContext()).trace_id;
  }
  return {};
}

// As in Kafka, the first readers take the partitions that are left over.
std::size_t reader_by_range(std::size_t partition, std::size_t partitions, std::size_t readers) {
  const std::size_t share = partitions / readers;
  const std::size_t left_over = partitions % readers;
  return partition < left_over * (share + 1) ? partition / (share + 1) : (partition - left_over) / share;
}

}  // namespace

bool Member::reads(const std::string& topic) const {
  return std::ranges::count(options.topics, topic) + std::ranges::count(options.optional_topics, topic) > 0;
}

kafka::PartitionOffset Group::committed(const kafka::TopicPartition& partition) const {
  const auto found = offsets.find(partition);
  return found != offsets.end() ? found->second : kafka::PartitionOffset{partition, -1};
}

Broker::Broker(Stage& stage, Node& node) : stage_(stage), node_(node) {
  this_broker = this;
  expire_sessions();
}

Broker* Broker::current() { return this_broker; }

bool Broker::answers(const Node& node) const {
  return !node.is_doomed && sim::Controls::is_running(*node_.host) && !sim::Controls::is_cut(*node.host, *node_.host) &&
         !sim::Controls::is_cut(*node_.host, *node.host);
}

Result<Partition*> Broker::find(const kafka::TopicPartition& partition) {
  const auto topic = topics_.find(partition.topic);
  if (topic == topics_.end()) return fail(Error::not_found("there is no topic {}", partition.topic));
  if (partition.partition < 0 || partition.partition >= std::ssize(topic->second))
    return fail(Error::invalid_argument("there is no partition {}", kafka::to_string(partition)));
  return &topic->second[static_cast<std::size_t>(partition.partition)];
}

Result<> Broker::create_topic(const kafka::TopicSpec& spec) {
  if (topics_.contains(spec.name)) return fail(Error::already_exists("the topic {} exists", spec.name));
  if (Result<> named = events::internal::check_topic(spec.name); !named) return named;
  const std::int32_t partitions = spec.partitions == kafka::kBrokerDefault ? 1 : spec.partitions;
  if (partitions < 1 || partitions > kMaxPartitions)
    return fail(Error::invalid_argument("the topic {} needs 1 to {} partitions", spec.name, kMaxPartitions));
  resize_topic(spec.name, partitions);
  return {};
}

Result<> Broker::grow_topic(const std::string& topic, std::int32_t total) {
  if (auto first = find({topic, 0}); !first) return fail(std::move(first));
  if (total <= std::ssize(topics_[topic]) || total > kMaxPartitions)
    return fail(Error::invalid_argument("the topic {} can only grow, up to {} partitions", topic, kMaxPartitions));
  resize_topic(topic, total);
  return {};
}

void Broker::resize_topic(const std::string& topic, std::int32_t partitions) {
  topics_[topic].resize(static_cast<std::size_t>(partitions));
  for (auto& [name, group] : groups_) {
    for (const auto& member : group.members) group.is_rebalancing |= member->reads(topic);
  }
}

Result<kafka::Delivery> Broker::append(Node& producer, kafka::Record record) {
  if (!topics_.contains(record.topic)) {
    if (Result<> created = create_topic({record.topic}); !created) return fail(std::move(created));
  }
  const std::size_t count = topics_[record.topic].size();
  if (!record.partition) {
    record.partition = record.key ? kafka::internal::partition_for_key(*record.key, static_cast<std::int32_t>(count))
                                  : static_cast<std::int32_t>(random_below(count));
  }
  if (auto partition = find(record.where()); !partition) return fail(std::move(partition));
  const kafka::Record& stored = store(std::move(record));
  if (stage_.is_telling() && !stored.topic.starts_with("_skerry")) {
    const std::string* type = stored.header("ce_type");
    stage_.tell(Weight::kStep, producer.name,
                fmt::format("sent {} to {}", type != nullptr ? *type : "a record", kafka::to_string(stored.where())),
                trace_of(stored));
  }
  last_record_ = &stored;
  stage_.pass({&producer, kPublishMoment, stored.topic, "after it had sent to", trace_of(stored)});
  if (on_record_) on_record_(stored);
  return kafka::Delivery{stored.where(), stored.offset};
}

const kafka::Record& Broker::store(kafka::Record record) {
  stored_bytes_ += record.size_bytes() + sizeof record;
  if (stored_bytes_ > kMaxStoredBytes)
    stage_.end(kSettles, fmt::format("the broker has over 1 GiB of records; the last went to {}", record.topic));
  Partition& partition = **find(record.where());
  record.offset = partition.end();
  call_readers(record.where());
  return partition.records.emplace_back(std::move(record));
}

void Broker::call_readers(const kafka::TopicPartition& partition) {
  for (const auto& [name, group] : groups_) {
    for (const auto& member : group.members) {
      if (std::ranges::binary_search(member->partitions, partition)) member->called.set();
    }
  }
}

void Broker::join(const std::shared_ptr<Member>& member) {
  Group& group = groups_[member->options.group];
  if (!std::exchange(member->is_in_group, true)) {
    member->id = fmt::format("{}-{}", member->node->name, ++members_seen_);
    group.members.push_back(member);
  }
  member->has_joined = true;
  member->has_news = false;
  member->partitions.clear();
  group.is_rebalancing = true;
  assign_when_all_joined(group);
}

void Broker::leave(Member& member) {
  if (!std::exchange(member.is_in_group, false)) return;
  Group& group = groups_[member.options.group];
  std::erase_if(group.members, [&](const auto& other) { return other.get() == &member; });
  group.is_rebalancing = true;
  assign_when_all_joined(group);
}

void Broker::assign_when_all_joined(Group& group) {
  if (!std::ranges::all_of(group.members, &Member::has_joined)) return;
  group.is_rebalancing = false;
  if (group.members.empty()) return;
  // Kafka sorts the members by their random IDs.
  std::swap(group.members.front(), group.members[random_below(group.members.size())]);
  std::size_t turn = 0;
  for (const auto& [topic, partitions] : topics_) {
    std::vector<Member*> readers;
    for (const auto& member : group.members) {
      if (member->reads(topic)) readers.push_back(member.get());
    }
    for (std::size_t i = 0; i < partitions.size() && !readers.empty(); ++i) {
      const bool by_range = readers.front()->options.assignment == kafka::Assignment::kRange;
      const std::size_t reader =
          by_range ? reader_by_range(i, partitions.size(), readers.size()) : turn++ % readers.size();
      readers[reader]->partitions.push_back({topic, static_cast<std::int32_t>(i)});
    }
  }
  for (const auto& member : group.members) {
    member->has_joined = false;
    member->has_news = true;
    member->called.set();
  }
}

void Broker::expire_sessions() {
  for (const auto& [name, group] : groups_) {
    for (const auto& member : std::vector(group.members)) {
      // Sessions begin anew when a broker starts.
      if (!node_.host->is_up()) member->last_heard = steady_now();
      if (!sim::Controls::is_running(*node_.host) ||
          steady_now() <= member->last_heard + member->options.session_timeout)
        continue;
      stage_.tell(Weight::kLifecycle, node_.name,
                  fmt::format("dropped {} from the group {}", member->node->name, name));
      stage_.reach(fmt::format("{}: its session in the group {} expired", member->node->machine->name, name));
      leave(*member);
    }
  }
  stage_.after(kSessionCheckInterval, [this] { expire_sessions(); });
}

void Broker::repeat_last_record(Millis delay) {
  stage_.after(delay, [this, record = last_record_] { store(*record); });
}

void Broker::hold_last_record(Millis time) {
  Partition* partition = *find(last_record_->where());
  stage_.after(time, [this, partition, hold = partition->held.insert(last_record_->offset), record = last_record_] {
    partition->held.erase(hold);
    call_readers(record->where());
  });
}

bool Broker::rebalance(const Machine& service) {
  bool has_consumer = false;
  for (auto& [name, group] : groups_) {
    for (const auto& member : group.members) {
      if (member->node->machine != &service) continue;
      has_consumer = group.is_rebalancing = true;
      member->called.set();
    }
  }
  return has_consumer;
}

}  // namespace skerry::platform::simulator
