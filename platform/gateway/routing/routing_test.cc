// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/reload/documents.h"
#include "platform/gateway/settings.h"
#include "platform/gateway/testing/gateway_fixture.h"
#include "platform/settings/fields.h"
#include "skerry/config/yaml.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::platform::gateway {
namespace {

/// The body of a 200, the status and target of a redirect, and otherwise the status.
Task<std::string> outcome_of(Task<Answer> asking) {
  const Answer answer = co_await std::move(asking);
  co_return answer.status == 200 ? answer.body : std::to_string(answer.status) + answer.header("location");
}

Task<> expect_outcomes(Fixture* f, std::map<std::string, std::string> outcomes) {
  for (const auto& [target, expected] : outcomes) EXPECT_EQ(co_await outcome_of(f->get(target)), expected) << target;
}

Task<http::Response> echo_target_or_redirect(http::Request request) {
  const std::optional<std::string> to = co_await request.query_param("to");
  http::Response response = http::text(request.target, to ? 302 : 200);
  if (to) co_await response.headers.add("location", *to);
  co_return std::move(response);
}

TEST(GatewayRouting, the_most_specific_path_wins) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->start_yaml(R"(routes:
      - {path_prefix: /, respond: {body: root}}
      - {path_prefix: /users, respond: {body: prefix}}
      - {path: /users, respond: {body: exact}}
      - {path: "/users/{id}", methods: [GET], respond: {body: one}}
      - {path: /users/me, respond: {body: me}}
      - {path: /users/*/files/**, respond: {body: files}})");
    co_await expect_outcomes(f, {{"/users", "exact"},
                                 {"/users/", "exact"},
                                 {"/users/7", "one"},
                                 {"/users/%6De", "me"},
                                 {"/users/7/age", "prefix"},
                                 {"/users/me/files/a/b", "files"},
                                 {"/users2", "root"}});
    EXPECT_EQ(co_await outcome_of(f->ask("DELETE", "/users/7")), "405");
  });
}

TEST(GatewayRouting, a_regular_expression_narrows_a_prefix_and_its_groups_fill_templates) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", echo_target_or_redirect);
    co_await f->start_yaml(R"yaml(routes:
      - {path_prefix: /, respond: {body: root}}
      - {path_prefix: /users, respond: {body: users}}
      - {path_prefix: /users, path_regex: '^/users/[0-9]+$', respond: {body: number}}
      - {path_prefix: /users, path_regex: '/users/[0-9a-f]+', respond: {body: hex}}
      - {path: /users/7, respond: {body: seven}}
      - {path_prefix: /img, path_regex: '/img/(?P<name>.+)\.(png|jpg)', service: app,
         rewrite: {path: "/{2}/{name}?of={name}"}}
      - {path_prefix: /go, path_regex: '/go/x(.*)', redirect: "/{1}"})yaml");
    co_await expect_outcomes(f, {{"/users/12", "number"},
                                 {"/users/%31%32/?a=b", "number"},
                                 {"/users/1a", "hex"},
                                 {"/users/7", "seven"},
                                 {"/users/12/age", "users"},
                                 {"/img/a/caf%c3%a9%3F.png?v=1", "/png/a/caf%C3%A9%3F?of=a%2Fcaf%C3%A9%3F&v=1"},
                                 {"/img/a.gif", "root"},
                                 {"/img/a/...png", "400"},
                                 {"/go/xa%20b", "302/a%20b"},
                                 {"/go/x/other.example", "400"}});
  });
}

TEST(GatewayRouting, an_expression_matches_the_whole_value_of_a_header_or_a_parameter) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->start_yaml(R"yaml(routes:
      - {path: /, respond: {body: other}}
      - {path: /, match_headers_regex: {X-Version: '[0-9]+'}, respond: {body: number}}
      - {path: /, match_headers: {X-Version: '7'}, respond: {body: seven}}
      - {path: /, match_query_regex: {f: '(?i)csv|tsv'}, respond: {body: table}})yaml");
    for (const auto& [value, body] : {std::pair("12", "number"), std::pair("7", "seven"), std::pair("12/", "other")})
      EXPECT_EQ((co_await f->get("/", {{"x-version", value}})).body, body);
    EXPECT_EQ((co_await f->get("/", {{"x-version", "1"}, {"x_version", "a"}})).status, 400);
    co_await expect_outcomes(f, {{"/?f=CS%56", "table"}, {"/?f=csvx", "other"}, {"/?f=csv&f=x", "400"}});
  });
  for (const auto& [condition, reason] :
       {std::pair("{a: '('}", "match_headers_regex.a"), std::pair("{Host: a}", "use hosts"),
        std::pair("{x-skerry-auth-roles: a}", "forged")}) {
    EXPECT_PRED_FORMAT2(
        ::testing::IsSubstring, reason,
        refusal_of(fmt::format("routes: [{{path: /, service: a, match_headers_regex: {}}}]", condition)));
  }
}

TEST(GatewayRouting, no_spelling_of_a_path_gets_past_an_expression_or_a_verb) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("app", echo_target_or_redirect);
    co_await f->start_yaml(R"yaml(routes:
      - {path_prefix: /, service: app}
      - {path_prefix: /, path_regex: '/.*/secret\.txt', respond: {status: 403}}
      - {path: "/orders/{id}", service: app}
      - {path: "/orders/{id}", match_query: {q: "*"}, service: app}
      - {path: "/orders/{id}:refund", respond: {status: 403}}
      - {path: "/orders/{id}:cancel", service: app, rewrite: {path: "/cancel/{id}"}})yaml");
    for (const char* path :
         {"/a/secret.txt", "/a/secret.txt/", "/a/%73ecret%2etxt", "/%ff/secret.txt", "/a%0ab/secret.txt",
          "/orders/1:refund", "/orders/1%3Arefund/", "/orders/a:b:refund", "/orders/1:refund?q=1"})
      EXPECT_EQ(co_await outcome_of(f->get(path)), "403") << path;
    for (const char* path :
         {"/a/SECRET.txt", "/a%2Fsecret.txt", "/a/secret.txt;x", "/a/secret.txt//", "/a/secret.txt%0a",
          "/orders/1:REFUND", "/ORDERS/1:refund", "/orders/1:refund;x", "/orders//1:refund"})
      EXPECT_EQ(co_await outcome_of(f->get(path)), "400") << path;
    co_await expect_outcomes(f, {{"/orders/1", "/orders/1"},
                                 {"/orders/1:other", "/orders/1:other"},
                                 {"/orders/a%20b%3Acancel", "/cancel/a%20b"}});
  });
}

