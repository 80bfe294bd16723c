// SPDX-License-Identifier: Apache-2.0
//
// The gateway in the place of nginx or Caddy, before applications that know nothing of Skerry.
#include <boost/json/value.hpp>

#include <filesystem>
#include <fstream>
#include <set>

#include "platform/gateway/reload/lost_protections.h"
#include "platform/gateway/settings.h"
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/async/sleep.h"
#include "skerry/config/yaml.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/conditional.h"
#include "skerry/net/listener.h"

namespace skerry::platform::gateway {
namespace web_server_test {

namespace fs = std::filesystem;

/// Responds with its name and the target. Headers come back as saw-NAME, and reply-NAME as NAME.
Task<http::Response> describe(std::string name, http::Request request) {
  http::Response response = http::text(fmt::format("{} {}", name, request.target));
  response.headers.add_validated("saw-host", request.authority);
  for (const auto [header, value] : request.headers) {
    const bool is_reply = header.starts_with("reply-");
    response.headers.add_validated(is_reply ? std::string(header.substr(6)) : fmt::format("saw-{}", header), value);
  }
  co_return std::move(response);
}

http::Handler application(std::string name) {
  return [name = std::move(name)](http::Request request) { return describe(name, std::move(request)); };
}

class GatewayWeb : public ::testing::Test {
 protected:
  /// The services a and b are running. @A@ stands for the URL of a.
  void run(std::string yaml, const std::function<Task<>()>& body) {
    with_gateway([&](Fixture* fixture) -> Task<> {
      f = fixture;
      f->folder = folder.path();
      for (const char* name : {"a", "b"}) co_await f->serve(name, application(name));
      const Live<http::Endpoints> a = co_await f->resolver->resolve("a");
      const std::string url = fmt::format("'http://{}'", a.get()->front().address.to_string());
      for (std::size_t at = yaml.find("@A@"); at != std::string::npos; at = yaml.find("@A@")) yaml.replace(at, 3, url);
      co_await f->start_yaml(yaml);
      co_await body();
    });
  }
  /// The body, or else the status.
  static std::string outcome(const Answer& answer) {
    return answer.status == 200 ? answer.body : std::to_string(answer.status);
  }
  Task<> expect(std::string target, std::string expected, std::initializer_list<http::Headers::Field> headers = {}) {
    EXPECT_EQ(outcome(co_await f->get(target, headers)), expected) << target;
  }
  Task<> expect_on_office(std::string target, std::string expected) {
    http::Request request = f->request("GET", target);
    for (const MechanismState& state : f->gateway->states()) {
      if (state.kind == "listener" && state.name == "office")
        request.authority = state.details.at("url").substr(sizeof "http://" - 1);
    }
    EXPECT_EQ(outcome(co_await Fixture::ask(&f->client, std::move(request))), expected) << target;
  }
  void write(std::initializer_list<const char*> names) const {
    for (const char* name : names) {
      fs::create_directories((folder.path() / name).parent_path());
      std::ofstream(folder.path() / name) << name;
    }
  }

  const disk::TemporaryDirectory folder;
  Fixture* f = nullptr;
};

constexpr std::string_view kOffice = "listeners: {office: {address: '127.0.0.1:0'}}\n";

Result<GatewayOptions> read(std::string_view yaml) {
  return read_settings(config::parse_yaml_as_strings(yaml).value(), {});
}

::testing::AssertionResult is_refused(std::string_view yaml, std::string_view problem) {
  const std::string refusal = refusal_of(yaml);
  return refusal.contains(problem) ? ::testing::AssertionSuccess() : ::testing::AssertionFailure() << refusal;
}

TEST_F(GatewayWeb, each_listener_has_its_own_route_for_a_path) {
  for (const char* routes : {"[{service: a, listeners: [main]}, {service: b, listeners: [office]}]",
                             "[{service: a}, {service: b, listeners: [office]}]"}) {
    run(fmt::format("{}defaults: {{path_prefix: /}}\nroutes: {}", kOffice, routes), [this]() -> Task<> {
      co_await expect("/x", "a /x");
      co_await expect_on_office("/x", "b /x");
      EXPECT_NE(f->gateway->route_summaries().at(0).id, f->gateway->route_summaries().at(1).id);
    });
  }
  EXPECT_TRUE(is_refused(std::string(kOffice) + R"(
defaults: {path_prefix: /, service: a}
routes: [{listeners: [main, office]}, {listeners: [office]}])",
                         "its own methods or listeners"));
}

TEST_F(GatewayWeb, ipv4_and_ipv6_listeners_may_have_the_same_port) {
  auto unused = net::bind_listen_address(*net::Address::from_ip("::", 0));
  if (!unused) GTEST_SKIP() << "no IPv6";  // tidy: allow(skip) a kernel may be built without it
  unused->holder.reset();
  const std::string yaml = fmt::format(R"(
listeners: {{all: {{address: '[::]:{0}'}}, office: {{address: '127.0.0.1:{0}'}}}}
routes: [{{path: /, service: b, listeners: [office]}}])",
                                       unused->address.port());
  run(yaml, [this]() -> Task<> { co_await expect_on_office("/", "b /"); });
}

