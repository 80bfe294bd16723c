// SPDX-License-Identifier: Apache-2.0
//
// What a service lets through between its clients, its handlers and the hosts that it calls.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <mutex>

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"
#include "skerry/auth/guard.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/base/defer.h"
#include "skerry/base/model.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/http/access_log.h"
#include "skerry/http/compress.h"
#include "skerry/http/cors.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/hang_up.h"
#include "skerry/http/internal/method_field.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/http/json_client.h"
#include "skerry/http/server.h"
#include "skerry/http/websocket.h"
#include "skerry/service/internal/embedding.h"
#include "skerry/service/service.h"
#include "skerry/testing/certificate_authority.h"
#include "skerry/testing/eventually.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

/// One service on one worker, which calls itself by its address.
class Boundaries : public ::testing::Test {
 protected:
  struct Log final : telemetry::LogSink {
    void write(std::string_view line) override {
      const std::lock_guard lock(mutex);
      text += line;
    }
    std::mutex mutex;
    std::string text;
  };

  void create(std::map<std::string, std::string> environment = {}, http::Handler proxy = nullptr) {
    app.reset();
    internal::Embedding embedding;
    embedding.arguments = {"--etcd", "none", "--otlp", "none", "--workers", "1", "--listen", "127.0.0.1:0"};
    embedding.environment = std::move(environment);
    embedding.on_failure = [](const Error& error) { ADD_FAILURE() << error.to_string(); };
    embedding.proxy = std::move(proxy);
    embedding.make_log_sink = [this] {
      auto sink = std::make_unique<Log>();
      lines = sink.get();
      return sink;
    };
    app = std::make_unique<Service>("test", std::move(embedding));
    if (echo != nullptr) app->serve<testing::EchoService>(echo);
  }
  void run(const std::function<Task<>()>& body) {
    app->background("test", [&]() -> Task<> {
      co_await with_timeout(60s, body());
      app->stop();
    });
    EXPECT_EQ(app->run(), 0);
  }
  bool has_logged(std::string_view text) const {
    const std::lock_guard lock(lines->mutex);
    return lines->text.contains(text);
  }
  std::string url(const std::string& path) const { return "http://" + app->address() + path; }
  std::unique_ptr<testing::EchoService> remote() const {
    return grpc::make_client<testing::EchoService>(grpc::Channel::create(app->address()));
  }
  /// The status and the body.
  Task<std::string> fetch(std::string path) const {
    http::Client client;
    http::Response response = co_await client.get(url(path));
    co_return fmt::format("{} {}", response.status, co_await response.body.read_all(1000));
  }
  void add_partner() {
    app->get("/partner/{status}", [](http::Request request) -> Task<http::Response> {
      const int status = std::stoi(request.param("status"));
      if (status == 200) co_return http::json(std::string(2 << 20, ' '));
      co_return http::http_error(status, "our-key is bad").with_detail("reason", "our-key");
    });
    app->get("/front/{status}", [this](http::Request request) -> Task<http::Response> {
      http::Client own;
      co_return http::text(co_await http::get_json<std::string>(own, url("/partner/" + request.param("status"))));
    });
  }

  std::shared_ptr<testing::EchoImplementation> echo = std::make_shared<testing::EchoImplementation>();
  std::unique_ptr<Service> app;
  Log* lines = nullptr;
};

TEST(InternalHosts, are_service_names_and_the_listed_ones) {
  const auto hosts = http::internal::InternalHosts::parse("*.Corp.test, ::1,pay.test").value();
  for (const char* host : {"order", "order.shop.svc", "a.corp.test", "::1", "PAY.test"}) {
    EXPECT_TRUE(hosts.contains(host)) << host;
  }
  for (const char* host : {"localhost", "127.0.0.1", "acorp.test", "a.pay.test"}) {
    EXPECT_FALSE(hosts.contains(host)) << host;
  }
  EXPECT_FALSE(http::internal::InternalHosts::parse("pay.test:443"));
}

