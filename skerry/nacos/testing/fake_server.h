// SPDX-License-Identifier: Apache-2.0
//
// A Nacos server in memory that is as strict and as late as Nacos 3.0: a session is one connection and is set up with a
// delay; it has one instance for each service; a client that leaves a push unanswered is dropped; changes show late;
// tokens expire; names and metadata have limits. It does not count HTTP/2 pings. Use it on one worker.
//
// Tests change its data with administer(), or with POST /fake/TYPE and the request's JSON.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "skerry/http/server.h"
#include "skerry/nacos/internal/envelope.h"

namespace skerry::nacos {

struct FakeOptions {
  /// Of the user "nacos". If empty, no login is needed.
  std::string password = {};
  std::chrono::seconds token_ttl{18'000};
  std::string login_path = "/nacos/v3/auth/user/login";
  /// Requests of these types, or about these services, get error 403.
  std::set<std::string> denied = {};
  bool drops_pushes = false;
  bool hides_publications = false;
  std::shared_ptr<net::TlsServer> tls = nullptr;
};

class FakeServer {
 public:
  explicit FakeServer(FakeOptions options = {});

  /// Listens on the HTTP address, and for gRPC on its port plus `grpc_offset`. Runs until cancelled.
  Task<> run(net::Address address, int grpc_offset = 1000);

  /// Handles a request without session or login, such as a ConfigPublishRequest. A ConnectResetRequest goes to all
  /// clients. SetPassword takes {"password": ...} and ends all tokens. DropServices forgets all instances.
  Envelope administer(const std::string& type, std::string_view json);

  FakeOptions& options() { return options_; }
  std::size_t session_count() const { return peers_.size(); }
  /// How many requests of a type have arrived; "login" counts the logins.
  int count_of(const std::string& type) { return counts_[type]; }

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  /// The namespace, the group, and the service or data id.
  using Key = std::tuple<std::string, std::string, std::string>;
  struct Peer;
  struct Release {
    std::string content, type, ips, tag;
    std::int64_t modified_ms = 0;
  };
  struct Stored {
    Release formal, gray;
  };
  struct Service {
    bool is_ephemeral = true;
    /// By connection, or by address if they belong to none.
    std::map<std::string, boost::json::value> hosts = {};
  };

  Task<http::Response> serve_http(http::Request request);
  Task<http::Response> serve_grpc(http::Request request);
  Task<> serve_stream(http::Request request, http::BodyWriter writer);
  Task<> read_stream(http::Body& body, Peer& peer);
  Task<> tick_repeatedly();
  Envelope admit(const std::string& connection, const Envelope& request);
  Envelope handle(Peer& peer, const Envelope& request);
  Envelope handle_naming(Peer& peer, const Envelope& request);
  Envelope change_host(const Peer& peer, const Key& key, const Envelope& request);
  Envelope handle_config(Peer& peer, const Envelope& request);
  Envelope handle_listen(Peer& peer, const Envelope& request);
  boost::json::object service_info(const Key& key) const;
  Release release_for(const Peer& peer, const Key& key);
  void show_changes();

  FakeOptions options_;
  std::map<std::string, Peer*> peers_;
  std::map<std::string, TimePoint> tokens_;
  std::map<std::string, int> counts_;
  std::map<Key, Service> services_;
  std::map<Key, Stored> stored_, shown_;
  /// When to announce each change.
  std::map<Key, TimePoint> changed_services_, changed_documents_;
  http::Server http_server_, grpc_server_;
};

}  // namespace skerry::nacos
