// SPDX-License-Identifier: Apache-2.0
#include <atomic>

#include "platform/gateway/cache/cache_settings.h"
#include "platform/gateway/cache/cache_store.h"
#include "platform/gateway/cache/freshness.h"
#include "platform/gateway/cache/structured_dictionary.h"
#include "platform/gateway/stage/background_tasks.h"
#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/async/finally.h"
#include "skerry/async/race.h"
#include "skerry/http/conditional.h"

namespace skerry::platform::gateway {
namespace cache_test {

using namespace std::chrono_literals;
using skerry::testing::eventually;
using FieldList = std::initializer_list<http::Headers::Field>;
using Reuse = Freshness::Reuse;

http::Headers headers_of(FieldList fields) {
  http::Headers headers;
  for (const auto [name, value] : fields) headers.add_validated(name, value);
  return headers;
}

constexpr Freshness::TimePoint kReceived{1h};

/// A response that took two seconds and arrived at noon.
Freshness freshness_of(FieldList fields, const CacheSettings& settings = {}) {
  const FetchTimes times{kReceived - 2s, kReceived, *http::parse_http_date("Mon, 01 Jan 2024 12:00:00 GMT")};
  return {headers_of(fields), times, settings};
}

TEST(CacheRules, lifetime_and_age_follow_rfc_9111) {
  constexpr std::string_view kBefore = "Mon, 01 Jan 2024 11:59:00 GMT";
  constexpr std::string_view kAfter = "Mon, 01 Jan 2024 12:05:00 GMT";
  EXPECT_EQ(freshness_of({{"cache-control", "max-age=5, S-MaxAge=\"7\""}, {"expires", kAfter}}).lifetime(), 7s);
  EXPECT_EQ(freshness_of({{"cache-control", "max-age=9"}, {"cache-control", "max-age=5"}}).lifetime(), 5s);
  EXPECT_EQ(freshness_of({{"cache-control", "x=\"a, max-age=1\", max-age=3"}}).lifetime(), 3s);
  EXPECT_EQ(freshness_of({{"cache-control", "max-age=-1"}, {"expires", kAfter}}).lifetime(), 0s);
  EXPECT_EQ(freshness_of({{"cache-control", "max-age=99999999999999999999999"}}).lifetime(), kMaxDeltaSeconds);
  EXPECT_EQ(freshness_of({{"date", kBefore}, {"expires", kAfter}}).lifetime(), 6min);
  EXPECT_EQ(freshness_of({{"expires", "0"}}, {.default_ttl = 4s}).lifetime(), 0s);
  EXPECT_EQ(freshness_of({}, {.default_ttl = 4s}).lifetime(), 4s);
  EXPECT_EQ(freshness_of({{"age", "10"}}).age(kReceived + 3s), 15s);
  EXPECT_EQ(freshness_of({{"age", "10"}, {"date", kBefore}}).age(kReceived), 60s);
  EXPECT_EQ(freshness_of({{"date", kAfter}}).age(kReceived), 2s);
}

TEST(CacheRules, reuse_depends_on_age_and_directives) {
  struct Case {
    std::string_view response;
    std::string_view request;
    std::chrono::seconds age;
    Reuse reuse;
    bool replaces_error;
  };
  const Case cases[] = {
      {"max-age=10", "", 9s, Reuse::kServe, false},
      {"max-age=10", "", 10s, Reuse::kValidate, false},
      {"max-age=10", "no-cache", 3s, Reuse::kValidate, false},
      {"max-age=10", "max-age=4", 5s, Reuse::kValidate, false},
      {"max-age=10", "min-fresh=6", 5s, Reuse::kValidate, false},
      {"max-age=10", "max-stale=5, stale-if-error=5", 14s, Reuse::kServe, true},
      {"max-age=10", "max-stale=5, stale-if-error=5", 16s, Reuse::kValidate, false},
      {"max-age=10", "max-stale", 999s, Reuse::kServe, false},
      {"s-maxage=10", "max-stale, stale-if-error=5", 11s, Reuse::kValidate, false},
      {"max-age=10, no-cache", "max-stale", 3s, Reuse::kValidate, false},
      {"s-maxage=10, stale-while-revalidate=5, stale-if-error=9", "", 14s, Reuse::kServeAndRefresh, true},
      {"s-maxage=10, stale-while-revalidate=5, stale-if-error=9", "", 15s, Reuse::kValidate, true},
      {"s-maxage=10, stale-while-revalidate=5, stale-if-error=9", "", 19s, Reuse::kValidate, false},
      {"max-age=10, must-revalidate, stale-if-error=9", "max-stale", 11s, Reuse::kValidate, false},
  };
  for (const Case& one : cases) {
    SCOPED_TRACE(fmt::format("{} | {} | {}", one.response, one.request, one.age.count()));
    const Freshness freshness = freshness_of({{"cache-control", one.response}});
    const CacheControl request = CacheControl::of(headers_of({{"cache-control", one.request}}));
    EXPECT_EQ(freshness.reuse(request, kReceived - 2s + one.age), one.reuse);
    EXPECT_EQ(freshness.may_replace_error(request, kReceived - 2s + one.age), one.replaces_error);
  }
}

TEST(CacheRules, expires_must_have_an_exact_format_in_any_case) {
  for (const char* valid : {"Mon, 01 Jan 2024 12:05:00 GMT", "MON, 01 JAN 2024 12:05:00 gMt",
                            "Monday, 01-Jan-24 12:05:00 GMT", "Mon Jan  1 12:05:00 2024", "mon jan 01 12:05:00 2024"}) {
    EXPECT_EQ(freshness_of({{"expires", valid}}).lifetime(), 5min) << valid;
  }
  for (const char* invalid :
       {"Mon, 01-Jan-2024 12:05:00 GMT", "Tue, 02 Jan 2024 2:05:00 GMT", "Mon Jan 1 12:05:00 2024",
        "Mon, 1 Jan 2024 12:05:00 GMT", "Mon, 01 Jan 2024 12:05:00 UTC", ""}) {
    EXPECT_EQ(freshness_of({{"expires", invalid}}, {.default_ttl = 4s}).lifetime(), 0s) << invalid;
  }
}

TEST(CacheRules, a_heuristic_lifetime_is_a_tenth_of_the_time_since_the_last_change) {
  constexpr http::Headers::Field kChanged{"last-modified", "Mon, 01 Jan 2024 11:00:00 GMT"};
  const CacheSettings settings{.default_ttl = 4s, .max_heuristic_ttl = 1h};
  EXPECT_EQ(freshness_of({kChanged}).lifetime(), 0s);
  EXPECT_EQ(freshness_of({kChanged}, settings).lifetime(), 6min);
  EXPECT_EQ(freshness_of({kChanged}, {.max_heuristic_ttl = 1min}).lifetime(), 1min);
  EXPECT_EQ(freshness_of({{"last-modified", "Mon, 01 Jan 2024 13:00:00 GMT"}}, settings).lifetime(), 0s);
  EXPECT_EQ(freshness_of({{"last-modified", "yesterday"}}, settings).lifetime(), 4s);
  EXPECT_EQ(freshness_of({kChanged, {"expires", "0"}}, settings).lifetime(), 0s);
  EXPECT_EQ(freshness_of({kChanged, {"cache-control", "no-cache"}}, settings).lifetime(), 0s);
}

TEST(CacheRules, an_extra_status_needs_the_consent_of_the_response) {
  const CacheSettings settings{.default_ttl = 4s, .max_heuristic_ttl = 1h, .extra_statuses = {503}};
  const auto stores = [](int status, std::string_view control, const CacheSettings& with) {
    const http::Headers headers =
        headers_of({{"cache-control", control}, {"last-modified", "Mon, 01 Jan 2024 11:00:00 GMT"}});
    return is_storable({.status = status, .headers = headers}, false, with);
  };
  EXPECT_TRUE(stores(503, "max-age=9", settings));
  EXPECT_TRUE(stores(503, "public", settings));
  EXPECT_FALSE(stores(503, "public", {.default_ttl = 4s, .extra_statuses = {503}}));
  EXPECT_FALSE(stores(503, "", settings));
  EXPECT_FALSE(stores(503, "max-age=9, must-understand", settings));
  EXPECT_FALSE(stores(500, "max-age=9", settings));
}

TEST(CacheRules, structured_dictionaries_follow_rfc_8941) {
  const http::Headers headers = headers_of(
      {{"x", R"(a=1, b;p=?0;q ,c="x, \"y\"", d=( 1.5 t/k;p :YQ==: );r=-1)"}, {"y", "&"}, {"x", "a=2, *e=()"}});
  const StructuredDictionary expected{
      {"a", "2"}, {"b", "?1"}, {"c", R"("x, \"y\"")"}, {"d", "( 1.5 t/k;p :YQ==: )"}, {"*e", "()"}};
  EXPECT_EQ(structured_dictionary(headers, "x"), expected);
  for (const char* invalid : {"A", "a,", ",a", "a b", "a =1", "a= 1", "a=", "=1", "a=\"x", R"(a="\x")", "a=?2", "a=(1",
                              "a=(1\"x\")", "a=1.", "a=1.2345", "a=1234567890123456", "a=:YQ", "a;", "a=-"}) {
    EXPECT_FALSE(structured_dictionary(headers_of({{"x", invalid}}), "x")) << invalid;
  }
}

TEST(CacheRules, cdn_cache_control_replaces_the_other_headers_if_it_is_enabled_and_valid) {
  const auto freshness = [](std::string_view cdn, bool is_enabled = true) {
    return freshness_of({{"cdn-cache-control", cdn},
                         {"cache-control", "max-age=7, stale-if-error=99"},
                         {"expires", "Mon, 01 Jan 2024 12:05:00 GMT"}},
                        {.cdn_cache_control = is_enabled});
  };
  EXPECT_EQ(freshness("max-age=60", false).lifetime(), 7s);
  EXPECT_EQ(freshness("other, max-age=5, max-age=60;p=1").lifetime(), 60s);
  EXPECT_EQ(freshness("max-age=0").lifetime(), 0s);
  EXPECT_EQ(freshness("public").lifetime(), 0s);
  for (const char* ignored : {"", "max-age=60, &", "max-age=\"60\"", "max-age=-1", "max-age=1.5", "Max-Age=60"})
    EXPECT_EQ(freshness(ignored).lifetime(), 7s) << ignored;
  EXPECT_FALSE(freshness("max-age=1").may_replace_error({}, kReceived));
  EXPECT_TRUE(freshness("max-age=1, stale-if-error=9, must-revalidate=?0").may_replace_error({}, kReceived));
  EXPECT_FALSE(freshness("max-age=1, stale-if-error=9, must-revalidate").may_replace_error({}, kReceived));
}

TEST(CacheRules, cdn_cache_control_never_shares_a_private_response) {
  struct Case {
    std::string_view general;
    std::string_view cdn;
    bool has_credentials;
    bool is_stored;
  };
  const Case cases[] = {
      {"no-store", "max-age=9", false, true},
      {"no-store", "other", false, false},
      {"no-store", "max-age=9, &", false, false},
      {"no-store", "public, max-age=9", true, false},
      {"private", "public, max-age=9", false, false},
      {"max-age=0; private", "max-age=9", false, false},
      {"public, max-age=9", "private, max-age=9", false, false},
      {"public", "max-age=9", true, false},
      {"no-cache", "public=no, max-age=9", true, false},
      {"no-cache", "public, max-age=9", true, true},
  };
  for (const Case& one : cases) {
    const http::ResponseHead head{.headers =
                                      headers_of({{"cache-control", one.general}, {"cdn-cache-control", one.cdn}})};
    EXPECT_EQ(is_storable(head, one.has_credentials, {.default_ttl = 4s, .cdn_cache_control = true}), one.is_stored)
        << one.general << " | " << one.cdn;
  }
  EXPECT_FALSE(is_storable({.headers = headers_of({{"cache-control", "no-store"}, {"cdn-cache-control", "max-age=9"}})},
                           false, {}));
}

TEST(CacheRules, a_purge_selects_by_path_prefix_tag_and_host) {
  const http::Headers tagged = headers_of({{"cache-tag", "a,b, c"}, {"surrogate-key", "dd  e"}, {"x-tag", "f"}});
  const auto selects = [&](const PurgeRequest& request, std::string_view resource) {
    return CachePurge::make(request)->selects(resource, tagged);
  };
  for (const char* resource : {"h/a", "h:80/a?x=/1", "h/%61"})
    EXPECT_TRUE(selects({.paths = {"/a"}}, resource)) << resource;
  for (const char* resource : {"h/a/", "h/ab", "h/A", "h/b/a"})
    EXPECT_FALSE(selects({.paths = {"/a"}}, resource)) << resource;
  EXPECT_TRUE(selects({.paths = {"/%61?x=1"}}, "h/a?x=1"));
  EXPECT_FALSE(selects({.paths = {"/a?x=1"}}, "h/a?x=2"));
  EXPECT_FALSE(selects({.paths = {"/a?x=1"}}, "h/a"));
  for (const char* resource : {"h/a", "h/a?x", "h/a/b/c"})
    EXPECT_TRUE(selects({.prefixes = {"/a"}}, resource)) << resource;
  EXPECT_FALSE(selects({.prefixes = {"/a"}}, "h/ab"));
  EXPECT_FALSE(selects({.prefixes = {"/a/"}}, "h/a"));
  EXPECT_TRUE(selects({.prefixes = {"/"}}, "h/ab"));
  for (const char* tag : {"a", "b", "c", "dd", "e"})
    EXPECT_TRUE(selects({.paths = {"/x"}, .tags = {tag}}, "h/")) << tag;
  for (const char* tag : {"A", "d", "f"}) EXPECT_FALSE(selects({.tags = {tag}}, "h/")) << tag;
  EXPECT_TRUE(selects({.tags = {"a"}, .host = "H"}, "h:8080/"));
  EXPECT_FALSE(selects({.prefixes = {"/"}, .tags = {"a"}, .host = "h"}, "other/"));

  const PurgeRequest refused[] = {{.host = "h"},
                                  {.paths = {"a"}},
                                  {.prefixes = {""}},
                                  {.prefixes = {"/a?x"}},
                                  {.prefixes = {"/a/*"}},
                                  {.tags = {""}},
                                  {.tags = {"a,b"}},
                                  {.tags = {"a"}, .host = "http://h"},
                                  {.tags = {"a"}, .host = ":80"},
                                  {.tags = std::vector<std::string>(CachePurge::kMaxSelectors + 1, "a")}};
  for (const PurgeRequest& request : refused) EXPECT_FALSE(CachePurge::make(request)) << to_json(request);
}

/// A cached route to a service whose body is the number of the call.
struct Origin {
  Fixture* f = nullptr;
  std::atomic<int> calls = 0;
  int status = 200;
  http::Headers headers = headers_of({{"cache-control", "max-age=600"}});
  std::string padding;
  /// Replaces the body if set.
  std::function<Task<>(http::BodyWriter)> producer;
  /// While it is not set, the service holds back its responses to GET.
  Event open;
  std::mutex mutex;
  http::Headers last_request;

  void respond(int with_status, FieldList fields) {
    const std::lock_guard lock(mutex);
    status = with_status;
    headers = headers_of(fields);
  }

  Task<http::Response> handle(http::Request request) {
    const int call = ++calls;
    if (request.method == "GET") co_await open.wait();
    co_return response_to(request, call);
  }

  http::Response response_to(const http::Request& request, int call) {
    const std::lock_guard lock(mutex);
    last_request = request.headers;
    http::Response response(status, std::to_string(call) + padding);
    response.headers = headers;
    if (producer) response.producer = producer;
    return response;
  }

  /// Returns "BODY CACHE-STATUS", without the remaining lifetime.
  Task<std::string> get(std::string target = "/", FieldList fields = {}) const {
    return summary(f->get(std::move(target), fields));
  }

  static Task<std::string> summary(Task<Answer> asking) {
    const Answer answer = co_await std::move(asking);
    const std::string label = answer.header("cache-status");
    if (label.empty()) co_return fmt::format("status {}", answer.status);
    co_return answer.body.substr(0, answer.body.find(' ')) +
        label.substr(0, label.find("; ttl=")).substr(label.find(' '));
  }

  std::uint64_t purge(const PurgeRequest& request) const {
    return f->gateway->cache()->purge(std::make_shared<const CachePurge>(*CachePurge::make(request)));
  }

  /// Like get(), but calls `meanwhile` while the service has the request.
  Task<std::string> get_during(std::string target, std::function<void()> meanwhile) {
    std::string result;
    const int expected = calls + 1;
    open.reset();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { result = co_await get(target); });
      co_await eventually([&] { return calls == expected; });
      meanwhile();
      open.set();
    });
    co_return std::move(result);
  }

  Task<> until_in_flight(int count) const {
    return eventually([this, count] {
      return f->telemetry.metrics().text().contains(fmt::format("\ngateway_requests_in_flight {}\n", count));
    });
  }

  /// Sends `count` requests, and lets the service respond once `reaching` more calls have arrived there.
  Task<std::vector<std::string>> burst(int count, int reaching) {
    std::vector<std::string> results;
    const int expected = calls + reaching;
    open.reset();
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < count; ++i) {
        scope.go([&]() -> Task<> {
          std::string result = co_await get();
          const std::lock_guard lock(mutex);
          results.push_back(std::move(result));
        });
      }
      co_await until_in_flight(count);
      co_await eventually([&] { return calls >= expected; });
      open.set();
    });
    std::ranges::sort(results);
    co_return std::move(results);
  }
};

