// SPDX-License-Identifier: Apache-2.0
//
// One TCP connection to a Nacos server. The server ties instances, subscriptions and listeners to it, so all of them
// end with the session. Belongs to one worker. Client opens and runs sessions.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/http/client.h"
#include "skerry/nacos/internal/envelope.h"
#include "skerry/nacos/internal/http_api.h"

namespace skerry::nacos {

enum class Module : std::uint8_t { kNaming, kConfig };

class Session {
 public:
  Session(const Settings& settings, HttpApi& http_api, net::HostPort server, Module module);

  const Settings& settings() const { return settings_; }

  /// Connects and logs in.
  Task<> open();
  /// Answers the server's requests, and fails when the connection breaks or the server stops answering.
  Task<> run();

  /// Fails as outcome_of() says, or with UNAVAILABLE.
  Task<Envelope> call(std::string type, boost::json::object body);
  /// Calls the HTTP port of the same server.
  Task<> call_http(std::string method, std::string path, http::Query query);

  /// Waits until take_pushes() has something to return.
  Task<> pushed();
  /// The notifications of changed services or documents since the last call.
  std::vector<Envelope> take_pushes();

 private:
  http::RequestHead head_for(std::string_view path) const;
  Envelope envelope_for(std::string type, boost::json::object body) const;
  Task<> set_up();
  Task<Envelope> exchange(std::string frame);
  Task<Envelope> ask(Envelope request, std::chrono::milliseconds timeout);
  Task<> answer(Envelope request);
  Task<> answer_repeatedly();
  Task<> check_repeatedly();

  const Settings& settings_;
  HttpApi& http_api_;
  const net::HostPort server_;
  const net::HostPort grpc_server_;
  const std::string module_;
  net::HostPort endpoint_;
  std::string client_ip_;
  std::chrono::steady_clock::time_point set_up_at_;
  http::Client http_;
  std::optional<http::Exchange> stream_;
  std::vector<Envelope> pushes_;
  Event has_pushes_;
};

}  // namespace skerry::nacos
