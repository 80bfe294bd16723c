// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/survey_view.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include <algorithm>

#include "platform/operations/events/broker_session.h"
#include "skerry/queue/internal/layout.h"

namespace skerry::platform {
namespace {

boost::json::array partitions_json(const SurveyedTopic& topic) {
  boost::json::array partitions;
  for (std::size_t i = 0; i < topic.marks.size(); ++i) {
    const skerry::kafka::PartitionDescription& partition = topic.description.partitions[i];
    partitions.push_back(boost::json::object{{"partition", partition.partition},
                                             {"first_offset", topic.marks[i].first},
                                             {"end_offset", topic.marks[i].end},
                                             {"leader", partition.leader},
                                             {"replicas", partition.replicas.size()},
                                             {"in_sync_replicas", partition.in_sync_replicas.size()}});
  }
  return partitions;
}

boost::json::array members_json(const SurveyedGroup& group) {
  boost::json::array members;
  for (const skerry::kafka::GroupMember& member : group.description.members) {
    members.push_back(boost::json::object{
        {"id", member.id},
        {"client_id", member.client_id},
        {"host", member.host},
        {"partition_count", std::ranges::count(group.positions, member.id, &GroupPosition::member)}});
  }
  return members;
}

boost::json::array positions_json(const SurveyedGroup& group) {
  boost::json::array positions;
  for (const GroupPosition& position : group.positions) {
    boost::json::object json{{"topic", position.partition.topic},
                             {"partition", position.partition.partition},
                             {"committed_offset", nullptr},
                             {"end_offset", position.marks.end},
                             {"lag", position.lag()},
                             {"member", position.member}};
    if (position.committed >= 0) json["committed_offset"] = position.committed;
    positions.push_back(std::move(json));
  }
  return positions;
}

}  // namespace

SurveyView::SurveyView(const BrokerSurvey& survey) : survey_(survey) {
  for (const std::string& name : survey.work_queues()) {
    queue_groups_.insert(queue::internal::worker_group(name));
    for (const queue::internal::NamedLane& lane : queue::internal::lanes_of(name)) queue_topics_.insert(lane.name);
  }
}

std::string_view SurveyView::kind_of(const SurveyedTopic& topic) const {
  if (queue_topics_.contains(topic.name())) return "queue";
  if (topic.name().starts_with('_')) return "internal";
  if (topic.name().ends_with(".retry")) return "retry";
  return holds_dead_letters(topic.name()) ? "dead_letters" : "events";
}

boost::json::object SurveyView::topic_json(const SurveyedTopic& topic, bool details) const {
  boost::json::array groups;
  for (const SurveyedGroup& group : survey_.groups) {
    const auto topic_of = [](const GroupPosition& position) -> const std::string& { return position.partition.topic; };
    const auto positions = std::ranges::equal_range(group.positions, topic.name(), {}, topic_of);
    if (positions.empty() || serves_queue(group)) continue;
    std::int64_t lag = 0;
    for (const GroupPosition& position : positions) lag += position.lag();
    groups.push_back(boost::json::object{{"name", group.name()}, {"lag", lag}});
  }
  boost::json::object json{{"name", topic.name()},
                           {"kind", kind_of(topic)},
                           {"partition_count", topic.marks.size()},
                           {"messages", topic.messages()},
                           {"groups", std::move(groups)}};
  if (details) json["partitions"] = partitions_json(topic);
  return json;
}

boost::json::object SurveyView::group_json(const SurveyedGroup& group, bool details) const {
  const std::vector<std::string> topics = topics_of(group, false);
  boost::json::object json{{"name", group.name()},
                           {"state", group.description.state},
                           {"member_count", group.description.members.size()},
                           {"lag", group.lag()},
                           {"topics", boost::json::array(topics.begin(), topics.end())}};
  if (!details) return json;
  json["members"] = members_json(group);
  json["positions"] = positions_json(group);
  return json;
}

std::vector<std::string> topics_of(const SurveyedGroup& group, bool lagging) {
  std::vector<std::string> topics;
  for (const GroupPosition& position : group.positions) {
    if (lagging && position.lag() == 0) continue;
    if (topics.empty() || topics.back() != position.partition.topic) topics.push_back(position.partition.topic);
  }
  return topics;
}

}  // namespace skerry::platform