TEST_F(Boundaries, outside_http_error_goes_to_the_log_and_not_to_the_client) {
  create();
  add_partner();
  run([this]() -> Task<> {
    for (const int status : {400, 401, 403, 404, 409, 429, 499, 500, 501, 503}) {
      const std::string seen = co_await fetch(fmt::format("/front/{}", status));
      const int general = status == 429 || status == 503 ? 503 : 500;
      EXPECT_EQ(std::stoi(seen), general) << status;
      EXPECT_FALSE(seen.contains("our-key")) << seen;
    }
    const auto missing = co_await http::get_json<std::string>(app->http_client(), url("/partner/404")).result();
    EXPECT_EQ(missing.error().code(), Code::kNotFound);
    EXPECT_EQ(missing.error().message(), "our-key is bad");
  });
  EXPECT_TRUE(has_logged("UNAUTHENTICATED: our-key is bad"));
  EXPECT_TRUE(has_logged("CANCELLED: our-key is bad"));
}

TEST_F(Boundaries, internal_error_is_passed_on_but_an_oversized_answer_never_blames_the_client) {
  create({{"SKERRY_INTERNAL_HOSTS", "127.0.0.1"}});
  add_partner();
  run([this]() -> Task<> {
    EXPECT_EQ(std::stoi(co_await fetch("/front/404")), 404);
    EXPECT_EQ(std::stoi(co_await fetch("/front/200")), 503);
  });
}

TEST_F(Boundaries, foreign_error_body_of_an_internal_host_goes_to_the_log_and_not_to_the_client) {
  create({{"SKERRY_INTERNAL_HOSTS", "127.0.0.1"}});
  app->get("/python/{status}", [](http::Request request) -> Task<http::Response> {
    co_return http::text("Traceback " + request.param("status"), std::stoi(request.param("status")));
  });
  app->get("/front/{status}", [this](http::Request request) -> Task<> {
    http::Client own;
    co_await http::get_json<std::string>(own, url("/python/" + request.param("status")));
  });
  run([this]() -> Task<> {
    for (const int status : {400, 403, 404, 409, 422, 500, 503}) {
      const std::string seen = co_await fetch(fmt::format("/front/{}", status));
      EXPECT_EQ(std::stoi(seen), status);
      EXPECT_FALSE(seen.contains("Traceback")) << seen;
    }
  });
  EXPECT_TRUE(has_logged("Traceback 404"));
  EXPECT_TRUE(has_logged("Traceback 500"));
}

TEST_F(Boundaries, internal_grpc_server_passes_on_the_message_of_a_refusal_but_not_of_a_failure) {
  create({{"SKERRY_INTERNAL_HOSTS", "127.0.0.1"}});
  app->get("/front/{code}", [this](http::Request request) -> Task<> {
    testing::EchoRequest call;
    call.set_text("its own words");
    call.set_fail_code(std::stoi(request.param("code")));
    co_await remote()->Echo(call);
  });
  run([this]() -> Task<> {
    for (const Code code : {Code::kNotFound, Code::kUnknown, Code::kInternal, Code::kDataLoss, Code::kUnavailable}) {
      const std::string seen = co_await fetch(fmt::format("/front/{}", static_cast<int>(code)));
      EXPECT_EQ(std::stoi(seen), http_status(code));
      EXPECT_EQ(seen.contains("its own words"), code == Code::kNotFound) << seen;
    }
  });
  EXPECT_TRUE(has_logged("UNAVAILABLE: its own words"));
}

TEST_F(Boundaries, refused_websocket_and_oversized_download_do_not_blame_the_client) {
  create();
  app->routes().use(http::compress());
  add_partner();
  app->get("/socket",
           [this]() -> Task<> { co_await http::WebSocket::connect("ws://" + app->address() + "/partner/401"); });
  app->get("/download/{inflated}", [this](http::Request request) -> Task<http::Response> {
    http::Client client({.decompress_bytes_max = std::stoul(request.param("inflated"))});
    http::Response response = co_await client.get(url("/partner/200"));
    co_return http::text(co_await response.body.read_all(1 << 20));
  });
  run([this]() -> Task<> {
    EXPECT_EQ(std::stoi(co_await fetch("/socket")), 500);
    EXPECT_EQ(std::stoi(co_await fetch("/download/0")), 503);
    EXPECT_EQ(std::stoi(co_await fetch("/download/1000")), 503);
  });
}

