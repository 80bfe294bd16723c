// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/login_session.h"
#include "platform/gateway/key_folder.h"
#include "platform/gateway/testing/auth_fixture.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/json.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/uri.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::gateway {
namespace login_test {

using auth::FakeIssuer;
using ::testing::IsNotSubstring;
using ::testing::IsSubstring;

class GatewayLogin : public GatewayAuth {
 protected:
  static std::string settings(const std::string& more = "") {
    return R"(
routes: [{path_prefix: /, service: app, auth: web}, {path: /public, service: app, auth: none}]
auth:
  web:
    timeout: 100s
    oidc:
      issuer: http://issuer
      client_id: shop
      redirect_url: https://shop.example/callback
      cookie_secret: 0123456789abcdef0123456789abcdef
      )" + more;
  }
  static std::string first_cookie(const Answer& answer) {
    const std::string line = answer.header("set-cookie");
    return line.substr(0, line.find(';'));
  }
  void issue(const auth::Claims& claims) {
    issuer.set("/token",
               R"({"id_token":")" + FakeIssuer::token(issuer.key, {.subject = "user-1", .claims = claims}) + "\"}");
  }
  Task<> start_login(std::string target = "/") {
    const Answer answer =
        co_await expect(303, std::move(target), {{"accept", "text/html"}, {"x-forwarded-host", "other.example"}});
    const http::Uri location = co_await http::Uri::parse(answer.header("location"));
    const http::Query query = co_await http::Query::parse(location.query);
    pending = first_cookie(answer);
    // These requests have another host than redirect_url, which adds a note to the state.
    const std::string_view state = *query.get("state");
    callback = fmt::format("/callback?state={}&code=c", state.substr(0, state.find('.')));
    nonce = *query.get("nonce");
    issue({{"nonce", {nonce}}});
  }

  std::string pending, callback, nonce;
};

TEST_F(GatewayLogin, a_session_works_only_from_its_own_origin_and_never_reaches_a_service) {
  run(settings(), [this]() -> Task<> {
    co_await expect(401, "/");
    co_await start_login("/@other.example?next=//other.example");
    Answer answer = co_await expect(303, callback, {{"cookie", pending}});
    EXPECT_EQ(answer.header("location"), "https://shop.example/@other.example?next=//other.example");
    for (const char* part : {"__Host-", "Secure", "HttpOnly", "SameSite=Lax"})
      EXPECT_PRED_FORMAT2(IsSubstring, part, answer.header("set-cookie"));
    const std::string session = first_cookie(answer);
    for (const char* path : {"/public", "/"}) {
      answer = co_await expect(
          200, path,
          {{"cookie", "a=1; " + session}, {"cookie", pending + "; b=2"}, {"origin", "https://shop.example"}});
      EXPECT_PRED_FORMAT2(IsSubstring, "[cookie: a=1; b=2]", answer.body);
    }
    EXPECT_PRED_FORMAT2(IsSubstring, "-subject: user-1]", answer.body);
    co_await expect(403, "/", {{"cookie", session}, {"origin", "https://blog.shop.example"}});
    co_await expect(401, "/", {{"cookie", session + "A"}});
    co_await expect(403, "/oauth2/logout", {{"sec-fetch-site", "cross-site"}});
    answer = co_await expect(303, "/oauth2/logout?redirect=https://other.example");
    EXPECT_EQ(answer.header("location"), "https://shop.example/");
    EXPECT_EQ(first_cookie(answer), "__Host-skerry-auth-web=");
  });
}

TEST_F(GatewayLogin, the_callback_checks_state_issuer_nonce_and_userinfo) {
  run(settings("userinfo: true"), [this]() -> Task<> {
    issuer.set("/userinfo", R"({"sub":"user-1"})");
    co_await start_login();
    const std::string other = pending;
    co_await start_login();
    co_await expect(401, callback);
    co_await expect(401, callback, {{"cookie", other}});
    co_await expect(401, callback, {{"cookie", pending.substr(0, pending.find('=')) + other.substr(other.find('='))}});
    co_await expect(401, callback + "&iss=other", {{"cookie", pending}});
    co_await expect(403, callback.substr(0, callback.find('&')) + "&error=access_denied", {{"cookie", pending}});
    EXPECT_EQ(issuer.calls("/token"), 0);
    issue({{"nonce", {"other"}}});
    co_await expect(401, callback, {{"cookie", pending}});
    issue({{"nonce", {nonce}}, {"azp", {"other"}}});
    co_await expect(401, callback, {{"cookie", pending}});
    issuer.set("/token", "");
    co_await expect(503, callback, {{"cookie", pending}});
    issue({{"nonce", {nonce}}});
    co_await expect(303, callback, {{"cookie", other + "; " + pending}});
    issuer.set("/userinfo", R"({"sub":"user-2"})");
    co_await expect(401, callback, {{"cookie", pending}});
  });
}

