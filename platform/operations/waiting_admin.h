// SPDX-License-Identifier: Apache-2.0
//
// A client for the routes of skerry/events/internal/waiting_routes.h. The instances of a service share their database,
// so one of them answers for all.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "platform/operations/admin_client.h"
#include "skerry/base/json.h"
#include "skerry/events/internal/event_gaps.h"

namespace skerry::platform {

class WaitingAdmin : public AdminClient {
 public:
  WaitingAdmin(http::Client& client, std::vector<discovery::Instance> instances,
               std::chrono::nanoseconds probe_timeout = kAdminLimit)
      : AdminClient("waiting-events", client, std::move(instances), probe_timeout) {}

  /// Those that find_services() has found.
  std::vector<std::string> services() const {
    std::vector<std::string> names;
    for (const auto& [service, addresses] : hosts_) names.push_back(service);
    return names;
  }

  /// What one of services() reported at that time.
  Result<events::internal::EventGaps> gaps(const std::string& service) const {
    return parse_json<events::internal::EventGaps>(probed_.at(hosts_.at(service).front()));
  }

  /// Precondition: the service is among services(). Never tries a second instance.
  template <class T>
  Task<T> call(std::string service, std::string method, std::string target) {
    const Answer answer =
        co_await ask(hosts_.at(service).front(), std::move(method), "/debug/waiting-events/" + target);
    if (answer.status != kOk) co_return error_of(answer.status, answer.body);
    co_return co_await parse_json<T>(answer.body, {.bytes_max = kMaxAdminAnswerBytes});
  }
};

}  // namespace skerry::platform
