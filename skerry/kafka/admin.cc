// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/admin.h"

#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "skerry/async/context.h"
#include "skerry/async/go.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/kafka/admin/core.h"
#include "skerry/kafka/admin/read_range.h"
#include "skerry/kafka/librdkafka/errors.h"

namespace skerry::kafka {

using internal::AdminCore;
using internal::EventPtr;
using internal::to_error;

namespace {

struct NewTopicDelete {
  void operator()(rd_kafka_NewTopic_t* topic) const { rd_kafka_NewTopic_destroy(topic); }
};
struct MetadataDelete {
  void operator()(const rd_kafka_metadata_t* metadata) const { rd_kafka_metadata_destroy(metadata); }
};
struct GroupListDelete {
  void operator()(const rd_kafka_group_list* list) const { rd_kafka_group_list_destroy(list); }
};

using NewTopicPtr = std::unique_ptr<rd_kafka_NewTopic_t, NewTopicDelete>;

// A broker that is shutting down gets no replicas, so a cluster can be too small for a moment of a rolling restart.
constexpr std::chrono::seconds kReplicaWait{10};
constexpr std::chrono::milliseconds kReplicaPause{250};

bool lacks_brokers(const Error& error) {
  return error.detail("kafka_error") == rd_kafka_err2name(RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR);
}

Result<NewTopicPtr> to_new_topic(const TopicSpec& spec) {
  if (spec.partitions < 1 && spec.partitions != kBrokerDefault) {
    return fail(Error::invalid_argument("topic {} needs at least one partition", spec.name));
  }
  std::array<char, 512> reason{};
  NewTopicPtr topic(
      rd_kafka_NewTopic_new(spec.name.c_str(), spec.partitions, spec.replication_factor, reason.data(), reason.size()));
  if (!topic) return fail(Error::invalid_argument("cannot create topic {}: {}", spec.name, reason.data()));
  for (const auto& [name, value] : spec.config) {
    const auto code = rd_kafka_NewTopic_set_config(topic.get(), name.c_str(), value.c_str());
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(to_error(code, fmt::format("topic setting {}", name)));
  }
  return topic;
}

/// Returns the first error among a response's per-topic results.
Result<> check_topics(const rd_kafka_topic_result_t** topics, std::size_t count, std::string_view what) {
  for (std::size_t i = 0; i < count; ++i) {
    const auto code = rd_kafka_topic_result_error(topics[i]);
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) continue;
    const char* reason = rd_kafka_topic_result_error_string(topics[i]);
    return fail(to_error(code, what, reason == nullptr ? "" : reason));
  }
  return {};
}

/// Extracts one group's offsets from a response.
Result<std::vector<PartitionOffset>> group_offsets(const rd_kafka_group_result_t** groups, std::size_t count,
                                                   std::string_view what) {
  std::vector<PartitionOffset> offsets;
  for (std::size_t i = 0; i < count; ++i) {
    if (const rd_kafka_error_t* error = rd_kafka_group_result_error(groups[i])) {
      return fail(to_error(rd_kafka_error_code(error), what, rd_kafka_error_string(error)));
    }
    const rd_kafka_topic_partition_list_t* list = rd_kafka_group_result_partitions(groups[i]);
    for (int j = 0; list != nullptr && j < list->cnt; ++j) {
      const rd_kafka_topic_partition_t& entry = list->elems[j];
      TopicPartition partition{entry.topic, entry.partition};
      if (entry.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
        return fail(to_error(entry.err, fmt::format("{}: {}", what, to_string(partition))));
      }
      if (entry.offset >= 0) offsets.push_back({std::move(partition), entry.offset, internal::metadata_of(entry)});
    }
  }
  // Brokers return them in arbitrary order.
  std::ranges::sort(offsets, {}, &PartitionOffset::partition);
  return offsets;
}

TopicDescription to_description(const rd_kafka_metadata_topic& topic) {
  TopicDescription description{topic.topic, {}};
  for (int i = 0; i < topic.partition_cnt; ++i) {
    const rd_kafka_metadata_partition& partition = topic.partitions[i];
    description.partitions.push_back({partition.id,
                                      partition.leader,
                                      {partition.replicas, partition.replicas + partition.replica_cnt},
                                      {partition.isrs, partition.isrs + partition.isr_cnt}});
  }
  std::ranges::sort(description.partitions, {}, &PartitionDescription::partition);
  return description;
}

Result<std::vector<TopicDescription>> describe_topics(rd_kafka_t* client, int timeout_ms) {
  const rd_kafka_metadata_t* answer = nullptr;
  const auto code = rd_kafka_metadata(client, 1, nullptr, &answer, timeout_ms);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(to_error(code, "read topic metadata"));
  const std::unique_ptr<const rd_kafka_metadata_t, MetadataDelete> metadata(answer);
  std::vector<TopicDescription> topics;
  for (int i = 0; i < metadata->topic_cnt; ++i) topics.push_back(to_description(metadata->topics[i]));
  std::ranges::sort(topics, {}, &TopicDescription::name);
  return topics;
}

Result<std::vector<std::string>> list_groups(rd_kafka_t* client, int timeout_ms) {
  const rd_kafka_group_list* answer = nullptr;
  const auto code = rd_kafka_list_groups(client, nullptr, &answer, timeout_ms);
  const std::unique_ptr<const rd_kafka_group_list, GroupListDelete> list(answer);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(to_error(code, "list consumer groups"));
  std::vector<std::string> names;
  for (int i = 0; i < list->group_cnt; ++i) names.emplace_back(list->groups[i].group);
  std::ranges::sort(names);
  return names;
}

Result<std::vector<std::string>> list_group_clients(rd_kafka_t* client, const std::string& group, int timeout_ms) {
  const rd_kafka_group_list* answer = nullptr;
  auto code = rd_kafka_list_groups(client, group.c_str(), &answer, timeout_ms);
  const std::unique_ptr<const rd_kafka_group_list, GroupListDelete> list(answer);
  std::vector<std::string> clients;
  // All brokers are asked, but only the response of the group's coordinator matters.
  if (list && list->group_cnt > 0) {
    const rd_kafka_group_info& found = list->groups[0];
    code = found.err;
    for (int i = 0; i < found.member_cnt; ++i) clients.emplace_back(found.members[i].client_id);
  }
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(to_error(code, "describe group " + group));
  return clients;
}

Result<GroupDescription> to_group_description(const rd_kafka_ConsumerGroupDescription_t* group, std::string_view what) {
  if (const rd_kafka_error_t* error = rd_kafka_ConsumerGroupDescription_error(group)) {
    return fail(to_error(rd_kafka_error_code(error), what, rd_kafka_error_string(error)));
  }
  GroupDescription description{rd_kafka_ConsumerGroupDescription_group_id(group),
                               rd_kafka_consumer_group_state_name(rd_kafka_ConsumerGroupDescription_state(group)),
                               {}};
  for (std::size_t i = 0; i < rd_kafka_ConsumerGroupDescription_member_count(group); ++i) {
    const rd_kafka_MemberDescription_t* member = rd_kafka_ConsumerGroupDescription_member(group, i);
    const auto* assigned = rd_kafka_MemberAssignment_partitions(rd_kafka_MemberDescription_assignment(member));
    description.members.push_back(
        {rd_kafka_MemberDescription_consumer_id(member), rd_kafka_MemberDescription_client_id(member),
         rd_kafka_MemberDescription_host(member),
         assigned != nullptr ? internal::to_partitions(assigned) : std::vector<TopicPartition>()});
  }
  std::ranges::sort(description.members, {}, &GroupMember::id);
  return description;
}

// Before librdkafka 2.3, rd_kafka_query_watermark_offsets() ignores its timeout while the leader is down.
Result<std::vector<Watermarks>> query_watermarks(rd_kafka_t* client, const std::vector<TopicPartition>& partitions,
                                                 int timeout_ms) {
  std::vector<Watermarks> marks(partitions.size());
  // These two offsets are also the special timestamps of a ListOffsets request.
  for (const std::int64_t edge : {RD_KAFKA_OFFSET_BEGINNING, RD_KAFKA_OFFSET_END}) {
    const internal::ListPtr list = internal::to_list(partitions);
    for (int i = 0; i < list->cnt; ++i) list->elems[i].offset = edge;
    const auto code = rd_kafka_offsets_for_times(client, list.get(), timeout_ms);
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR) {
      const std::string which = partitions.size() == 1 ? to_string(partitions.front()) : "partitions";
      return fail(to_error(code, "read the watermarks of " + which));
    }
    for (std::size_t i = 0; i < partitions.size(); ++i) {
      const auto* entry =
          rd_kafka_topic_partition_list_find(list.get(), partitions[i].topic.c_str(), partitions[i].partition);
      if (entry->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
        return fail(to_error(entry->err, fmt::format("read the watermarks of {}", to_string(partitions[i]))));
      }
      (edge == RD_KAFKA_OFFSET_END ? marks[i].end : marks[i].first) = entry->offset;
    }
  }
  return marks;
}

