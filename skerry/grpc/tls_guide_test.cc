// SPDX-License-Identifier: Apache-2.0
//
// The code of docs/operate/security.md.
#include <gtest/gtest.h>

#include <fstream>

#include "skerry/async/runtime.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/server.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/http/server.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry {
namespace {

using testing::EchoImplementation;
using testing::EchoRequest;
using testing::EchoService;

Task<http::Response> greet(http::Request request) {
  const std::shared_ptr<const net::TlsInfo>& tls = request.connection->tls;
  if (!tls || !tls->peer) co_return Error::unauthenticated("show a certificate");
  co_return http::text("hello " + tls->peer->common_name);
}

/// Provides the certificate files used in the guide.
class TlsGuide : public ::testing::Test {
 protected:
  TlsGuide() {
    write("user.crt", user_.chain);
    write("user.key", user_.key);
    write("billing.crt", billing_.chain);
    write("billing.key", billing_.key);
    write("ca.crt", authority_.certificate());
  }
  void write(const std::string& name, const std::string& text) const { std::ofstream(directory_.path(name)) << text; }
  std::string in(const std::string& name) const { return directory_.path(name); }

  const disk::TemporaryDirectory directory_;
  const skerry::testing::CertificateAuthority authority_;
  const net::TlsCertificate user_ = authority_.issue({.common_name = "user"});
  const net::TlsCertificate billing_ = authority_.issue({.common_name = "billing"});
};

TEST_F(TlsGuide, mutual_tls_over_http_and_grpc) {
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run([&]() -> Task<> {
    grpc::Server calls;
    calls.serve<EchoService>(std::make_shared<EchoImplementation>());
    const http::Handler handler = [&calls](http::Request request) {
      return calls.accepts(request) ? calls.handle(std::move(request)) : greet(std::move(request));
    };
    std::shared_ptr<net::TlsServer> server_tls = co_await net::TlsServer::make(
        {.certificates = {{.chain = in("user.crt"), .key = in("user.key")}}, .client_ca = in("ca.crt")});
    http::Server server(handler, {.tls = server_tls});
    const net::Address address = co_await server.listen(*net::Address::from_ip("127.0.0.1", 0));

    const std::string host = address.to_string();
    std::shared_ptr<net::TlsClient> client_tls = co_await net::TlsClient::make(
        {.ca = in("ca.crt"), .certificate = {.chain = in("billing.crt"), .key = in("billing.key")}});
    http::Client client({.tls = client_tls});
    http::Response response = co_await client.get("https://" + host + "/hello");
    EXPECT_EQ(co_await response.body.read_all(100), "hello billing");

    auto echo = grpc::make_client<EchoService>(grpc::Channel::create(host, {.tls = client_tls}));
    EchoRequest request;
    request.set_text("over TLS");
    EXPECT_EQ((co_await echo->Echo(request)).text(), "over TLS");
    co_await server.stop(std::chrono::seconds(1));
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

}  // namespace
}  // namespace skerry
