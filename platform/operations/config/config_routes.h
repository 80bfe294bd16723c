// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's routes under /api/config. They have no key: they never decrypt a secret, and they withhold a text in
// which a field that a schema marks as secret is not encrypted.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "platform/operations/replies.h"
#include "skerry/config/store.h"

namespace skerry::platform {

class ConfigRoutes final : public dashboard::ApiGroup {
 public:
  explicit ConfigRoutes(const std::shared_ptr<skerry::etcd::Client>& client) : client_(client), store_(client) {}

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the configuration"; }
  Task<Problems> problems() override;
  Task<SearchHits> search(std::string text) override;

 private:
  Task<http::Response> read(std::string part, http::Request request);
  Task<http::Response> list();
  Task<http::Response> reach();
  Task<http::Response> check(http::Request request);
  Task<http::Response> change(std::string action, http::Request request);

  const std::shared_ptr<skerry::etcd::Client> client_;
  config::Store store_;
};

}  // namespace skerry::platform
