// SPDX-License-Identifier: Apache-2.0
#include "platform/sidecar/loopback_api.h"

#include <algorithm>
#include <utility>

#include "skerry/auth/internal/crypto.h"
#include "skerry/base/encoding.h"
#include "skerry/http/uri.h"
#include "skerry/process/internal/shared_host.h"
#include "skerry/process/options.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {
namespace {

constexpr std::string_view kCallPrefix = "/call/";
constexpr std::chrono::seconds kApiStopTimeout{2};

bool is_called_service(std::string_view name) {
  return !name.empty() && name != "localhost" && name.find_first_of(".:%") == std::string_view::npos;
}

bool names_loopback(std::string_view authority) {
  const Result<http::Authority> parsed = http::Authority::parse(authority);
  return parsed && (parsed->host == "127.0.0.1" || parsed->host == "localhost");
}

// Browsers send neither: they use absolute targets only with a proxy, and HTTP/2 only with TLS.
bool is_proxy_request(const http::Request& request) {
  if (request.version == http::Version::kHttp2) return is_called_service(request.authority);
  // A client that knows no exceptions also sends its requests for the API through the proxy.
  const bool is_for_api = request.connection && request.authority == request.connection->local;
  return !request.scheme.empty() && !is_for_api;
}

Result<> refuse_web_pages(const http::Request& request) {
  if (!names_loopback(request.authority)) {
    return fail(
        Error::permission_denied("the sidecar only serves the hosts 127.0.0.1 and localhost; use /call/SERVICE"));
  }
  if (request.headers.contains("origin") || request.headers.get("sec-fetch-site").value_or("none") != "none") {
    return fail(Error::permission_denied("the sidecar does not serve web pages; remove Origin and Sec-Fetch-Site"));
  }
  return {};
}

}  // namespace

LoopbackApi::LoopbackApi(const SidecarSettings& settings, http::ClientOptions client, telemetry::Telemetry& telemetry,
                         ReadConfig read_config)
    : settings_(settings),
      telemetry_(telemetry),
      calls_(settings, std::move(client), telemetry),
      server_([this](http::Request request) { return handle(std::move(request)); }) {
  routes_.post("/publish/{topic}", [this](http::Request request) { return publish(std::move(request)); });
  routes_.get("/config", [read = std::move(read_config)](http::Request) -> Task<http::Response> {
    co_return http::json(co_await read());
  });
}

Task<std::string> LoopbackApi::start(skerry::kafka::ConnectionOptions connection, std::string token) {
  token_ = std::move(token);
  if (!connection.brokers.empty() && !process_variable(skerry::internal::kUnsharedBrokerVariable))
    publisher_ = co_await events::internal::EventPublisher::create(std::move(connection));
  const net::Address wanted = co_await net::Address::from_ip("127.0.0.1", settings_.api_port);
  // A request to this server is not one that the service handles, so it gets no server span and no metric.
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  Result<net::Address> address = co_await server_.listen(wanted).result();
  if (!address) co_return std::move(address).error().annotate("--api-port");
  co_return "http://" + address->to_string();
}

Task<> LoopbackApi::stop() { return server_.stop(kApiStopTimeout); }

// Removes the token, which is not for the service that is called.
Result<> LoopbackApi::take_token(http::Request& request) const {
  using skerry::auth::internal::is_same_secret;
  if (token_.empty()) return {};
  const auto take = [&request](const char* header, std::string_view expected) {
    const bool is_there = is_same_secret(request.headers.get(header).value_or(""), expected);
    request.headers.remove(header);
    return is_there;
  };
  const bool is_in_header = take("x-skerry-sidecar-token", token_);
  const bool is_password = take("proxy-authorization", "Basic " + base64_encode("skerry:" + token_));
  const std::string segment = "/" + token_ + "/";
  const bool is_in_path = is_same_secret(std::string_view(request.target).substr(0, segment.size()), segment);
  if (is_in_path) request.target.erase(0, segment.size() - 1);
  if (is_in_header || is_password || is_in_path) return {};
  return fail(Error::unauthenticated(
      "the sidecar needs its token; append your path to the whole of SKERRY_SIDECAR_URL, or send SKERRY_SIDECAR_TOKEN "
      "in the header x-skerry-sidecar-token"));
}

Task<http::Response> LoopbackApi::handle(http::Request request) {
  const SwitchTelemetry traced(telemetry_);
  co_await take_token(request);
  if (is_proxy_request(request)) co_return co_await calls_.call(std::move(request));
  co_await refuse_web_pages(request);
  if (request.target.starts_with(kCallPrefix)) co_return co_await call_by_path(std::move(request));
  co_return co_await routes_.handle(std::move(request));
}

// Not a route, because the rest of the target must stay as it was encoded.
Task<http::Response> LoopbackApi::call_by_path(http::Request request) {
  const std::string rest = request.target.substr(kCallPrefix.size());
  const std::size_t end = std::min(rest.find_first_of("/?"), rest.size());
  request.authority = rest.substr(0, end);
  if (!is_called_service(request.authority)) {
    co_return Error::invalid_argument("expected /call/SERVICE/PATH with the name of a service");
  }
  request.scheme = "http";
  request.target = rest.substr(end);
  if (!request.target.starts_with('/')) request.target.insert(0, "/");
  co_return co_await calls_.call(std::move(request));
}

Task<http::Response> LoopbackApi::publish(http::Request request) {
  if (publisher_ == nullptr) {
    co_return Error::failed_precondition("{}", process_variable(skerry::internal::kUnsharedBrokerVariable)
                                                   ? skerry::internal::kUnsharedBrokerReason
                                                   : "there is no event broker; set --kafka HOST:PORT");
  }
  events::internal::IngressOptions options{.topic = request.param("topic"), .source = settings_.service};
  options.type = (co_await request.query_param("type")).value_or("");
  options.key = (co_await request.query_param("key")).value_or("");
  if (options.type.empty() && !events::is_http_event(request.headers)) {
    co_return Error::invalid_argument("add ?type=TYPE to publish the body as an event's data, or send a CloudEvent");
  }
  co_return co_await publisher_->accept(std::move(request), std::move(options));
}

}  // namespace skerry::platform