TEST_F(GatewayWeb, other_listeners_go_on_to_a_route_that_cannot_have_the_same_content) {
  write({"site/private/x"});
  const std::string yaml = std::string(kOffice) + R"(
routes:
- {path_prefix: /, service: a}
- {path_prefix: /reports, methods: [GET], service: b, listeners: [office]}
- {path_prefix: /admin, service: a, listeners: [office]}
- {path_prefix: /site, files: {root: site}}
- {path_prefix: /site/private, files: {root: site/private}, listeners: [office]})";
  run(yaml, [this]() -> Task<> {
    co_await expect("/reports", "a /reports");
    EXPECT_EQ((co_await f->ask("POST", "/reports")).body, "a /reports");
    co_await expect_on_office("/reports", "b /reports");
    co_await expect("/admin", "404");
    co_await expect("/ADMIN", "400");
    co_await expect_on_office("/admin", "a /admin");
    co_await expect("/site/private/x", "404");
    co_await expect_on_office("/site/private/x", "site/private/x");
  });
}

TEST_F(GatewayWeb, no_route_of_another_listener_is_passed_over_for_one_with_the_same_content) {
  const std::string yaml = std::string(kOffice) + R"(
upstreams: {'http://one': {addresses: ['localhost:9']}}
routes:
- {path_prefix: /, service: b, listeners: [office]}
- {path_prefix: /, service: a, listeners: [main]}
- {path_prefix: /admin, service: a, listeners: [office]}
- {path_prefix: /admin/metrics, service: b, listeners: [office]}
- {path_prefix: /forms, methods: [GET], service: b, listeners: [office]}
- {path_prefix: /forms, methods: [POST], service: a, listeners: [office]}
- {hosts: [h.test], path_prefix: /, service: b, listeners: [office]}
- {path_prefix: /split, service: b, split: {service: a, percent: 100}, listeners: [main]}
- {path_prefix: /split/admin, service: a, listeners: [office]}
- {path_prefix: /alias, url: 'http://127.0.0.1:9', listeners: [main]}
- {path_prefix: /alias/admin, url: 'http://one', listeners: [office]}
- {path_prefix: /alias/service, service: a, listeners: [office]}
- {path_prefix: /alias/host, url: 'http://127.0.0.2:9', listeners: [office]})";
  run(yaml, [this]() -> Task<> {
    co_await expect("/x", "a /x");
    for (const char* path : {"/admin/metrics", "/forms", "/split/admin", "/alias/admin"}) co_await expect(path, "404");
    for (const char* path : {"/alias/service", "/alias/host"}) co_await expect(path, "404");
    co_await expect("/ADMIN/x", "404");
    co_await expect("/admin/x", "404", {{"host", "h.test"}});
  });
}

TEST_F(GatewayWeb, a_protected_path_must_not_be_open_under_another_name) {
  const auto beside = [](std::string_view open, std::string_view closed) {
    return fmt::format("routes: [{{path_prefix: /, {}}}, {{path: /a, allow_addresses: [10.0.0.1], {}}}]", open, closed);
  };
  EXPECT_TRUE(is_refused(beside("service: a", "service: a, match_slash: true"), "with the other spelling"));
  EXPECT_EQ(refusal_of(beside("service: b", "service: a, match_slash: true")), "");
  EXPECT_TRUE(is_refused(beside("files: {root: a}", "files: {root: a}"), "under other names"));
  EXPECT_EQ(refusal_of(beside("files: {root: b}", "files: {root: a}")), "");
}

