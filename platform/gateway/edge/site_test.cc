// SPDX-License-Identifier: Apache-2.0
//
// What a site needs beside forwarding: address lists, sizes, error pages, files, and applications below a prefix.
#include <filesystem>
#include <fstream>

#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::gateway {
namespace site_test {

/// Describes the request, and responds with the status and the headers that it asks for.
Task<http::Response> obey(http::Request request) {
  const std::string body = co_await request.body.read_all(kMaxFixtureBodyBytes);
  http::Response response = http::text(fmt::format("{}{} {}", request.authority, request.target, body.size()),
                                       std::stoi(std::string(request.headers.get("x-status").value_or("200"))));
  for (const auto [name, value] : request.headers) {
    if (name.starts_with("reply-")) response.headers.add_validated(name.substr(sizeof "reply-" - 1), value);
  }
  response.headers.add_validated("x-prefix", request.headers.get("x-forwarded-prefix").value_or("none"));
  response.headers.add_validated("x-peer", request.connection->peer);
  co_return std::move(response);
}

void with_site(const std::string& yaml, const FixtureBody& body) {
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("app", obey);
    co_await f->serve("other", obey);
    co_await f->start_yaml(yaml);
    co_await body(f);
  });
}

TEST(GatewaySite, address_lists_judge_the_client_that_a_trusted_proxy_names) {
  const std::string routes = R"(
routes: [{path: /, service: app, allow_addresses: [192.0.2.0/24, "2001:db8::/32"], deny_addresses: [192.0.2.9]}])";
  with_site("trusted_proxies: [127.0.0.1]" + routes, [&](Fixture* f) -> Task<> {
    const std::map<std::string, int> statuses{
        {"192.0.2.1", 200}, {"::ffff:192.0.2.1", 200},        {"2001:db8::1", 200},
        {"192.0.2.9", 403}, {"192.0.2.1, 198.51.100.1", 403}, {"unknown", 403}};
    for (const auto& [client, status] : statuses)
      EXPECT_EQ((co_await f->get("/", {{"x-forwarded-for", client}})).status, status) << client;
    co_await f->reload_yaml(routes);
    EXPECT_EQ((co_await f->get("/", {{"x-forwarded-for", "192.0.2.1"}})).status, 403);
  });
}