std::string cached_route(std::string_view cache = "{max_wait: 1m}") {
  return fmt::format("routes: [{{path_prefix: /, service: origin, cache: {}}}]", cache);
}

void with_cache(const std::string& yaml, const std::function<Task<>(Origin*)>& body, unsigned workers = 1) {
  Origin origin;
  with_gateway(
      [&](Fixture* f) -> Task<> {
        origin.f = f;
        origin.open.set();
        for (const char* name : {"origin", "canary"}) {
          co_await f->serve(name, [&](http::Request request) { return origin.handle(std::move(request)); });
        }
        co_await f->start_yaml(yaml);
        co_await body(&origin);
      },
      workers);
}

TEST(GatewayCache, serves_hits_conditions_ranges_and_head_requests) {
  with_cache(cached_route(), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=600"}, {"etag", "\"a\""}, {"age", "100"}});
    o->padding = " abc" + std::string(200'000, 'x');
    EXPECT_EQ(co_await o->get("/", {{"cache-control", "only-if-cached"}}), "status 504");
    EXPECT_EQ(co_await o->get(), "1 fwd=uri-miss; stored");
    const Answer hit = co_await o->f->get("/", {{"x-request-id", "second"}});
    EXPECT_TRUE(hit.body == "1" + o->padding);
    EXPECT_GE(std::stoi(hit.header("age")), 100);
    EXPECT_EQ(hit.header("x-request-id"), "second");
    EXPECT_EQ((co_await o->f->get("/", {{"if-none-match", "W/\"a\""}})).status, 304);
    const Answer part = co_await o->f->get("/", {{"range", "bytes=2-4"}});
    EXPECT_EQ(fmt::format("{} {} {}", part.status, part.body, part.header("content-range")),
              "206 abc bytes 2-4/200005");
    EXPECT_EQ((co_await o->f->get("/", {{"range", "bytes=999999-"}})).status, 416);
    EXPECT_EQ((co_await o->f->get("/", {{"range", "bytes=2-4"}, {"if-range", "\"b\""}})).status, 200);
    const http::Response head = co_await o->f->client.send(o->f->request("HEAD", "/"));
    EXPECT_EQ(head.headers.get("content-length"), "200005");
    EXPECT_EQ(co_await o->get("/?page=2"), "2 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/", {{"host", "other.example"}}), "3 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/", {{"cache-control", "no-store"}}), "4 fwd=bypass");
    EXPECT_EQ(co_await Origin::summary(o->f->ask("GET", "/", "body")), "5 fwd=bypass");
    EXPECT_EQ(co_await o->get("/", {{"pragma", "no-cache"}}), "6 fwd=request; fwd-status=200; stored");
    co_await o->f->reload_yaml(cached_route("{ignore_client_directives: true}"));
    EXPECT_EQ(co_await o->get("/", {{"pragma", "no-cache"}}), "6 hit");
  });
}

