// SPDX-License-Identifier: Apache-2.0
//
// The standard health checking service, grpc.health.v1.Health, which load balancers and orchestrators query. The empty
// service name refers to the whole server.
//
//   auto health = std::make_shared<grpc::HealthStatuses>();
//   server.add(grpc::health_definition(health));
//   health->set("", grpc::ServingStatus::kServing);
//   // At shutdown, tell all watchers that the server is draining:
//   health->stop();
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "skerry/async/live.h"
#include "skerry/grpc/definition.h"

namespace skerry::grpc {

/// The values match grpc.health.v1.HealthCheckResponse.ServingStatus.
enum class ServingStatus : std::uint8_t { kUnknown = 0, kServing = 1, kNotServing = 2 };

/// The health of a server's services. Thread-safe.
class HealthStatuses {
 public:
  using Statuses = std::map<std::string, ServingStatus, std::less<>>;

  /// Sets the status of the service with this full name. Ignored after stop().
  void set(std::string service, ServingStatus status);
  /// Permanently sets all services to NOT_SERVING.
  void stop();
  /// Returns nullopt for an unknown service.
  std::optional<ServingStatus> get(std::string_view service) const;
  const Live<Statuses>& statuses() const { return statuses_; }

 private:
  std::mutex mutex_;
  bool stopped_ = false;
  Live<Statuses> statuses_{Statuses()};
};

/// Returns the health service, to pass to Server::add.
ServiceDefinition health_definition(std::shared_ptr<HealthStatuses> health);

}  // namespace skerry::grpc