TEST_F(Boundaries, outside_grpc_error_goes_to_the_log_and_not_to_the_client) {
  create();
  app->get("/front", [this]() -> Task<> {
    testing::EchoRequest request;
    request.set_text("our-key is bad");
    request.set_fail_code(static_cast<int>(Code::kPermissionDenied));
    co_await remote()->Echo(request);
  });
  run([this]() -> Task<> {
    const std::string seen = co_await fetch("/front");
    EXPECT_EQ(std::stoi(seen), 500);
    EXPECT_FALSE(seen.contains("our-key")) << seen;
  });
  EXPECT_TRUE(has_logged("our-key is bad"));
}

TEST_F(Boundaries, baggage_goes_only_to_internal_hosts) {
  for (const bool is_listed : {false, true}) {
    create({{"SKERRY_INTERNAL_HOSTS", is_listed ? "127.0.0.1" : ""}});
    app->get("/baggage", []() -> Task<http::Response> { co_return http::text(telemetry::current_baggage().header()); });
    run([&]() -> Task<> {
      const telemetry::BaggageGuard tenant(telemetry::Baggage().with("tenant", "blue"));
      EXPECT_EQ(co_await fetch("/baggage"), is_listed ? "200 tenant=blue" : "200 ");
      co_await remote()->Echo({});
      EXPECT_EQ(echo->last_baggage(), is_listed ? "tenant=blue" : "");
    });
  }
}

TEST_F(Boundaries, tls_ca_is_for_internal_hosts_and_the_systems_authorities_are_for_the_others) {
  const testing::CertificateAuthority known("public");
  const testing::CertificateAuthority own("own");
  const disk::TemporaryDirectory directory;
  const std::string bundle = directory.path("bundle.pem");
  std::ofstream(bundle) << known.certificate();
  // NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs
  ::setenv("SSL_CERT_FILE", bundle.c_str(), 1);
  const Defer unset([] { ::unsetenv("SSL_CERT_FILE"); });
  // NOLINTEND(concurrency-mt-unsafe)
  echo = nullptr;  // or its client would stay in the process
  for (const bool is_listed : {false, true}) {
    for (const testing::CertificateAuthority* issuer : {&known, &own}) {
      create({{"SKERRY_TLS_CA", own.certificate()}, {"SKERRY_INTERNAL_HOSTS", is_listed ? "127.0.0.1" : ""}});
      app->server_options().tls = net::TlsServer::make({.certificates = {issuer->issue({})}}).value();
      const bool is_trusted = issuer == (!is_listed ? &known : &own);
      run([&]() -> Task<> {
        const std::string url = "https://" + app->address() + "/health";
        const auto response = co_await app->http_client().get(url).result();
        EXPECT_EQ(response.has_value(), is_trusted);
        EXPECT_EQ(!response && response.error().to_string().contains("--tls-ca"), !is_trusted && !is_listed);
        const auto echoed = co_await app->client<testing::EchoService>(app->address())->Echo({}).result();
        EXPECT_EQ(echoed.error().code() == Code::kUnimplemented, is_trusted);
      });
    }
  }
}

TEST_F(Boundaries, unreadable_json_fails_only_its_request_or_task) {
  create();
  app->get("/price", []() -> Task<http::Response> { co_return http::json(to_json(Decimal{})); });
  run([this]() -> Task<> {
    go([]() -> Task<std::string> { co_return to_json(Decimal{}); });
    EXPECT_EQ(std::stoi(co_await fetch("/price")), 500);
  });
  EXPECT_TRUE(has_logged("detached task go failed"));
}