TEST(GatewayCache, stores_nothing_private_or_uncacheable) {
  with_cache(cached_route("{default_ttl: 10m}"), [](Origin* o) -> Task<> {
    const http::Headers::Field cases[] = {{"cache-control", "max-age=600, Private"},
                                          {"cache-control", "private=\"x-a, x-b\""},
                                          {"cache-control", "public, no-store"},
                                          {"cache-control", "max-age=600; private"},
                                          {"cache-control", "no-cache"},
                                          {"set-cookie", "a=1"},
                                          {"vary", "accept, *"},
                                          {"content-type", "text/event-stream"}};
    int call = 0;
    for (const http::Headers::Field field : cases) {
      o->respond(200, {field});
      EXPECT_EQ(co_await o->get(), fmt::format("{} fwd=uri-miss", ++call)) << field.value;
    }
    for (const int status : {201, 206, 401, 403, 429, 500}) {
      o->respond(status, {{"cache-control", "max-age=600"}});
      EXPECT_EQ(co_await o->get(), fmt::format("{} fwd=uri-miss", ++call)) << status;
    }
    o->respond(404, {});
    co_await o->get();
    EXPECT_EQ(co_await o->get(), fmt::format("{} hit", ++call));
  });
}

TEST(GatewayCache, callers_with_credentials_share_only_public_responses_and_only_if_enabled) {
  with_cache(cached_route("{credential_headers: [X-Tenant]}"), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "public, max-age=600"}});
    co_await o->get();
    int call = 1;
    for (const char* name : {"authorization", "cookie", "x-api-key", "x-access-token", "x-tenant"}) {
      EXPECT_EQ(co_await o->get("/", {{name, "a"}}), fmt::format("{} fwd=bypass", ++call));
    }
    co_await o->f->reload_yaml(cached_route("{share_public: true}"));
    EXPECT_EQ(co_await o->get("/", {{"authorization", "a"}}), "7 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/", {{"authorization", "b"}}), "7 hit");
    EXPECT_EQ(co_await o->get(), "1 hit");
    o->respond(200, {{"cache-control", "max-age=600, must-revalidate"}});
    EXPECT_EQ(co_await o->get("/me", {{"authorization", "a"}}), "8 fwd=uri-miss");
    EXPECT_EQ(co_await o->get("/me", {{"authorization", "b"}}), "9 fwd=uri-miss");
  });
}

