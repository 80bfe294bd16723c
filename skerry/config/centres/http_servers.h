// SPDX-License-Identifier: Apache-2.0
//
// Calls one of several equivalent servers, and stays with it until it fails. Belongs to one worker.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "skerry/http/client.h"
#include "skerry/http/internal/server_url.h"

namespace skerry::config::internal {

struct HttpReply {
  /// False for status 404.
  bool found = true;
  http::Headers headers;
  std::string body;
};

/// What status 404 means.
enum class Absence : std::uint8_t { kAnswer, kFault };

class HttpServers {
 public:
  /// Reads the parameters for TLS, and `timeout`. `credentials` says what to check after a refusal.
  static Result<std::unique_ptr<HttpServers>> make(const http::internal::ServerUrl& url, std::string credentials);
  HttpServers(std::vector<net::HostPort> servers, std::shared_ptr<net::TlsClient> tls,
              std::chrono::milliseconds timeout, std::string credentials);

  /// Tries each server once. `hold` is how long a server may delay its answer on purpose.
  Task<HttpReply> call(http::RequestHead head, std::string body, std::chrono::milliseconds hold, Absence absence);

 private:
  Task<HttpReply> exchange(net::HostPort server, http::RequestHead head, std::string body);

  const std::vector<net::HostPort> servers_;
  const std::string scheme_;
  const std::chrono::milliseconds timeout_;
  const std::string credentials_;
  std::size_t current_ = 0;
  http::Client http_;
};

}  // namespace skerry::config::internal
