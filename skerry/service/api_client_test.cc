// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/api_client.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include <atomic>
#include <mutex>
#include <stdexcept>

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/model.h"
#include "skerry/http/compress.h"
#include "skerry/http/http_error.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/testing/certificate_authority.h"
#include "skerry/testing/test_service.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using testing::TestService;

struct ShopConfig {
  std::string pay_key = {};
};
BOOST_DESCRIBE_STRUCT(ShopConfig, (), (pay_key))

struct Charge {
  std::string id = {};
  int cents = 0;
};
BOOST_DESCRIBE_STRUCT(Charge, (), (id, cents))

struct NewCharge {
  int cents = 0;
};
BOOST_DESCRIBE_STRUCT(NewCharge, (), (cents))

struct Decline {
  std::string code;
};
BOOST_DESCRIBE_STRUCT(Decline, (), (code))

void set_up_shop(Service& app) {
  // The key comes from the configuration, so a new one needs no restart.
  const auto config = app.config<ShopConfig>();
  const ApiClient pay(app, "pay",
                      {.url = "https://api.pay.example/v1", .key = ApiKey::bearer({config, &ShopConfig::pay_key})});

  app.get("/charges/{id}", [pay](http::Request request) -> Task<Charge> {
    // find returns nullopt for 404, and {} percent-encodes its value.
    const std::optional<Charge> charge = co_await pay.find<Charge>({"/charges/{}", request.param("id")});
    if (!charge) co_return Error::not_found("no such charge");
    co_return *charge;
  });
}

Task<Charge> charge_card(ApiClient pay, std::string order, NewCharge wanted) {
  const ApiResponse response = co_await pay.send("POST", "/charges", wanted, {.headers = {{"Idempotency-Key", order}}});
  if (response.status == 402) {
    const Decline decline = co_await response.json<Decline>();
    if (decline.code == "expired_card") co_return Error::failed_precondition("your card has expired");
  }
  co_return co_await response.value<Charge>();
}

constexpr const char* kCharge = R"({"id":"c1","cents":500})";
constexpr const char* kKey = "sk/Secret4711+x";
constexpr const char* kKeyCore = "Secret4711";

http::Response reply(int status, std::string body = {}, const ApiFields& headers = {}) {
  http::Response response = http::json(std::move(body), status);
  for (const auto& [name, value] : headers) EXPECT_TRUE(response.headers.set(name, value));
  return response;
}

/// A server on loopback that records its requests.
class Partner {
 public:
  struct Seen {
    std::string line;
    http::Headers headers;
    std::string body;
    std::string header(std::string_view name) const { return std::string(headers.get(name).value_or("(none)")); }
  };
  /// Gets the number of earlier requests.
  using Answer = std::function<http::Response(std::size_t)>;

