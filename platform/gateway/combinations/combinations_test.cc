// SPDX-License-Identifier: Apache-2.0
//
// In every combination, a key takes effect or is refused.
#include <boost/json/value.hpp>

#include <fstream>

#include "platform/gateway/event_sink.h"
#include "platform/gateway/own_stage_types.h"
#include "platform/gateway/reload/documents.h"
#include "platform/gateway/reload/lost_protections.h"
#include "platform/gateway/reload/migration.h"
#include "platform/gateway/settings.h"
#include "platform/gateway/testing/auth_fixture.h"
#include "platform/settings/fields.h"
#include "skerry/config/yaml.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::gateway {
namespace combinations_test {

using Keys = std::map<std::string, std::string>;

/// A value for a key, and a request whose response shows it.
struct Sample {
  std::string value;
  Keys beside = {};
  Keys headers = {};
  std::string target = "/a";
  std::string body = {};
  /// The effect needs a special upstream, which the feature's own tests have. Without one, the key must be refused.
  bool shows_elsewhere = false;
};

const Keys kKinds = {{"service", "app"},       {"url", "'http://app.test'"}, {"redirect", "/b"},
                     {"respond", "{body: b}"}, {"publish", "topic"},         {"files", "{root: .}"}};

std::map<std::string, Sample> samples() {
  const Keys page = {{"accept", "text/html"}};
  const Keys failing = {{"fault", "{status: 500}"}};
  const auto elsewhere = [](std::string value, Keys beside = {}) {
    return Sample{.value = std::move(value), .beside = std::move(beside), .shows_elsewhere = true};
  };
  return {
      {"name", {"other", {{"stages", "{tell: true}"}}}},
      {"hosts", {"[other.test]"}},
      {"path_prefix", {"/other"}},
      {"path", {"/other"}},
      {"match_slash", {.value = "true", .beside = {{"path", "/a/"}}}},
      {"path_regex", {"/other"}},
      {"methods", {"[PUT]"}},
      {"match_headers", {"{a: b}"}},
      {"match_query", {"{a: b}"}},
      {"match_headers_regex", {"{a: b}"}},
      {"match_query_regex", {"{a: b}"}},
      {"listeners", {"[other]"}},
      {"admin_paths", {.value = "true", .target = "/metrics"}},
      {"grpc", {.value = "false", .beside = failing, .headers = {{"content-type", "application/grpc"}}, .body = "a"}},
      {"cors", {"{origins: ['*']}", {}, {{"origin", "http://other.test"}}}},
      {"compression", {"{min_size: 1}", failing, {{"accept-encoding", "gzip"}}}},
      {"response_headers", {"{set: {a: b}}"}},
      {"error_pages", {"{5xx: page}", failing, page}},
      {"replace_upstream_errors", {"true", {{"stages", "{tell: true}"}, {"error_pages", "{4xx: page}"}}, page}},
      {"allow_addresses", {"[192.0.2.1]"}},
      {"deny_addresses", {"[127.0.0.1]"}},
      {"max_body_bytes", {.value = "1", .body = "long"}},
      {"max_header_bytes", {"1", {}, page}},
      {"max_url_bytes", {"1"}},
      {"rate_limit", {"{requests: 1, per: 1h}"}},
      {"quota", {"{requests: 1}"}},
      {"concurrency_limit", {"{requests: 1}"}},
      {"limit_headers", {"legacy", {{"quota", "{requests: 9}"}}}},
      {"auth", {"certificate"}},
      {"allow", {"{roles: [admin]}", {{"auth", "anybody"}}}},
      {"stages", {"{tell: true}"}},
      {"fault", {"{status: 500}"}},
      {"preserve_host", {"false"}},
      {"request_headers", {"{set: {x-shown: b}}"}},
      {"rewrite", {"{path: /b}"}},
      {"split", {"{service: other, percent: 100}", {{"preserve_host", "false"}}}},
      {"sticky", {"'cookie:side'", {{"split", "{service: other}"}}}},
      {"cache", {"{default_ttl: 1h}"}},
      {"circuit_breaker", {"{min_requests: 1, statuses: [200], per_instance: false}"}},
      {"protocol", elsewhere("http1")},
      {"upstream_tls", elsewhere("{server_name: a}")},
      {"deadline", elsewhere("1s")},
      {"deadline_ms", elsewhere("1000")},
      {"timeouts", elsewhere("{idle: 1s}")},
      {"request_buffer", elsewhere("1KiB")},
      {"retry", elsewhere("{attempts: 2}")},
      {"upgrades", elsewhere("[SPDY]")},
      {"mirror", elsewhere("{service: other}")},
      {"grpc_web", elsewhere("true")},
      {"json_to_grpc", elsewhere("true")},
      {"interim_responses", elsewhere("true")},
      {"load_shedding", elsewhere("{target_latency: 1s}")}};
}

struct Tell {
  Task<http::Response> handle(skerry::gateway::Exchange exchange) const {
    co_return http::text(std::string(exchange.route()), 400);
  }
};
BOOST_DESCRIBE_STRUCT(Tell, (), ())

Task<http::Response> show_request(http::Request request) {
  http::Response response =
      http::text(fmt::format("{} {} {}", request.authority, request.target, request.headers.contains("x-shown")));
  response.headers.add_validated("x-skerry-auth-subject", "somebody");
  co_return std::move(response);
}

/// Returns the section without its routes.
Task<std::string> start_for_samples(Fixture* f) {
  f->base.settings.set(
      OwnStageTypes{{skerry::gateway::internal::stage_type<Tell>("tell", skerry::gateway::Place::kAfterAuth)}});
  f->base.settings.set(
      EventSink{[](http::Request request, const PublishTarget&) { return show_request(std::move(request)); }});
  co_await f->serve("app", show_request);
  co_await f->serve("other", show_request);
  const Live<http::Endpoints> app = co_await f->resolver->resolve("app");
  std::string start = fmt::format(R"(
default_access: allow
registry_config: true
listeners: {{other: {{address: '127.0.0.1:0'}}}}
auth: {{certificate: {{client_certificate: true}}, anybody: {{forward: {{url: 'http://app'}}}}}}
upstreams: {{'http://app.test': {{addresses: ['{}']}}}}
)",
                                  app.get()->front().address.to_string());
  co_await f->start_yaml(start);
  co_return std::move(start);
}

