// SPDX-License-Identifier: Apache-2.0
//
// TLS settings by host name, and further listeners.
#include "platform/gateway/acme/acme_store.h"
#include "platform/gateway/acme/x509.h"
#include "platform/gateway/testing/gateway_fixture.h"
#include "platform/gateway/tls/client_hello.h"
#include "skerry/base/json.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::platform::gateway {
namespace tls_test {

class GatewayTls : public ::testing::Test {
 protected:
  std::string files_for(const std::string& name) const {
    const net::TlsCertificate pair = servers.issue({.common_name = name, .names = {name}});
    return fmt::format("cert: {}, key: {}", to_json(pair.chain), to_json(pair.key));
  }
  static std::string ca_of(const skerry::testing::CertificateAuthority& authority) {
    return "client_ca: " + to_json(authority.certificate());
  }
  Task<std::unique_ptr<net::Stream>> connect(net::Address address, std::string name,
                                             net::TlsCertificate own = {}) const {
    const std::shared_ptr<net::TlsClient> tls =
        co_await net::TlsClient::make({.ca = servers.certificate(), .certificate = own, .protocols = {"http/1.1"}});
    std::unique_ptr<net::Stream> plain = co_await net::connect(address);
    co_return co_await tls->connect(std::move(plain), name);
  }
  /// The status of a request for `host` over a connection to `name`, or 0 if TLS fails.
  Task<int> status_of(Fixture* f, std::string name, std::string host, net::TlsCertificate own = {}) const {
    Result<std::unique_ptr<net::Stream>> stream = co_await connect(f->address, name, own).result();
    if (!stream) co_return 0;
    http::testing::RawConnection raw(*std::move(stream));
    co_return (co_await ask(&raw, host).result()).value_or(http::ResponseHead{.status = 0}).status;
  }
  static Task<http::ResponseHead> ask(http::testing::RawConnection* raw, std::string host, std::string target = "/") {
    co_await raw->send(fmt::format("GET {} HTTP/1.1\r\nhost: {}\r\n\r\n", target, host));
    co_return (co_await raw->response()).head;
  }

  const skerry::testing::CertificateAuthority servers{"servers"};
  const skerry::testing::CertificateAuthority staff{"staff"};
  const skerry::testing::CertificateAuthority partners{"partners"};
  const std::string routes = "\nroutes: [{path: /, respond: true}, {path: /inner, respond: true, listeners: [inner]}]";
};

TEST_F(GatewayTls, a_client_cannot_take_one_hosts_handshake_to_another_host) {
  const std::string yaml = fmt::format(
      "tls: {{{}, hosts: [{{names: [Staff.x.test], {}}}, {{names: ['*.b2b.test'], {}, {}}}]}}\nroutes: [{{path: /, "
      "respond: true}}]",
      files_for("*.x.test"), ca_of(staff), files_for("*.b2b.test"), ca_of(partners));
  with_gateway(
      [&](Fixture* f) -> Task<> {
        co_await f->start_yaml(yaml);
        const net::TlsCertificate employee = staff.issue({});
        const net::TlsCertificate partner = partners.issue({});
        const std::tuple<const char*, const char*, net::TlsCertificate, int> cases[] = {
            {"www.x.test", "www.x.test", {}, 200},           {"www.x.test", "other.x.test", {}, 200},
            {"staff.x.test", "staff.x.test", employee, 200}, {"STAFF.x.test", "staff.x.test", employee, 200},
            {"a.b2b.test", "a.b2b.test", partner, 200},      {"staff.x.test", "staff.x.test", {}, 0},
            {"staff.x.test", "staff.x.test", partner, 0},    {"www.x.test", "staff.x.test", employee, 421},
            {"www.x.test", "STAFF.x.test.:443", {}, 421},    {"a.b2b.test", "staff.x.test", partner, 421},
            {"a.b2b.test", "www.x.test", partner, 421}};
        for (const auto& [name, host, own, status] : cases)
          EXPECT_EQ(co_await status_of(f, name, host, own), status) << name << " " << host;
      },
      2);
}

TEST_F(GatewayTls, a_host_keeps_the_sections_client_rules_unless_it_says_otherwise) {
  const std::string yaml = fmt::format(
      "tls: {{{}, {}, hosts: [{{names: [new.x.test], min_version: 1.3}}, {{names: [open.x.test], "
      "client_cert_optional: true}}]}}\nroutes: [{{path: /, respond: true}}]",
      files_for("*.x.test"), ca_of(staff));
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->start_yaml(yaml);
    EXPECT_EQ(co_await status_of(f, "new.x.test", "new.x.test"), 0);
    EXPECT_EQ(co_await status_of(f, "new.x.test", "new.x.test", staff.issue({})), 200);
    EXPECT_EQ(co_await status_of(f, "open.x.test", "open.x.test"), 200);
    EXPECT_EQ(co_await status_of(f, "open.x.test", "new.x.test"), 421);
  });
}

