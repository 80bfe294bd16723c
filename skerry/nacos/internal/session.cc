// SPDX-License-Identifier: Apache-2.0
#include "skerry/nacos/internal/session.h"

#include <atomic>
#include <utility>

#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/grpc/framing.h"
#include "skerry/net/stream.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::nacos {
namespace {

// Calls rather than HTTP/2 pings, for which Nacos closes the connection.
constexpr std::chrono::seconds kHealthCheckInterval{5};
constexpr std::size_t kMaxWaitingPushes = 100'000;
constexpr const char* kTagHeader = "Vipserver-Tag";
// As the refused token, it asks for a login unless there is a token.
constexpr const char* kNoToken = "-";

Error as_outage(const Error& error, std::chrono::milliseconds timeout) {
  if (error.code() == Code::kDeadlineExceeded) return Error::unavailable("no answer within {} ms", timeout.count());
  return Error::unavailable("{}", error.message());
}

}  // namespace

Session::Session(const Settings& settings, HttpApi& http_api, net::HostPort server, Module module)
    : settings_(settings),
      http_api_(http_api),
      server_(std::move(server)),
      grpc_server_{server_.host, static_cast<std::uint16_t>(server_.port + settings.grpc_offset)},
      module_(module == Module::kNaming ? "naming" : "config"),
      http_({.protocol = http::Protocol::kHttp2,
             .tls = settings.tls,
             .max_connections_per_endpoint = 1,
             .max_attempts = 1}) {}

http::RequestHead Session::head_for(std::string_view path) const {
  http::RequestHead head{.method = "POST",
                         .target = std::string(path),
                         .authority = grpc_server_.to_string(),
                         .scheme = settings_.tls ? "https" : "http"};
  (void)head.headers.add("content-type", "application/grpc");
  (void)head.headers.add("te", "trailers");
  return head;
}

Envelope Session::envelope_for(std::string type, boost::json::object body) const {
  return {.type = std::move(type), .body = std::move(body), .client_ip = client_ip_};
}

Task<Envelope> Session::exchange(std::string frame) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  http::Response response = co_await http_.send(http::Request(head_for(kCallPath), std::move(frame)), endpoint_);
  const std::string body = co_await response.body.read_all(kMaxEnvelopeBytes);
  const Result<grpc::Frame> message = grpc::single_frame(body, kMaxEnvelopeBytes);
  if (message) co_return co_await Envelope::parse(message->payload);
  co_return Error::unavailable("status {}: {}", response.status,
                               response.headers.get("grpc-message").value_or("not an answer of Nacos"));
}

Task<Envelope> Session::ask(Envelope request, std::chrono::milliseconds timeout) {
  for (Backoff backoff;; co_await sleep(backoff.next())) {
    Result<Envelope> response = co_await with_timeout(timeout, exchange(request.to_frame())).result();
    if (!response) co_return as_outage(response.error(), timeout);
    const Result<> outcome = outcome_of(*response);
    if (outcome) co_return *std::move(response);
    if (outcome.error().code() != Code::kFailedPrecondition) co_return outcome.error();
    // Not every server confirms the set-up, and a call can overtake it.
    if (steady_now() > set_up_at_ + timeout) co_return as_outage(outcome.error(), timeout);
  }
}

Task<> Session::set_up() {
  {
    // Tells this host's address, and picks one of the server's, so that a change in DNS does not end the session.
    const std::unique_ptr<net::Stream> trial = co_await net::connect(grpc_server_);
    endpoint_ = {trial->peer_address().ip(), grpc_server_.port};
    client_ip_ = settings_.client_ip.empty() ? trial->local_address().ip() : settings_.client_ip;
  }
  (void)co_await ask(envelope_for("ServerCheckRequest", boost::json::object()), settings_.timeout);
  boost::json::object labels{{"source", "sdk"}, {"module", module_}};
  for (const auto& [name, value] : settings_.gray_labels) labels["app_" + name] = value;
  if (!settings_.gray_tag.empty()) {
    labels[kTagHeader] = settings_.gray_tag;
    labels[std::string("app_") + kTagHeader] = settings_.gray_tag;
  }
  const boost::json::object body{{"clientVersion", "Skerry"}, {"tenant", settings_.tenant()}, {"labels", labels}};
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  stream_ = co_await http_.open(head_for(kStreamPath), false, endpoint_);
  co_await stream_->write(envelope_for("ConnectionSetupRequest", body).to_frame());
  set_up_at_ = steady_now();
  (void)co_await ask(envelope_for("HealthCheckRequest", boost::json::object()), settings_.timeout);
}

