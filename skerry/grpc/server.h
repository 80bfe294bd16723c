// SPDX-License-Identifier: Apache-2.0
//
// Serves gRPC services over HTTP. A grpc::Server does not listen itself: it handles requests from an HTTP server, so
// gRPC, JSON and plain HTTP share one port, one set of limits and one shutdown.
//
//   grpc::Server services;
//   services.serve<ShelfService>(std::make_shared<Shelf>());
//   http::Server server([&](http::Request&& request) { return services.handle(std::move(request)); });
//
// A method runs on the worker that owns the connection, so implementations must be thread-safe. Every method also
// accepts gRPC-Web, Connect and plain JSON. A JSON call is `POST /pkg.Service/Method` with the content type
// application/json; it uses the protobuf JSON mapping and represents a stream as an array.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

#include "skerry/async/task.h"
#include "skerry/grpc/dispatcher.h"
#include "skerry/grpc/framing.h"
#include "skerry/grpc/local.h"
#include "skerry/grpc/service.h"

namespace skerry::http {
class Body;
struct Request;
struct Response;
class RouteGroup;
}  // namespace skerry::http

namespace skerry::grpc {

class HttpServerCall;

struct ServerOptions {
  /// The maximum request message size after decompression. A larger message fails the call with RESOURCE_EXHAUSTED.
  std::size_t receive_message_bytes_max = kReceiveMessageBytesMax;
  /// The default response compression, used if the client accepts it. A method can override it.
  Compression compression = Compression::kIdentity;
};

class Server {
 public:
  explicit Server(ServerOptions options = {});
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Adds a service, whose name must be unique. Call add() or serve() before the first request.
  void add(ServiceDefinition definition) { dispatcher_->add(std::move(definition)); }
  template <Service S>
  void serve(std::shared_ptr<S> implementation) {
    add(ServiceTraits<S>::definition(std::move(implementation)));
  }
  /// Adds an interceptor for all services. Call it before the first request.
  void add_interceptor(ServerInterceptor interceptor) { dispatcher_->add_interceptor(std::move(interceptor)); }

  /// Whether service S has been added.
  template <Service S>
  bool has() const {
    return dispatcher_->has_service(ServiceTraits<S>::kFullName);
  }
  /// Creates an in-process client for one of this server's services. Use has() to choose between local and remote.
  template <Service S>
  std::unique_ptr<S> local_client(ClientInterceptors interceptors = {}) const {
    return ServiceTraits<S>::make_client(local_channel(dispatcher_, std::move(interceptors)));
  }
  const std::shared_ptr<Dispatcher>& dispatcher() { return dispatcher_; }

  /// Whether the request is meant for handle(): it has a gRPC content type or the path of a known method.
  bool accepts(const http::Request& request) const;
  /// Handles a request in the protocol selected by its content type. Errors are always returned as responses: 415 for
  /// an unsupported content type, 405 for an HTTP method other than POST, 505 for gRPC over HTTP/1.1, and otherwise as
  /// the protocol specifies. Cancelling the task cancels the service method. The request is moved from before handle()
  /// returns. The server must outlive the response.
  SKERRY_COPIES_ARGUMENTS Task<http::Response> handle(http::Request&& request);

  /// Adds a route for each method and each google.api.http annotation, so that middleware such as CORS
  /// (skerry/grpc/cors.h) also applies to calls from browsers. Native gRPC does not need this. Call it after the last
  /// add(). The server must outlive the routes. An annotation may have path templates, `additional_bindings`,
  /// `response_body` and google.api.HttpBody. A query parameter that names no field gets 400, and a path that conflicts
  /// with another route makes Routes::check fail.
  void add_routes(http::RouteGroup& routes);

 private:
  Task<http::Response> serve(std::shared_ptr<HttpServerCall> call, Dispatcher::Entry entry, http::Body body);

  ServerOptions options_;
  std::shared_ptr<Dispatcher> dispatcher_ = std::make_shared<Dispatcher>();
};

}  // namespace skerry::grpc