template <class Number>
bool parse_count(std::string_view text, Number& count) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  return error == std::errc() && end == text.data() + text.size() && (count > 0 || count == kBrokerDefault);
}

Task<> close_reader(std::shared_ptr<AdminCore> core, std::shared_ptr<internal::Instance> reader) {
  const Defer release([&] { core->readers().release(); });
  (void)co_await internal::drop(std::move(reader)).result();
}

constexpr std::chrono::milliseconds kLeaderRetryDelay{100};

// How long a topic counts as new, rather than missing, although a broker does not list it.
constexpr std::chrono::seconds kNewTopicDelay{1};

// The brokers of a cluster learn of a new topic one by one, and until then call the topic or its partitions unknown.
Task<bool> may_be_new(std::shared_ptr<AdminCore> core, TopicPartition partition, bool is_early) {
  const std::vector<TopicDescription> all = co_await AdminCore::run_blocking(core, describe_topics);
  const auto found = std::ranges::find(all, partition.topic, &TopicDescription::name);
  if (found == all.end() && is_early) co_return true;
  if (found == all.end()) co_return Error::not_found("there is no topic {}: create it first", partition.topic);
  co_return partition.partition >= 0 && std::cmp_less(partition.partition, found->partitions.size());
}

// librdkafka does not retry an offset query while the partition's leader is moving or its topic is being created.
// With `partition`, the query is also repeated while that partition may be too new to be known.
template <class Query>
auto ask_leader(std::shared_ptr<AdminCore> core, Query query, std::optional<TopicPartition> partition = std::nullopt)
    -> decltype(AdminCore::run_blocking(core, query)) {
  const auto started = steady_now();
  const auto deadline = started + core->timeout();
  for (;;) {
    const auto left =
        std::max(std::chrono::ceil<std::chrono::milliseconds>(deadline - steady_now()), kLeaderRetryDelay);
    const auto attempt = [query, left](rd_kafka_t* client, int) {
      return query(client, static_cast<int>(left.count()));
    };
    auto answer = co_await AdminCore::run_blocking(core, attempt).result();
    if (answer || steady_now() + kLeaderRetryDelay >= deadline) co_return co_await std::move(answer);
    const Code code = answer.error().code();
    bool may_pass = code == Code::kUnavailable;
    if (partition && (code == Code::kNotFound || code == Code::kInvalidArgument))
      may_pass = co_await may_be_new(core, *partition, steady_now() < started + kNewTopicDelay);
    if (!may_pass) co_return co_await std::move(answer);
    co_await sleep(kLeaderRetryDelay);
  }
}