TEST(GatewayCache, bypasses_requests_that_override_their_method_or_path) {
  const std::string trust =
      "trusted_proxies: [127.0.0.1]\ntrusted_headers: [x-original-url, x-rewrite-url, script_name]\n";
  with_cache(trust + cached_route(), [](Origin* o) -> Task<> {
    int call = 0;
    for (const char* name :
         {"x-http-method-override", "x-http-method", "x-method-override", "x-original-url", "x-rewrite-url"}) {
      EXPECT_EQ(co_await o->get("/", {{name, "other"}}), fmt::format("{} fwd=bypass", ++call));
    }
    EXPECT_EQ(co_await o->get("/", {{"script_name", "/other"}}), "6 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/"), "7 fwd=uri-miss; stored");
  });
}

TEST(GatewayCache, does_not_store_what_a_response_withholds_from_gateways) {
  for (const auto& [name, value] : FieldList{{"cdn-cache-control", "private"},
                                             {"cdn-cache-control", "max-age=9, no-store;a=1"},
                                             {"cdn-cache-control", "no-cache"},
                                             {"surrogate-control", "no-store"}}) {
    EXPECT_FALSE(is_storable({.headers = headers_of({{"cache-control", "max-age=9"}, {name, value}})}, false, {}))
        << value;
  }
  EXPECT_TRUE(is_storable({.headers = headers_of({{"cache-control", "max-age=9"}, {"cdn-cache-control", "max-age=9"}})},
                          false, {}));
}