TEST(GatewayRouting, refuses_expressions_and_verbs_that_cannot_work) {
  const std::pair<std::string, std::string> cases[] = {
      {"path_regex: /a", "requires a path_prefix"},
      {"path_prefix: /, path_regex: '/(?!api).*'", "no look-around"},
      {"path_prefix: /, path_regex: '/(a{100}){9}[a-z]{900}'", "too large"},
      {"path_prefix: /, path_regex: '/(a)', rewrite: {path: '/{2}'}", "{2} is unknown"},
      {"path: '/{id}:a/b'", "must end the path"},
      {"path: '/{id...}:a'", "literal verb"},
      {"path: '/{id}:{verb}'", "literal verb"},
      {"path: '/{id}:'", "literal verb"},
      {"path: '/{id}:a', service: app}, {path: '/*:a'", "another route has the same path"}};
  for (const auto& [keys, reason] : cases)
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, reason, refusal_of("routes: [{" + keys + ", service: app}]"));
  std::vector<Route> routes;
  for (std::size_t i = 0; i <= kMaxRouteExpressions; ++i)
    routes.push_back({.service = "a", .path = fmt::format("/{}/*:a", i)});
  EXPECT_FALSE(RouteTable::make(routes));
  routes.pop_back();
  EXPECT_TRUE(RouteTable::make(routes));
}

TEST(GatewayRouting, an_expression_that_makes_other_engines_backtrack_still_answers) {
  const RouteTable table = RouteTable::make({{.path_prefix = "/", .service = "a", .path_regex = "/(a+)+b"}}).value();
  const std::string path = "/" + std::string(8000, 'a');
  EXPECT_EQ(table.find("GET", path).route, nullptr);
  EXPECT_NE(table.find("GET", path + "b").route, nullptr);
}

