// SPDX-License-Identifier: Apache-2.0
//
// Subscriptions collects the handlers of a bus by group and topic, and remembers the first invalid one.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "skerry/events/subscriber/handling.h"
#include "skerry/kafka/properties.h"

namespace skerry::events::internal {

bool needs_database(const ErasedHandler& handler, const SubscribeOptions& options);

class Subscriptions {
 public:
  using Topics = std::map<std::string, TopicSubscription>;

  explicit Subscriptions(bool has_database) : has_database_(has_database) {}

  void add(std::string topic, std::string group, ErasedHandler handler, SubscribeOptions options);
  /// Precondition: the group has no other handler for the topic.
  void add_records(std::string topic, std::string group, RecordHandler handler, SubscribeOptions options);
  /// Lets the events of the types that the properties exempt from the schema check have only unknown fields.
  void allow_new_fields(const kafka::Properties& properties);
  /// Fails if a subscription was invalid; see Bus::subscribe.
  Result<> check() const;
  const std::map<std::string, Topics>& groups() const { return groups_; }

 private:
  void refuse(Error error);

  bool has_database_;
  std::map<std::string, Topics> groups_;
  std::optional<Error> refusal_;
};

}  // namespace skerry::events::internal
