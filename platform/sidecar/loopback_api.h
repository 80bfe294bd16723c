// SPDX-License-Identifier: Apache-2.0
//
// LoopbackApi is what a sidecar offers its program, as plain HTTP on 127.0.0.1:
//
//   ANY  /call/{service}/{path}   calls a service; so do a proxy request and HTTP/2 with the service as authority
//   POST /publish/{topic}         publishes events
//   GET  /config                  the service's live configuration
//
// It acts with the service's identity, so it refuses what a web page can send. With a token, a request must have that
// as the first segment of its path, as the password of the proxy user "skerry", or in x-skerry-sidecar-token.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "platform/sidecar/outgoing_calls.h"
#include "skerry/events/internal/event_publisher.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"

namespace skerry::platform {

class LoopbackApi {
 public:
  /// Returns a JSON object. Must be thread-safe.
  using ReadConfig = std::function<Result<std::string>()>;

  /// `settings` and `telemetry` must outlive this object.
  LoopbackApi(const SidecarSettings& settings, http::ClientOptions client, telemetry::Telemetry& telemetry,
              ReadConfig read_config);

  /// Starts listening and returns the URL. Without brokers, publishing fails.
  Task<std::string> start(skerry::kafka::ConnectionOptions connection, std::string token = {});
  Task<> stop();

 private:
  Result<> take_token(http::Request& request) const;
  Task<http::Response> handle(http::Request request);
  Task<http::Response> call_by_path(http::Request request);
  Task<http::Response> publish(http::Request request);

  const SidecarSettings& settings_;
  telemetry::Telemetry& telemetry_;
  std::string token_;
  OutgoingCalls calls_;
  std::shared_ptr<events::internal::EventPublisher> publisher_;
  http::Routes routes_;
  http::Server server_;
};

}  // namespace skerry::platform
