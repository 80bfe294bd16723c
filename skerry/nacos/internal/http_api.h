// SPDX-License-Identifier: Apache-2.0
//
// What Nacos offers only on its HTTP port: the login, and persistent instances before version 2.3. Thread-safe.
#pragma once

#include <chrono>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/http/uri.h"
#include "skerry/nacos/internal/settings.h"

namespace skerry::nacos {

class HttpApi {
 public:
  explicit HttpApi(const Settings& settings) : settings_(settings) {}

  /// The access token, which is empty without a user. Logs in if the token is old, or is the `refused` one.
  Task<std::string> token(net::HostPort server, std::string refused = {});
  /// Returns the body of the response. `target` is relative to the context path.
  Task<std::string> send(net::HostPort server, std::string method, std::string target, http::Query form);

 private:
  Task<> log_in(net::HostPort server);

  const Settings& settings_;
  Mutex mutex_;
  std::string token_;
  std::chrono::steady_clock::time_point renew_at_;
};

}  // namespace skerry::nacos
