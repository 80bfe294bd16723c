// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/events/waiting, which ask the admin listeners of the registered instances.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "platform/operations/admin_connector.h"
#include "platform/operations/events/message_types.h"
#include "platform/operations/waiting_admin.h"
#include "skerry/events/internal/waiting_events.h"

namespace skerry::platform {

class WaitingRoutes final : public dashboard::ApiGroup {
 public:
  explicit WaitingRoutes(const dashboard::ReadRegistry& read_registry, std::string token = {})
      : admins_(read_registry, std::move(token)), types_(read_registry) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the services' events"; }
  /// The databases that are older than their places in the topics, and the outboxes that are stuck.
  Task<Problems> problems() override;

 private:
  using Place = events::internal::WaitingPlace;

  Task<http::Response> counts();
  Task<http::Response> list(Place place, http::Request request);
  /// `action` is "discard" or "send".
  Task<http::Response> change(Place place, std::string action, http::Request request);

  AdminConnector<WaitingAdmin> admins_;
  MessageTypes types_;
  std::mutex mutex_;
  std::map<std::string, events::internal::EventGaps> reports_;  // the last of each service
};

}  // namespace skerry::platform