constexpr std::chrono::milliseconds kCoordinatorRetryDelay{500};

// Sends a request about a group, and returns what `read` makes of the response. Repeats both while the group's
// coordinator is moving, as during a rolling restart.
template <class Read>
auto ask_coordinator(std::shared_ptr<AdminCore> core, int operation, std::string what, AdminCore::Ask ask, Read read)
    -> Task<typename std::invoke_result_t<Read&, rd_kafka_event_t*>::value_type> {
  const auto deadline = steady_now() + core->timeout();
  for (;;) {
    Result<EventPtr> event = co_await AdminCore::ask(core, operation, what, ask).result();
    std::invoke_result_t<Read&, rd_kafka_event_t*> answer = event ? read(event->get()) : fail(std::move(event));
    if (answer || answer.error().detail("kafka_error") != rd_kafka_err2name(RD_KAFKA_RESP_ERR_NOT_COORDINATOR))
      co_return co_await std::move(answer);
    co_await AdminCore::forget_coordinators(core);
    if (steady_now() + kCoordinatorRetryDelay >= deadline) co_return co_await std::move(answer);
    co_await sleep(kCoordinatorRetryDelay);
  }
}

using GroupResultsOf = const rd_kafka_group_result_t** (*)(const rd_kafka_event_t*, std::size_t*);