Result<> load_route(Fixture* f, const std::string& start, Keys keys) {
  if (!keys.contains("path")) keys.emplace("path_prefix", "/");
  std::string route;
  for (const auto& [key, value] : keys) route += fmt::format("{}: {}, ", key, value);
  return f->reload_yaml(fmt::format("{}routes: [{{{}}}]", start, route));
}

/// Two responses, without what changes by itself.
Task<std::string> observe(Fixture* f, const Sample* sample, bool posts) {
  std::string seen;
  http::Client client({.protocol = http::Protocol::kHttp2, .redirects = {.max = 0}});
  for (int i = 0; i < 2; ++i) {
    http::Request request = f->request(posts || !sample->body.empty() ? "POST" : "GET", sample->target, sample->body);
    for (const auto& [name, value] : sample->headers) request.headers.add_validated(name, value);
    Answer answer = co_await Fixture::ask(&client, std::move(request));
    const std::string trace = answer.header("x-trace-id");
    if (const std::size_t at = answer.body.find(trace); at != std::string::npos) answer.body.erase(at, trace.size());
    seen += fmt::format("{} {}", answer.status, answer.body);
    for (const auto [name, value] : answer.headers) seen.append(" ").append(name);
  }
  co_return std::move(seen);
}

/// Returns whether the key is accepted.
Task<bool> try_pair(Fixture* f, std::string start, std::string kind, std::string key, Sample sample) {
  SCOPED_TRACE(kind + " with " + key);
  Keys without = sample.beside;
  without[kind] = key == "upstream_tls" && kind == "url" ? "'https://127.0.0.1'" : kKinds.at(kind);
  Keys with = without;
  with[key] = sample.value;
  // Turning a key off is never refused.
  if (key == "preserve_host" && kind != "service" && kind != "url") with[key] = "true";
  // There, it is on by default.
  if (key == "admin_paths" && kind == "files") with[key] = "false";
  if (const Result<> loaded = load_route(f, start, with); !loaded) {
    EXPECT_TRUE(loaded.error().message().contains(key) || !load_route(f, start, without)) << loaded.error().message();
    co_return false;
  }
  if (sample.shows_elsewhere) {
    EXPECT_TRUE(kind == "service" || kind == "url");
    co_return true;
  }
  const std::string changed = co_await observe(f, &sample, kind == "publish");
  co_await load_route(f, start, without);
  const std::string usual = co_await observe(f, &sample, kind == "publish");
  EXPECT_EQ(co_await observe(f, &sample, kind == "publish"), usual);
  EXPECT_NE(changed, usual);
  co_await f->reload_yaml(start);
  co_return true;
}