TEST(GatewayRouting, matches_hosts_headers_and_queries) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->start_yaml(R"(routes:
      - {path_prefix: /, respond: {body: any}}
      - {path_prefix: /, hosts: ["*.shop.example"], respond: {body: wildcard}}
      - {path_prefix: /a, hosts: [api.shop.example], respond: {body: exact}}
      - {path_prefix: /, match_headers: {X-Version: "2*"}, respond: {body: header}}
      - {path_prefix: /, match_headers: {X-Version: "*"}, match_query: {q: a b}, respond: {body: both}})");
    EXPECT_EQ(co_await outcome_of(f->get("/a", {{"host", "API.shop.example.:81"}})), "exact");
    EXPECT_EQ(co_await outcome_of(f->get("/b", {{"host", "api.shop.example"}})), "wildcard");
    EXPECT_EQ(co_await outcome_of(f->get("/a", {{"host", "x.y.shop.example"}})), "wildcard");
    EXPECT_EQ(co_await outcome_of(f->get("/a", {{"host", "shop.example"}})), "any");
    EXPECT_EQ(co_await outcome_of(f->get("/", {{"x-version", "2.1"}})), "header");
    EXPECT_EQ(co_await outcome_of(f->get("/", {{"x-version", "1"}})), "any");
    EXPECT_EQ(co_await outcome_of(f->get("/?q=a+b", {{"x-version", "2"}})), "both");
    EXPECT_EQ(co_await outcome_of(f->get("/?q=a+b&q=c", {{"x-version", "2"}})), "400");
    EXPECT_EQ(co_await outcome_of(f->get("/", {{"x-version", "1"}, {"x-version", "2"}})), "400");
  });
}

TEST(GatewayRouting, finds_each_of_ten_thousand_hosts_and_decodes_parameters) {
  std::vector<Route> routes;
  for (std::size_t i = 0; i < kMaxRoutes; ++i) {
    routes.push_back({.service = "a", .path = "/{id}/{file...}", .hosts = {fmt::format("h{}.example", i)}});
  }
  const RouteTable table = RouteTable::make(std::move(routes)).value();
  for (const Route& route : table.routes()) {
    const RouteTable::Match match = table.match_request("GET", "/a%2520b/c/d", {.authority = route.hosts[0]}).value();
    ASSERT_EQ(match.route, &route);
    ASSERT_EQ(match.parameters, (http::PathParameters{{"id", "a%20b"}, {"file", "c/d"}}));
  }
}

TEST(GatewayRouting, no_spelling_of_a_path_gets_around_its_route) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->start_yaml(R"(routes:
      - {path_prefix: /, respond: {body: open}}
      - {path: /, methods: [DELETE], respond: {status: 403}}
      - {path: "/a/{id}", respond: {body: open}}
      - {path: "/a/{id}/secret", respond: {status: 403}})");
    co_await expect_outcomes(f, {{"/a/1/secret/", "403"}, {"/a/1/%73ecret", "403"}, {"/b%2Fc", "open"}});
    EXPECT_EQ(co_await outcome_of(f->ask("delete", "/")), "403");
    for (const char* path : {"/a/1%2Fsecret", "/a/1/secret;x", "/a//1/secret", "/a/1/secret//", "/a/1/SECRET",
                             "/a/1/SECRET;x", "/a/1%2F2/secret;x", "/a/1%5C2//secret"}) {
      EXPECT_EQ(co_await outcome_of(f->get(path)), "400") << path;
    }
  });
}

TEST(GatewayRouting, rewrites_paths_but_never_into_admin_paths) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("a", echo_target_or_redirect);
    co_await f->start_yaml(R"(
      defaults: {service: a}
      routes:
      - {path_prefix: /old, rewrite: {prefix: /}}
      - {path_prefix: /v1, rewrite: {prefix: /api/v2/}}
      - {path: "/u/{id}", rewrite: {path: "/user.php?id={id}"}}
      - {path: "/f/{dir}/{file...}", rewrite: {path: "/{dir}/x/{file}"}})");
    co_await expect_outcomes(f, {{"/old", "/"},
                                 {"/old?a=1", "/?a=1"},
                                 {"/%6Fld/a%20b", "/a%20b"},
                                 {"/v1", "/api/v2"},
                                 {"/v1/x/", "/api/v2/x/"},
                                 {"/u/1&admin=1?b=2", "/user.php?id=1%26admin%3D1&b=2"},
                                 {"/f/a%3F/b/c", "/a%3F/x/b/c"},
                                 {"/v1?to=/api/v2/login", "302/v1/login"},
                                 {"/v1?to=/api/v22", "302/api/v22"},
                                 {"/old?to=/login", "302/old/login"},
                                 {"/old//x", "400"}});
    for (const char* path : {"/old/metrics", "/old/%6Detrics", "/old/debug%2Ftasks", "/old/;x/ready", "/f/debug/y"}) {
      EXPECT_EQ(co_await outcome_of(f->get(path)), "404") << path;
    }
  });
}