TEST_F(GatewayLogin, cookies_are_limited_in_number_size_and_lifetime) {
  run("max_header_bytes: 8KiB" + settings(), [this]() -> Task<> {
    std::string abandoned;
    for (int i = 0; i < 4; ++i) {
      co_await start_login();
      abandoned += pending + "; ";
    }
    Answer answer = co_await expect(303, "/", {{"accept", "text/html"}, {"cookie", abandoned}});
    EXPECT_TRUE(
        answer.headers.get_all("set-cookie").back().starts_with(abandoned.substr(0, abandoned.find('=')) + "=;"));
    issue({{"nonce", {nonce}}, {"picture", {std::string(5000, 'p')}}});
    answer = co_await expect(500, callback, {{"cookie", pending}});
    EXPECT_PRED_FORMAT2(IsSubstring, "session_claims", answer.body);
    co_await f->reload_yaml(settings("session_claims: [email]\n      session_lifetime: 1s"));
    answer = co_await expect(303, callback, {{"cookie", pending}});
    co_await skerry::testing::eventually(
        [&]() -> Task<bool> {
          const Answer later = co_await f->get("/", {{"cookie", first_cookie(answer)}});
          co_return later.status == 401;
        },
        {.poll_interval = std::chrono::milliseconds(20)});
  });
}

/// A browser's cookies for one host.
struct Jar {
  void take(const Answer& answer) {
    for (const std::string_view line : answer.headers.get_all("set-cookie")) {
      const std::string_view pair = line.substr(0, line.find(';'));
      const std::string name(pair.substr(0, pair.find('=')));
      cookies.erase(name);
      if (!pair.ends_with('=')) cookies[name] = pair;
    }
  }
  std::string header() const {
    std::string text = "a=1";
    for (const auto& [name, pair] : cookies) text += "; " + pair;
    return text;
  }

  std::map<std::string, std::string> cookies;
};

/// With a token endpoint that remembers its requests, and accepts each refresh token once.
class GatewaySession : public GatewayLogin {
 protected:
  void run_with(const std::string& more, const std::function<Task<>()>& body) {
    run(settings("endpoints: {token: 'http://tokens', end_session: 'http://issuer/out?a=b'}\n      " + more),
        [&]() -> Task<> {
          co_await f->serve("tokens", [this](http::Request request) { return grant(std::move(request)); });
          co_await body();
        });
  }
  Task<http::Response> grant(http::Request request) {
    const std::string body = co_await request.body.read_all(kMaxFixtureBodyBytes);
    const http::Query form = co_await http::Query::parse(body);
    const std::lock_guard lock(mutex);
    requests.push_back(body + (request.headers.contains("authorization") ? " basic" : ""));
    if (is_down) co_return http::text("", 500);
    if (!refresh_error.empty())
      co_return http::json(fmt::format(R"({{"error":"{}"}})", refresh_error),
                           refresh_error == "bad_refresh_token" ? 200 : 400);
    if (form.get("refresh_token").value_or(refresh_token) != refresh_token)
      co_return http::json(R"({"error":"invalid_grant"})", 400);
    refresh_token = fmt::format("r{}", requests.size());
    co_return http::json(fmt::format(R"({{"access_token":"a{}","refresh_token":"{}","expires_in":{},"id_token":"{}"}})",
                                     requests.size(), refresh_token, expires_in, FakeIssuer::token(issuer.key, user)));
  }
  template <class Change>
  auto at_provider(const Change& change) {
    const std::lock_guard lock(mutex);
    return change();
  }
  Task<Answer> visit(Jar* jar, std::string host, std::string target, std::string accept = "text/html") {
    const std::string cookies = jar->header();
    Answer answer = co_await f->get(target, {{"host", host}, {"cookie", cookies}, {"accept", accept}});
    jar->take(answer);
    co_return std::move(answer);
  }
  /// Plays the provider's page, and returns the callback's URL.
  http::Uri approve(const Answer& redirect) {
    const http::Query query = *http::Query::parse(http::Uri::parse(redirect.header("location"))->query);
    at_provider([&] { user.claims["nonce"] = {std::string(*query.get("nonce"))}; });
    return *http::Uri::parse(
        http::add_query(std::string(*query.get("redirect_uri")), {{"state", *query.get("state")}, {"code", "c"}}));
  }
  Task<Answer> sign_in(Jar* jar, std::string host = "shop.example") {
    const http::Uri back = approve(co_await visit(jar, host, "/page"));
    co_return co_await visit(jar, back.host, back.target());
  }
  Task<> until_refresh_is_tried(Jar* jar) {
    const std::size_t before = at_provider([&] { return requests.size(); });
    co_await skerry::testing::eventually(
        [&]() -> Task<bool> {
          (void)co_await visit(jar, "shop.example", "/", "*/*");
          co_return at_provider([&] { return requests.size() > before; });
        },
        {.poll_interval = std::chrono::milliseconds(20)});
  }