TEST_F(GatewayWeb, a_reload_cannot_drop_the_protection_of_one_of_two_routes_for_a_path) {
  const auto with = [](std::string_view office) {
    return read(fmt::format("{}defaults: {{path_prefix: /}}\nroutes: [{{service: a}}, {}]", kOffice, office)).value();
  };
  const GatewayOptions before = with("{service: b, listeners: [office], allow_addresses: [10.0.0.0/8]}");
  EXPECT_EQ(lost_protections(before, before).size(), 0U);
  EXPECT_EQ(lost_protections(before, with("{service: b, listeners: [office]}")).size(), 1U);
  EXPECT_EQ(lost_protections(before, with("")).size(), 0U);
}

TEST_F(GatewayWeb, files_have_every_path_and_a_url_its_health_checks_but_not_its_metrics) {
  write({"site/metrics/index.html"});
  const char* yaml = R"(
routes:
- {hosts: [url.test], path_prefix: /, url: @A@}
- {hosts: [files.test], path_prefix: /, files: {root: site}}
- {hosts: [closed.test], path_prefix: /, url: @A@, admin_paths: false}
- {hosts: [open.test], path_prefix: /, url: @A@, admin_paths: true}
- {hosts: [both.test], path_prefix: /, url: @A@, files: {root: site}}
- {hosts: [url.test], path_prefix: /moved, url: @A@, rewrite: {prefix: /}}
- {hosts: [split.test], path_prefix: /, url: @A@, split: {service: b, percent: 100}}
- {hosts: [service.test], path_prefix: /, service: a})";
  run(yaml, [&]() -> Task<> {
    for (const char* host : {"url.test", "both.test"}) {
      for (const std::string path : {"/health", "/ready/db"}) co_await expect(path, "a " + path, {{"host", host}});
      for (const char* path : {"/metrics/cpu", "/debug/pprof", "/DEBUG;x"})
        co_await expect(path, "404", {{"host", host}});
    }
    co_await expect("/moved/health", "a /health", {{"host", "url.test"}});
    co_await expect("/moved/debug", "404", {{"host", "url.test"}});
    co_await expect("/debug/pprof", "a /debug/pprof", {{"host", "open.test"}});
    co_await expect("/metrics/", "site/metrics/index.html", {{"host", "files.test"}});
    for (const char* host : {"closed.test", "split.test", "service.test"}) {
      for (const char* path : {"/health", "/metrics"}) co_await expect(path, "404", {{"host", host}});
    }
    EXPECT_EQ(f->gateway->route_summaries().front().deadline_ms, 60'000);
    EXPECT_EQ(f->gateway->route_summaries().back().deadline_ms, 15'000);
  });
}

TEST_F(GatewayWeb, case_is_ambiguous_only_where_access_differs) {
  const char* yaml = R"(
defaults: {service: a, deny_addresses: [192.0.2.1]}
routes:
- {path_prefix: /, compression: true}
- {path_prefix: /img, path_regex: '/img/.+\.jpg', rewrite: {prefix: /small}}
- {path_prefix: /staff, allow_addresses: [10.0.0.0/8]}
- {path_prefix: /slow, rate_limit: {requests: 1}}
- {path_prefix: /gone, service: null, respond: {status: 403}})";
  run(yaml, [this]() -> Task<> {
    co_await expect("/img/A.JPG", "a /img/A.JPG");
    for (const char* path : {"/STAFF", "/Slow", "/GONE"}) co_await expect(path, "400");
  });
}

TEST_F(GatewayWeb, a_route_can_tell_a_final_slash_and_a_redirect_to_itself_is_named) {
  const char* yaml = R"(
routes:
- {path: /spaces, match_slash: true, redirect: /spaces/}
- {path_prefix: /spaces, service: a}
- {path: '/users/{id}', service: a}
- {path: '/users/{id}/', match_slash: true, service: b})";
  run(yaml, [this]() -> Task<> {
    co_await expect("/spaces", "302");
    co_await expect("/spaces/", "a /spaces/");
    co_await expect("/users/7", "a /users/7");
    co_await expect("/users/7/", "b /users/7/");
  });
  EXPECT_TRUE(is_refused("routes: [{path: /spaces, redirect: /spaces/}]", "takes this route again"));
  EXPECT_TRUE(is_refused("routes: [{path_prefix: /a, match_slash: true, service: a}]", "requires a path"));
}