TEST(GatewayRouting, forwards_to_an_event_receiver_only_by_a_route_that_names_it) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->serve("a", echo_target_or_redirect);
    co_await f->start_yaml(R"(
      defaults: {service: a}
      routes:
      - {path_prefix: /}
      - {path_prefix: /old, rewrite: {prefix: /}}
      - {path: "/f/{file...}", rewrite: {path: "/{file}"}}
      - {path: /skerry/events/open}
      - {path: /hook, rewrite: {path: /skerry/events/paid}}
      - {path_prefix: /hooks, rewrite: {prefix: /skerry/events}})");
    co_await expect_outcomes(f, {{"/skerry/events/paid", "404"},
                                 {"/%73kerry/EVENTS/paid", "404"},
                                 {"/skerry//events/paid", "400"},
                                 {"/skerry%2Fevents/paid", "400"},
                                 {"/skerry/events;x/paid", "400"},
                                 {"/old/skerry/events/paid", "404"},
                                 {"/old/skerry//events/paid", "404"},
                                 {"/f/skerry/events/paid", "404"},
                                 {"/skerry/eventsx", "/skerry/eventsx"},
                                 {"/skerry/events/open", "/skerry/events/open"},
                                 {"/hook", "/skerry/events/paid"},
                                 {"/hooks/paid", "/skerry/events/paid"}});
  });
}

TEST(GatewayRouting, redirects_and_responds) {
  with_gateway([](Fixture* f) -> Task<> {
    co_await f->start_yaml(R"(routes:
      - {path_prefix: /, redirect: {to: "https://{host}{path}", status: 308}}
      - {path_prefix: /old, redirect: "/{rest}#top"}
      - {path: "/t/{name}", redirect: {to: "https://{name}.shop.example/", keep_query: false}}
      - {path: /gone, respond: {status: 410, body: "{}", headers: {Content-Type: application/json}}})");
    co_await expect_outcomes(f, {{"/a?b", "308https://127.0.0.1/a?b"},
                                 {"/old/a/b?c", "302/a/b?c#top"},
                                 {"/old//other.example", "400"},
                                 {"/t/a@b?c", "302https://a%40b.shop.example/"}});
    const Answer gone = co_await f->get("/gone");
    EXPECT_EQ(fmt::format("{} {} {}", gone.status, gone.header("content-type"), gone.body), "410 application/json {}");
  });
}

TEST(GatewayRouting, calls_a_url_with_its_own_ca_and_client_certificate) {
  with_gateway([](Fixture* f) -> Task<> {
    const skerry::testing::CertificateAuthority ca;
    const net::TlsCertificate own = ca.issue({.common_name = "gateway"});
    const auto tls =
        net::TlsServer::make({.certificates = {ca.issue({.names = {"billing"}})}, .client_ca = ca.certificate()});
    http::Server server(
        [](http::Request request) -> Task<http::Response> {
          co_return http::text(request.connection->tls->peer->common_name);
        },
        {.tls = tls.value()});
    const net::Address at = co_await server.listen(http::testing::any_port());
    co_await f->start_yaml(fmt::format(R"(
      defaults: {{url: "https://{0}", upstream_tls: {{ca: {1}, cert: {2}, key: {3}, server_name: billing}}}}
      routes:
      - {{path: /h1}}
      - {{path: /h2, protocol: http2}}
      - {{path: /no-cert, upstream_tls: {{ca: {1}, server_name: billing}}}}
      - {{path: /no-ca, upstream_tls: null}})",
                                       at.to_string(), to_json(ca.certificate()), to_json(own.chain),
                                       to_json(own.key)));
    co_await expect_outcomes(f, {{"/h1", "gateway"}, {"/h2", "gateway"}, {"/no-cert", "503"}, {"/no-ca", "503"}});
    co_await server.stop(std::chrono::seconds(1));
  });
}

TEST(GatewaySettings, explains_invalid_routes) {
  const std::pair<std::string, std::string> causes[] = {
      {"path: '/{a}/{a}', service: a", "unique name"},
      {"path: /**/a, service: a", "must end"},
      {"path: /*.png, service: a", "literal text"},
      {"path: /a, path_prefix: /a, service: a", "not both"},
      {"path: '/{a}', service: a}, {path: /*, service: b", "same path"},
      {"name: n, path: /a, service: a}, {name: n, path: /b, service: b", "the name n"},
      {"hosts: ['a.example:80'], service: a", "without scheme and port"},
      {"path: /a, service: a, respond: {}", "exactly one"},
      {"path: /a, rewrite: {prefix: /}", "exactly one"},
      {"path: /a, redirect: '/{id}'", "{id} is unknown"},
      {"path: /a, redirect: {too: /b}", "gateway.routes[0].redirect.too: unknown field"},
      {"path: /a, redirect: {}", "redirect.to: this field is required"},
      {"service: a, rewrite: {path: /metrics}", "admin path"},
      {"service: a, upstream_tls: {}", "https url"},
      {"service: a, split: [{service: b, percent: 60}, {service: c, percent: 41}]", "more than 100"},
      {"service: a, sticky: user", "cookie:NAME"},
      {"service: a, mirror: {}", "mirror: the service name"},
      {"service: a, fault: {delay: 5}", "fault.delay: expected a duration"},
      {"service: a, fault: {delay: 99999999d}", "fault.delay: expected at most 34y"}};
  for (const auto& [route, cause] : causes) {
    const std::string refusal = refusal_of("routes: [{" + route + "}]");
    EXPECT_TRUE(refusal.contains(cause)) << route << ": " << refusal;
  }
  EXPECT_TRUE(
      refusal_of("{defaults: {falt: 1}, routes: [{service: a}]}").starts_with("gateway.defaults.falt: unknown"));
}

