// SPDX-License-Identifier: Apache-2.0
//
// A client for the saga admin endpoints (skerry/saga/admin.h) of all registered instances. Instances that share a
// database report the same sagas. An unreachable instance is skipped with a warning, unless no other instance has
// sagas.
//
//   SagaAdmin admin(client, instances);
//   co_await admin.find_services("order");
//   for (const ListedSaga& saga : co_await admin.list({.state = "stuck"})) print(saga);
#pragma once

#include <boost/describe/class.hpp>

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "platform/operations/admin_client.h"
#include "skerry/saga/admin.h"

namespace skerry::platform {

/// See SagaAdmin::unknown.
inline constexpr std::size_t kMaxUnknownSagas = 100;

struct ListedSaga : saga::SagaSummary {
  std::string service;
};
BOOST_DESCRIBE_STRUCT(ListedSaga, (saga::SagaSummary), (service))

struct ShownSaga : saga::SagaDetails {
  std::string service;
};
BOOST_DESCRIBE_STRUCT(ShownSaga, (saga::SagaDetails), (service))

struct SagaFilter {
  /// Empty: any.
  std::string state;
  std::string saga;
  /// Unlimited if unset.
  std::optional<std::size_t> limit = {};
};

struct SagaPage {
  std::vector<ListedSaga> sagas;
  bool more = false;
  /// Unset if every instance has answered.
  std::optional<std::vector<std::string>> warnings = {};
};
BOOST_DESCRIBE_STRUCT(SagaPage, (), (sagas, more, warnings))

struct ShownSagas {
  std::vector<ShownSaga> sagas;
};
BOOST_DESCRIBE_STRUCT(ShownSagas, (), (sagas))

class SagaAdmin : public AdminClient {
 public:
  SagaAdmin(http::Client& client, std::vector<discovery::Instance> instances,
            std::chrono::nanoseconds probe_timeout = kAdminLimit)
      : AdminClient("sagas", client, std::move(instances), probe_timeout) {}

  /// The newest first.
  Task<std::vector<ListedSaga>> list(SagaFilter filter);
  /// Like list(), and says whether there are more. The filter must have a limit.
  Task<SagaPage> page(SagaFilter filter);
  /// The open sagas that no instance of their service can run: up to kMaxUnknownSagas of each definition and state.
  Task<std::vector<ListedSaga>> unknown();
  /// The sagas with this id, at most one per service.
  Task<std::vector<ShownSaga>> find(std::string id);
  /// NOT_FOUND; FAILED_PRECONDITION when several services have a saga of this id.
  Task<ShownSaga> show(std::string id);
  /// Both return the saga's new state. Errors: those of show and of the admin routes.
  Task<std::string> retry(std::string service, const std::string& id);
  Task<std::string> compensate(std::string service, const std::string& id, const std::string& reason);

 private:
  Task<std::vector<ListedSaga>> list_of(std::string service, std::string admin_address, SagaFilter filter);
  Task<std::string> change(std::string service, std::string target);
};

}  // namespace skerry::platform