TEST_F(GatewayTls, a_host_keeps_the_rules_and_certificate_of_its_wildcard_but_not_its_exception) {
  const std::string start =
      "routes: [{path: /, respond: true}]\ntls: {hosts: [{names: [pay.x.test], min_version: 1.3}, ";
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->start_yaml(
        start +
        fmt::format("{{names: [open.x.test], client_cert_optional: true}}, {{names: ['*.x.test'], {}, {}}}], {}}}",
                    files_for("*.x.test"), ca_of(staff), files_for("other.test")));
    EXPECT_EQ(co_await status_of(f, "pay.x.test", "pay.x.test"), 0);
    EXPECT_EQ(co_await status_of(f, "pay.x.test", "pay.x.test", staff.issue({})), 200);
    EXPECT_EQ(co_await status_of(f, "open.x.test", "open.x.test"), 200);
    co_await f->reload_yaml(start + fmt::format("{{names: ['*.x.test'], client_cert_optional: true}}], {}, {}}}",
                                                files_for("*.x.test"), ca_of(staff)));
    EXPECT_EQ(co_await status_of(f, "pay.x.test", "pay.x.test"), 0);
  });
}

TEST_F(GatewayTls, hosts_and_their_rules_change_without_a_restart_also_for_open_connections) {
  const std::string first = files_for("a.test");
  const std::string second = files_for("b.test");
  const std::string rest = "]}\nroutes: [{path: /, respond: true}]";
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->start_yaml("tls: {hosts: [{names: [a.test], " + first + "}" + rest);
    EXPECT_EQ(co_await status_of(f, "b.test", "b.test"), 0);
    http::testing::RawConnection open(co_await connect(f->address, "a.test"));
    co_await f->reload_yaml("tls: {hosts: [{names: [a.test], " + first + "}, {names: [b.test], " + second + "}" + rest);
    EXPECT_EQ(co_await status_of(f, "b.test", "b.test"), 200);
    EXPECT_EQ((co_await ask(&open, "a.test")).status, 200);
    EXPECT_FALSE(f->reload_yaml("tls: {hosts: [{names: [a.test], cert: missing.crt, key: missing.key}" + rest));
    co_await f->reload_yaml("tls: {hosts: [{names: [a.test], " + first + ", " + ca_of(staff) + "}" + rest);
    EXPECT_EQ((co_await ask(&open, "a.test")).status, 421);
    EXPECT_EQ(co_await open.receive_to_end(), "");
    // Only a restart turns TLS off, so until then the last settings hold.
    co_await f->reload_yaml("routes: [{path: /, respond: true}]");
    EXPECT_EQ(co_await status_of(f, "a.test", "a.test"), 0);
    EXPECT_EQ(co_await status_of(f, "a.test", "a.test", staff.issue({})), 200);
  });
}