template <class T>
Result<T> setting_from(const char* text, std::vector<std::string> remote_keys = {}) {
  const SettingsDocument document((boost::json::value(text)));
  const ReadingRules rules{
      .folder = "/no/such", .references = References::kExpanded, .remote_keys = std::move(remote_keys)};
  T out{};
  read_setting(document.root("gateway.key", rules), out);
  if (Result<> valid = document.check(); !valid) return fail(std::move(valid));
  return out;
}

TEST(GatewaySettings, reads_units_references_and_paths) {
  EXPECT_EQ(setting_from<std::chrono::milliseconds>("1.5s")->count(), 1500);
  EXPECT_EQ(setting_from<std::chrono::milliseconds>("${NO_SUCH_NAME:-2m}")->count(), 120'000);
  EXPECT_EQ(setting_from<ByteSize>("64KiB")->value, 65'536U);
  EXPECT_EQ(setting_from<FilePath>("ca.pem")->value, "/no/such/ca.pem");
  EXPECT_TRUE(setting_from<Secret>("file:key").error().message().contains("/no/such/key"));
  EXPECT_TRUE(setting_from<Secret>("file:key", {"key"}).error().message().contains("allow_local_references"));
  EXPECT_FALSE(setting_from<std::uint8_t>("256"));
}

TEST(GatewaySettings, either_spelling_of_a_duration_overrides_the_other_in_a_lower_layer) {
  const auto yaml = [](const char* text) { return config::parse_yaml_as_strings(text).value(); };
  const auto file =
      yaml("{idle_timeout: 1m30s, max_body_bytes: 10MB, stream_idle_timeout_ms: 5, defaults: {deadline_ms: 7}}");
  const auto document =
      yaml("{stream_idle_timeout: 1h, routes: [{path: /a}, {path: /b, deadline: 2s}, {path: /c, deadline: }]}");
  const GatewayOptions options = read_layered_settings(file, document, {}, {}).value();
  EXPECT_EQ(options.server.idle_timeout, std::chrono::seconds(90));
  EXPECT_EQ(options.server.max_body_bytes, 10'000'000U);
  EXPECT_EQ(options.limits.max_response_silence, std::chrono::hours(1));
  EXPECT_EQ(options.routes.at(0).deadline, std::chrono::milliseconds(7));
  EXPECT_EQ(options.routes.at(1).deadline, std::chrono::seconds(2));
  EXPECT_EQ(options.routes.at(2).deadline, std::nullopt);
  EXPECT_FALSE(read_layered_settings(file, yaml("idle_timeout: 1s"), {}, {}));
  EXPECT_FALSE(read_layered_settings(file, yaml("{stream_idle_timeout: 1s, stream_idle_timeout_ms: 1}"), {}, {}));
}

TEST(GatewaySettings, a_registry_document_reads_local_files_and_variables_only_if_allowed) {
  const auto problem = [](std::string_view file, std::string_view document) {
    const auto read = read_layered_settings(config::parse_yaml_as_strings(file).value(),
                                            config::parse_yaml_as_strings(document).value(), {}, {});
    return read ? "" : read.error().message();
  };
  const char* variable = "routes: [{path: /, respond: {body: '${NO_SUCH_NAME:-x}'}}]";
  for (const std::string_view document :
       {variable, "routes: [{service: '${file:name}'}]", "defaults: {upstream_tls: {ca: ca.pem}}"}) {
    EXPECT_TRUE(problem("routes: [{service: a}]", document).contains("allow_local_references")) << document;
  }
  EXPECT_EQ(problem("registry_config: {allow_local_references: true}", variable), "");
  EXPECT_EQ(problem("defaults: {service: '${NO_SUCH_NAME:-a}'}", "routes: [{path: /}]"), "");
  EXPECT_TRUE(problem("{}", "registry_config: {allow_local_references: true}").contains("only the project file"));
}

}  // namespace

}  // namespace skerry::platform::gateway