TEST_F(GatewayWeb, a_redirect_gets_a_stripped_prefix_once_or_not_at_all) {
  const char* yaml = R"(
defaults: {service: a}
routes:
- {path_prefix: /api, rewrite: {prefix: /}}
- {path_prefix: /own, rewrite: {prefix: /, map_location: false}}
- {path_prefix: /v, rewrite: {prefix: /v/2}})";
  run(yaml, [&]() -> Task<> {
    const std::array<const char*, 3> cases[] = {{"/api", "/api/7", "/api/7"},
                                                {"/api", "/apis", "/api/apis"},
                                                {"/own", "/dashboard", "/dashboard"},
                                                {"/v", "/v/2/x", "/v/x"}};
    for (const auto& [path, sent, expected] : cases)
      EXPECT_EQ((co_await f->get(path, {{"reply-location", sent}})).header("location"), expected);
  });
}

TEST_F(GatewayWeb, a_rule_sets_the_headers_that_applications_expect_from_nginx) {
  const char* yaml = R"(
trusted_proxies: [127.0.0.1]
routes:
- path_prefix: /
  service: a
  request_headers:
    set: {X-Real-IP: '{client_address}', x-forwarded-user: '{subject}',
          x-forwarded-port: '443', x-forwarded-proto: https})";
  run(yaml, [this]() -> Task<> {
    const Answer answer = co_await f->get("/", {{"x-forwarded-for", "192.0.2.7"}, {"x-forwarded-user", "forged"}});
    EXPECT_EQ(answer.headers.get_all("saw-x-real-ip"), std::vector<std::string_view>{"192.0.2.7"});
    EXPECT_EQ(answer.headers.get_all("saw-x-forwarded-proto"), std::vector<std::string_view>{"https"});
    EXPECT_EQ(answer.header("saw-x-forwarded-port"), "443");
    EXPECT_FALSE(answer.headers.contains("saw-x-forwarded-user"));
  });
}

TEST_F(GatewayWeb, a_file_answers_if_there_is_one_and_else_the_upstream) {
  write({"public/app.js", "public/about.html", "public/about/team.html", "public/docs/index.html", "public/.env",
         "public/packs/a.css", "shared/logo.txt"});
  fs::create_directory_symlink(folder.path() / "shared", folder.path() / "public/system");
  const char* yaml = R"(
routes:
- {path_prefix: /, service: a, files: {root: public, extensions: [html], cache_control: max-age=60}}
- {path_prefix: /linked, service: a, rewrite: {prefix: /}, files: {root: public, follow_links: true}})";
  run(yaml, [this]() -> Task<> {
    co_await expect("/app.js?v=1", "public/app.js");
    co_await expect("/about", "public/about.html");
    co_await expect("/about/team", "public/about/team.html");
    co_await expect("/docs", "308");
    co_await expect("/docs/", "public/docs/index.html");
    for (const std::string path : {"/", "/packs", "/packs/", "/.env", "/old.js", "/app.js/x", "/system/logo.txt"})
      co_await expect(path, "a " + path);
    co_await expect("/linked/system/logo.txt", "shared/logo.txt");
    co_await expect("/linked/about", "a /about");
    EXPECT_EQ((co_await f->ask("POST", "/app.js")).body, "a /app.js");
    EXPECT_EQ((co_await f->get("/about")).header("cache-control"), "no-cache");
    EXPECT_EQ((co_await f->get("/app.js")).header("cache-control"), "max-age=60");
    EXPECT_EQ((co_await f->get("/old.js")).header("cache-control"), "");
  });
  EXPECT_TRUE(is_refused("routes: [{path: /, service: a, files: {root: a, fallback: b}}]", "files.fallback"));
  EXPECT_TRUE(is_refused("routes: [{path: /, files: {root: a, extensions: [.html]}}]", "without the dot"));
}

