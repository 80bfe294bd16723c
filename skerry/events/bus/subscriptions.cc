// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/bus/subscriptions.h"

#include <utility>

#include "skerry/events/schema/schema_check.h"

namespace skerry::events::internal {
namespace {

Result<> check_names(const std::string& topic, const std::string& group) {
  if (group.empty()) return fail(Error::invalid_argument("the group name is empty"));
  if (Result<> checked = check_topic(topic); !checked) return checked;
  Result<> checked = check_topic(dead_letter_topic(topic, group));
  if (!checked) return fail(std::move(checked).error().annotate("the name of the dead letter topic is too long"));
  return {};
}

}  // namespace

bool needs_database(const ErasedHandler& handler, const SubscribeOptions& options) {
  return handler.transactional || options.ordering != Ordering::kAsReceived || options.retry_queue;
}

void Subscriptions::refuse(Error error) {
  if (!refusal_) refusal_ = std::move(error);
}

void Subscriptions::add(std::string topic, std::string group, ErasedHandler handler, SubscribeOptions options) {
  if (Result<> named = check_names(topic, group); !named) {
    refuse(std::move(named).error().annotate(fmt::format("the subscription of \"{}\" to {}", group, topic)));
  }
  if (!has_database_ && needs_database(handler, options)) {
    refuse(
        Error::failed_precondition("the subscription of \"{}\" to {} needs BusOptions::database because it uses a "
                                   "transactional handler, ordering or a retry queue",
                                   group, topic));
  }
  const auto [subscription, added] = groups_[group].try_emplace(topic);
  if (added) {
    subscription->second.options = std::move(options);
  } else if (subscription->second.options != options) {
    refuse(Error::failed_precondition(
        "the group \"{}\" subscribes to {} with conflicting options; pass the same SubscribeOptions each time", group,
        topic));
  }
  std::string type = handler.type;
  if (!subscription->second.handlers.emplace(std::move(type), std::move(handler)).second) {
    refuse(Error::failed_precondition("the group \"{}\" has two handlers for the same event type in {}", group, topic));
  }
}

void Subscriptions::add_records(std::string topic, std::string group, RecordHandler handler, SubscribeOptions options) {
  if (Result<> named = check_names(topic, group); !named) refuse(std::move(named).error());
  TopicSubscription& subscription = groups_[std::move(group)][std::move(topic)];
  subscription.options = std::move(options);
  subscription.records = std::move(handler);
}

void Subscriptions::allow_new_fields(const kafka::Properties& properties) {
  for (auto& [group, topics] : groups_) {
    for (auto& [topic, subscription] : topics) {
      for (const auto& [type, handler] : subscription.handlers) {
        if (is_unchecked_type(properties, type)) subscription.types_allowing_new_fields.insert(type);
      }
    }
  }
}

Result<> Subscriptions::check() const {
  if (refusal_) return fail(Error(*refusal_));
  return {};
}

}  // namespace skerry::events::internal
