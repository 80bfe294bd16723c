// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file; nothing runs it.
#include "guide.skerry.h"

#include "skerry/async/timeout.h"
#include "skerry/grpc/call.h"
#include "skerry/grpc/channel.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/cors.h"
#include "skerry/grpc/definition.h"
#include "skerry/grpc/dispatcher.h"
#include "skerry/grpc/framing.h"
#include "skerry/grpc/health.h"
#include "skerry/grpc/local.h"
#include "skerry/grpc/metadata.h"
#include "skerry/grpc/open.h"
#include "skerry/grpc/pipe.h"
#include "skerry/grpc/reflection.h"
#include "skerry/grpc/server.h"
#include "skerry/grpc/service.h"
#include "skerry/grpc/stream.h"
#include "skerry/grpc/stub.h"
#include "skerry/grpc/timeout.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"

namespace skerry::samples {

using namespace guide;
using namespace std::chrono_literals;

void use(const Book& book);

struct Shelf final : ShelfService {
  Task<> Read(grpc::Receiver<FindRequest> requests, grpc::Sender<Book> responses) override {
    while (std::optional<FindRequest> request = co_await requests.receive()) {
      co_await responses.send(co_await Find(*request));  // waits if the peer is slow
    }
  }
};

Task<> call_sample(ShelfService& shelf, FindRequest request) {
  co_await grpc::with_metadata({{"x-tenant", "blue"}}, shelf.Find(request));  // in the client
  auto tenant = grpc::call().metadata().find("x-tenant");                     // in the service
}

void channel_sample(grpc::ChannelOptions& options, const std::string& token) {
  options.interceptors.push_back([token](grpc::ClientCall& call, grpc::ClientNext next) -> Task<> {
    call.options.metadata.add("authorization", "Bearer " + token);
    co_await next();
  });
}

Task<> client_sample(FindRequest request) {
  auto channel = grpc::Channel::create("127.0.0.1:9090");
  std::shared_ptr<ShelfService> shelf = grpc::make_client<ShelfService>(channel);
  Book book = co_await with_timeout(200ms, shelf->Find(request));
}

void cors_sample(http::Routes& routes) { routes.use(http::cors(grpc::cors_options({"https://shop.example"}))); }

void definition_sample() {
  grpc::ServiceDefinition definition = grpc::ServiceTraits<ShelfService>::definition(std::make_shared<Shelf>());
}

void dispatcher_sample(grpc::Server& server) {
  server.add_interceptor([](grpc::ServerCall& call, grpc::ServerNext next) -> Task<> {
    if (!call.metadata().find("authorization")) co_await Error::unauthenticated("missing token");
    co_await next();
  });
}

void framing_sample(std::string chunk) {
  grpc::Deframer deframer(grpc::kReceiveMessageBytesMax);
  deframer.feed(std::move(chunk));
  Result<std::optional<grpc::Frame>> frame = deframer.next();  // nullopt: feed more bytes
}

void health_sample(grpc::Server& server) {
  auto health = std::make_shared<grpc::HealthStatuses>();
  server.add(grpc::health_definition(health));
  health->set("", grpc::ServingStatus::kServing);
  // At shutdown, tell all watchers that the server is draining:
  health->stop();
}

void local_sample() {
  std::shared_ptr<ShelfService> shelf = grpc::local_client<ShelfService>(std::make_shared<Shelf>());
}

Task<> metadata_sample(ShelfService& shelf, FindRequest request, std::string bytes) {
  grpc::Metadata metadata{{"x-tenant", "blue"}, {"signature-bin", bytes}};
  co_await grpc::with_metadata(metadata, shelf.Find(request));
}

Task<> open_sample(ShelfService& shelf, FindRequest request) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    auto read = grpc::open(scope, shelf, &ShelfService::Read);
    co_await read.requests.send(request);
    read.requests.close();
    while (auto book = co_await read.responses.receive()) use(*book);  // fails with the call's error
  });
}

Task<> pipe_sample(Scope& scope, ShelfService& shelf) {
  auto [sender, receiver] = grpc::make_pipe<Book>();
  scope.go([&, out = std::move(sender)]() mutable -> Task<> { co_await shelf.List(ListRequest(), std::move(out)); });
  while (auto book = co_await receiver.receive()) use(*book);
}

void reflection_sample(grpc::Server& server) {
  grpc::add_reflection(server);  // after adding all services
}

void server_sample() {
  grpc::Server services;
  services.serve<ShelfService>(std::make_shared<Shelf>());
  http::Server server([&](http::Request&& request) { return services.handle(std::move(request)); });
}

void service_sample(const std::shared_ptr<grpc::Channel>& channel) {
  using Traits = grpc::ServiceTraits<ShelfService>;
  Traits::Client client(channel);             // the class that calls S over a channel
  std::string_view name = Traits::kFullName;  // "guide.ShelfService"
  grpc::Method first = Traits::kMethods[0];   // in .proto order; absent if S has no methods
  std::unique_ptr<ShelfService> shelf = Traits::make_client(channel);
  grpc::ServiceDefinition definition = Traits::definition(std::make_shared<Shelf>());
}

Task<Book> stub_sample(grpc::Channel& channel, grpc::Method method, FindRequest request) {
  co_return co_await grpc::stub::unary<&ShelfService::Find>(channel, method, request);
}

void timeout_sample() {
  std::string value = grpc::format_timeout(std::chrono::milliseconds(200));  // "200m"
}

}  // namespace skerry::samples