TEST_F(GatewayWeb, precompressed_copies_are_served_unless_they_are_stale_or_alone) {
  write({"a.js", "a.js.br", "a.js.gz", "index.html", "index.html.gz", "old.js", "old.js.gz", "alone.js.gz", "b.m3u8"});
  fs::last_write_time(folder.path() / "old.js.gz",
                      fs::last_write_time(folder.path() / "old.js") - std::chrono::hours(1));
  const char* yaml = "routes: [{path_prefix: /, compression: {min_size: 99}, files: {root: ., fallback: index.html}}]";
  run(yaml, [this]() -> Task<> {
    const Answer small = co_await f->get("/a.js", {{"accept-encoding", "gzip, br"}});
    EXPECT_EQ(fmt::format("{} {} {} {}", small.body, small.header("content-encoding"), small.header("content-type"),
                          small.header("vary")),
              "a.js.br br text/javascript; charset=utf-8 accept-encoding");
    const std::string tag = small.header("etag");
    co_await expect("/a.js", "304", {{"accept-encoding", "br"}, {"if-none-match", tag}});
    co_await expect("/a.js", "a.js", {{"if-none-match", tag}});
    co_await expect("/a.js", "a.js.br", {{"accept-encoding", "br"}, {"if-match", tag}});
    co_await expect("/a.js", "412", {{"accept-encoding", "br"}, {"if-match", "\"other\""}});
    const std::string date = small.header("last-modified");
    EXPECT_EQ((co_await f->get("/a.js", {{"accept-encoding", "br"}, {"if-modified-since", date}})).header("etag"), tag);
    co_await expect("/a.js", "a.js.gz", {{"accept-encoding", "gzip, br;q=0"}});
    EXPECT_EQ((co_await f->get("/a.js")).header("vary"), "accept-encoding");
    EXPECT_EQ((co_await f->get("/a.js", {{"accept-encoding", "br"}, {"range", "bytes=0-1"}})).body, "a.");
    for (const char* page : {"/", "/orders/7"}) co_await expect(page, "index.html.gz", {{"accept-encoding", "gzip"}});
    co_await expect("/old.js", "old.js", {{"accept-encoding", "gzip"}});
    co_await expect("/alone.js", "404", {{"accept-encoding", "gzip"}});
    EXPECT_EQ((co_await f->get("/b.m3u8")).header("content-type"), "application/vnd.apple.mpegurl");
  });
}

/// A body without a length that arrives in three pieces.
class SlowBody final : public http::BodyReader {
 public:
  Task<std::optional<std::string>> read() override {
    co_await sleep(std::chrono::milliseconds(5));
    co_return left_-- > 0 ? std::optional<std::string>("abcd") : std::nullopt;
  }
  http::Headers& trailers() override { return trailers_; }

 private:
  int left_ = 3;
  http::Headers trailers_;
};

Task<http::Response> length_and_body(http::Request request) {
  const std::string body = co_await request.body.read_all(100);
  co_return http::text(fmt::format("{} {}", request.headers.get("content-length").value_or("chunked"), body));
}

TEST_F(GatewayWeb, a_body_that_fits_the_buffer_is_sent_with_its_length) {
  const char* yaml = R"(
routes:
- {path: /fits, service: wsgi, request_buffer: 12}
- {path: /overflows, service: wsgi, request_buffer: 5}
- {path: /url, url: @A@})";
  run(yaml, [&]() -> Task<> {
    co_await f->serve("wsgi", length_and_body);
    const auto post = [this](std::string target) {
      http::Request request = f->request("POST", std::move(target));
      request.body = http::Body(std::make_unique<SlowBody>());
      return Fixture::ask(&f->client, std::move(request));
    };
    EXPECT_EQ((co_await post("/fits")).body, "12 abcdabcdabcd");
    EXPECT_EQ((co_await post("/overflows")).body, "chunked abcdabcdabcd");
    EXPECT_EQ((co_await post("/url")).header("saw-content-length"), "12");
  });
}

TEST_F(GatewayWeb, a_user_stays_where_the_application_has_set_the_sticky_cookie) {
  run("routes: [{path_prefix: /, service: app, sticky: 'cookie:session'}]", [this]() -> Task<> {
    for (const char* name : {"one", "two"}) co_await f->serve("app", application(name));
    std::set<std::string> homes;
    for (int user = 0; user < 40; ++user) {
      const std::string session = fmt::format("session={}", user);
      const Answer login = co_await f->get("/", {{"reply-set-cookie", session}});
      std::string jar;
      for (const std::string_view cookie : login.headers.get_all("set-cookie"))
        jar.append(cookie.substr(0, cookie.find(';'))) += "; ";
      co_await expect("/", login.body, {{"cookie", jar + "other=1"}});
      homes.insert(login.body);
    }
    EXPECT_EQ(homes.size(), 2U);
  });
}