// For the requests whose response is a list of group results.
Task<std::vector<PartitionOffset>> ask_for_offsets(std::shared_ptr<AdminCore> core, int operation,
                                                   const std::string& what, AdminCore::Ask ask,
                                                   GroupResultsOf groups_of) {
  return ask_coordinator(std::move(core), operation, what, std::move(ask), [what, groups_of](rd_kafka_event_t* event) {
    std::size_t count = 0;
    const rd_kafka_group_result_t** groups = groups_of(event, &count);
    return group_offsets(groups, count, what);
  });
}

}  // namespace

Result<TopicSpec> configure_topic(TopicSpec spec, const Properties& properties, std::string_view prefix) {
  for (const auto& [property, value] : properties) {
    if (!property.starts_with(prefix)) continue;
    const std::string name = property.substr(prefix.size());
    if (name != "partitions" && name != "replication.factor") {
      spec.config[name] = value;
    } else if (name == "partitions" ? !parse_count(value, spec.partitions)
                                    : !parse_count(value, spec.replication_factor)) {
      return fail(Error::invalid_argument("{}: expected a positive number, or -1 for the broker's default", property));
    }
  }
  return spec;
}

Task<std::shared_ptr<Admin>> Admin::create(AdminOptions options) {
  auto core = std::make_shared<AdminCore>(std::move(options));
  co_await AdminCore::start(core);
  co_return std::shared_ptr<Admin>(new Admin(std::move(core)));
}

Admin::Admin(std::shared_ptr<AdminCore> core) : core_(std::move(core)) {}
Admin::~Admin() { core_->begin_close(); }
Task<> Admin::close() {
  if (auto* model = core_->model()) return model->close();
  return AdminCore::close(core_);
}
ConnectionState Admin::connection() const {
  if (auto* model = core_->model()) return model->connection();
  return core_->connection();
}
const AdminOptions& Admin::options() const { return core_->options(); }

Task<> Admin::create_topic(TopicSpec spec) {
  if (auto* model = core_->model()) co_return co_await model->create_topic(std::move(spec));
  const std::string what = fmt::format("create topic {}", spec.name);
  NewTopicPtr topic = co_await to_new_topic(spec);
  EventPtr event = co_await AdminCore::ask(
      core_, RD_KAFKA_ADMIN_OP_CREATETOPICS, what, [raw = topic.get()](const AdminCore::Request& request) mutable {
        rd_kafka_CreateTopics(request.client, &raw, 1, request.options, request.queue);
      });
  std::size_t count = 0;
  const auto* result = rd_kafka_event_CreateTopics_result(event.get());
  co_await check_topics(rd_kafka_CreateTopics_result_topics(result, &count), count, what);
}

Task<> Admin::ensure_topic(TopicSpec spec) {
  // It stops before the caller's deadline, which would hide the broker's reason.
  const auto deadline = steady_now() + std::min<std::chrono::nanoseconds>(
                                           kReplicaWait, time_left().value_or(kReplicaWait) - 2 * kReplicaPause);
  Result<> created = co_await create_topic(spec).result();
  while (!created && lacks_brokers(created.error()) && steady_now() < deadline) {
    co_await sleep(kReplicaPause);
    created = co_await create_topic(spec).result();
  }
  if (!created && created.error().code() != Code::kAlreadyExists) co_await std::move(created);
}

Task<> Admin::delete_topic(std::string name) {
  const std::string what = fmt::format("delete topic {}", name);
  EventPtr event =
      co_await AdminCore::ask(core_, RD_KAFKA_ADMIN_OP_DELETETOPICS, what, [name](const AdminCore::Request& request) {
        rd_kafka_DeleteTopic_t* topic = rd_kafka_DeleteTopic_new(name.c_str());
        rd_kafka_DeleteTopics(request.client, &topic, 1, request.options, request.queue);
        rd_kafka_DeleteTopic_destroy(topic);
      });
  std::size_t count = 0;
  const auto* result = rd_kafka_event_DeleteTopics_result(event.get());
  co_await check_topics(rd_kafka_DeleteTopics_result_topics(result, &count), count, what);
}