TEST(GatewayCombinations, every_key_changes_every_kind_of_route_or_is_refused) {
  const disk::TemporaryDirectory folder;
  for (const char* name : {"a", "b", "metrics"}) std::ofstream(folder.path(name)) << name;
  std::map<std::string, Sample> all = samples();
  for (const auto& [kind, value] : kKinds) all[kind] = {.value = value, .target = kind == "files" ? "/a" : "/no-file"};
  const SettingShape route = shape_of<Route>();
  EXPECT_EQ(route.parts.size(), all.size());
  for (const SettingShape& part : route.parts) {
    ASSERT_TRUE(all.contains(part.key)) << "add a sample for " << part.key;
    with_gateway([&](Fixture* f) -> Task<> {
      f->folder = folder.path();
      const std::string start = co_await start_for_samples(f);
      bool is_accepted = false;
      for (const auto& [kind, value] : kKinds) {
        if (kind != part.key) is_accepted |= co_await try_pair(f, start, kind, part.key, all.at(part.key));
      }
      // Of the kinds, only files and an upstream go together.
      const bool stands_alone = part.key == "redirect" || part.key == "respond" || part.key == "publish";
      EXPECT_NE(is_accepted, stands_alone) << part.key;
    });
  }
}

/// Expects a refusal with this text, or without one a valid section. A migration makes either valid.
void expect_objection(const std::string& yaml, std::string_view problem) {
  SCOPED_TRACE(yaml);
  std::vector<std::string> warnings;
  boost::json::value section = config::parse_yaml_as_strings(yaml).value();
  const Result<GatewayOptions> read = read_settings(section, {.warnings = &warnings});
  const std::string refusal = read ? "" : read.error().message();
  EXPECT_TRUE(problem.empty() ? refusal.empty() : refusal.contains(problem)) << refusal;
  if (read) EXPECT_EQ(warnings, std::vector<std::string>());
  // The registry's document cannot have this key.
  if (section.as_object().contains("tls")) return;
  EXPECT_EQ(migrate_section(section, {}).empty(), problem.empty());
  const Result<GatewayOptions> migrated = read_settings(section, {});
  EXPECT_TRUE(migrated) << migrated.error().message();
}

