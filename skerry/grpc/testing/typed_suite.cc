// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/testing/typed_suite.h"

#include "skerry/disk/temporary_directory.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/server.h"
#include "skerry/http/server.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::grpc {
namespace {

Task<> run_local(EchoBody body) {
  auto implementation = std::make_shared<testing::EchoImplementation>();
  std::shared_ptr<testing::EchoService> client = local_client<testing::EchoService>(implementation);
  co_await body({client, implementation});
}

Task<> serve_and_call(EchoBody body, net::Address at, http::ServerOptions options, ChannelOptions channel) {
  auto implementation = std::make_shared<testing::EchoImplementation>();
  Server grpc;
  grpc.serve<testing::EchoService>(implementation);
  http::Server server([&](http::Request request) { return grpc.handle(std::move(request)); }, options);
  const net::Address address = co_await server.listen(at);
  Result<> outcome;
  {
    std::shared_ptr<testing::EchoService> client =
        make_client<testing::EchoService>(Channel::create(address.to_string(), std::move(channel)));
    outcome = co_await body({std::move(client), implementation}).result();
  }
  co_await server.stop(std::chrono::seconds(10));
  co_await std::move(outcome);
}

net::Address any_port() { return *net::Address::from_ip("127.0.0.1", 0); }

Task<> run_remote(EchoBody body) { return serve_and_call(std::move(body), any_port(), {}, {}); }

/// Mutual TLS.
Task<> run_over_tls(EchoBody body) {
  const skerry::testing::CertificateAuthority authority;
  http::ServerOptions options;
  options.tls = *net::TlsServer::make({.certificates = {authority.issue({})}, .client_ca = authority.certificate()});
  ChannelOptions channel;
  channel.tls = *net::TlsClient::make({.ca = authority.certificate(), .certificate = authority.issue({})});
  return serve_and_call(std::move(body), any_port(), std::move(options), std::move(channel));
}

Task<> run_over_unix_socket(EchoBody body) {
  const disk::TemporaryDirectory directory;
  co_await serve_and_call(std::move(body), *net::Address::from_path(directory.path("grpc.sock")), {}, {});
}

}  // namespace

std::vector<EchoTransport> echo_transports() {
  return {{"local", run_local}, {"remote", run_remote}, {"tls", run_over_tls}, {"unix", run_over_unix_socket}};
}

}  // namespace skerry::grpc
