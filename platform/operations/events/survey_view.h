// SPDX-License-Identifier: Apache-2.0
//
// The JSON of the topics and consumer groups in a BrokerSurvey. Pure.
#pragma once

#include <boost/json/object.hpp>

#include <set>
#include <string>

#include "platform/operations/events/broker_survey.h"

namespace skerry::platform {

class SurveyView {
 public:
  /// The survey must outlive the view.
  explicit SurveyView(const BrokerSurvey& survey);

  /// With `details`, a topic lists its partitions, and a group its members and positions.
  boost::json::object topic_json(const SurveyedTopic& topic, bool details) const;
  boost::json::object group_json(const SurveyedGroup& group, bool details) const;

  /// Whether the group consists of a work queue's workers, which the queue's own page shows.
  bool serves_queue(const SurveyedGroup& group) const { return queue_groups_.contains(group.name()); }
  /// "events", "dead_letters", "retry", "queue" or "internal".
  std::string_view kind_of(const SurveyedTopic& topic) const;

 private:
  const BrokerSurvey& survey_;
  std::set<std::string> queue_topics_;
  std::set<std::string> queue_groups_;
};

/// The topics that the group reads, sorted; with `lagging`, only those in which messages wait.
std::vector<std::string> topics_of(const SurveyedGroup& group, bool lagging);

}  // namespace skerry::platform