TEST_F(GatewayTls, further_listeners_redirect_or_serve_their_own_routes) {
  const std::string yaml = fmt::format(R"(
tls: {{{}, hosts: [{{names: [staff.x.test], {}}}]}}
listeners:
  a_web: {{address: "127.0.0.1:0", redirect_to_https: true, https_port: 8443}}
  b_secure: {{address: "127.0.0.1:0", tls: true}}
  inner: {{address: "127.0.0.1:0"}})",
                                       files_for("*.x.test"), ca_of(staff)) +
                           routes;
  with_gateway(
      [&](Fixture* f) -> Task<> {
        co_await f->start_yaml(yaml);
        // A reload must not end what the listeners do until the restart.
        co_await f->reload_yaml(yaml.substr(0, yaml.find("listeners:")) + routes);
        const auto address_of = [&](std::size_t listener) {
          return *net::Address::from_ip("127.0.0.1", f->gateway->ports().at(listener));
        };
        const auto web = co_await http::testing::RawConnection::open(address_of(0));
        const http::ResponseHead moved = co_await ask(web.get(), "staff.x.test:80", "/inner?a=%2F");
        EXPECT_EQ(moved.status, 308);
        EXPECT_EQ(moved.headers.get("location"), "https://staff.x.test:8443/inner?a=%2F");
        http::testing::RawConnection secure(co_await connect(address_of(1), "www.x.test"));
        EXPECT_EQ((co_await ask(&secure, "www.x.test")).status, 200);
        EXPECT_EQ((co_await ask(&secure, "www.x.test", "/inner")).status, 404);
        const auto inner = co_await http::testing::RawConnection::open(address_of(2));
        EXPECT_EQ((co_await ask(inner.get(), "www.x.test", "/inner")).status, 200);
        EXPECT_EQ((co_await ask(inner.get(), "staff.x.test")).status, 403);
      },
      2);
}

TEST_F(GatewayTls, a_port_in_use_names_its_listener_and_leaves_no_other_open) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto taken = co_await http::testing::RawListener::open(http::testing::any_port());
    const Result<> started =
        co_await f
            ->start_yaml(fmt::format("listeners: {{a: {{address: '127.0.0.1:0'}}, b: {{address: '{}'}}}}",
                                     taken->address().to_string()))
            .result();
    EXPECT_TRUE(!started && started.error().message().contains("gateway.listeners.b"));
    EXPECT_FALSE(co_await net::connect(*net::Address::from_ip("127.0.0.1", f->gateway->ports().at(0))).result());
  });
}

TEST_F(GatewayTls, a_real_hello_is_read_in_any_pieces) {
  http::testing::run_limited([this]() -> Task<> {
    const auto listener = co_await http::testing::RawListener::open(http::testing::any_port());
    std::string bytes;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { (void)co_await connect(listener->address(), "Shop.example").result(); });
      const auto connection = co_await listener->accept();
      for (std::array<char, 100> buffer{}; !parse_client_hello(bytes);) {
        const std::size_t size = co_await net::read_some(connection->stream(), buffer);
        bytes.append(buffer.data(), size);
      }
    });
    std::string split;
    for (const char byte : bytes.substr(5)) split.append("\x16\x03\x01\x00\x01", 5).push_back(byte);
    for (const std::string& whole : {bytes, split}) {
      for (std::size_t size = 0; size < whole.size(); ++size)
        EXPECT_FALSE(parse_client_hello(whole.substr(0, size))) << size;
      const ClientHello hello = parse_client_hello(whole).value_or(ClientHello());
      EXPECT_EQ(hello.server_name, "shop.example");
      EXPECT_EQ(hello.protocols, std::vector<std::string>{"http/1.1"});
    }
    EXPECT_TRUE(parse_client_hello("G"));
    EXPECT_TRUE(parse_client_hello(std::string("\x16\x03\x01\xff\xff\x01\xff\xff\xff") +
                                   std::string(kMaxClientHelloBytes, 'x')));
  });
}

