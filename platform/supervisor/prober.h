// SPDX-License-Identifier: Apache-2.0
//
// Prober makes the supervisor's requests to its instances: health probes, and reads from their admin listeners.
#pragma once

#include <chrono>
#include <string>

#include "skerry/discovery/instance.h"
#include "skerry/http/client.h"

namespace skerry::platform {

/// Thread-safe. Its requests are not traced.
class Prober {
 public:
  /// `address` is host:port. Fails with the reason: FAILED_PRECONDITION if the instance answered that it is not
  /// healthy, and DEADLINE_EXCEEDED after the check's timeout.
  Task<> probe(discovery::HealthCheck check, std::string address);
  /// The body of a 2xx response to GET `path`.
  Task<std::string> read(std::string address, std::string path, std::chrono::seconds timeout);
  /// Whether an admin listener lets a change without a token through to its routes.
  Task<bool> admits_changes(std::string address, std::chrono::seconds timeout);

  /// "HTTP GET 127.0.0.1:40001/ready"
  static std::string describe(const discovery::HealthCheck& check, const std::string& address);

 private:
  http::Client http1_;
  http::Client http2_{http::ClientOptions{.protocol = http::Protocol::kHttp2}};
};

}  // namespace skerry::platform