class HangUps : public Boundaries {
 protected:
  void create_waiting(std::string drain_timeout) {
    create({{"SKERRY_DRAIN_TIMEOUT", std::move(drain_timeout)}});
    app->routes().route("*", "/work", [this] { return work(); });
    app->post("/limited", [this] { return work(); }, {http::limit_time(300ms)});
    app->add_interceptor([this](grpc::ServerCall&, grpc::ServerNext next) -> Task<> {
      co_await work();
      co_await next();
    });
  }
  Task<> work() {
    task = internal::Fiber::current();
    const Defer gone([this] { task = nullptr; });
    started.set();
    co_await proceed.wait();
    has_finished = true;
  }
  /// Returns when the server has noticed the hang-up.
  Task<> hang_up(http::Protocol protocol, std::string method, std::string path, std::string type = "application/json") {
    started.reset();
    proceed.reset();
    has_finished = false;
    {
      http::Client client({.protocol = protocol});
      std::string body = type == "application/grpc" ? std::string(5, '\0') : "{}";
      http::Request request = co_await http::request_to(std::move(method), url(path), std::move(body));
      co_await request.headers.set("content-type", type);
      const auto send = [](Task<http::Response> sending) -> Task<> { co_await std::move(sending); };
      co_await race(send(client.send(std::move(request))), started.wait());
    }
    EXPECT_TRUE(started.is_set());
    co_await testing::eventually(
        [this] { return task == nullptr || task->scope()->state() != internal::CancelState::kLive; });
  }
  Task<> ended() {
    return testing::eventually([this] { return task == nullptr; });
  }

  const internal::Fiber* task = nullptr;
  Event started;
  Event proceed;
  bool has_finished = false;
};

TEST_F(HangUps, write_finishes_and_read_is_cancelled) {
  create_waiting("5m");
  run([this]() -> Task<> {
    for (const http::Protocol protocol : {http::Protocol::kHttp1, http::Protocol::kHttp2}) {
      const std::string type = protocol == http::Protocol::kHttp2 ? "application/grpc" : "application/json";
      for (const auto& [method, path, writes] : {std::tuple("POST", "/work", true),
                                                 {"DELETE", "/work", true},
                                                 {"GET", "/work", false},
                                                 {"POST", "/skerry.testing.EchoService/Echo", true},
                                                 {"POST", "/skerry.testing.EchoService/Look", false},
                                                 {"POST", "/skerry.testing.EchoService/Expand", false}}) {
        co_await hang_up(protocol, method, path, std::string_view(path) == "/work" ? "text/plain" : type);
        if (writes) {
          co_await fetch("/health");
          proceed.set();
        }
        co_await ended();
        EXPECT_EQ(has_finished, writes) << method << path << type;
      }
    }
  });
}

TEST_F(HangUps, write_ends_at_its_deadline) {
  create_waiting("5m");
  run([this]() -> Task<> {
    co_await hang_up(http::Protocol::kHttp2, "POST", "/limited");
    co_await ended();
  });
}

TEST_F(HangUps, write_without_a_deadline_ends_after_the_drain_timeout) {
  create_waiting("10ms");
  run([this]() -> Task<> {
    co_await hang_up(http::Protocol::kHttp2, "POST", "/work");
    co_await ended();
  });
  EXPECT_TRUE(has_logged("outlasted the drain timeout"));
}

TEST_F(HangUps, only_a_limited_number_of_writes_go_on) {
  constexpr int kLimit = 1024;
  constexpr int kClients = 11;
  constexpr int kStreams = 100;
  create({{"SKERRY_DRAIN_TIMEOUT", "5m"}, {"SKERRY_SHED_LOAD", "1m"}});
  int running = 0;
  int finished = 0;
  app->post("/work", [&]() -> Task<> {
    ++running;
    const Defer gone([&] { --running; });
    co_await proceed.wait();
    ++finished;
  });
  run([&]() -> Task<> {
    {
      std::deque<http::Client> clients;
      std::vector<http::Exchange> exchanges;
      const http::Request request = co_await http::request_to("POST", url("/work"));
      for (int i = 0; i < kClients * kStreams; ++i) {
        if (i % kStreams == 0) clients.emplace_back(http::ClientOptions{.protocol = http::Protocol::kHttp2});
        exchanges.push_back(co_await clients.back().open(static_cast<const http::RequestHead&>(request), true));
      }
      co_await testing::eventually([&] { return running == kClients * kStreams; });
    }
    co_await testing::eventually([&] { return running <= kLimit; });
    proceed.set();
    co_await testing::eventually([&] { return running == 0; });
  });
  EXPECT_EQ(finished, kLimit);
  EXPECT_TRUE(has_logged("too many others run without a client"));
}

