// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/events: topics, messages and consumer groups, on any Kafka broker. Its problems
// and search results include the dead letters, which come from the same survey of the broker.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "platform/operations/events/broker_session.h"
#include "platform/operations/replies.h"

namespace skerry::platform {

class EventRoutes final : public dashboard::ApiGroup {
 public:
  /// `scaled_to_zero` names the consumer groups whose service runs only while there is work.
  EventRoutes(std::shared_ptr<BrokerAccess> broker, std::set<std::string> scaled_to_zero,
              std::function<bool()> has_topics = nullptr)
      : broker_(std::move(broker)), scaled_to_zero_(std::move(scaled_to_zero)), has_topics_(std::move(has_topics)) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the event broker"; }
  Task<Problems> problems() override;
  Task<SearchHits> search(std::string text) override;
  bool is_shared() const override { return true; }
  Task<> stop() override { return broker_->stop(); }

 private:
  Task<http::Response> topics(http::Request request);
  Task<http::Response> messages(http::Request request);
  Task<http::Response> publish(http::Request request);
  Task<http::Response> groups(http::Request request);
  Task<http::Response> set_paused(http::Request request, bool paused);

  const std::shared_ptr<BrokerAccess> broker_;
  const std::set<std::string> scaled_to_zero_;
  const std::function<bool()> has_topics_;
};

}  // namespace skerry::platform