TEST(GatewayCache, recognises_headers_in_every_spelling) {
  const char* yaml = "routes: [{path_prefix: /, service: origin, cache: {credential_headers: [X-Tenant, x-user-*]}}]";
  with_cache(yaml, [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=600"}, {"vary", "x-region"}});
    EXPECT_EQ(co_await o->get("/", {{"x_tenant", "a"}}), "1 fwd=bypass");
    EXPECT_EQ(co_await o->get("/", {{"x-user-id", "a"}}), "2 fwd=bypass");
    EXPECT_EQ(co_await o->get("/", {{"x_http_method", "GET"}}), "3 fwd=bypass");
    EXPECT_EQ(co_await o->get("/", {{"x_region", "a"}}), "4 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get(), "5 fwd=vary-miss; stored");
  });
}

TEST(GatewayCache, separates_variants_and_forwarded_hosts) {
  const std::string trust =
      "trusted_proxies: [127.0.0.1]\ntrusted_headers: [x-forwarded-for, x-forwarded-host, forwarded]\n";
  with_cache(trust + cached_route(), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=600"}, {"vary", "Accept-Language"}});
    EXPECT_EQ(co_await o->get("/", {{"accept-language", "en"}}), "1 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/", {{"accept-language", ""}}), "2 fwd=vary-miss; stored");
    EXPECT_EQ(co_await o->get(), "3 fwd=vary-miss; stored");
    EXPECT_EQ(co_await o->get("/", {{"accept-language", "en"}, {"x-forwarded-for", "192.0.2.1"}}), "1 hit");
    EXPECT_EQ(co_await o->get("/", {{"x-forwarded-host", "other.example"}}), "4 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/", {{"forwarded", "for=192.0.2.1;host=a"}}), "5 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/", {{"forwarded", "for=192.0.2.2;host=a"}}), "5 hit");
    for (int i = 0; i < 32; ++i) co_await o->get("/", {{"accept-language", std::to_string(i)}});
    EXPECT_EQ(co_await o->get(), "38 fwd=vary-miss; stored");
  });
}

