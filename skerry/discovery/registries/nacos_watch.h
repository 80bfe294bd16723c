// SPDX-License-Identifier: Apache-2.0
//
// Follows the services in Nacos in one session, and Skerry's documents in another. Belongs to one worker.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "skerry/discovery/registries/checked_watch.h"
#include "skerry/discovery/registries/nacos_format.h"

namespace skerry::discovery {

class NacosWatch {
 public:
  NacosWatch(nacos::Client& client, RegistryWatch watcher);

  /// Like Registry::watch(). If Nacos has accepted this process before, no refusal is for good.
  Task<> run(bool was_accepted);

 private:
  using TimePoint = std::chrono::steady_clock::time_point;

  void take_documents(const nacos::Documents& documents);
  void take_document_state(const Result<>& state);
  Task<> follow_services(nacos::Session& session);
  Task<> subscribe_to(nacos::Session& session, std::string service);
  Task<> read_catalog(nacos::Session& session);
  Task<nacos::ServiceHosts> subscribe_in_any_spelling(nacos::Session& session, std::string service);
  void take_push(const std::string& name, nacos::ServiceHosts service);
  void report_settings();
  void set_spelling(const std::string& service, const std::string& spelling);
  Task<> take_pushes(nacos::Session& session);
  void take_service(nacos::ServiceHosts service);
  void report(const nacos::ServiceHosts& service);
  void follow_overflows();

  nacos::Client& client_;
  const RegistryWatch watcher_;
  CheckedWatch checked_;
  nacos::DocumentWatch document_watch_;
  nacos::Documents documents_;
  int document_failures_ = 0;
  Event has_settings_;
  std::map<std::string, nacos::ServiceHosts> services_;
  /// Nacos's name for each service that has had instances, such as "userService" for "userservice".
  TextMap spellings_;
  TextMap settings_;
  std::set<std::string> catalog_;
  std::optional<TimePoint> catalog_at_;
  /// For the services that the current session has subscribed to.
  std::map<std::string, TimePoint> renew_at_;
  bool has_listed_ = false;
  bool has_failed_ = false;
  /// Until then, a missing instance may just not have registered again.
  TimePoint recovers_until_;
};

}  // namespace skerry::discovery