Task<> Admin::add_partitions(std::string topic, std::int32_t total) {
  if (auto* model = core_->model()) co_return co_await model->add_partitions(std::move(topic), total);
  const std::string what = fmt::format("grow topic {} to {} partitions", topic, total);
  if (total < 1) co_await Error::invalid_argument("{}: the partition count must be at least 1", what);
  EventPtr event = co_await AdminCore::ask(
      core_, RD_KAFKA_ADMIN_OP_CREATEPARTITIONS, what, [topic, total](const AdminCore::Request& request) {
        rd_kafka_NewPartitions_t* partitions =
            rd_kafka_NewPartitions_new(topic.c_str(), static_cast<std::size_t>(total), nullptr, 0);
        rd_kafka_CreatePartitions(request.client, &partitions, 1, request.options, request.queue);
        rd_kafka_NewPartitions_destroy(partitions);
      });
  std::size_t count = 0;
  const auto* result = rd_kafka_event_CreatePartitions_result(event.get());
  co_await check_topics(rd_kafka_CreatePartitions_result_topics(result, &count), count, what);
}

Task<std::vector<TopicDescription>> Admin::topics() {
  if (auto* model = core_->model()) return model->topics();
  return AdminCore::run_blocking(core_, describe_topics);
}

Task<TopicDescription> Admin::topic(std::string name) {
  std::vector<TopicDescription> all = co_await topics();
  const auto found = std::ranges::find(all, name, &TopicDescription::name);
  if (found == all.end()) co_return Error::not_found("there is no topic {}: create it first", name);
  co_return std::move(*found);
}

Task<Watermarks> Admin::watermarks(TopicPartition partition) {
  if (auto* model = core_->model()) return model->watermarks(std::move(partition));
  auto query = [partition](rd_kafka_t* client, int timeout_ms) -> Result<Watermarks> {
    auto marks = query_watermarks(client, {partition}, timeout_ms);
    if (!marks) return fail(std::move(marks));
    return marks->front();
  };
  return ask_leader(core_, std::move(query), std::move(partition));
}

Task<std::vector<Watermarks>> Admin::all_watermarks(std::vector<TopicPartition> partitions) {
  if (auto* model = core_->model()) co_return co_await model->all_watermarks(std::move(partitions));
  if (partitions.empty()) co_return std::vector<Watermarks>();
  auto query = [partitions = std::move(partitions)](rd_kafka_t* client, int timeout_ms) {
    return query_watermarks(client, partitions, timeout_ms);
  };
  co_return co_await ask_leader(core_, std::move(query));
}

Task<std::int64_t> Admin::offset_at(TopicPartition partition, Timestamp when) {
  if (auto* model = core_->model()) co_return co_await model->offset_at(std::move(partition), when);
  auto query = [partition, when](rd_kafka_t* client, int timeout_ms) -> Result<std::int64_t> {
    const internal::ListPtr list =
        internal::to_list(std::vector<PartitionOffset>{{partition, when.time_since_epoch().count()}});
    auto code = rd_kafka_offsets_for_times(client, list.get(), timeout_ms);
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) code = list->elems[0].err;
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return list->elems[0].offset;
    return fail(to_error(code, fmt::format("look up an offset by timestamp in {}", to_string(partition))));
  };
  const std::int64_t found = co_await ask_leader(core_, std::move(query), partition);
  if (found >= 0) co_return found;
  const Watermarks marks = co_await watermarks(std::move(partition));
  co_return marks.end;
}

Task<std::vector<std::string>> Admin::groups() {
  if (auto* model = core_->model()) return model->groups();
  return AdminCore::run_blocking(core_, list_groups);
}

Task<std::vector<std::string>> Admin::group_clients(std::string group, std::chrono::milliseconds timeout) {
  if (auto* model = core_->model()) return model->group_clients(std::move(group), timeout);
  return AdminCore::run_blocking(core_, [group = std::move(group), timeout](rd_kafka_t* client, int) {
    return list_group_clients(client, group, static_cast<int>(timeout.count()));
  });
}

Task<GroupDescription> Admin::describe_group(std::string group) {
  if (auto* model = core_->model()) co_return co_await model->describe_group(std::move(group));
  const std::string what = fmt::format("describe group {}", group);
  const auto ask = [&group](const AdminCore::Request& request) {
    const char* name = group.c_str();
    rd_kafka_DescribeConsumerGroups(request.client, &name, 1, request.options, request.queue);
  };
  const auto read = [&what](rd_kafka_event_t* event) -> Result<GroupDescription> {
    std::size_t count = 0;
    const auto* result = rd_kafka_event_DescribeConsumerGroups_result(event);
    const auto* const* groups = rd_kafka_DescribeConsumerGroups_result_groups(result, &count);
    if (count == 0) return fail(Error::internal("{}: the broker's response is empty", what));
    return to_group_description(groups[0], what);
  };
  co_return co_await ask_coordinator(core_, RD_KAFKA_ADMIN_OP_DESCRIBECONSUMERGROUPS, what, ask, read);
}