TEST(GatewayCache, separates_the_releases_of_a_split) {
  const std::string yaml = R"(routes:
- {path_prefix: /, service: origin, cache: true, split: [{service: canary, headers: {x-release: next}}]})";
  with_cache(yaml, [](Origin* o) -> Task<> {
    EXPECT_EQ(co_await o->get("/", {{"x-release", "next"}}), "1 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get(), "2 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/", {{"x-release", "next"}}), "1 hit");
    co_await o->f->ask("PUT", "/");
    EXPECT_EQ(co_await o->get("/", {{"x-release", "next"}}), "4 fwd=uri-miss; stored");
  });
}

TEST(GatewayCache, revalidates_stale_responses) {
  with_cache(cached_route(), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "no-cache"}, {"etag", "\"a\""}, {"x-version", "1"}});
    for (const char* target : {"/", "/private", "/other"}) co_await o->get(target);
    o->respond(304, {{"cache-control", "max-age=600"}, {"etag", "\"a\""}, {"x-version", "2"}});
    EXPECT_EQ(co_await o->get("/", {{"if-none-match", "\"old\""}}), "1 fwd=stale; fwd-status=304; stored");
    EXPECT_EQ(o->last_request.get_all("if-none-match"), std::vector<std::string_view>{"\"a\""});
    EXPECT_EQ((co_await o->f->get("/")).header("x-version"), "2");

    o->respond(304, {{"cache-control", "max-age=600"}, {"set-cookie", "a=1"}});
    EXPECT_EQ(co_await o->get("/private"), "2 fwd=stale; fwd-status=304");
    o->respond(200, {});
    EXPECT_EQ(co_await o->get("/private"), "6 fwd=uri-miss");

    o->respond(304, {{"etag", "\"b\""}});
    co_await o->get("/other");
    EXPECT_EQ(o->calls, 8);
    EXPECT_FALSE(o->last_request.contains("if-none-match"));
  });
}

TEST(GatewayCache, serves_stale_during_one_background_refresh) {
  with_cache(cached_route(), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=10, stale-while-revalidate=600"}, {"age", "20"}});
    co_await o->get();
    co_await o->get("/unfinished");
    o->respond(200, {{"cache-control", "max-age=600"}});
    o->open.reset();
    for (int i = 0; i < 5; ++i) EXPECT_EQ(co_await o->get(), "1 hit");
    o->open.set();
    co_await eventually([o]() -> Task<bool> { co_return co_await o->get() == "3 hit"; });
    EXPECT_EQ(o->calls, 3);
    // The gateway stops while this refresh is running.
    o->open.reset();
    EXPECT_EQ(co_await o->get("/unfinished"), "2 hit");
  });
}

Task<> idle_for(std::chrono::milliseconds time) { co_await sleep(time); }

Task<> clean_up_slowly(bool* has_ended) {
  co_await sleep(20ms);
  *has_ended = true;
}

Task<> work_until_cancelled(Event* started, bool* has_ended) {
  started->set();
  co_await finally(idle_for(1h), [has_ended] { return clean_up_slowly(has_ended); });
}

TEST(GatewayBackgroundTasks, end_before_their_component_does) {
  bool has_ended = false;
  with_gateway([&](Fixture*) -> Task<> {
    const auto tasks = std::make_shared<BackgroundTasks>();
    Event started;
    tasks->start("refresh", work_until_cancelled(&started, &has_ended));
    co_await started.wait();
    co_await race(tasks->run(), idle_for(1ms));
    EXPECT_TRUE(has_ended);
  });
}

TEST(GatewayCache, serves_stale_while_the_upstream_fails) {
  with_cache(cached_route("{stale_if_error: 10m}"), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=0"}});
    co_await o->get();
    o->respond(200, {{"cache-control", "max-age=0, must-revalidate"}});
    co_await o->get("/strict");
    o->respond(500, {});
    EXPECT_EQ(co_await o->get(), "1 fwd=stale; fwd-status=500; detail=stale-if-error");
    o->f->announce("origin");
    EXPECT_EQ(co_await o->get(), "1 fwd=stale; detail=stale-if-error");
    EXPECT_EQ(co_await o->get("/strict"), "status 503");
  });
}

TEST(GatewayCache, writes_on_any_route_invalidate_even_a_fetch_in_flight) {
  const std::string yaml = R"(routes:
- {path_prefix: /, methods: [GET], service: origin, cache: true}
- {path_prefix: /, methods: [PUT], service: canary})";
  with_cache(yaml, [](Origin* o) -> Task<> {
    for (const char* target : {"/a", "/b", "/c"}) co_await o->get(target);
    o->respond(409, {});
    co_await o->f->ask("PUT", "/a");
    EXPECT_EQ(co_await o->get("/a"), "1 hit");
    o->respond(200,
               {{"cache-control", "max-age=600"}, {"content-location", "b"}, {"location", "http://other.example/c"}});
    co_await o->f->ask("PUT", "/a");
    EXPECT_EQ(co_await o->get("/b"), "6 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/c"), "3 hit");
    o->open.reset();
    co_await with_scope([o](Scope& scope) -> Task<> {
      scope.go([o]() -> Task<> { EXPECT_EQ(co_await o->get("/a"), "7 fwd=uri-miss"); });
      co_await eventually([o] { return o->calls == 7; });
      co_await o->f->ask("PUT", "/a");
      o->open.set();
    });
    EXPECT_EQ(co_await o->get("/a"), "9 fwd=uri-miss; stored");
  });
}