TEST(GatewaySite, a_route_has_its_own_sizes_however_the_body_arrives) {
  const char* yaml = R"(
defaults: {service: app, max_body_bytes: 100000, max_url_bytes: 20, max_header_bytes: 200}
routes: [{path: /small}, {path: /large, max_body_bytes: 1MiB}])";
  with_site(yaml, [](Fixture* f) -> Task<> {
    for (const http::Protocol protocol : {http::Protocol::kHttp1, http::Protocol::kHttp2}) {
      for (const auto& [path, size, status] :
           {std::tuple("/small", 100'000U, 200), {"/small", 100'001U, 413}, {"/large", 100'001U, 200}}) {
        http::Client client({.protocol = protocol});
        http::Body stream(std::make_unique<http::testing::PatternReader>(size, 1000));
        EXPECT_EQ((co_await Fixture::ask(&client, f->request("POST", path, std::move(stream)))).status, status) << size;
        EXPECT_EQ((co_await Fixture::ask(&client, f->request("POST", path, std::string(size, 'x')))).status, status)
            << size;
      }
    }
    EXPECT_EQ((co_await f->get("/small?" + std::string(13, 'q'))).status, 200);
    EXPECT_EQ((co_await f->get("/small?" + std::string(14, 'q'))).status, 414);
    const std::string value(200, 'h');
    EXPECT_EQ((co_await f->get("/small", {{"x-a", value}})).status, 431);
  });
}

TEST(GatewaySite, the_body_limit_of_a_route_applies_to_each_grpc_message) {
  with_site("routes: [{path_prefix: /, service: app, max_body_bytes: 256}]", [](Fixture* f) -> Task<> {
    for (const std::size_t size : {256U, 257U}) {
      http::Client client({.protocol = http::Protocol::kHttp2});
      http::RequestHead head = f->head("POST", "/a.B/C");
      head.headers.add_validated("content-type", "application/grpc");
      http::Exchange exchange = co_await client.open(head);
      // The request must have begun as a stream.
      co_await skerry::testing::eventually(
          [&] { return f->telemetry.metrics().gauge("gateway_requests_in_flight", "").value() == 1; });
      const std::string message = std::string("\0\0\0\1", 4) + static_cast<char>(size - 256) + std::string(size, 'm');
      co_await exchange.write(message + message);
      (void)co_await exchange.finish().result();
      const http::ResponseHead answer = co_await exchange.head();
      EXPECT_EQ(answer.headers.contains("x-peer"), size == 256) << size;
      co_await skerry::testing::eventually(
          [&] { return f->telemetry.metrics().gauge("gateway_requests_in_flight", "").value() == 0; });
    }
  });
}

TEST(GatewaySite, browsers_get_error_pages_and_programs_keep_json) {
  const char* yaml = R"(
error_pages: {404: "lost {{status}} {{request_id}}", 5xx: down}
defaults: {preserve_host: false}
routes:
- {path: /app, service: app}
- {path: /down, service: app, fault: {status: 503}}
- {path: /own, service: app, error_pages: {4xx: own}, replace_upstream_errors: true})";
  with_site(yaml, [](Fixture* f) -> Task<> {
    const std::tuple<const char*, const char*, int, const char*> cases[] = {{"/missing", "200", 404, "lost 404 r1"},
                                                                            {"/down", "200", 503, "down"},
                                                                            {"/app", "404", 404, "app/app 0"},
                                                                            {"/own", "404", 404, "own"},
                                                                            {"/own", "500", 500, "down"},
                                                                            {"/own", "200", 200, "app/own 0"}};
    for (const auto& [path, asked, status, body] : cases) {
      const Answer page =
          co_await f->get(path, {{"accept", "text/html,*/*"}, {"x-status", asked}, {"x-request-id", "r1"}});
      EXPECT_EQ(page.status, status) << path;
      EXPECT_EQ(page.body, body);
      EXPECT_EQ(page.header("content-type").starts_with("text/html"), !page.body.starts_with("app"));
    }
    EXPECT_EQ((co_await f->get("/down")).header("content-type"), "application/json");
  });
}

TEST(GatewaySite, serves_a_single_page_application_and_nothing_outside_its_folder) {
  const disk::TemporaryDirectory folder;
  const std::filesystem::path& top = folder.path();
  std::filesystem::create_directories(top / "site/assets");
  for (const char* name : {"secret.txt", "site/index.html", "site/.env", "site/assets/a 1.js"})
    std::ofstream(top / name) << name;
  std::filesystem::create_symlink("../secret.txt", top / "site/link.txt");
  const std::string yaml = fmt::format(
      "routes: [{{path_prefix: /ui, files: {{root: '{}/site', fallback: index.html, cache_control: max-age=60}}}}]",
      top.string());
  with_site(yaml, [](Fixture* f) -> Task<> {
    const Answer script = co_await f->get("/ui/assets/a%201.js?v=1");
    EXPECT_EQ(script.body + script.header("cache-control"), "site/assets/a 1.jsmax-age=60");
    const std::string tag = script.header("etag");
    const Answer same = co_await f->get("/ui/assets/a%201.js", {{"if-none-match", tag}});
    EXPECT_EQ(std::to_string(same.status) + same.header("cache-control"), "304max-age=60");
    EXPECT_EQ((co_await f->get("/ui")).header("location"), "./ui/");
    for (const char* path : {"/ui/", "/ui/orders/17", "/ui/users/a.b", "/ui/.env", "/ui/link.txt"}) {
      const Answer page = co_await f->get(path, {{"accept", "text/html"}});
      EXPECT_EQ(page.body + page.header("cache-control"), "site/index.htmlno-cache") << path;
    }
    for (const char* path : {"/ui/assets/old.js", "/ui/.env", "/ui/link.txt"})
      EXPECT_EQ((co_await f->get(path)).status, 404) << path;
    for (const char* path :
         {"/ui/../secret.txt", "/ui/%2e%2e/secret.txt", "/ui/..%2fsecret.txt", "/ui/..%5csecret.txt", "/ui/a%00"})
      EXPECT_EQ((co_await f->get(path)).status, 400) << path;
    EXPECT_EQ((co_await f->ask("POST", "/ui/")).status, 405);
  });
}

