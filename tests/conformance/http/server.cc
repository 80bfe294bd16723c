// SPDX-License-Identifier: Apache-2.0
//
// A small server for third-party clients. Listens on a plaintext port and a TLS port, prints "listening on PORT
// TLS_PORT" to stdout, and exits on SIGTERM.
//
//   http_conformance_server FOLDER CERTIFICATE KEY [patient]
#include "skerry/http/server.h"

#include <fmt/format.h>

#include <cstdio>
#include <utility>

#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/base/check.h"
#include "skerry/http/compress.h"
#include "skerry/http/cors.h"
#include "skerry/http/routes.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

Task<http::Response> hello(http::Request request) {
  // Drain the body, as most handlers do, to give the client time to send its protocol violations.
  while (co_await request.body.read()) {
  }
  co_return http::text("hello world\n");
}

Task<http::Response> echo(http::Request request) {
  http::Response response;
  if (const auto type = request.headers.get("content-type")) co_await response.headers.set("content-type", *type);
  response.body = std::move(request.body);
  co_return std::move(response);
}

Task<http::Response> count(http::Request) {
  co_return http::Response::stream(200, {}, [](http::BodyWriter body) -> Task<> {
    for (int i = 0; i < 1000; ++i) co_await body.write(fmt::format("{}\n", i));
  });
}

Task<> serve(SignalSet* signals, const http::Routes* routes, std::shared_ptr<net::TlsServer> tls, bool is_patient) {
  // Short timeouts, so that slow clients are disconnected during the test.
  http::ServerOptions options{.header_timeout = 3s, .body_timeout = 3s, .write_timeout = 3s};
  if (is_patient) options = http::ServerOptions();
  http::Server plain(routes->handler(), options);
  options.tls = std::move(tls);
  http::Server encrypted(routes->handler(), options);
  const net::Address any = co_await net::Address::from_ip("127.0.0.1", 0);
  const net::Address plain_address = co_await plain.listen(any);
  const net::Address encrypted_address = co_await encrypted.listen(any);
  fmt::print("listening on {} {}\n", plain_address.port(), encrypted_address.port());
  std::fflush(stdout);
  (void)co_await signals->next();
  co_await plain.stop(1s);
  co_await encrypted.stop(1s);
}

}  // namespace
}  // namespace skerry

int main(int argc, char** argv) {
  using namespace skerry;
  SKERRY_CHECK(argc == 4 || argc == 5, "expected FOLDER CERTIFICATE KEY [patient]");
  http::Routes routes;
  routes.use(http::cors({.origins = {"*"}, .exposed_headers = {"etag"}}));
  routes.use(http::compress());
  routes.get("/hello", &hello);
  routes.post("/hello", &hello);
  routes.post("/echo", &echo);
  routes.put("/echo", &echo);
  routes.get("/count", &count);
  routes.files("/files", argv[1]);
  SKERRY_CHECK(routes.check(), "invalid route");
  auto tls = net::TlsServer::make({.certificates = {{.chain = argv[2], .key = argv[3]}}});
  SKERRY_CHECK(tls, tls.error().message().c_str());
  SignalSet signals({SIGINT, SIGTERM});
  Runtime runtime({.workers = 2});
  const Result<> served = runtime.run([&] { return serve(&signals, &routes, *std::move(tls), argc == 5); });
  if (!served) fmt::print(stderr, "{}\n", served.error().to_string());
  return served ? 0 : 1;
}