  std::mutex mutex;
  auth::Identity user{.subject = "user-1", .roles = {"staff"}};
  std::vector<std::string> requests;
  std::string refresh_token;
  std::string refresh_error;
  int expires_in = 3600;
  bool is_down = false;
};

TEST_F(GatewaySession, a_large_session_spans_cookies_that_a_smaller_one_and_the_logout_delete) {
  for (int i = 0; i < 200; ++i) user.roles.push_back(fmt::format("{:036}", i));
  run_with("", [this]() -> Task<> {
    Jar jar;
    EXPECT_EQ((co_await sign_in(&jar)).header("location"), "https://shop.example/page");
    EXPECT_EQ(jar.cookies.size(), 3U);
    const Answer page = co_await visit(&jar, "shop.example", "/page");
    for (const char* part : {"[cookie: a=1]", "0199]"}) EXPECT_PRED_FORMAT2(IsSubstring, part, page.body);
    Jar signed_out = jar;
    (void)co_await visit(&signed_out, "shop.example", "/oauth2/logout");
    EXPECT_TRUE(signed_out.cookies.empty());
    jar.cookies.erase("__Host-skerry-auth-web.1");
    at_provider([&] { user.roles = {"staff"}; });
    EXPECT_EQ((co_await sign_in(&jar)).status, 303);
    EXPECT_EQ(jar.cookies.size(), 1U);
  });
}

TEST_F(GatewaySession, a_cookie_in_the_first_format_stays_valid) {
  run(settings("refresh: true"), [this]() -> Task<> {
    const std::string name = "__Host-skerry-auth-web";
    const std::string sealed = auth::internal::seal("0123456789abcdef0123456789abcdef", name + " http://issuer shop",
                                                    R"({"expires":4000000000,"claims":{"sub":["user-1"]}})");
    co_await expect(200, "/", {{"cookie", name + "=" + sealed}});
  });
}

TEST_F(GatewaySession, concurrent_requests_share_one_refresh_which_brings_new_claims_and_a_new_token) {
  expires_in = 1;
  run_with("refresh: true\n      pass_access_token: true", [this]() -> Task<> {
    Jar jar;
    (void)co_await sign_in(&jar);
    const Jar old = jar;
    at_provider([&] {
      user.roles = {"guest"};
      expires_in = 3600;
    });
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 8; ++i) {
        scope.go([&]() -> Task<> {
          Answer answer;
          co_await skerry::testing::eventually(
              [&]() -> Task<bool> {
                Jar late = old;
                answer = co_await visit(&late, "shop.example", "/");
                jar = late;
                co_return !answer.body.contains("Bearer a1]");
              },
              {.poll_interval = std::chrono::milliseconds(20)});
          for (const char* part : {"[authorization: Bearer a2]", "-roles: guest]"})
            EXPECT_PRED_FORMAT2(IsSubstring, part, answer.body);
          EXPECT_EQ(answer.header("cache-control"), "no-store");
        });
      }
      co_return;
    });
    const Answer later = co_await visit(&jar, "shop.example", "/");
    EXPECT_PRED_FORMAT2(IsSubstring, "Bearer a2]", later.body);
    EXPECT_EQ(later.header("set-cookie"), "");
    EXPECT_EQ(at_provider([&] { return requests.size(); }), 2U);
  });
}