TEST_F(GatewayTls, a_stored_certificate_counts_only_for_its_host_and_is_renewed_with_a_third_left) {
  const net::TlsCertificate pair =
      servers.issue({.names = {"a.test"}, .valid_from = std::chrono::hours(-3), .valid_until = std::chrono::hours(6)});
  const Result<Validity> validity = validity_of(pair.key + pair.chain, "a.test");
  ASSERT_TRUE(validity);
  EXPECT_EQ(std::chrono::round<std::chrono::hours>(validity->expires - validity->renewal()).count(), 3);
  EXPECT_FALSE(validity_of(pair.chain, "b.test"));
  EXPECT_FALSE(validity_of(pair.key, "a.test"));
}

TEST_F(GatewayTls, a_valid_certificate_is_served_while_the_acme_server_does_not_deliver) {
  const disk::TemporaryDirectory storage;
  const net::TlsCertificate valid = servers.issue({.names = {"a.test"}});
  const net::TlsCertificate expired =
      servers.issue({.names = {"b.test"}, .valid_from = std::chrono::hours(-2), .valid_until = std::chrono::hours(-1)});
  with_gateway([&](Fixture* f) -> Task<> {
    const net::ListenAddress closed = co_await net::bind_listen_address(http::testing::any_port());
    AcmeSettings acme;
    acme.storage.value = storage.path();
    acme.directory = fmt::format("https://{}/", closed.address.to_string());
    const std::shared_ptr<AcmeStore> store = make_folder_store(acme);
    co_await store->put("a.test.pem", valid.key + valid.chain);
    co_await store->put("b.test.pem", expired.key + expired.chain);
    const std::string start = fmt::format(
        "routes: [{{path: /, respond: true}}]\ntls: {{{}, acme: {{hosts: [a.test, b.test], accept_terms: true, "
        "storage: '{}', directory: '{}",
        files_for("b.test"), acme.storage.value, acme.directory);
    co_await f->start_yaml(start + "'}}");
    EXPECT_EQ(co_await status_of(f, "b.test", "b.test"), 200);
    co_await f->reload_yaml(start + "other'}}");
    EXPECT_EQ(co_await status_of(f, "a.test", "a.test"), 200);
  });
}

TEST_F(GatewayTls, refuses_mistakes) {
  const std::pair<std::string, const char*> cases[] = {
      {"tls: true", "set cert and key, or acme"},
      {"tls: {cert: a}", "both cert and key"},
      {"tls: {cert: a, key: b, min_version: 1.1}", "1.2 or 1.3"},
      {"tls: {cert: a, key: b, hosts: [{names: [a.test]}, {names: [A.test]}]}", "listed twice"},
      {"tls: {cert: a, key: b, hosts: {names: ['a.test:443']}}", "not a host name"},
      {"tls: {hosts: {names: [a.test]}}", "needs cert and key"},
      {"tls: {acme: {hosts: [a.test], storage: s}}", "accept_terms"},
      {"tls: {acme: {hosts: ['*.a.test'], storage: s, accept_terms: true}}", "wildcard"},
      {"tls: {acme: {hosts: [../a.test], storage: s, accept_terms: true}}", "not a full host name"},
      {"tls: {acme: {hosts: [a.test], storage: s, accept_terms: true, directory: 'http://a'}}", "https URL"},
      {"tls: {acme: {hosts: [a.test], storage: s, accept_terms: true, shared_secret: " + std::string(32, 's') + "}}",
       "needs a registry"},
      {"tls: {client_ca: missing.crt, acme: {hosts: [a.test], storage: s, accept_terms: true}}", "missing.crt"},
      {"listeners: {a: {address: '127.0.0.1:0', tls: true}}", "also set gateway.tls"},
      {"listeners: {main: {address: '127.0.0.1:0'}}", "another name"}};
  for (const auto& [yaml, expected] : cases) {
    const std::string refusal = refusal_of(yaml);
    EXPECT_TRUE(refusal.contains(expected)) << yaml << ": " << refusal;
  }
}

}  // namespace tls_test
}  // namespace skerry::platform::gateway