TEST(GatewayCache, stores_an_extra_status_unless_a_stale_response_covers_it) {
  for (const char* status : {"[103]", "[206]", "[401]", "[429]", "[600]"})
    EXPECT_TRUE(refusal_of(cached_route(fmt::format("{{extra_statuses: {}}}", status))).contains("cannot be stored"));
  with_cache(cached_route("{extra_statuses: [503], stale_if_error: 10m}"), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=0"}});
    co_await o->get();
    o->respond(503, {{"cache-control", "max-age=600"}});
    EXPECT_EQ(co_await o->get(), "1 fwd=stale; fwd-status=503; detail=stale-if-error");
    EXPECT_EQ(co_await o->get("/new"), "3 fwd=uri-miss; stored");
    EXPECT_EQ(co_await o->get("/new"), "3 hit");
    EXPECT_EQ((co_await o->f->get("/new")).status, 503);
  });
}

TEST(GatewayCache, normalizes_languages_and_encodings_only_if_enabled) {
  with_cache(cached_route(), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=600"}, {"vary", "accept-language, x-user"}});
    co_await o->get("/", {{"accept-language", "EN, de"}});
    EXPECT_EQ(co_await o->get("/", {{"accept-language", "en,de"}}), "2 fwd=vary-miss; stored");
    co_await o->f->reload_yaml(cached_route("{normalize_vary: true}"));
    EXPECT_EQ(co_await o->get("/", {{"accept-language", "EN, de"}}), "1 hit");
    co_await o->get("/a", {{"accept-language", "en,de;q=0.5"}});
    EXPECT_EQ(co_await o->get("/a", {{"accept-language", "EN , De ; Q=0.5"}}), "3 hit");
    EXPECT_EQ(co_await o->get("/a", {{"accept-language", "e n,de;q=0.5"}}), "4 fwd=vary-miss; stored");
    co_await o->get("/a", {{"accept-language", "en,de"}});
    EXPECT_EQ(co_await o->get("/a", {{"accept-language", "de,en"}}), "6 fwd=vary-miss; stored");
    co_await o->get("/a", {{"x-user", "ann"}});
    EXPECT_EQ(co_await o->get("/a", {{"x-user", "Ann"}}), "8 fwd=vary-miss; stored");
  });
}

TEST(GatewayCache, a_purge_removes_every_variant_of_what_it_selects) {
  const std::string yaml = "routes: [{path_prefix: /shop, service: origin, cache: true, rewrite: {prefix: /inner}}]";
  with_cache(yaml, [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=600"}, {"vary", "x-region"}});
    for (const char* target : {"/shop/a", "/shop/a?page=2", "/shop/b/1", "/shop/c"}) co_await o->get(target);
    co_await o->get("/shop/a", {{"x-region", "north"}});
    o->respond(200, {{"cache-control", "max-age=600"}, {"cache-tag", "red, blue"}});
    co_await o->get("/shop/d");
    o->respond(200, {{"cache-control", "private"}});
    co_await o->get("/shop/b/private");
    EXPECT_EQ(o->purge({.prefixes = {"/inner"}}), 0U);
    EXPECT_EQ(o->purge({.paths = {"/shop/a"}}), 3U);
    EXPECT_EQ(o->purge({.prefixes = {"/shop/b"}, .tags = {"blue"}}), 2U);
    EXPECT_EQ(co_await o->get("/shop/c"), "4 hit");
    EXPECT_EQ(o->purge({.prefixes = {"/"}}), 1U);
    EXPECT_TRUE(o->f->telemetry.metrics().text().contains("\ngateway_cache_bytes 0\n"));
    EXPECT_EQ(co_await o->get("/shop/d"), "8 fwd=uri-miss");
  });
}

TEST(GatewayCache, a_purge_defeats_the_fetches_in_flight_that_it_selects) {
  with_cache(cached_route(), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=600"}, {"surrogate-key", "red"}});
    const auto purge_others = [o](std::size_t count) {
      for (std::size_t i = 0; i < count; ++i) o->purge({.paths = {"/other"}, .tags = {"blue"}});
    };
    EXPECT_EQ(co_await o->get_during("/a", [o] { o->purge({.paths = {"/a"}}); }), "1 fwd=uri-miss");
    EXPECT_EQ(co_await o->get_during("/a", [o] { o->purge({.prefixes = {"/"}}); }), "2 fwd=uri-miss");
    const auto purge_tag_first = [&] {
      o->purge({.tags = {"red"}});
      purge_others(3);
    };
    EXPECT_EQ(co_await o->get_during("/a", purge_tag_first), "3 fwd=uri-miss");
    EXPECT_EQ(co_await o->get_during("/a", [&] { purge_others(1); }), "4 fwd=uri-miss; stored");
    constexpr std::size_t kMost = CacheStore::kMaxRememberedPurges;
    EXPECT_EQ(co_await o->get_during("/b", [&] { purge_others(kMost + 1); }), "5 fwd=uri-miss");
    EXPECT_EQ(co_await o->get_during("/b", [&] { purge_others(kMost); }), "6 fwd=uri-miss; stored");
  });
}

TEST(GatewayCache, a_revalidation_in_flight_does_not_bring_a_purged_body_back) {
  with_cache(cached_route(), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "no-cache"}, {"etag", "\"a\""}, {"cache-tag", "red"}});
    co_await o->get();
    o->respond(304, {{"cache-control", "max-age=600"}, {"cache-tag", "blue"}});
    EXPECT_EQ(co_await o->get_during("/", [o] { o->purge({.tags = {"red"}}); }), "1 fwd=stale; fwd-status=304");
    o->respond(200, {});
    EXPECT_EQ(co_await o->get(), "3 fwd=uri-miss");
  });
}