TEST_F(GatewaySession, a_browser_that_misses_its_refreshed_cookie_keeps_the_session) {
  expires_in = 1;
  run_with("refresh: true", [this]() -> Task<> {
    Jar jar;
    (void)co_await sign_in(&jar);
    // Each response is lost, so the browser shows the first token while the provider hands out two more.
    co_await skerry::testing::eventually(
        [&]() -> Task<bool> {
          Jar forgetful = jar;
          EXPECT_EQ((co_await visit(&forgetful, "shop.example", "/", "*/*")).status, 200);
          co_return at_provider([&] { return requests.size() >= 3; });
        },
        {.poll_interval = std::chrono::milliseconds(20)});
    EXPECT_TRUE(at_provider([&] { return requests.at(2).contains("refresh_token=r2"); }));
  });
}

TEST_F(GatewaySession, a_tab_whose_login_was_displaced_starts_again) {
  run_with("", [this]() -> Task<> {
    Jar jar;
    const Answer first = co_await visit(&jar, "shop.example", "/first");
    jar.cookies.clear();
    http::Uri back = approve(first);
    const Answer again = co_await visit(&jar, back.host, back.target());
    back = approve(again);
    Jar blocked;
    EXPECT_EQ((co_await visit(&blocked, back.host, back.target())).status, 401);
    EXPECT_EQ((co_await visit(&jar, back.host, back.target())).header("location"), "https://shop.example/first");
  });
}

TEST_F(GatewayLogin, leaves_its_paths_to_the_applications_of_other_hosts) {
  std::string yaml = settings();
  yaml.insert(yaml.find("{path: /public"), "{hosts: [wiki.example], path_prefix: /, service: app, auth: none}, ");
  run(yaml, [this]() -> Task<> {
    for (const char* path : {"/callback", "/oauth2/logout"})
      EXPECT_EQ((co_await f->get(path, {{"host", "wiki.example"}})).status, 200) << path;
    for (const char* host : {"shop.example", "name-at-the-proxy"})
      EXPECT_EQ((co_await f->get("/oauth2/logout", {{"host", host}})).status, 303) << host;
  });
}

TEST_F(GatewaySession, a_refreshed_cookie_that_arrives_after_the_logout_is_refused) {
  expires_in = 1;
  run_with("refresh: true", [this]() -> Task<> {
    Jar jar;
    (void)co_await sign_in(&jar);
    Jar late = jar;
    co_await until_refresh_is_tried(&late);
    EXPECT_NE(late.header(), jar.header());
    EXPECT_EQ((co_await visit(&jar, "shop.example", "/oauth2/logout")).status, 303);
    EXPECT_EQ((co_await visit(&late, "shop.example", "/", "*/*")).status, 401);
  });
}

TEST_F(GatewaySession, a_session_outlasts_an_outage_but_not_a_refusal_or_another_user) {
  expires_in = 1;
  run_with("refresh: true", [this]() -> Task<> {
    const std::pair<std::function<void()>, int> cases[] = {{[this] { refresh_token = "revoked"; }, 401},
                                                           {[this] { user.subject = "user-2"; }, 401},
                                                           {[this] { is_down = true; }, 200}};
    for (const auto& [trouble, status] : cases) {
      Jar jar;
      (void)co_await sign_in(&jar);
      at_provider(trouble);
      co_await until_refresh_is_tried(&jar);
      EXPECT_EQ((co_await visit(&jar, "shop.example", "/", "*/*")).status, status);
      const std::vector<MechanismState> states = f->gateway->states();
      EXPECT_EQ(std::ranges::find(states, "oidc", &MechanismState::kind)->state, status == 200 ? "failing" : "ok");
    }
  });
}

TEST_F(GatewaySession, any_refusal_of_the_token_ends_a_session_and_an_outage_does_after_an_hour) {
  run_with("refresh: true", [this]() -> Task<> {
    const std::tuple<const char*, int, int> cases[] = {
        {"invalid_request", 1, 401}, {"access_denied", 1, 401},           {"bad_refresh_token", 1, 401},
        {"invalid_client", 1, 200},  {"temporarily_unavailable", 1, 200}, {"server_error", 7200, 503}};
    for (const auto& [error, overdue, status] : cases) {
      LoginSession session{
          .expires = login_time() + 3600, .refresh_token = error, .refresh_at = login_time() - overdue};
      session.claims["sub"].emplace_back("user-1");
      at_provider([&] { refresh_error = *session.refresh_token; });
      const std::string cookie = "__Host-skerry-auth-web=" +
                                 auth::internal::seal("0123456789abcdef0123456789abcdef",
                                                      "__Host-skerry-auth-web http://issuer shop", to_json(session));
      EXPECT_EQ((co_await f->get("/", {{"cookie", cookie}})).status, status) << error;
    }
  });
}