Task<> Session::open() {
  const Result<> done = co_await with_timeout(settings_.timeout, set_up()).result();
  if (!done)
    co_await as_outage(done.error(), settings_.timeout).annotate(fmt::format("gRPC port {}", grpc_server_.port));
  const Result<std::string> login = co_await http_api_.token(server_, kNoToken).result();
  if (login) co_return;
  if (login.error().code() != Code::kPermissionDenied) co_await login.error();
  // A server whose authentication is off still refuses a wrong login. Any read tells whether it needs one.
  const bool is_naming = std::string_view(module_) == "naming";
  boost::json::object read{{"module", module_}, {is_naming ? "serviceName" : "dataId", "skerry-login-check"}};
  read[is_naming ? "groupName" : "group"] = settings_.group;
  read[is_naming ? "namespace" : "tenant"] = is_naming ? settings_.namespace_id : settings_.tenant();
  Envelope request = envelope_for(is_naming ? "ServiceQueryRequest" : "ConfigQueryRequest", std::move(read));
  const Result<Envelope> answer = co_await ask(std::move(request), settings_.timeout).result();
  if (!answer && answer.error().code() != Code::kNotFound) co_await login.error();
  static std::atomic<bool> has_warned{false};
  if (!has_warned.exchange(true))
    log::warning("Nacos refuses the login but needs none; correct it or remove it",
                 {{"error", login.error().message()}});
}

Task<Envelope> Session::call(std::string type, boost::json::object body) {
  body["module"] = module_;
  Envelope request = envelope_for(std::move(type), std::move(body));
  if (!settings_.gray_tag.empty()) request.headers[kTagHeader] = settings_.gray_tag;
  for (std::string refused;;) {
    std::string token = co_await http_api_.token(server_, refused);
    if (!token.empty()) request.headers["accessToken"] = token;
    Result<Envelope> response = co_await ask(request, settings_.timeout).result();
    // A token can end early, as when the server gets another key.
    const bool may_be_stale =
        !response && response.error().code() == Code::kPermissionDenied && !settings_.login.username.empty();
    if (!may_be_stale || !refused.empty()) co_return co_await std::move(response);
    refused = token.empty() ? kNoToken : std::move(token);
  }
}

Task<> Session::call_http(std::string method, std::string path, http::Query query) {
  std::string token = co_await http_api_.token(server_);
  if (!token.empty()) query.add("accessToken", std::move(token));
  (void)co_await http_api_.send(server_, std::move(method), path + "?" + query.to_string(), http::Query());
}

Task<> Session::answer(Envelope request) {
  if (!request.type.ends_with("Request")) co_return;
  const std::string name = request.type.substr(0, request.type.rfind("Request"));
  const boost::json::object body{{"resultCode", 200}, {"errorCode", 0}, {"requestId", request["requestId"].text()}};
  co_await stream_->write(envelope_for(name + "Response", body).to_frame());
  if (name == "ConnectReset") co_await Error::unavailable("the server has asked for a new connection");
  if (name != "NotifySubscriber" && name != "ConfigChangeNotify") co_return;
  if (pushes_.size() == kMaxWaitingPushes) co_await Error::unavailable("{} notifications are waiting", pushes_.size());
  pushes_.push_back(std::move(request));
  has_pushes_.set();
}

Task<> Session::answer_repeatedly() {
  (void)co_await stream_->head();
  grpc::Deframer deframer(kMaxEnvelopeBytes);
  while (std::optional<std::string> chunk = co_await stream_->read()) {
    deframer.feed(*std::move(chunk));
    while (const std::optional<grpc::Frame> frame = co_await deframer.next()) {
      Envelope request = co_await Envelope::parse(frame->payload);
      co_await answer(std::move(request));
    }
  }
  co_await Error::unavailable("the server has ended the session");
}

Task<> Session::check_repeatedly() {
  for (;;) {
    co_await skerry::internal::pause_between_rounds(kHealthCheckInterval);
    // More patient than a call, because giving up takes the session's instance out of the registry.
    (void)co_await ask(envelope_for("HealthCheckRequest", boost::json::object()), 2 * settings_.timeout);
  }
}

Task<> Session::run() {
  const Result<> ended = co_await race(answer_repeatedly(), check_repeatedly()).result();
  co_await as_outage(ended.error(), settings_.timeout);
}

Task<> Session::pushed() { co_await has_pushes_.wait(); }

std::vector<Envelope> Session::take_pushes() {
  has_pushes_.reset();
  return std::exchange(pushes_, {});
}

}  // namespace skerry::nacos