TEST_F(GatewayWeb, a_renewed_session_keeps_its_instance_and_is_copied_into_no_other_cookie) {
  run("routes: [{path_prefix: /, service: app, sticky: 'cookie:session'}]", [this]() -> Task<> {
    for (const char* name : {"one", "two"}) co_await f->serve("app", application(name));
    for (int user = 0; user < 40; ++user) {
      const std::string secret = fmt::format("secret{}", user);
      const Answer renewal =
          co_await f->get("/", {{"cookie", "session=" + secret}, {"reply-set-cookie", "session=new"}});
      std::string jar;
      for (const std::string_view cookie : renewal.headers.get_all("set-cookie"))
        jar.append(cookie.substr(0, cookie.find(';'))) += "; ";
      EXPECT_FALSE(jar.contains(secret)) << jar;
      co_await expect("/", renewal.body, {{"cookie", jar + "other=1"}});
    }
  });
}

TEST_F(GatewayWeb, an_upstream_may_listen_on_a_socket) {
  const std::string socket = "unix:" + (folder.path() / "app.sock").string();
  const std::string yaml = fmt::format(R"(
upstreams: {{'http://pool': {{addresses: ['{0}']}}}}
routes: [{{path_prefix: /, url: '{0}', preserve_host: false}}, {{path_prefix: /pool, url: 'http://pool'}}])",
                                       socket);
  run(yaml, [&]() -> Task<> {
    http::Server server(application("socket"));
    (void)co_await server.listen(net::Address::from_path(socket.substr(net::kUnixPrefix.size())).value());
    const Answer answer = co_await f->get("/x", {{"reply-location", "http://localhost/next"}});
    EXPECT_EQ(fmt::format("{} {} {}", answer.body, answer.header("saw-host"), answer.header("location")),
              "socket /x localhost /next");
    co_await expect("/pool", "socket /pool");
    co_await server.stop(std::chrono::seconds(0));
    co_await expect("/x", "503");
  });
  EXPECT_TRUE(is_refused("routes: [{path: /, url: 'unix:app.sock'}]", "expected an absolute path"));
  EXPECT_TRUE(is_refused("routes: [{path: /, url: 'unix:/" + std::string(200, 'x') + "'}]", "url"));
  for (const char* key : {"routes", "upstreams"}) {
    const auto remote = read_settings(config::parse_yaml_as_strings(yaml).value(), {.remote_keys = {key}});
    EXPECT_TRUE(!remote && remote.error().message().contains("cannot name the gateway's sockets")) << key;
  }
}

TEST_F(GatewayWeb, a_caller_stays_on_one_instance_until_that_is_gone) {
  const char* yaml =
      "routes: [{path: /, service: c, sticky: 'header:user'}, {path: /new, service: c, sticky: 'cookie:s'}]";
  run(yaml, [this]() -> Task<> {
    std::vector<http::Server*> servers;
    for (const char* name : {"0", "1", "2"}) servers.push_back(co_await f->serve("c", application(name)));
    std::map<std::string, std::string> homes;
    std::set<std::string> used;
    for (int round = 0; round < 3; ++round) {
      if (round == 2) co_await servers.front()->stop(std::chrono::seconds(0));
      for (int number = 0; number < 60; ++number) {
        const std::string user = std::to_string(number);
        const std::string instance = outcome(co_await f->get("/", {{"user", user}}));
        const std::string& home = homes.try_emplace(user, instance).first->second;
        EXPECT_EQ(instance == home, round < 2 || home != "0 /") << user;
        used.insert(instance);
      }
    }
    EXPECT_EQ(used, (std::set<std::string>{"0 /", "1 /", "2 /"}));
    const Answer first = co_await f->get("/new");
    const std::string cookie = first.header("set-cookie").substr(0, first.header("set-cookie").find(';'));
    for (int i = 0; i < 20; ++i) co_await expect("/new", first.body, {{"cookie", cookie}});
  });
}