TEST(GatewaySite, a_mounted_application_works_whether_or_not_it_knows_its_prefix) {
  const char* yaml = R"(
routes:
- {path_prefix: /app, service: app, rewrite: {prefix: /, mount: true}}
- {path_prefix: /new, service: app, rewrite: {prefix: /old, mount: true}}
- {path_prefix: /plain, service: app, rewrite: {prefix: /}})";
  with_site(yaml, [](Fixture* f) -> Task<> {
    EXPECT_EQ((co_await f->get("/app/x", {{"x-forwarded-prefix", "/forged"}})).header("x-prefix"), "/app");
    EXPECT_EQ((co_await f->get("/plain/x")).header("x-prefix"), "none");
    EXPECT_EQ((co_await f->get("/app?a=b", {{"accept", "text/html"}})).header("location"), "/app/?a=b");
    for (const char* target : {"/app/", "/new", "/plain"})
      EXPECT_NE((co_await f->get(target, {{"accept", "text/html"}})).status, 307) << target;
    EXPECT_NE((co_await f->get("/app")).status, 307);
    const std::array<const char*, 4> cases[] = {
        {"/app", "location", "/login?next=/", "/app/login?next=/"},
        {"/app", "location", "/app/login", "/app/login"},
        {"/app", "location", "/apple", "/app/apple"},
        {"/app", "location", "//other.example", "//other.example"},
        {"/app", "set-cookie", "a=1; path=/; HttpOnly", "a=1; Path=/app; HttpOnly"},
        {"/app", "set-cookie", "path=/; Path=/cart", "path=/; Path=/app/cart"},
        {"/app", "set-cookie", "a=1; Path=/app/", "a=1; Path=/app/"},
        {"/app", "set-cookie", "__Host-a=1; Path=/; Secure", "__Host-a=1; Path=/; Secure"},
        {"/new", "set-cookie", "a=1; Path=/old/cart", "a=1; Path=/new/cart"},
        {"/new", "set-cookie", "a=1; Path=/", "a=1; Path=/new"},
        {"/plain", "set-cookie", "a=1; Path=/", "a=1; Path=/"}};
    for (const auto& [path, name, sent, expected] : cases) {
      const std::string asked = std::string("reply-") + name;
      EXPECT_EQ((co_await f->get(path, {{asked, sent}})).header(name), expected);
    }
  });
}

TEST(GatewaySite, only_a_route_that_says_so_serves_admin_paths) {
  const char* yaml = R"(
defaults: {service: app, preserve_host: false}
routes:
- {path_prefix: /}
- {path: /health, methods: [GET], admin_paths: true}
- {path_prefix: /legacy, rewrite: {prefix: /}, admin_paths: true})";
  with_site(yaml, [](Fixture* f) -> Task<> {
    for (const char* path : {"/health", "/legacy/health"}) EXPECT_EQ((co_await f->get(path)).body, "app/health 0");
    for (const char* path : {"/metrics", "/health/more", "/HEALTH", "/health;x", "/debug/tasks"})
      EXPECT_EQ((co_await f->get(path)).status, 404) << path;
  });
}