TEST(GatewayCombinations, a_key_needs_the_keys_that_give_it_an_effect) {
  expect_objection("routes: [{path: /, files: {root: a}, cache: true}]", "cache: this has no effect with files");
  expect_objection("defaults: {cache: true, retry: true}\nroutes: [{path: /, respond: true, retry: false}]", "");
  expect_objection("defaults: {rewrite: {path: /a}}\nroutes: [{path: /, files: {root: a}}]", "rewrite: false");
  expect_objection("routes: [{path: /, service: a, sticky: address}]", "");
  expect_objection("routes: [{path: /, service: a, limit_headers: legacy}]", "without a limit");
  expect_objection("routes: [{path: /, service: a, replace_upstream_errors: true}]", "without error_pages");
  expect_objection("routes: [{path: /, publish: {topic: a, source: b}}]", "without type");
  expect_objection("access_log: {max_files: 2}", "without path");
  expect_objection("limit_store: {key_prefix: a}", "without redis");
  expect_objection("listeners: {a: {address: '127.0.0.1:0', https_port: 1}}", "without redirect_to_https");
  expect_objection("auth: {a: {jwt: {issuer: a, secret: b, max_key_age: 1h}}}", "with fixed keys");
  expect_objection("routes: [{path: /, service: a, retry: {attempts: 1, statuses: [503]}}]", "with one attempt");
  expect_objection("routes: [{path: /, service: a, methods: [POST], cache: true}]", "without the method GET");
  const std::string routes = "routes: [{path: /, service: a, split: {url: 'http://b'}, mirror: {service: c}}]\n";
  expect_objection(routes + "upstreams: {a: {}, 'http://b:80/': {}, c: {}, '*': {}}", "");
  expect_objection(routes + "upstreams: {b: {}}", "no route has this service");
  expect_objection(routes + "upstreams: {b: {}}\nregistry_config: true", "");
}

TEST(GatewayCombinations, a_value_that_came_out_empty_removes_no_protection) {
  const Keys protections = {{"auth", "a"},
                            {"allow", "{roles: [a]}"},
                            {"allow_addresses", "['::1']"},
                            {"deny_addresses", "['::1']"},
                            {"listeners", "[main]"}};
  for (const auto& [key, value] : protections) {
    expect_objection(fmt::format("routes: [{{path: /, {}: }}]", key), "has no value");
    expect_objection(fmt::format("defaults: {{{}: }}\nroutes: [{{path: /}}]", key), "has no value");
    expect_objection(fmt::format("defaults: {{{0}: {1}}}\nroutes: [{{path: /, {0}: }}]", key, value), "has no value");
  }
  for (const char* yaml : {"defaults: ", "default_access: ", "tls: "}) expect_objection(yaml, "has no value");
  expect_objection("tls: {cert: a, key: b, client_ca: ''}", "client_ca is empty");
  expect_objection("routes: [{path: /, hosts: []}]", "hosts is empty");
  expect_objection("defaults: {cache: true, deadline: 1s}\nroutes: [{path: /, cache: null, deadline_ms: null}]", "");
  expect_objection("defaults: {deny_addresses: ['::1']}\nroutes: [{path: /, deny_addresses: []}]", "");
}

TEST(GatewayCombinations, a_host_says_which_of_two_client_cas_it_means) {
  const std::string start = "tls: {cert: a, key: b, client_ca: c, hosts: [{names: ['*.a.test'], client_ca: d}, ";
  expect_objection(start + "{names: [b.a.test]}]}", "could inherit");
  expect_objection(start + "{names: [b.a.test], client_ca: c}, {names: [a.test]}]}", "");
}

TEST(GatewayCombinations, a_narrower_route_says_that_it_drops_a_protection) {
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {"auth: a", "path: '/api/{id}'", "auth: none"},
      {"auth: a", "path: /api, methods: [GET]", "auth: none"},
      {"auth: a, hosts: ['*.a.test']", "path_prefix: /api/b, hosts: [b.a.test]", "auth: none"},
      {"auth: a, allow: {roles: [a]}", "path: /api/b, auth: a", "allow: any"},
      {"allow_addresses: ['::1']", "path: /api/b", "allow_addresses: [\"::/0\"]"},
      {"deny_addresses: ['::1']", "path: /api/b", "deny_addresses: []"},
      {"allow_addresses: ['::/0']", "path: /api/b", ""},
      {"auth: a", "path: /api2", ""},
      {"auth: a, hosts: [a.test]", "path: /api/b", ""},
      {"auth: a, methods: [PUT]", "path: /api/b, methods: [GET]", ""},
      {"auth: a, methods: [PUT]", "path_prefix: /api", ""}};
  for (const auto& [wider, narrower, waiver] : cases) {
    const std::string start = fmt::format("routes: [{{path_prefix: /api, {}}}, {{{}, ", wider, narrower);
    expect_objection(start + "}]", waiver);
    expect_objection(start + waiver + "}]", "");
  }
}