TEST_F(GatewaySession, each_origin_has_its_callback_and_a_login_from_any_other_host_ends_on_the_first) {
  run_with("other_origins: [https://b.example]", [this]() -> Task<> {
    Jar second;
    EXPECT_EQ((co_await sign_in(&second, "b.example")).header("location"), "https://b.example/page");
    const std::string cookies = second.header();
    EXPECT_EQ(
        (co_await f->get("/", {{"host", "b.example"}, {"cookie", cookies}, {"origin", "https://b.example"}})).status,
        200);
    EXPECT_EQ(
        (co_await f->get("/", {{"host", "b.example"}, {"cookie", cookies}, {"origin", "https://shop.example"}})).status,
        403);

    Jar stranger;
    Jar first;
    const http::Uri back = approve(co_await visit(&stranger, "c.example", "/page?a"));
    const http::Uri again = approve(co_await visit(&first, back.host, back.target()));
    Jar blocked;
    EXPECT_EQ((co_await visit(&blocked, again.host, again.target())).status, 401)
        << "a browser without cookies must not loop";
    EXPECT_EQ((co_await visit(&first, again.host, again.target())).header("location"), "https://shop.example/page?a");
  });
}

TEST_F(GatewaySession, sends_what_particular_providers_need) {
  run_with(
      "client_secret: s\n      client_auth: client_secret_post\n      logout_hint: true\n      parameters: {audience: "
      "a b}",
      [this]() -> Task<> {
        Jar jar;
        EXPECT_TRUE((co_await visit(&jar, "shop.example", "/")).header("location").ends_with("&audience=a%20b"));
        (void)co_await sign_in(&jar);
        EXPECT_TRUE(at_provider([&] { return requests.at(0); }).ends_with("&client_secret=s&client_id=shop"));
        EXPECT_PRED_FORMAT2(IsNotSubstring, "authorization", (co_await visit(&jar, "shop.example", "/")).body);
        const Answer out = co_await visit(&jar, "shop.example", "/oauth2/logout");
        EXPECT_TRUE(out.header("location").starts_with("http://issuer/out?a=b&client_id=shop&id_token_hint=ey"));
        EXPECT_EQ((co_await visit(&jar, "shop.example", "/oauth2/logout")).header("location"), "https://shop.example/");
      });
}

TEST_F(GatewayLogin, needs_no_discovery_if_the_endpoints_are_given) {
  run(settings("endpoints: {authorization: 'https://id.example/in', token: 'http://issuer/token', jwks: "
               "'http://issuer/jwks'}"),
      [this]() -> Task<> {
        co_await start_login();
        co_await expect(303, callback, {{"cookie", pending}});
        EXPECT_EQ(issuer.calls(FakeIssuer::kDiscoveryPath), 0);
      });
}

Task<int> after_restart(Fixture* f, std::string token, std::string more) {
  co_await f->gateway->stop(std::chrono::seconds(1));
  co_await f->start_yaml(
      "routes: [{path: /, service: app, auth: a}]\nauth: {a: {jwt: {issuer: 'http://issuer', audience: shop, "
      "min_refresh_interval: 1ms, " +
      more + "}}}");
  const Answer answer = co_await f->get("/", {{"authorization", token}, {"connection", "close"}});
  co_return answer.status;
}

TEST_F(GatewayLogin, a_start_during_an_outage_uses_the_stored_keys_unless_they_are_old_or_withdrawn) {
  const disk::TemporaryDirectory folder;
  run("routes: []", [&]() -> Task<> {
    f->base.settings.set(KeyFolder{folder.path("keys")});
    const std::string token = bearer({.subject = "user-1"});
    EXPECT_EQ(co_await after_restart(f, token, ""), 200);
    issuer.set("/jwks", "");
    EXPECT_EQ(co_await after_restart(f, token, ""), 200);
    EXPECT_EQ(co_await after_restart(f, token, "jwks_url: 'http://issuer/other'"), 503);
    EXPECT_EQ(co_await after_restart(f, token, "refresh_interval: 1ms, max_key_age: 1ms"), 503);
    issuer.publish({*auth::Key::generate()});
    EXPECT_EQ(co_await after_restart(f, token, ""), 401);
    issuer.set("/jwks", "");
    EXPECT_EQ(co_await after_restart(f, token, ""), 503);
  });
}

}  // namespace login_test
}  // namespace skerry::platform::gateway