  explicit Partner(std::shared_ptr<net::TlsServer> tls = nullptr)
      : service_("partner", [&](Service& app) {
          app.server_options().tls = tls;
          app.routes().route("*", "/{path...}", [this](http::Request request) { return handle(std::move(request)); },
                             {http::compress(100'000)});
        }) {}

  /// Also forgets the requests.
  void answer(Answer next) {
    const std::lock_guard lock(mutex_);
    answer_ = std::move(next);
    seen_.clear();
  }
  void answer(int status, const std::string& body = {}, const ApiFields& headers = {}) {
    answer([=](std::size_t) { return reply(status, body, headers); });
  }
  /// Answers like that once, and then with a charge.
  void answer_first(int status, const ApiFields& headers = {}) {
    answer([=](std::size_t earlier) { return earlier == 0 ? reply(status, "", headers) : reply(200, kCharge); });
  }
  std::vector<Seen> seen() {
    const std::lock_guard lock(mutex_);
    return seen_;
  }
  Seen last() { return seen().at(seen().size() - 1); }
  const std::string& address() const { return service_.address(); }
  std::string url() const { return "http://" + address(); }

 private:
  Task<http::Response> handle(http::Request request) {
    std::string body = co_await request.body.read_all(1000);
    co_return record({request.method + " " + request.target, request.headers, std::move(body)});
  }
  http::Response record(Seen request) {
    const std::lock_guard lock(mutex_);
    seen_.push_back(std::move(request));
    return answer_(seen_.size() - 1);
  }

  std::mutex mutex_;
  std::vector<Seen> seen_;
  Answer answer_ = [](std::size_t) { return reply(200, kCharge); };
  TestService service_;
};

class Api : public ::testing::Test {
 protected:
  void start(ApiOptions options = {}) {
    if (options.url.empty()) options.url = partner.url() + "/v1/";
    options.retry.backoff.first = 1ms;
    api.reset();
    shop.emplace("shop", [&](Service& app) {
      api.emplace(app, "pay", options);
      app.get("/front", [this] { return api->get<Charge>("/charges/c1"); });
    });
  }
  template <class T>
  Result<T> run(Task<T> call) {
    return shop->run([&] { return std::move(call); });
  }
  template <class T>
  std::string failure(Task<T> call) {
    const Result<T> result = run(std::move(call));
    return result ? "no failure" : result.error().to_string();
  }

  Partner partner;
  std::optional<TestService> shop;
  std::optional<ApiClient> api;
};

::testing::AssertionResult has(const std::string& text, std::string_view part) {
  return text.contains(part) ? ::testing::AssertionSuccess() << text : ::testing::AssertionFailure() << text;
}

std::string start_failure(const std::function<void(Service&)>& set_up, testing::TestServiceOptions options = {}) {
  try {
    const TestService shop("shop", set_up, std::move(options));
  } catch (const std::runtime_error& error) {
    return error.what();
  }
  return "it started";
}

TEST_F(Api, sends_and_reads_json_with_each_method) {
  start();
  const auto expect = [&](Task<Charge> call, std::string_view line, std::string_view body) {
    EXPECT_EQ(run(std::move(call)).value().cents, 500);
    EXPECT_EQ(partner.last().line, line);
    EXPECT_EQ(partner.last().body, body);
    EXPECT_EQ(partner.last().header("content-type"), body.empty() ? "(none)" : "application/json");
  };
  expect(api->get<Charge>("/charges"), "GET /v1/charges", "");
  expect(api->get<Charge>(""), "GET /v1", "");
  expect(api->post<Charge>("/charges", NewCharge{1}), "POST /v1/charges", R"({"cents":1})");
  expect(api->post<Charge>("/charges"), "POST /v1/charges", "");
  expect(api->put<Charge>("/c", std::vector{1, 2}), "PUT /v1/c", "[1,2]");
  expect(api->patch<Charge>("/c", boost::json::value{{"a", 1}}), "PATCH /v1/c", R"({"a":1})");
  expect(api->del<Charge>("/c"), "DELETE /v1/c", "");
}

TEST_F(Api, response_without_a_body_fits_void_and_optional_only) {
  start();
  partner.answer([](std::size_t) { return http::Response(204); });
  EXPECT_TRUE(run(api->del("/c")));
  EXPECT_FALSE(run(api->get<std::optional<Charge>>("/c")).value());
  EXPECT_TRUE(has(failure(api->get<Charge>("/c")), "INTERNAL: pay: GET /v1/c: expected JSON, got 204 without a body"));
}

TEST_F(Api, encodes_path_values_queries_and_forms) {
  start();
  const Uuid id = Uuid::random();
  EXPECT_TRUE(run(api->get({"/users/{}", id})));
  EXPECT_EQ(partner.last().line, "GET /v1/users/" + id.to_string());
  const ApiBody form = ApiBody::form({{"card[name]", "A & B"}, {"n", "1"}});
  EXPECT_TRUE(run(api->post({"/users/{}/cards/{}?q={}&e={}", "a/b?c#{}", 7, "x&y", ""}, form,
                            {.query = {{"t", "1+1"}, {"t", "é"}}})));
  EXPECT_EQ(partner.last().line, "POST /v1/users/a%2Fb%3Fc%23%7B%7D/cards/7?q=x%26y&e=&t=1%2B1&t=%C3%A9");
  EXPECT_EQ(partner.last().body, "card%5Bname%5D=A%20%26%20B&n=1");
  EXPECT_EQ(partner.last().header("content-type"), "application/x-www-form-urlencoded");
}

TEST_F(Api, call_headers_replace_those_of_the_client_and_baggage_stays_at_home) {
  start({.key = ApiKey::bearer(kKey), .headers = {{"Accept", "application/vnd.pay+json"}, {"Pay-Version", "1"}}});
  EXPECT_TRUE(shop->run([&]() -> Task<> {
    const telemetry::BaggageGuard tenant(telemetry::Baggage().with("tenant", "blue"));
    co_await api->get("/c", {.headers = {{"pay-version", "2"}, {"Authorization", "Bearer other"}}});
  }));
  const Partner::Seen seen = partner.last();
  EXPECT_EQ(seen.header("accept"), "application/vnd.pay+json");
  EXPECT_EQ(seen.header("pay-version"), "2");
  EXPECT_EQ(seen.header("authorization"), "Bearer other");
  EXPECT_TRUE(has(seen.header("user-agent"), "shop skerry/"));
  EXPECT_EQ(seen.header("baggage"), "(none)");
  EXPECT_TRUE(has(failure(api->get("/c", {.headers = {{"a", "b\r\nc: d"}}})), "control character"));
}

TEST_F(Api, presents_each_kind_of_key) {
  const auto sent = [&](ApiKey key) {
    start({.key = std::move(key)});
    EXPECT_TRUE(run(api->get("/c?a=1")));
    return partner.last();
  };
  EXPECT_EQ(sent(ApiKey::bearer("k1\n")).header("authorization"), "Bearer k1");
  EXPECT_EQ(sent(ApiKey::basic("ada", "pw")).header("authorization"), "Basic YWRhOnB3");
  EXPECT_EQ(sent(ApiKey::basic("ada")).header("authorization"), "Basic YWRhOg==");
  EXPECT_EQ(sent(ApiKey::header("X-Key", [] { return "k2"; })).header("x-key"), "k2");
  EXPECT_EQ(sent(ApiKey::query("key", "k&3")).line, "GET /v1/c?a=1&key=k%263");
  EXPECT_TRUE(run(api->get(ApiPath::encoded(partner.url() + "/v1/c?key=old&keys=2"))));
  EXPECT_EQ(partner.last().line, "GET /v1/c?keys=2&key=k%263");
  EXPECT_TRUE(run(api->get(ApiPath::link("/v1/c?after={}&f=a|b"))));
  EXPECT_EQ(partner.last().line, "GET /v1/c?after=%7B%7D&f=a%7Cb&key=k%263");
  EXPECT_TRUE(has(failure(api->get(ApiPath::link("/c"))), "is not below"));
  EXPECT_TRUE(has(failure(api->get(ApiPath::link("?page=2"))), "starts with '/'"));
}

TEST_F(Api, a_link_to_elsewhere_is_not_the_end_users_fault) {
  start({});
  const auto followed = run(api->get(ApiPath::encoded("http://elsewhere.example/next")));
  ASSERT_FALSE(followed);
  EXPECT_EQ(http::error_response(followed.error()).status, 500);
}

TEST_F(Api, a_pause_beyond_all_limits_ends_the_call) {
  start({});
  for (const char* pause : {"4294967296", "99999999999999999999999", "Fri, 31 Dec 9999 23:59:59 GMT"}) {
    partner.answer(503, "", {{"retry-after", pause}});
    EXPECT_FALSE(run(api->get("/c")));
    EXPECT_EQ(partner.seen().size(), 1U) << pause;
  }
}

TEST_F(Api, key_follows_the_configuration) {
  const Live<ShopConfig> config({"first"});
  start({.key = ApiKey::basic("ada", {config, &ShopConfig::pay_key})});
  config.set({"pw"});
  EXPECT_TRUE(run(api->get("/c")));
  EXPECT_EQ(partner.last().header("authorization"), "Basic YWRhOnB3");
  config.set({""});
  EXPECT_TRUE(has(failure(api->get("/c")), "FAILED_PRECONDITION: pay: the key is empty"));
  EXPECT_EQ(shop->get("/front").status, 500);
  EXPECT_EQ(partner.seen().size(), 1U);
}

TEST(ApiStart, needs_a_key_and_valid_options) {
  EXPECT_TRUE(has(start_failure(set_up_shop), "the API pay: the key is empty"));
  EXPECT_EQ(start_failure(set_up_shop, {.environment = {{"SKERRY_SERVICE_CONFIG", R"({"pay_key":"k"})"}}}),
            "it started");
  const auto with = [](const ApiOptions& options) {
    return start_failure([&](Service& app) { const ApiClient api(app, "pay", options); });
  };
  for (const char* url : {"", "pay.example", "https://u:Secret4711@pay.example", "https://pay.example?k=Secret4711"}) {
    const std::string refusal = with({.url = url});
    EXPECT_TRUE(has(refusal, "the API pay: url: expected"));
    EXPECT_FALSE(has(refusal, kKeyCore));
  }
  EXPECT_TRUE(has(with({.url = "https://pay.example", .headers = {{"a b", "c"}}}), "invalid header name"));
  EXPECT_TRUE(has(with({.url = "https://pay.example", .max_response_bytes = 0}), "must be positive"));
}

TEST_F(Api, sends_nothing_to_a_url_that_is_not_below_the_base) {
  Partner other;
  start({.key = ApiKey::header("x-key", kKey)});
  for (const char* id : {"", ".", "..", "../admin", "a\\..\\b", "..;x"}) {
    EXPECT_TRUE(has(failure(api->del({"/users/{}", id})), "INVALID_ARGUMENT")) << id;
  }
  for (const std::string& link : {other.url() + "/v1/c", partner.url() + "/v1x", partner.url() + "/v1/%2e%2e/admin",
                                  "https://" + partner.address() + "/v1/c", std::string("/../admin")}) {
    EXPECT_TRUE(has(failure(api->get(ApiPath::encoded(link))), "is not below")) << link;
  }
  EXPECT_TRUE(has(failure(api->get("charges")), "starts with '/'"));
  EXPECT_TRUE(has(failure(api->get("/charges/{}")), "a {} without a value"));
  EXPECT_TRUE(has(failure(api->get({"/charges", 1})), "too many values"));
  EXPECT_TRUE(partner.seen().empty());
  EXPECT_TRUE(other.seen().empty());
}

TEST_F(Api, follows_only_redirects_that_stay_below_the_base_and_keep_the_method) {
  Partner other;
  start({.key = ApiKey::header("x-key", kKey)});
  partner.answer_first(307, {{"location", "moved"}});
  EXPECT_TRUE(run(api->post<Charge>("/c", NewCharge{1})));
  EXPECT_EQ(partner.last().line + partner.last().body, R"(POST /v1/moved{"cents":1})");
  EXPECT_EQ(partner.last().header("x-key"), kKey);
  partner.answer_first(301, {{"location", "moved"}});
  EXPECT_TRUE(run(api->get("/c")));
  partner.answer_first(301, {{"location", "moved"}});
  EXPECT_TRUE(has(failure(api->post("/c")), "returned 301"));
  for (const std::string& location : {other.url() + "/v1/c", "//" + other.address() + "/v1/c", std::string("/login")}) {
    partner.answer_first(302, {{"location", location}});
    EXPECT_TRUE(has(failure(api->get("/c")), "stay below the base URL"));
    EXPECT_EQ(partner.seen().size(), 1U);
  }
  EXPECT_TRUE(other.seen().empty());
  partner.answer(302, "", {{"location", "/v1/c"}});
  EXPECT_EQ(run(api->send("GET", "/c")).value().status, 302);
  EXPECT_EQ(partner.seen().size(), 6U);
}

TEST_F(Api, own_code_sees_a_refusal) {
  start();
  partner.answer(404, "nothing here", {{"request-id", "r1"}});
  EXPECT_FALSE(run(api->find<Charge>("/c")).value());
  const Error missing = run(api->get("/c")).error();
  EXPECT_EQ(missing.code(), Code::kNotFound);
  EXPECT_EQ(missing.message(), "pay: GET /v1/c: the API returned 404 Not Found: nothing here");
  const ApiResponse response = run(api->send("GET", "/c")).value();
  EXPECT_EQ(response.headers.get("request-id"), "r1");
  EXPECT_EQ(response.body(), "nothing here");
  partner.answer(402, R"({"code":"expired_card"})");
  EXPECT_TRUE(has(failure(charge_card(*api, "o1", {500})), "your card has expired"));
  EXPECT_EQ(http::status_of(run(api->find<Charge>("/c")).error()), 402);
}

TEST_F(Api, end_user_sees_nothing_of_a_refusal) {
  ::testing::internal::CaptureStdout();
  start();
  std::string statuses;
  std::string bodies;
  for (const int status : {200, 302, 400, 401, 404, 429, 499, 500, 503}) {
    partner.answer(status, R"({"error":{"code":"NOT_FOUND","message":"account 42"},"cents":"account 42"})");
    const http::Response response = shop->get("/front");
    statuses += fmt::format("{} ", response.status);
    bodies += response.body.bytes();
  }
  api.reset();
  shop.reset();
  const std::string logged = ::testing::internal::GetCapturedStdout();
  EXPECT_EQ(statuses, "500 500 500 500 500 503 500 500 503 ");
  EXPECT_FALSE(has(bodies, "account 42"));
  EXPECT_FALSE(has(bodies, "/v1"));
  EXPECT_TRUE(has(logged, "account 42"));
}

TEST_F(Api, key_is_in_no_log_or_span_even_if_the_partner_quotes_it) {
  constexpr std::string_view kBasic = "YWRhOnNrL1NlY3JldDQ3MTEreA==";
  for (const ApiKey& key : {ApiKey::query("key", kKey), ApiKey::basic("ada", kKey)}) {
    ::testing::internal::CaptureStdout();
    start({.key = key});
    const auto call = [&](int status, const std::string& body, const ApiFields& headers = {}) {
      partner.answer(status, body, headers);
      shop->get("/front");
    };
    call(403, R"(bad key sk\/Secret4711+x)");
    call(400, partner.last().line + " " + partner.last().header("authorization"));
    call(400, std::string(294, '-') + kKeyCore);
    call(403, "bad key sk/Secret47...");
    call(403, "bad key sk/secret4711+x");
    call(401, "the key that starts with Secret is not valid");
    call(200, R"({"cents":"sk/Secret4711+x"})");
    call(302, "", {{"location", "/login?key=Secret4711"}});
    shop->wait_for_span("GET /front");
    std::string spans;
    for (const telemetry::SpanData& span : shop->spans()) {
      spans += span.name + span.status.message;
      for (const telemetry::Attribute& attribute : span.attributes) {
        if (const auto* text = std::get_if<std::string>(&attribute.value)) spans += *text;
      }
    }
    api.reset();
    shop.reset();
    const std::string logged = ::testing::internal::GetCapturedStdout();
    EXPECT_TRUE(has(spans, partner.url() + "/v1/charges/c1"));
    EXPECT_TRUE(has(logged, "403 Forbidden; its text is left out"));
    EXPECT_TRUE(has(logged, "returned 302"));
    EXPECT_FALSE(has(logged + spans, "Secret"));
    EXPECT_FALSE(has(logged + spans, "secret4711"));
    EXPECT_FALSE(has(logged + spans, kBasic));
  }
}

TEST_F(Api, response_that_is_not_the_expected_json_is_an_error) {
  start();
  partner.answer(200, "<html>", {{"content-type", "text/html"}});
  EXPECT_TRUE(has(failure(api->get<Charge>("/c")), "INTERNAL: pay: GET /v1/c: expected JSON, got text/html"));
  partner.answer(200, R"({"id":"c1","cents":"many"})");
  EXPECT_TRUE(has(failure(api->get<Charge>("/c")), "does not match the expected type: cents: expected an integer"));
  partner.answer(200, std::string(50'000, '['));
  EXPECT_TRUE(has(failure(api->get<boost::json::value>("/c")), "INTERNAL"));
  partner.answer(200, kCharge, {{"content-type", "text/plain"}});
  EXPECT_TRUE(run(api->get<Charge>("/c")));
}

TEST_F(Api, response_has_a_size_limit_also_when_it_is_compressed_or_endless) {
  constexpr std::string_view kTooLarge = "RESOURCE_EXHAUSTED: pay: GET /v1/c: the response is larger than 50000 bytes";
  start({.max_response_bytes = 50'000});
  const auto padded = [](std::size_t size) { return fmt::format("{:<{}}", kCharge, size); };
  partner.answer(200, padded(50'000));
  EXPECT_TRUE(run(api->get<Charge>("/c")));
  for (const std::size_t size : {50'001, 4 << 20}) {
    partner.answer(200, padded(size));
    EXPECT_TRUE(has(failure(api->get<Charge>("/c")), kTooLarge));
    EXPECT_EQ(partner.seen().size(), 1U);
    EXPECT_TRUE(run(api->post("/c")));
  }
  partner.answer(404, padded(50'001));
  EXPECT_FALSE(run(api->find<Charge>("/c")).value());

  const auto written = std::make_shared<std::atomic<int>>(0);
  constexpr int kChunks = 2000;
  partner.answer([written](std::size_t) {
    return http::Response::stream(200, {}, [written](http::BodyWriter body) -> Task<> {
      for (; *written < kChunks; ++*written) co_await body.write(std::string(64 << 10, ' '));
    });
  });
  EXPECT_TRUE(has(failure(api->get<Charge>("/c")), kTooLarge));
  EXPECT_LT(*written, kChunks);
}

TEST_F(Api, reads_a_compressed_response) {
  start();
  partner.answer(200, fmt::format("{:<200000}", kCharge));
  const ApiResponse response = run(api->send("GET", "/c")).value();
  EXPECT_EQ(response.value<Charge>().value().id, "c1");
  EXPECT_TRUE(has(std::string(response.headers.get("vary").value_or("")), "ncoding"));
  EXPECT_FALSE(response.headers.contains("content-length"));
}

TEST_F(Api, timeout_covers_a_silent_partner_and_a_dripping_body) {
  start({.timeout = 100ms});
  for (const bool is_silent : {true, false}) {
    partner.answer([is_silent](std::size_t) {
      http::Response response = http::Response::stream(200, {}, [is_silent](http::BodyWriter body) -> Task<> {
        for (int i = 0; i < 3000; ++i) {
          co_await sleep(10ms);
          if (!is_silent) co_await body.write(" ");
        }
      });
      response.defer_head = is_silent;
      return response;
    });
    EXPECT_TRUE(
        has(failure(api->get<Charge>("/c")), "DEADLINE_EXCEEDED: pay: GET /v1/c: no complete response within 100 ms"));
    EXPECT_TRUE(has(failure(api->get<Charge>("/c", {.timeout = 30ms})), "within 30 ms"));
    EXPECT_EQ(shop->get("/front").status, 503);
  }
}

TEST_F(Api, retries_only_what_is_safe_to_repeat) {
  RetryBudget plenty(1000);
  start({.retry = {.budget = &plenty}});
  const auto attempts = [&](int status, Task<> call) {
    partner.answer(status);
    EXPECT_EQ(http::status_of(run(std::move(call)).error()), status);
    return partner.seen().size();
  };
  for (const int status : {429, 502, 503, 504}) EXPECT_EQ(attempts(status, api->put("/c")), 3U) << status;
  for (const int status : {400, 404, 500}) EXPECT_EQ(attempts(status, api->get("/c")), 1U) << status;
  EXPECT_EQ(attempts(503, api->post("/c")), 1U);
  EXPECT_EQ(attempts(503, api->patch("/c")), 1U);
  EXPECT_EQ(attempts(503, api->post("/c", {}, {.headers = {{"Idempotency-Key", ""}}})), 1U);
  EXPECT_EQ(attempts(503, api->post("/c", {}, {.is_repeatable = true})), 3U);
  EXPECT_EQ(attempts(503, api->get("/c", {.is_repeatable = false})), 1U);
  partner.answer_first(503);
  EXPECT_TRUE(run(charge_card(*api, "o1", {500})));
  EXPECT_EQ(partner.seen().at(1).header("idempotency-key"), "o1");
  EXPECT_EQ(partner.seen().at(1).body, R"({"cents":500})");
}

TEST_F(Api, failed_connection_says_whether_an_attempt_may_have_been_processed) {
  std::optional<Partner> leaving(std::in_place);
  leaving->answer(504);
  const auto stop_partner = [&](const Error&) {
    leaving.reset();
    return true;
  };
  start({.url = leaving->url(), .key = ApiKey::query("key", kKey), .retry = {.retryable = stop_partner}});
  const Error unknown = run(api->put("/c")).error();
  EXPECT_TRUE(has(unknown.to_string(), "UNAVAILABLE: pay: PUT /c: the request may have been processed"));
  EXPECT_FALSE(http::is_retry_safe(unknown));
  const Error unsent = run(api->post("/c")).error();
  EXPECT_TRUE(has(unsent.to_string(), "UNAVAILABLE: pay: POST /c: cannot connect"));
  EXPECT_TRUE(http::is_retry_safe(unsent));
  EXPECT_FALSE(has(unknown.to_string() + unsent.to_string(), kKeyCore));
}

TEST_F(Api, own_budget_ends_the_retries_of_a_partner_that_keeps_failing) {
  start();
  partner.answer(503);
  for (int i = 0; i < 10; ++i) EXPECT_FALSE(run(api->get("/c")));
  EXPECT_EQ(partner.seen().size(), 13U);
}

TEST_F(Api, waits_for_a_short_retry_after_and_reports_a_long_one) {
  start();
  partner.answer_first(429, {{"retry-after", "1"}});
  const auto before = steady_now();
  EXPECT_TRUE(run(api->get("/c")));
  EXPECT_GE(steady_now() - before, 1s);
  partner.answer_first(429, {{"retry-after", "60"}});
  EXPECT_EQ(retry_after(run(api->get("/c")).error()), 60s);
}

TEST_F(Api, breaker_opens_for_failures_but_not_for_refusals) {
  start({.breaker = {.min_calls = 4, .window = 1h, .open_time = 1h}});
  for (const int status : {404, 500}) {
    partner.answer(status);
    for (int i = 0; i < 6; ++i) EXPECT_FALSE(run(api->get("/c")));
    EXPECT_EQ(partner.seen().size(), 6U);
  }
  EXPECT_TRUE(has(failure(api->get("/c")), "UNAVAILABLE: pay: GET /v1/c: circuit breaker is open"));
  const http::Response response = shop->get("/front");
  EXPECT_EQ(response.status, 503);
  EXPECT_FALSE(has(response.body.bytes(), "circuit"));
  EXPECT_EQ(partner.seen().size(), 6U);
}

TEST_F(Api, verifies_the_certificate) {
  const testing::CertificateAuthority authority;
  Partner secure(net::TlsServer::make({.certificates = {authority.issue({})}}).value());
  start({.url = "https://" + secure.address()});
  EXPECT_TRUE(has(failure(api->get("/c")), "certificate"));
  start({.url = "https://" + secure.address(), .tls = net::TlsClient::make({.ca = authority.certificate()}).value()});
  EXPECT_TRUE(run(api->get("/c")));
  EXPECT_EQ(secure.seen().size(), 1U);
}

TEST(ApiMock, replaces_the_partner_and_needs_no_key) {
  const auto pay = []() -> Task<Charge> { co_return Charge{.id = "c1", .cents = 500}; };
  TestService shop("shop", set_up_shop, {.apis = {{"pay", pay}}});
  EXPECT_EQ(shop.get("/charges/c1").body.bytes(), kCharge);
}

TEST(ApiMock, may_be_routes_whose_errors_become_responses) {
  http::Routes pay;
  pay.get("/v1/charges/c1", []() -> Task<Charge> { co_return Charge{}; });
  pay.get("/v1/charges/busy", []() -> Task<Charge> { co_return Error::unavailable("busy"); });
  TestService shop("shop", set_up_shop, {.apis = {{"pay", pay.handler()}}});
  EXPECT_EQ(shop.get("/charges/c1").status, 200);
  EXPECT_EQ(shop.get("/charges/busy").status, 503);
  EXPECT_TRUE(has(shop.get("/charges/c2").body.bytes(), "no such charge"));
}

TEST(ApiMock, needs_no_url_but_the_name_of_a_client) {
  const auto set_up = [](Service& app) { const ApiClient api(app, "pay", {}); };
  const auto mock = []() -> Task<> { co_return; };
  EXPECT_EQ(start_failure(set_up, {.apis = {{"pay", mock}}}), "it started");
  EXPECT_TRUE(has(start_failure(set_up, {.apis = {{"pay", mock}, {"mail", mock}}}), "no ApiClient named \"mail\""));
}

}  // namespace
}  // namespace skerry
