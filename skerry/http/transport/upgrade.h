// SPDX-License-Identifier: Apache-2.0
//
// Upgrade takes over a connection after a 101 response (RFC 9110 section 7.8). A handler sets it in Response::upgrade.
// HTTP/1.1 only.
#pragma once

#include <string>

#include "skerry/http/transport/connection.h"

namespace skerry::http::internal {

class Upgrade {
 public:
  Upgrade() = default;
  virtual ~Upgrade() = default;
  Upgrade(const Upgrade&) = delete;
  Upgrade& operator=(const Upgrade&) = delete;

  /// Runs in the request's task, after the 101 head. Must set the connection's protocol before first suspending, and
  /// pass it `first_bytes`, the input that followed the request. The connection stays open until that protocol closes
  /// it, which cancels the task.
  virtual Task<> run(Connection& connection, std::string first_bytes) = 0;
};

}  // namespace skerry::http::internal