TEST_F(GatewayWeb, what_the_cache_ignores_does_not_reach_the_upstream) {
  const char* yaml = R"(
routes:
- path_prefix: /p
  service: a
  rewrite: {prefix: /q}
  cache: {default_ttl: 1h, ignore_cookies: ['_ga*', consent], ignore_query: ['utm_*', gclid]})";
  run(yaml, [this]() -> Task<> {
    const auto status = [](const Answer& answer) { return answer.header("cache-status"); };
    const Answer first = co_await f->get("/p?utm%5Fsource=x&id=1&gclid=2", {{"cookie", "_ga_1=a; consent=y"}});
    EXPECT_EQ(first.body, "a /q?id=1");
    EXPECT_FALSE(first.headers.contains("saw-cookie"));
    EXPECT_TRUE(status(co_await f->get("/p?id=1", {{"cookie", "_ga=b"}})).contains("hit"));
    EXPECT_FALSE(status(co_await f->get("/p?id=1&gclid_x=1")).contains("hit"));
    const Answer own = co_await f->get("/p?id=1", {{"cookie", "_ga=b; session=s"}});
    EXPECT_EQ(status(own) + own.header("saw-cookie"), "skerry; fwd=bypasssession=s");
    (void)co_await f->ask("PUT", "/p?id=1&utm_medium=y");
    EXPECT_FALSE(status(co_await f->get("/p?id=1")).contains("hit"));
  });
  EXPECT_TRUE(is_refused("routes: [{path: /, service: a, cache: {ignore_query: ['*_id']}}]", "a * must come last"));
}

Task<http::Response> versioned_document(http::Request request) {
  const http::Validators current{"\"v1\""};
  if (std::optional<http::Response> settled = http::check_conditions(request, current)) co_return *std::move(settled);
  http::Response response = http::text(std::string(2000, 'x'));
  current.add_to(response.headers);
  co_return std::move(response);
}

TEST_F(GatewayWeb, the_tag_of_a_compressed_response_works_in_conditions) {
  run("routes: [{path: /, service: dav, compression: true}, {path: /write, service: dav}]", [&]() -> Task<> {
    co_await f->serve("dav", versioned_document);
    const std::string tag = (co_await f->get("/", {{"accept-encoding", "gzip"}})).header("etag");
    EXPECT_EQ(tag, "\"v1~sk-gzip\"");
    for (const char* path : {"/", "/write"}) EXPECT_EQ((co_await f->get(path, {{"if-match", tag}})).status, 200);
    co_await expect("/", "412", {{"if-match", "\"v0~sk-gzip\""}});
    const Answer same = co_await f->get("/", {{"accept-encoding", "gzip"}, {"if-none-match", tag}});
    EXPECT_EQ(same.status, 304);
    EXPECT_EQ(same.header("etag"), tag);
    EXPECT_EQ((co_await f->get("/")).header("etag"), "\"v1\"");
  });
}

TEST_F(GatewayWeb, a_route_for_every_path_does_not_hide_the_api_document) {
  const char* yaml = R"(
openapi: true
routes:
- {path_prefix: /, respond: {body: page}}
- {hosts: [closed.test], path_prefix: /, respond: {body: page}, allow_addresses: [10.0.0.0/8]})";
  run(yaml, [this]() -> Task<> {
    EXPECT_TRUE((co_await f->get("/openapi.json")).body.contains("\"openapi\""));
    co_await expect("/openapi.json", "403", {{"host", "closed.test"}});
    co_await expect("/other.json", "page");
  });
}

TEST_F(GatewayWeb, denying_all_of_ipv6_says_that_it_includes_ipv4) {
  EXPECT_TRUE(is_refused("routes: [{path: /, service: a, deny_addresses: ['::/0']}]", "includes IPv4"));
  EXPECT_EQ(refusal_of("routes: [{path: /, service: a, deny_addresses: ['::/0', 0.0.0.0/0]}]"), "");
}

TEST_F(GatewayWeb, a_wildcard_certificate_needs_a_command_for_dns) {
  const auto acme = [](std::string_view keys) {
    const auto options = read(fmt::format("tls: {{acme: {{storage: a, accept_terms: true, {}}}}}", keys));
    return options ? "" : options.error().message();
  };
  EXPECT_EQ(acme("hosts: ['*.shop.test'], dns_command: hook"), "");
  EXPECT_TRUE(acme("hosts: ['*.shop.test']").contains("set dns_command"));
  EXPECT_TRUE(acme("hosts: ['*.test'], dns_command: hook").contains("not a full host name"));
  EXPECT_TRUE(acme("hosts: ['a.*.shop.test'], dns_command: hook").contains("not a full host name"));
  EXPECT_TRUE(acme("hosts: [shop.test], dns_command: hook, challenges: [http-01]").contains("need each other"));
  EXPECT_TRUE(acme("hosts: [shop.test], challenges: [dns-01]").contains("need each other"));
  EXPECT_TRUE(acme("hosts: [shop.test], dns_delay: 1s").contains("needs dns_command"));
}

}  // namespace web_server_test
}  // namespace skerry::platform::gateway