TEST(GatewaySite, an_upstream_has_its_own_host_pool_and_idle_timeout) {
  const char* yaml = R"(
defaults: {preserve_host: true, protocol: http1}
upstreams: {app: {host: inner.example, max_connections: 1}, other: {preserve_host: false, idle_timeout: 1ms}}
routes: [{path: /app, service: app}, {path: /other, service: other}])";
  with_site(yaml, [](Fixture* f) -> Task<> {
    const Answer fixed = co_await f->get("/app", {{"reply-location", "http://inner.example/next"}});
    EXPECT_EQ(fixed.body + fixed.header("location"), "inner.example/app 0/next");
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 8; ++i)
        scope.go([&]() -> Task<> { EXPECT_EQ((co_await f->get("/app")).header("x-peer"), fixed.header("x-peer")); });
      co_return;
    });
    const Answer first = co_await f->get("/other");
    EXPECT_EQ(first.body, "other/other 0");
    co_await skerry::testing::eventually(
        [&]() -> Task<bool> { co_return (co_await f->get("/other")).header("x-peer") != first.header("x-peer"); },
        {.poll_interval = std::chrono::milliseconds(20)});
  });
}

TEST(GatewaySite, a_wildcard_origin_can_read_responses_and_the_error_for_no_route) {
  with_site("routes: [{path: /a, service: app, cors: {origins: ['https://*.shop.example']}}]",
            [](Fixture* f) -> Task<> {
              for (const char* path : {"/a", "/b"}) {
                for (const std::string origin : {"https://a.b.shop.example", "https://shop.example"}) {
                  const Answer answer = co_await f->get(path, {{"origin", origin}});
                  EXPECT_EQ(answer.header("access-control-allow-origin"), origin.contains("a.b") ? origin : "");
                }
              }
            });
}

Task<http::Response> end_when_set(Event* finish) {
  co_return http::Response::stream(200, {}, [finish](http::BodyWriter body) -> Task<> {
    co_await body.write("begin");
    co_await finish->wait();
    co_await body.write("end");
  });
}

TEST(GatewaySite, a_stream_keeps_only_its_own_route_alive) {
  Event finish;
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("app", [&](const http::Request&) { return end_when_set(&finish); });
    GatewayOptions options =
        co_await f->options_of("routes: [{path: /stream, service: app, compression: true}, {path: /b, service: app}]");
    auto marker = std::make_shared<int>();
    const std::weak_ptr<int> of_other_route = marker;
    options.routes[1].settings.set(std::move(marker));
    co_await f->start(std::move(options));
    http::Response stream = co_await f->client.send(f->request("GET", "/stream"));
    co_await f->reload_yaml("routes: []");
    co_await skerry::testing::eventually([&] { return of_other_route.expired(); });
    finish.set();
    EXPECT_EQ(co_await stream.body.read_all(100), "beginend");
  });
}

TEST(GatewaySite, refuses_settings_that_would_not_do_what_they_say) {
  const std::pair<const char*, const char*> cases[] = {
      {"service: a, allow_addresses: []", "at least one"},
      {"service: a, deny_addresses: [office]", "expected an IP address"},
      {"service: a, max_body_bytes: 1GiB", "raise gateway.max_body_bytes"},
      {"service: a, error_pages: {200: a}", "400 to 599"},
      {"service: a, error_pages: {404: lost.html}", "${file:PATH}"},
      {"respond: true, files: {root: a}", "exactly one"},
      {"files: {root: a, fallback: ../a}", "relative to root"},
      {"service: a, rewrite: {path: /b, mount: true}", "needs prefix"},
      {"service: a, cors: {origins: ['https://*.com']}", "not an origin"},
      {"service: a, cors: {origins: ['https://a.*.shop.example']}", "not an origin"},
      {"service: a, listeners: [inner]", "no listener"}};
  for (const auto& [keys, expected] : cases) {
    const std::string refusal = refusal_of(fmt::format("routes: [{{path: /a, {}}}]", keys));
    EXPECT_TRUE(refusal.contains(expected)) << keys << ": " << refusal;
  }
}

}  // namespace site_test
}  // namespace skerry::platform::gateway
