// SPDX-License-Identifier: Apache-2.0
//
// The World of a run.
#pragma once

#include "platform/simulator/run/cluster.h"

namespace skerry::platform::simulator {

class UsersWorld final : public sim::World {
 public:
  UsersWorld(Stage& stage, Instance& users, DatabaseReader& reader) : stage_(stage), users_(users), reader_(reader) {}

  Task<http::Response> send(std::string method, std::string url, std::string body,
                            testing::TestHeaders headers) override;
  Service& app() override { return *users_.launch->app; }
  Task<> configure(config::ConfigKey key, std::string text) override;
  void note(const std::string& text) override;

 private:
  std::vector<sql::Row> rows(const std::string& service, const std::string& sql,
                             const std::vector<sql::Value>& arguments) override;
  void give_up(const Error& error) override { stage_.end(kValidTest, error.message()); }
  Machine& service_named(const std::string& name);
  Task<http::Response> exchange(http::Request request, bool by_gateway);

  Stage& stage_;
  Instance& users_;
  DatabaseReader& reader_;
};

}  // namespace skerry::platform::simulator