TEST(GatewayCache, a_request_after_a_purge_does_not_get_the_response_of_an_earlier_fetch) {
  with_cache(cached_route(), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "max-age=600"}, {"cache-tag", "red"}});
    o->open.reset();
    co_await with_scope([o](Scope& scope) -> Task<> {
      scope.go([o]() -> Task<> { EXPECT_EQ(co_await o->get(), "1 fwd=uri-miss"); });
      co_await eventually([o] { return o->calls == 1; });
      o->purge({.tags = {"red"}});
      scope.go([o]() -> Task<> { EXPECT_EQ(co_await o->get(), "2 fwd=uri-miss; stored"); });
      co_await o->until_in_flight(2);
      o->open.set();
    });
  });
}

TEST(GatewayCache, coalesces_requests_across_workers) {
  with_cache(
      cached_route(),
      [](Origin* o) -> Task<> {
        const std::vector<std::string> results = co_await o->burst(20, 1);
        EXPECT_EQ(o->calls, 1);
        EXPECT_EQ(results.front(), "1 fwd=uri-miss; collapsed");
        EXPECT_TRUE(results.back().starts_with("1 "));
      },
      3);
}

TEST(GatewayCache, private_responses_are_neither_shared_with_waiters_nor_queued_for_again) {
  with_cache(cached_route(), [](Origin* o) -> Task<> {
    o->respond(200, {{"cache-control", "private, max-age=600"}});
    EXPECT_EQ(co_await o->burst(3, 1),
              (std::vector<std::string>{"1 fwd=uri-miss", "2 fwd=uri-miss", "3 fwd=uri-miss"}));
    co_await o->burst(3, 3);
  });
}

TEST(GatewayCache, a_waiter_takes_over_when_the_first_client_leaves) {
  with_cache(cached_route(), [](Origin* o) -> Task<> {
    o->open.reset();
    http::Exchange first = co_await o->f->client.open(o->f->head("GET", "/"), true);
    co_await eventually([o] { return o->calls == 1; });
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 3; ++i) scope.go([o]() -> Task<> { EXPECT_EQ((co_await o->f->get("/")).body, "2"); });
      co_await o->until_in_flight(4);
      first.cancel();
      co_await eventually([o] { return o->calls == 2; });
      o->open.set();
    });
  });
}

Task<> write_large(http::BodyWriter body) {
  for (int i = 0; i < 100; ++i) co_await body.write(std::string(10'000, 'x'));
}

Task<> write_truncated(http::BodyWriter body) {
  co_await body.write("part");
  co_await sleep(10ms);
  co_await Error::internal("broken");
}

Task<> write_in_two_parts(Event* resume, http::BodyWriter body) {
  co_await body.write("first ");
  co_await resume->wait();
  co_await body.write("second");
}

TEST(GatewayCache, passes_large_and_slow_bodies_through_and_never_stores_truncated_ones) {
  Event resume;
  with_cache(cached_route("{max_body_size: 64KiB, max_wait: 1m}"), [&](Origin* o) -> Task<> {
    o->producer = write_large;
    EXPECT_TRUE(co_await o->get("/large") == std::string(1'000'000, 'x') + " fwd=uri-miss");
    o->producer = write_truncated;
    EXPECT_EQ(co_await o->get("/truncated"), "status 502");
    EXPECT_EQ(co_await o->get("/truncated"), "status 502");
    co_await o->f->reload_yaml(cached_route("{max_wait: 20ms}"));
    o->producer = std::bind_front(write_in_two_parts, &resume);
    http::Response slow = co_await o->f->client.send(o->f->request("GET", "/slow"));
    resume.set();
    EXPECT_EQ(co_await slow.body.read_all(100), "first second");
    // Waiters give up after max_wait.
    co_await o->burst(3, 3);
  });
}

TEST(GatewayCache, evicts_the_least_recently_used_and_has_a_switch) {
  EXPECT_TRUE(refusal_of("cache_size: 1MiB\n" + cached_route()).contains("raise gateway.cache_size"));
  with_cache("cache_size: 1MiB\n" + cached_route("{max_body_size: 32KiB}"), [](Origin* o) -> Task<> {
    o->padding.assign(20'000, ' ');
    co_await o->get();
    for (int i = 0; i < 150; ++i) {
      EXPECT_EQ(co_await o->get(fmt::format("/{}", i)), fmt::format("{} fwd=uri-miss; stored", i + 2));
      EXPECT_EQ(co_await o->get(), "1 hit");
    }
    const std::vector<MechanismState> states = o->f->gateway->states();
    EXPECT_LE(std::stoi(std::ranges::find(states, std::string("cache"), &MechanismState::kind)->details.at("entries")),
              48);
    co_await o->f->gateway->set_switch({"cache", "responses", "purge"});
    EXPECT_TRUE(o->f->telemetry.metrics().text().contains("\ngateway_cache_bytes 0\n"));
    EXPECT_EQ(co_await o->get(), "152 fwd=uri-miss; stored");
    co_await o->f->gateway->set_switch({"cache", "responses", "off"});
    EXPECT_EQ(co_await o->get(), "153 fwd=bypass");
  });
}

}  // namespace cache_test

}  // namespace skerry::platform::gateway
