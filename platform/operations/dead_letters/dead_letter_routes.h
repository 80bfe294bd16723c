// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/events/dead-letters. Like `skerry ctl`, they work through DeadLetterAdmin.
#pragma once

#include <memory>
#include <utility>

#include "platform/operations/events/broker_session.h"
#include "platform/operations/replies.h"

namespace skerry::platform {

class DeadLetterRoutes final : public dashboard::ApiGroup {
 public:
  /// EventRoutes shares `broker`, and stops it.
  explicit DeadLetterRoutes(std::shared_ptr<BrokerAccess> broker) : broker_(std::move(broker)) {}

  void add_routes(http::Routes& routes) override;

 private:
  Task<http::Response> letter_queues(http::Request request);
  Task<http::Response> letters(http::Request request);
  Task<http::Response> settle(Settlement settlement, http::Request request);
  Task<http::Response> release(http::Request request);

  const std::shared_ptr<BrokerAccess> broker_;
};

}  // namespace skerry::platform