TEST(GatewayCombinations, no_kind_of_route_takes_protected_requests_in_silence) {
  const char* const cases[][4] = {
      {"auth: none", "path_prefix: /a, auth: a", "path: /a/b", "auth: none"},
      {"auth: a, allow: {roles: [s]}", "path_prefix: /a, allow: {roles: [a]}", "path: /a/b", "allow: any"},
      {"", "path: '/a/**', auth: a", "path: /a/b", "auth: none"},
      {"", "path: '/a/{id}/{r...}', auth: a", "path: '/a/{id}/b'", "auth: none"},
      {"", "path: '/a/{id}/b', auth: a", "path: /a/me/b", "auth: none"},
      {"", "path_prefix: /a, auth: a", "path_prefix: /a, path_regex: '.*csv'", "auth: none"},
      {"", "path_prefix: /a, listeners: [inner]", "path: /a/b", "listeners: [main]"},
      {"", "path_prefix: /a, auth: a", "path_prefix: /, hosts: [a.test]", "auth: none"},
      {"", "path_prefix: /a, request_headers: {remove: [u]}", "path: /a/b", "request_headers: {remove: []}"},
      {"", "path_prefix: /a, auth: a}, {path: /a/b, methods: [PUT], auth: a", "path: /a/b, methods: [GET]",
       "auth: none"},
      {"", "path_prefix: /a, auth: a}, {path_prefix: /a/b, auth: none", "path: /a/b/c", ""},
      {"auth: a", "path_prefix: /a, auth: {any_of: [a, b]}", "path: /a/b", ""},
      {"", "path_prefix: /a, listeners: [main]", "path: /a/b", ""},
      {"", "path: '/a/{id}', auth: a", "path_prefix: /a", ""},
      {"", "path_prefix: /a, auth: a", "path_prefix: /, hosts: [a.test], service: other", ""},
      {"", "path_prefix: /, auth: a", "path_prefix: /, hosts: [a.test], service: other", ""}};
  for (const auto& [defaults, wider, narrower, waiver] : cases) {
    const std::string start =
        fmt::format("defaults: {{service: s, {}}}\nroutes: [{{{}}}, {{{}, ", defaults, wider, narrower);
    expect_objection(start + "}]", waiver);
    expect_objection(start + waiver + "}]", "");
  }
  const std::string start = "defaults: {request_headers: {remove: [u]}}\nroutes: [{path: /, request_headers: ";
  expect_objection(start + "{set: {a: b}}}]", "replaces the default's remove");
  expect_objection(start + "{set: {a: b}, remove: []}}]", "");
}

TEST(GatewayCombinations, beside_a_provider_a_public_route_says_so) {
  const std::string cut_off = "auth: {a: {api_key: true}}\nroutes:\n- path: /\n  service: a\n";
  expect_objection(cut_off, "public without saying so");
  for (const char* rest : {"  auth: a", "  auth: none", "defaults: {auth: a}", "default_access: allow"})
    expect_objection(cut_off + rest, "");
}

TEST(GatewayCombinations, a_tcp_route_past_the_stages_says_who_may_connect) {
  expect_objection("tcp_routes: [{service: a}]", "admin paths");
  expect_objection("routes: [{path: /, url: 'http://a'}]\ntcp_routes: [{url: 'tcp://a:80'}]", "admin paths");
  expect_objection("routes: [{path: /, url: 'http://127.0.0.1'}]\ntcp_routes: [{url: 'tcp://localhost:80'}]",
                   "admin paths");
  expect_objection("tcp_routes: [{service: a, allow_addresses: ['::/0']}, {url: 'tcp://a:80'}]", "");
}

std::string first_loss(const std::string& before, const std::string& after) {
  const auto read = [](const std::string& yaml) {
    return read_settings(config::parse_yaml_as_strings(yaml).value(), {}).value();
  };
  const std::set<std::string> losses = lost_protections(read(before), read(after));
  return losses.empty() ? "" : *losses.begin();
}

