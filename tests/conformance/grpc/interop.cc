// SPDX-License-Identifier: Apache-2.0
//
// Our client and server for the gRPC interop tests:
//
//   grpc_interop server [CERTIFICATE KEY]    says "listening on PORT" and ends with SIGTERM; with health and reflection
//   grpc_interop client PORT [AUTHORITY]     runs every case against the server, over TLS where an authority is given,
//                                            and says for each how it went
#include <fmt/format.h>

#include <cstdio>
#include <span>

#include "tests/conformance/grpc/interop_cases.h"
#include "tests/conformance/grpc/interop_service.h"

#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/health.h"
#include "skerry/grpc/reflection.h"
#include "skerry/grpc/server.h"
#include "skerry/http/server.h"

namespace skerry::conformance {
namespace {

using namespace std::chrono_literals;

Task<> serve(SignalSet* signals, http::ServerOptions options) {
  grpc::Server calls;
  calls.serve<::grpc::testing::TestService>(std::make_shared<InteropService>());
  const auto health = std::make_shared<grpc::HealthStatuses>();
  health->set("", grpc::ServingStatus::kServing);
  health->set("grpc.testing.TestService", grpc::ServingStatus::kServing);
  health->set("asleep", grpc::ServingStatus::kNotServing);
  calls.add(grpc::health_definition(health));
  grpc::add_reflection(calls);
  http::Server server([&](http::Request request) { return calls.handle(std::move(request)); }, std::move(options));
  const net::Address address = co_await server.listen(co_await net::Address::from_ip("127.0.0.1", 0));
  fmt::print("listening on {}\n", address.port());
  std::fflush(stdout);
  (void)co_await signals->next();
  co_await server.stop(1s);
}

Task<> run_cases(std::string target, grpc::ChannelOptions options) {
  int failed = 0;
  for (const InteropCase& one : interop_cases()) {
    // One channel per case, as in the other implementations' clients.
    const Result<> outcome = co_await with_timeout(20s, one.run(grpc::Channel::create(target, options))).result();
    fmt::print("{}: {}\n", one.name, outcome ? "ok" : outcome.error().to_string());
    failed += outcome ? 0 : 1;
  }
  if (failed > 0) co_await Error::internal("{} cases failed", failed);
}

Task<> run(SignalSet* signals, std::span<char*> arguments) {
  const std::string_view end = arguments.empty() ? "" : arguments[0];
  if (end == "server" && (arguments.size() == 1 || arguments.size() == 3)) {
    http::ServerOptions options;
    if (arguments.size() == 3) {
      options.tls = co_await net::TlsServer::make({.certificates = {{.chain = arguments[1], .key = arguments[2]}}});
    }
    co_await serve(signals, std::move(options));
    co_return;
  }
  if (end != "client" || arguments.size() < 2 || arguments.size() > 3) {
    co_await Error::invalid_argument("expected: server [CERTIFICATE KEY], or client PORT [AUTHORITY]");
  }
  grpc::ChannelOptions options;
  if (arguments.size() == 3) options.tls = co_await net::TlsClient::make({.ca = arguments[2]});
  co_await run_cases(fmt::format("localhost:{}", arguments[1]), std::move(options));
}

}  // namespace
}  // namespace skerry::conformance

int main(int argc, char** argv) {
  skerry::SignalSet signals({SIGINT, SIGTERM});
  skerry::Runtime runtime({.workers = 2});
  const std::span<char*> arguments(argv + 1, static_cast<std::size_t>(argc - 1));
  const skerry::Result<> outcome = runtime.run([&] { return skerry::conformance::run(&signals, arguments); });
  if (!outcome) fmt::print(stderr, "{}\n", outcome.error().to_string());
  return outcome ? 0 : 1;
}
