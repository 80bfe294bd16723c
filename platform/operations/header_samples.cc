// SPDX-License-Identifier: Apache-2.0
//
// The samples of the public headers, compiled by a test.
#include <vector>

#include "platform/operations/saga_admin.h"

namespace skerry::platform {
namespace {

void print(const ListedSaga&) {}

// saga_admin.h
Task<> list_stuck(http::Client& client, std::vector<discovery::Instance> instances) {
  SagaAdmin admin(client, instances);
  co_await admin.find_services("order");
  for (const ListedSaga& saga : co_await admin.list({.state = "stuck"})) print(saga);
}

}  // namespace
}  // namespace skerry::platform
