// SPDX-License-Identifier: Apache-2.0
//
// Makes an AdminClient for each request of the dashboard, and remembers the processes that need not be asked again.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "platform/operations/admin_client.h"
#include "platform/operations/replies.h"

namespace skerry::platform {

template <class Admin>
class AdminConnector {
 public:
  AdminConnector(dashboard::ReadRegistry read_registry, std::string token)
      : read_registry_(std::move(read_registry)), token_(std::move(token)) {}

  /// For an empty `service`, finding no service is not an error.
  Task<std::unique_ptr<Admin>> connect(std::string service) {
    std::vector<discovery::Instance> instances = co_await registered_instances(read_registry_);
    if (!service.empty()) {
      auto admin = std::make_unique<Admin>(client_, std::move(instances));
      admin->set_token(token_);
      co_await admin->find_services(std::move(service));
      co_return admin;
    }
    std::set<std::string> skipped;
    {
      const std::lock_guard lock(mutex_);
      std::erase_if(instances, [&](const discovery::Instance& instance) {
        return without_subject_.contains(process_of(instance)) && skipped.insert(process_of(instance)).second;
      });
    }
    auto admin = std::make_unique<Admin>(client_, std::move(instances), kProbeTimeout);
    admin->set_token(token_);
    // The instances that do not respond are among the warnings.
    (void)co_await admin->find_services("").result();
    for (const discovery::Instance& instance : admin->without_subject()) skipped.insert(process_of(instance));
    {
      const std::lock_guard lock(mutex_);
      without_subject_ = std::move(skipped);
    }
    co_return admin;
  }

 private:
  // Leaves time within the overview's limit to ask the instances that do respond.
  static constexpr std::chrono::seconds kProbeTimeout{2};

  static std::string process_of(const discovery::Instance& instance) {
    return fmt::format("{} {} {}", instance.id, instance.admin_address, instance.started_at);
  }

  const dashboard::ReadRegistry read_registry_;
  const std::string token_;
  http::Client client_;
  std::mutex mutex_;
  std::set<std::string> without_subject_;
};

}  // namespace skerry::platform
