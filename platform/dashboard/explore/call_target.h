// SPDX-License-Identifier: Apache-2.0
//
// CallTarget is a server that the API page may call: the project's gateway or a registered instance. Every request goes
// to that server's address, whatever its path and headers say, and redirects are not followed.
#pragma once

#include <memory>
#include <string>

#include "platform/dashboard/api/group_context.h"
#include "skerry/net/address.h"

namespace skerry::platform::dashboard {

/// The target name of the project's gateway.
inline constexpr const char* kGatewayTarget = "gateway";

/// Use it inside the task that found it.
class CallTarget {
 public:
  /// An empty `instance` selects the service's first. Fails with NOT_FOUND if there is no such instance.
  static Task<std::unique_ptr<CallTarget>> find(GroupContext context, std::string service, std::string instance);

  /// Empty for the gateway.
  const std::string& instance() const { return instance_; }
  /// "http://127.0.0.1:8080"
  std::string url() const { return scheme_ + "://" + address_.to_string(); }
  /// Whether the server has an admin listener, as Skerry's do. These name their trace in each HTTP response.
  bool is_skerry() const { return is_skerry_; }

  Task<http::Response> send(http::Request request) { return send_by(http1_.get(), std::move(request)); }
  /// Sends by HTTP/2, as gRPC requires. This object must outlive the handler.
  http::Handler grpc_handler();

 private:
  void connect(const std::shared_ptr<net::TlsClient>& tls);
  Task<http::Response> send_by(http::Client* client, http::Request request);

  std::string instance_;
  std::string scheme_ = "http";
  std::string authority_;
  net::HostPort address_;
  bool is_skerry_ = true;
  std::unique_ptr<http::Client> http1_;
  std::unique_ptr<http::Client> http2_;
};

}  // namespace skerry::platform::dashboard
