// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/broker_survey.h"

#include <algorithm>
#include <map>
#include <set>

#include "skerry/async/parallel_map.h"
#include "skerry/events/internal/group_pause.h"
#include "skerry/queue/internal/layout.h"

namespace skerry::platform {
namespace {

// Each of these requests occupies a thread.
constexpr std::size_t kMaxConcurrentGroupReads = 4;

struct GroupFacts {
  skerry::kafka::GroupDescription description;
  std::vector<skerry::kafka::PartitionOffset> committed;
};

Task<GroupFacts> read_group(std::shared_ptr<skerry::kafka::Admin> admin, std::string name) {
  GroupFacts facts;
  facts.description = co_await admin->describe_group(name);
  facts.committed = co_await admin->committed(name);
  co_return facts;
}

Task<std::vector<SurveyedTopic>> read_topics(std::shared_ptr<skerry::kafka::Admin> admin) {
  std::vector<skerry::kafka::TopicDescription> descriptions = co_await admin->topics();
  std::erase_if(descriptions,
                [](const skerry::kafka::TopicDescription& topic) { return topic.name.starts_with("__"); });
  std::vector<skerry::kafka::TopicPartition> led;
  for (const skerry::kafka::TopicDescription& topic : descriptions) {
    for (const skerry::kafka::PartitionDescription& partition : topic.partitions) {
      if (partition.leader >= 0) led.push_back({topic.name, partition.partition});
    }
  }
  const std::vector<skerry::kafka::Watermarks> marks = co_await admin->all_watermarks(std::move(led));
  auto next = marks.begin();
  std::vector<SurveyedTopic> topics;
  for (skerry::kafka::TopicDescription& description : descriptions) {
    SurveyedTopic& topic = topics.emplace_back(SurveyedTopic{std::move(description), {}});
    for (const skerry::kafka::PartitionDescription& partition : topic.description.partitions) {
      topic.marks.push_back(partition.leader >= 0 ? *next++ : skerry::kafka::Watermarks());
    }
  }
  co_return topics;
}

template <class T>
const T* find_named(const std::vector<T>& sorted, std::string_view name) {
  const auto name_of = [](const T& item) { return std::string_view(item.name()); };
  const auto found = std::ranges::lower_bound(sorted, name, {}, name_of);
  return found != sorted.end() && found->name() == name ? &*found : nullptr;
}

}  // namespace

std::int64_t SurveyedTopic::messages() const {
  std::int64_t count = 0;
  for (const skerry::kafka::Watermarks& range : marks) count += range.end - range.first;
  return count;
}

std::int64_t GroupPosition::next() const { return std::min(std::max(committed, marks.first), marks.end); }

std::int64_t SurveyedGroup::lag() const {
  std::int64_t sum = 0;
  for (const GroupPosition& position : positions) sum += position.lag();
  return sum;
}

const SurveyedTopic* BrokerSurvey::topic(std::string_view name) const { return find_named(topics, name); }
const SurveyedGroup* BrokerSurvey::group(std::string_view name) const { return find_named(groups, name); }

std::vector<std::string> BrokerSurvey::work_queues() const {
  const auto exists = [this](const queue::internal::NamedLane& lane) { return topic(lane.name) != nullptr; };
  std::vector<std::string> queues;
  for (const SurveyedTopic& candidate : topics) {
    if (std::ranges::all_of(queue::internal::lanes_of(candidate.name()), exists)) queues.push_back(candidate.name());
  }
  return queues;
}

std::vector<GroupPosition> positions_of(const BrokerSurvey& survey, const skerry::kafka::GroupDescription& group,
                                        const std::vector<skerry::kafka::PartitionOffset>& committed) {
  std::map<skerry::kafka::TopicPartition, GroupPosition> known;
  std::set<std::string> read;
  for (const skerry::kafka::GroupMember& member : group.members) {
    for (const skerry::kafka::TopicPartition& partition : member.partitions) {
      known[partition].member = member.id;
      read.insert(partition.topic);
    }
  }
  const bool is_assigned = !read.empty() && group.state == "Stable";
  for (const skerry::kafka::PartitionOffset& commit : committed) {
    known[commit.partition].committed = commit.offset;
    known[commit.partition].metadata = commit.metadata;
    if (!is_assigned) read.insert(commit.partition.topic);
  }
  read.erase(events::internal::pause_topic(group.name));
  std::vector<GroupPosition> positions;
  for (const std::string& name : read) {
    const SurveyedTopic* topic = survey.topic(name);
    for (std::size_t i = 0; topic != nullptr && i < topic->marks.size(); ++i) {
      const skerry::kafka::TopicPartition partition{name, topic->description.partitions[i].partition};
      GroupPosition& position = positions.emplace_back(std::move(known[partition]));
      position.partition = partition;
      position.marks = topic->marks[i];
    }
  }
  return positions;
}

Task<std::shared_ptr<const BrokerSurvey>> take_survey(std::shared_ptr<skerry::kafka::Admin> admin) {
  const auto survey = std::make_shared<BrokerSurvey>();
  // Before the commits, so that a group that keeps up shows no lag.
  survey->topics = co_await read_topics(admin);
  std::vector<std::string> names = co_await admin->groups();
  const auto read = [&admin](std::string name) { return read_group(admin, std::move(name)); };
  std::vector<GroupFacts> groups = co_await parallel_map(std::move(names), kMaxConcurrentGroupReads, read);
  for (GroupFacts& group : groups) {
    std::vector<GroupPosition> positions = positions_of(*survey, group.description, group.committed);
    survey->groups.push_back({std::move(group.description), std::move(positions)});
  }
  co_return std::shared_ptr<const BrokerSurvey>(survey);
}

}  // namespace skerry::platform
