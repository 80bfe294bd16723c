// SPDX-License-Identifier: Apache-2.0
//
// A test fixture that runs a gateway between real services and real clients over loopback sockets.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "platform/gateway/gateway.h"
#include "skerry/async/scope.h"
#include "skerry/http/testing/socket.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {

inline constexpr std::size_t kMaxFixtureBodyBytes = std::size_t{1} << 26;

/// A response that was read to its end.
struct Answer {
  int status = 0;
  http::Headers headers;
  std::string body;
  http::Headers trailers;

  std::string header(std::string_view name) const { return std::string(headers.get(name).value_or("")); }
};

/// The protocols on both sides of the gateway.
struct Protocols {
  http::Protocol in = http::Protocol::kHttp2;
  http::Protocol out = http::Protocol::kHttp2;
};

inline std::vector<Protocols> all_protocols() {
  using enum http::Protocol;
  return {{kHttp1, kHttp1}, {kHttp1, kHttp2}, {kHttp2, kHttp1}, {kHttp2, kHttp2}};
}

inline std::string protocols_name(const ::testing::TestParamInfo<Protocols>& info) {
  const auto digit = [](http::Protocol protocol) { return protocol == http::Protocol::kHttp1 ? "1" : "2"; };
  return std::string("http") + digit(info.param.in) + "_to_http" + digit(info.param.out);
}

class Fixture {
 public:
  explicit Fixture(telemetry::Telemetry& with_telemetry) : telemetry(with_telemetry) {}

  /// Starts one more instance of a service.
  Task<http::Server*> serve(std::string name, http::Handler handler);
  void add_instance(std::string name, const net::Address& at);
  /// Registers a service with no instances.
  void announce(const std::string& name) { resolver->set(name, {}); }

  Task<> start(GatewayOptions options);
  /// `yaml` is the content of a project file's `gateway` section, which is applied to `base`.
  Task<> start_yaml(std::string yaml);
  Result<> reload_yaml(std::string_view yaml);
  Result<GatewayOptions> options_of(std::string_view yaml) const;
  Task<> stop();

  http::Request request(std::string method, std::string target, http::Body body = {}) const {
    return http::Request(head(std::move(method), std::move(target)), std::move(body));
  }
  /// For http::Client::open.
  http::RequestHead head(std::string method, std::string target) const {
    return {.method = std::move(method), .target = std::move(target), .authority = address.to_string()};
  }
  static Task<Answer> read(http::Response response);
  static Task<Answer> ask(http::Client* client, http::Request request);
  /// Over HTTP/1.1.
  Task<Answer> ask(std::string method, std::string target, http::Body body = {});
  /// A "host" header sets the authority.
  Task<Answer> get(std::string target, std::initializer_list<http::Headers::Field> headers = {});

  telemetry::Telemetry& telemetry;
  GatewayOptions base;
  /// Where relative paths start.
  std::string folder;
  std::shared_ptr<http::StaticResolver> resolver = std::make_shared<http::StaticResolver>();
  std::unique_ptr<Gateway> gateway;
  net::Address address;
  http::Client client{http::ClientOptions{.redirects = {.max = 0}}};

 private:
  /// Leads every host name to the gateway.
  std::shared_ptr<http::StaticResolver> host_resolver_ = std::make_shared<http::StaticResolver>();
  http::Client host_client_{http::ClientOptions{.resolver = host_resolver_, .redirects = {.max = 0}}};
  std::vector<std::unique_ptr<http::Server>> services_;
  std::map<std::string, http::Endpoints> endpoints_;
};

using FixtureBody = std::function<Task<>(Fixture*)>;

/// Runs `body` and fails the test on error or timeout.
void with_gateway(FixtureBody body, unsigned workers = 1);

/// Why a gateway refuses this `gateway` section; empty if it is valid. Call it outside with_gateway().
std::string refusal_of(std::string_view yaml);

inline http::Headers headers_of(std::initializer_list<http::Headers::Field> fields) {
  http::Headers headers;
  for (const auto& [name, value] : fields) headers.add_validated(name, value);
  return headers;
}

/// Echoes the request line.
Task<http::Response> echo_request_line(http::Request request);

}  // namespace skerry::platform::gateway
