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

  /// Runs in the task of the request, behind the head of the 101. Sets the connection's protocol before it first waits,
  /// and hands it `first_bytes`, which came behind the request. The connection goes on until that protocol ends it; the
  /// task is cancelled then.
  virtual Task<> run(Connection& connection, std::string first_bytes) = 0;
};

}  // namespace skerry::http::internal
