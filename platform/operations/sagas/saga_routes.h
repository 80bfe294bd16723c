// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/sagas, which ask the admin listeners of the registered instances.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "platform/operations/replies.h"
#include "platform/operations/saga_changes.h"
#include "skerry/http/client.h"

namespace skerry::platform {

class SagaRoutes final : public dashboard::ApiGroup {
 public:
  explicit SagaRoutes(dashboard::ReadRegistry read_registry) : read_registry_(std::move(read_registry)) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the sagas"; }
  Task<Problems> problems() override;
  Task<SearchHits> search(std::string text) override;

 private:
  /// For an empty `service`, finding no service with sagas is not an error.
  Task<std::unique_ptr<SagaAdmin>> connect(std::string service);
  Task<http::Response> list(http::Request request);
  Task<http::Response> show(http::Request request);
  Task<http::Response> change(SagaRemedy remedy, http::Request request);

  const dashboard::ReadRegistry read_registry_;
  http::Client client_;
  std::mutex mutex_;
  /// The running processes that need not be asked again.
  std::set<std::string> without_sagas_;
};

}  // namespace skerry::platform
