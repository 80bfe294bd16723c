// SPDX-License-Identifier: Apache-2.0
//
// web_server FOLDER: serves the test service to browser clients, and the folder's files under /files. Prints "listening
// on PORT" and exits on SIGTERM.
#include <fmt/format.h>

#include <csignal>
#include <cstdio>

#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/base/check.h"
#include "skerry/grpc/content_type.h"
#include "skerry/grpc/cors.h"
#include "skerry/grpc/server.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"

namespace skerry {
namespace {

Task<> serve(SignalSet* signals, std::string folder) {
  grpc::Server grpc;
  grpc.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());
  http::Routes routes;
  http::CorsOptions cors = grpc::cors_options({"*"});
  cors.allowed_headers.insert(cors.allowed_headers.end(), {"x-echo", "x-echo-trailer-bin"});
  routes.use(http::cors(cors));
  routes.files("/files", folder);
  grpc.add_routes(routes);
  http::Server server([&](http::Request request) {
    const std::string_view type = request.headers.get("content-type").value_or("");
    const bool is_grpc = grpc::parse_content_type(type).protocol == grpc::Protocol::kGrpc;
    return is_grpc ? grpc.handle(std::move(request)) : routes.handle(std::move(request));
  });
  const net::Address address = co_await server.listen(co_await net::Address::from_ip("127.0.0.1", 0));
  fmt::print("listening on {}\n", address.port());
  std::fflush(stdout);
  (void)co_await signals->next();
  co_await server.stop(std::chrono::seconds(1));
}

}  // namespace
}  // namespace skerry

int main(int argc, char** argv) {
  SKERRY_CHECK(argc == 2, "expected a FOLDER");
  skerry::SignalSet signals({SIGINT, SIGTERM});
  skerry::Runtime runtime({.workers = 2});
  const skerry::Result<> outcome = runtime.run([&] { return skerry::serve(&signals, argv[1]); });
  if (!outcome) fmt::print(stderr, "{}\n", outcome.error().to_string());
  return outcome ? 0 : 1;
}
