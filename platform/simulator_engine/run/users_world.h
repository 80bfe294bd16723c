// SPDX-License-Identifier: Apache-2.0
//
// The World of a run.
#pragma once

#include <stdexcept>

#include "platform/simulator_engine/run/rule_looks.h"

namespace skerry::platform::simulator {

/// A rule's query cannot wait for a service's lock, and has no way to return an error, so it leaves the rule with this.
struct TableIsLocked : std::runtime_error {
  using std::runtime_error::runtime_error;
};

class UsersWorld final : public sim::World {
 public:
  UsersWorld(const Blueprint& system, Stage& stage, Cluster& cluster, Instance& users, DatabaseReader& reader,
             RuleLooks& looks)
      : system_(system), stage_(stage), cluster_(cluster), users_(users), reader_(reader), looks_(looks) {}

  Task<http::Response> send(std::string method, std::string url, std::string body,
                            testing::TestHeaders headers) override;
  Service& app() override { return *users_.launch->app; }
  Task<> configure(config::ConfigKey key, std::string text) override;
  void note(const std::string& text) override;
  /// What World::run_job and World::sign_in do.
  Task<> await_job(std::string service, std::string job);
  sim::Headers bearer_of(const auth::Identity& identity, std::string audience, const std::string& issuer);

 private:
  std::vector<sql::Row> rows(const std::string& service, const std::string& sql,
                             const std::vector<sql::Value>& arguments) override;
  void give_up(const Error& error) override { stage_.end(kValidTest, error.message()); }
  Machine& service_named(const std::string& name);
  Task<http::Response> exchange(http::Request request, bool by_gateway);

  const Blueprint& system_;
  Stage& stage_;
  Cluster& cluster_;
  Instance& users_;
  DatabaseReader& reader_;
  RuleLooks& looks_;
};

}  // namespace skerry::platform::simulator