TEST(GatewayCombinations, a_file_that_is_cut_off_loses_a_protection_unless_it_says_so) {
  const std::string route = "routes:\n- service: s\n  path_prefix: /a\n";
  const std::string tls = route + "tls:\n  cert: a\n  key: b\n";
  const std::string cases[][4] = {
      {route, "  auth: a", "lost its auth;", "  auth: none"},
      {route + "  auth: a\n", "  allow: {roles: [a]}", "lost its allow;", "  allow: any"},
      {route, "  allow_addresses: ['::1']", "lost its allow_addresses;", "  allow_addresses: ['::/0']"},
      {route, "  listeners: [inner]", "lost its listeners;", "  listeners: [main]"},
      {route, "  hosts: ['*.a.test']\n  methods: [PUT]\n  name: n\n  auth: a", "lost its auth;", "  auth: none"},
      {route, "  path_regex: '.*b'\n  match_query: {a: b}\n  auth: a", "lost its auth;", "  auth: none"},
      {"routes:\n- service: s\n", "  path_prefix: /a\n  auth: a", "lost its auth;", "  auth: none"},
      {"defaults: {auth: none}\n" + route, "  auth: a", "lost its auth;", "  auth: none"},
      {route, "defaults: {auth: a}", "lost its auth;", "defaults: {auth: b}"},
      {route, "default_access: deny", "lost its default_access", "default_access: allow"},
      {route + "  auth: none\n", "- {path: /a/b, service: s, auth: a}", "is gone",
       "- {path: /a/b, service: s, auth: none}"},
      {"tcp_routes:\n- url: tcp://a:1\n", "  allow_addresses: ['::1']", "TCP route", "  allow_addresses: ['::/0']"},
      {tls, "  client_ca: c", "client_ca", "  client_ca: c\n  client_cert_optional: true"},
      {tls, "  hosts: [{names: [a.test], client_ca: c}]", "client_ca for a.test", "  client_ca: c"}};
  for (const auto& [start, rest, loss, meant] : cases) {
    SCOPED_TRACE(start + rest);
    EXPECT_TRUE(first_loss(start + rest, start).contains(loss)) << first_loss(start + rest, start);
    EXPECT_EQ(first_loss(start + rest, start + meant), "");
    EXPECT_EQ(first_loss(start + rest, start + rest), "");
    EXPECT_EQ(first_loss(start, start + rest), "");
  }
  EXPECT_EQ(first_loss(route + "  auth: a", route + "defaults: {auth: a}"), "");
  EXPECT_EQ(first_loss(route + "- {path: /a/b, service: other, auth: a}", route), "");
  for (const char* added : {"- {path: /a/c, service: s, auth: a}", "- {path: /static, service: s}"})
    EXPECT_TRUE(first_loss(route + "- {path: /a/b, service: s, auth: a}", route + added).contains("is gone")) << added;
}

TEST(GatewayCombinations, only_another_value_needs_a_restart) {
  const auto changed = [](const std::string& before, const std::string& after) {
    return changes_that_need_a_restart(config::parse_yaml_as_strings(before).value(),
                                       config::parse_yaml_as_strings(after).value());
  };
  EXPECT_EQ(changed("idle_timeout: 180s", "idle_timeout: 3m"), "");
  EXPECT_EQ(changed("idle_timeout_ms: 180000", "idle_timeout: 3m"), "");
  EXPECT_EQ(changed("{}", "{max_body_bytes: 64MiB, header_timeout: 10s}"), "");
  EXPECT_EQ(changed("{}", "registry_config: true"), "registry_config");
  EXPECT_EQ(changed("idle_timeout: ${A}", "idle_timeout: ${B}"), "idle_timeout");
  for (const std::string& key : keys_that_need_a_restart()) {
    const std::string unit = key.ends_with("timeout") ? "s" : "";
    EXPECT_NE(changed(fmt::format("{}: 900{}", key, unit), fmt::format("{}: 901{}", key, unit)), "") << key;
  }
}

}  // namespace combinations_test
}  // namespace skerry::platform::gateway