TEST_F(HangUps, write_does_not_outlive_its_runtime) {
  const http::Handler write([this](http::Request) -> Task<http::Response> {
    (void)co_await with_timeout(20s, work()).result();
    has_finished = true;
    co_return http::text("");
  });
  http::Server server(
      [&](http::Request&& request) { return http::internal::finish_write(1h, write, std::move(request)); });
  const auto post = [](std::string address) -> Task<> {
    http::Client client;
    (void)co_await client.post("http://" + address, "", "text/plain").result();
  };
  const Result<> ran = Runtime({.workers = 1}).run([&]() -> Task<> {
    go(post, (co_await server.listen(net::Address::from_ip("127.0.0.1", 0).value())).to_string());
    co_await started.wait();
  });
  EXPECT_TRUE(ran);
  EXPECT_FALSE(has_finished);
}

TEST_F(HangUps, stop_waits_for_a_write_only_once) {
  create_waiting("10ms");
  app->background("client", [this]() -> Task<> {
    (void)co_await app->http_client().post(url("/work"), "", "text/plain").result();
  });
  run([this]() -> Task<> { co_await started.wait(); });
  EXPECT_TRUE(has_logged("because the service stopped"));
}

TEST_F(Boundaries, every_guard_of_the_routes_checks_native_grpc_whatever_interceptors_there_are) {
  create();
  const auto users = std::make_shared<auth::GatewayAuthenticator>();
  app->routes().use(auth::Guard(users).middleware());
  app->routes().use(auth::Guard(users, {.subjects = {"admin"}}).middleware());
  app->add_interceptor([](grpc::ServerCall&, grpc::ServerNext next) -> Task<> { co_await next(); });
  const auto status = [](std::string target, std::string user) -> Task<std::string> {
    http::Client client({.protocol = http::Protocol::kHttp2});
    http::Request request = co_await http::request_to("POST", target, std::string(5, '\0'));
    co_await request.headers.set("content-type", "application/grpc");
    auth::add_identity_headers(request.headers, {.subject = std::move(user)});
    http::Response response = co_await client.send(std::move(request));
    co_await response.body.read_all(1000);
    co_return std::string(
        response.headers.get("grpc-status").value_or(response.body.trailers().get("grpc-status").value_or("")));
  };
  run([&]() -> Task<> {
    for (const char* path : {"/skerry.testing.EchoService/Echo", "/skerry.testing.EchoService/Chat"}) {
      EXPECT_EQ(co_await status(url(path), ""), "16");
      EXPECT_EQ(co_await status(url(path), "ada"), "7");
      EXPECT_EQ(co_await status(url(path), "admin"), "0");
    }
    EXPECT_EQ(co_await status(url("/grpc.health.v1.Health/Check"), ""), "0");
  });
  EXPECT_EQ(echo->started(), 2);
}

TEST_F(Boundaries, own_middleware_may_refuse_native_grpc_and_http_limits_do_not) {
  const auth::Guard guard(std::make_shared<auth::GatewayAuthenticator>());
  for (const std::string_view own : {"none", "admits", "wraps", "answers"}) {
    create();
    for (const auto& known : {http::request_id(), http::access_log(), http::cors({}), http::compress(),
                              http::decompress(1), http::limit_body(1), http::limit_time(0s), guard.identify()}) {
      app->routes().use(known);
    }
    if (own != "none") {
      app->routes().use(
          [own, wrapped = guard.middleware()](http::Request request, http::Next next) -> Task<http::Response> {
            EXPECT_EQ(request.route, "/skerry.testing.EchoService/Echo");
            if (own == "answers") co_return http::text("log in", 401);
            if (own == "wraps") co_return co_await wrapped(std::move(request), next);
            co_return co_await next(std::move(request));
          });
    }
    run([&]() -> Task<> {
      const auto echoed = co_await remote()->Echo({}).result();
      EXPECT_EQ(echoed.has_value(), own == "none" || own == "admits") << own;
      EXPECT_TRUE(echoed || echoed.error().code() == Code::kUnauthenticated) << own;
    });
  }
}

