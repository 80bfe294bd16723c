// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/sagas, which ask the admin listeners of the registered instances.
#pragma once

#include <string>
#include <utility>

#include "platform/operations/admin_connector.h"
#include "platform/operations/saga_changes.h"

namespace skerry::platform {

class SagaRoutes final : public dashboard::ApiGroup {
 public:
  explicit SagaRoutes(dashboard::ReadRegistry read_registry, std::string token = {})
      : admins_(std::move(read_registry), std::move(token)) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the sagas"; }
  Task<Problems> problems() override;
  Task<SearchHits> search(std::string text) override;

 private:
  Task<http::Response> list(http::Request request);
  Task<http::Response> show(http::Request request);
  Task<http::Response> change(SagaRemedy remedy, http::Request request);

  AdminConnector<SagaAdmin> admins_;
};

}  // namespace skerry::platform