Task<std::vector<PartitionOffset>> Admin::committed(std::string group) {
  if (auto* model = core_->model()) co_return co_await model->committed(std::move(group));
  const std::string what = fmt::format("read the offsets of group {}", group);
  // List the partitions explicitly: librdkafka 2.0's request for all partitions has extra bytes, which makes strict
  // brokers disconnect.
  std::vector<TopicPartition> partitions;
  for (const TopicDescription& topic : co_await topics()) {
    for (const PartitionDescription& partition : topic.partitions) {
      partitions.push_back({topic.name, partition.partition});
    }
  }
  if (partitions.empty()) co_return std::vector<PartitionOffset>();
  co_await AdminCore::need_group(core_, group);
  const auto ask = [&](const AdminCore::Request& request) {
    auto* offsets = rd_kafka_ListConsumerGroupOffsets_new(group.c_str(), internal::to_list(partitions).get());
    rd_kafka_ListConsumerGroupOffsets(request.client, &offsets, 1, request.options, request.queue);
    rd_kafka_ListConsumerGroupOffsets_destroy(offsets);
  };
  co_return co_await ask_for_offsets(core_, RD_KAFKA_ADMIN_OP_LISTCONSUMERGROUPOFFSETS, what, ask,
                                     rd_kafka_ListConsumerGroupOffsets_result_groups);
}

Task<> Admin::set_committed(std::string group, std::vector<PartitionOffset> offsets) {
  if (auto* model = core_->model()) co_return co_await model->set_committed(std::move(group), std::move(offsets));
  if (offsets.empty()) co_return;
  const std::string what = fmt::format("set the offsets of group {}", group);
  const auto ask = [&](const AdminCore::Request& request) {
    auto* change = rd_kafka_AlterConsumerGroupOffsets_new(group.c_str(), internal::to_list(offsets).get());
    rd_kafka_AlterConsumerGroupOffsets(request.client, &change, 1, request.options, request.queue);
    rd_kafka_AlterConsumerGroupOffsets_destroy(change);
  };
  auto changed = co_await ask_for_offsets(core_, RD_KAFKA_ADMIN_OP_ALTERCONSUMERGROUPOFFSETS, what, ask,
                                          rd_kafka_AlterConsumerGroupOffsets_result_groups)
                     .result();
  // A broker answers as it would to a member that has been replaced.
  if (!changed && changed.error().code() == Code::kAborted)
    co_await Error::failed_precondition("{}: it has members; stop them first", what).caused_by(changed.error());
  co_await std::move(changed);
}

Task<> Admin::delete_group(std::string group) {
  const std::string what = fmt::format("delete group {}", group);
  const auto ask = [&group](const AdminCore::Request& request) {
    auto* name = rd_kafka_DeleteGroup_new(group.c_str());
    rd_kafka_DeleteGroups(request.client, &name, 1, request.options, request.queue);
    rd_kafka_DeleteGroup_destroy(name);
  };
  co_await ask_for_offsets(core_, RD_KAFKA_ADMIN_OP_DELETEGROUPS, what, ask, rd_kafka_DeleteGroups_result_groups);
}

Task<std::vector<Record>> Admin::read_range(TopicPartition partition, std::int64_t from, std::int64_t to,
                                            ReadLimits limits) {
  if (auto* model = core_->model()) co_return co_await model->read_range(std::move(partition), from, to, limits);
  const Watermarks marks = co_await watermarks(partition);
  from = std::max(from, marks.first);
  to = std::min(to, marks.end);
  if (from >= to) co_return std::vector<Record>();
  const std::shared_ptr<AdminCore> core = core_;
  co_await core->readers().acquire();
  std::shared_ptr<internal::Instance> reader;
  // librdkafka 2.8 often takes a second to destroy a client, which the caller need not wait for.
  const Defer close([&] { go_named("kafka reader's end", &close_reader, core, std::move(reader)); });
  const AdminOptions options{.connection = core->options().connection, .timeout = core->timeout()};
  co_return co_await blocking([&] { return internal::read_range(options, partition, from, to, limits, reader); });
}

}  // namespace skerry::kafka