class Peers : public Boundaries {
 protected:
  std::map<std::string, std::string> mutual_tls_and(const std::string& name, const std::string& value) const {
    const net::TlsCertificate own = authority.issue({});
    return {{"SKERRY_TLS_CERT", own.chain},
            {"SKERRY_TLS_KEY", own.key},
            {"SKERRY_TLS_CLIENT_CA", authority.certificate()},
            {name, value}};
  }
  /// Returns the body, or the status of an error.
  Task<std::string> post_as(std::string peer, std::string target, std::string body = {}) const {
    const net::TlsCertificate certificate = authority.issue({.names = {"spiffe://test/service/" + peer}});
    http::Client client(
        {.tls = net::TlsClient::make({.ca = authority.certificate(), .certificate = certificate}).value()});
    http::Request request = co_await http::request_to("POST", "https://" + app->address() + target, std::move(body));
    auth::add_identity_headers(request.headers, {.subject = "ada"});
    http::Response response = co_await client.send(std::move(request));
    if (response.status != 200) co_return std::to_string(response.status);
    co_return co_await response.body.read_all(1000);
  }

  const testing::CertificateAuthority authority;
};

TEST_F(Peers, only_the_gateway_and_listed_services_name_the_user) {
  for (const bool has_list : {false, true}) {
    create(mutual_tls_and("SKERRY_AUTH_HEADERS_FROM", has_list ? "gateway, order" : ""));
    app->post("/who", [](http::Request request) -> Task<http::Response> {
      co_return http::text(auth::read_identity_headers(request.headers).subject);
    });
    run([&]() -> Task<> {
      EXPECT_EQ(co_await post_as("gateway", "/who"), "ada");
      EXPECT_EQ(co_await post_as("order", "/who"), has_list ? "ada" : "");
      EXPECT_EQ(co_await post_as("mailer", "/who"), "");
    });
    EXPECT_TRUE(has_logged("SKERRY_AUTH_HEADERS_FROM"));
  }
}

TEST_F(Peers, method_field_does_not_get_a_proxied_request_around_a_policy) {
  create(
      mutual_tls_and("SKERRY_ALLOWED_CALLERS",
                     R"([{"from":["*"],"methods":["POST","PUT"]},{"from":["spiffe://test/service/admin"]}])"),
      [](http::Request request) -> Task<http::Response> { co_return http::text(co_await request.body.read_all(100)); });
  run([this]() -> Task<> {
    EXPECT_EQ(co_await post_as("order", "/?_method=DELETE"), "403");
    EXPECT_EQ(co_await post_as("order", "/", std::string(200'000, 'a') + "&_method=delete"), "403");
    EXPECT_EQ(co_await post_as("order", "/", "_method=put"), "_method=put");
    EXPECT_EQ(co_await post_as("admin", "/", "_method=delete"), "_method=delete");
  });
}

TEST(MethodField, is_found_in_forms_and_json_however_it_is_spelled) {
  const auto named = [](std::string_view type, std::string_view body) {
    http::RequestHead head;
    head.headers.add_validated("content-type", type);
    const auto methods = http::internal::methods_in_fields(head, body);
    return methods.empty() ? "" : *methods.begin();
  };
  for (const char* form : {"a=%&%5Fmethod=%50ut", "a;+.method=put", "_method[]=put", "_method%00%=put"}) {
    EXPECT_EQ(named("application/x-www-form-urlencoded", form), "PUT") << form;
  }
  EXPECT_EQ(named("application/x-www-form-urlencoded", "payment_method=put&_method=card"), "");
  EXPECT_EQ(
      named("multipart/form-data", "--b\r\nContent-Disposition: form-data;\r\n name=\"_method\"\r\n\r\nput\r\n--b--"),
      "PUT");
  EXPECT_EQ(named("application/json", R"({"\u005fmethod": "put"})"), "PUT");
  EXPECT_EQ(named("application/json", R"({"_method": "post", "_method": "put"})"), "*");
  EXPECT_EQ(named("application/json", R"({"a": {"_method": "put"}})"), "");
  EXPECT_EQ(named("text/plain", "_method=put"), "");
}

TEST(MethodField, in_a_compressed_form_may_be_any_method) {
  http::RequestHead head;
  head.headers.add_validated("content-encoding", "gzip");
  EXPECT_TRUE(http::internal::methods_in_fields(head, "\x1f\x8b").contains("*"));
  head.headers.add_validated("content-type", "image/png");
  EXPECT_TRUE(http::internal::methods_in_fields(head, "\x1f\x8b").empty());
}

}  // namespace
}  // namespace skerry
