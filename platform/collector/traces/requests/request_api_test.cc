// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/requests/request_api.h"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

#include "platform/collector/testing/spans.h"
#include "platform/collector/traces/requests/request_search.h"
#include "skerry/async/runtime.h"
#include "skerry/base/json.h"
#include "skerry/testing/http.h"

namespace skerry::platform::collector {
namespace {

using fixtures::SpanSpec;
using Numbers = std::vector<std::uint64_t>;
constexpr auto kClient = OtlpSpan::SPAN_KIND_CLIENT;
constexpr auto kConsumer = OtlpSpan::SPAN_KIND_CONSUMER;
constexpr auto kInternal = OtlpSpan::SPAN_KIND_INTERNAL;

class RequestApiTest : public ::testing::Test {
 protected:
  RequestApiTest() { add_request_routes(routes_, *store_, queries_); }

  void append(std::string_view service, const std::vector<SpanSpec>& specs) {
    ASSERT_TRUE(store_->append(fixtures::make_request(service, specs)).has_value());
  }
  /// A request through the gateway (spans 1 and 2) to the order service (span 3).
  void request(std::uint64_t trace, std::int64_t status, const std::string& path = "/api/orders/7") {
    SpanSpec span{.trace = trace, .name = "GET /api", .start = trace * 1000, .failed = status >= 500};
    span.attributes = {{"http.route", "/api"}, {"url.path", path}, {"http.request.method", "GET"}};
    span.numbers = {{"http.response.status_code", status}};
    SpanSpec call = span;
    call.span = 2, call.parent = 1, call.kind = kClient, call.failed = status >= 400, call.start += 1;
    append("gateway", {span, call});
    span.span = 3, span.parent = 2, span.start += 2, span.attributes[0].second = "/api/orders/{id}";
    append("order", {span});
  }
  /// A later span of that request, below the order service's.
  void add(std::uint64_t trace, SpanSpec spec) {
    spec.trace = trace, spec.span = ++last_span_, spec.start = trace * 1000 + (last_span_ - 3) * 20;
    if (spec.parent == 0) spec.parent = 3;
    append("order", {spec});
  }

  boost::json::value get(const std::string& target, int status = 200) {
    const http::Response response = skerry::testing::send_request(routes_, "GET", "/api/requests" + target);
    EXPECT_EQ(response.status, status) << target << ' ' << response.body.bytes();
    return parse_json_value(response.body.bytes()).value();
  }
  boost::json::object one(std::uint64_t trace) { return get("/" + fixtures::trace_id(trace).to_hex()).as_object(); }
  static Numbers numbers_in(const boost::json::value& page) {
    Numbers numbers;
    for (const boost::json::value& found : page.at("requests").as_array()) {
      numbers.push_back(std::stoull(std::string(found.at("trace_id").as_string()).substr(16), nullptr, 16));
    }
    return numbers;
  }
  Numbers found(const std::string& target) { return numbers_in(get(target)); }
  /// Sorted.
  Numbers all_pages(const std::string& query) {
    Numbers all;
    for (std::string cursor;;) {
      const boost::json::value page = get(fmt::format("{}&cursor={}", query, cursor));
      for (const std::uint64_t number : numbers_in(page)) all.push_back(number);
      if (!page.as_object().contains("next_cursor")) break;
      cursor = page.at("next_cursor").as_string();
    }
    std::ranges::sort(all);
    return all;
  }
  static Numbers up_to(std::size_t last) {
    Numbers numbers(last);
    std::iota(numbers.begin(), numbers.end(), 1);
    return numbers;
  }

  disk::TemporaryDirectory directory_;
  // The small quota makes segments of 32 KiB, so that searches cross sealed ones.
  std::unique_ptr<TraceStore> store_ = TraceStore::open(directory_.path(), {.service_quota_bytes = 256 << 10}).value();
  Bulkhead queries_{{.running = 1, .waiting = 0}};
  http::Routes routes_;
  std::uint64_t last_span_ = 3;
};

TEST_F(RequestApiTest, names_a_request_by_the_route_of_the_service_behind_the_gateway) {
  request(1, 200);
  EXPECT_EQ(one(1), parse_json_value(R"({"trace_id":"aa000000000000000000000000000001",
    "started_at":"1970-01-01T00:00:01.000000000Z","duration_us":12000,"response_time_us":10000,"internal":false,
    "service":"gateway","operation":"GET /api","method":"GET","route":"/api/orders/{id}","path":"/api/orders/7",
    "status":200,"result":"ok","spans":3,"failed_spans":0,"incomplete":false,"retry_count":0,"retries":[],
    "compensations":[],"services":[{"service":"gateway","spans":2},{"service":"order","spans":1}]})")
                        ->as_object());
}

TEST_F(RequestApiTest, lists_background_work_and_probes_only_when_asked) {
  request(1, 200);
  request(2, 200, "/ready");
  append("order", {{.trace = 3, .start = 3000, .kind = kClient}, {.trace = 3, .span = 2, .parent = 1, .start = 3001}});
  // The caller's own span is not stored.
  append("user", {{.trace = 4, .parent = 99, .start = 4000}});
  EXPECT_EQ(found(""), (Numbers{4, 1}));
  EXPECT_EQ(found("?internal=true"), (Numbers{4, 3, 2, 1}));
}

TEST_F(RequestApiTest, reports_a_refusal_as_one_outcome_whatever_the_status) {
  request(1, 409);
  request(2, 201);
  for (const std::uint64_t trace : {1, 2}) {
    add(trace, {.kind = kInternal, .attributes = {{"skerry.outcome", "accepted"}}});
    add(trace, {.kind = kInternal, .failed = true, .attributes = {{"saga.id", "s"}}, .numbers = {{"saga.attempt", 1}}});
    add(trace, {.name = "saga order/stock compensate", .kind = kInternal, .numbers = {{"saga.attempt", 1}}});
    add(trace, {.kind = kInternal,
                .attributes = {{"skerry.outcome", "cancelled"}, {"skerry.outcome.reason", "FAR"}, {"saga.id", "s"}}});
    const boost::json::object summary = one(trace);
    EXPECT_EQ(summary.at("result"), "refused");
    EXPECT_EQ(summary.at("outcome"), "cancelled");
    EXPECT_EQ(summary.at("reason"), "FAR");
    EXPECT_EQ(summary.at("compensations").at(0).at("name"), "saga order/stock compensate");
  }
  request(3, 200);
  EXPECT_EQ(found("?status=refused"), (Numbers{2, 1}));
  EXPECT_EQ(found("?outcome=cancelled"), (Numbers{2, 1}));
  EXPECT_EQ(found("?outcome=accepted"), Numbers{});
  EXPECT_EQ(found("?status=failed"), Numbers{});
}

TEST_F(RequestApiTest, names_the_span_in_which_a_failure_began) {
  request(1, 503);
  add(1, {.name = "Charge", .kind = kClient, .failed = true, .message = "payment is down"});
  const boost::json::value cause = one(1).at("cause");
  EXPECT_EQ(cause.at("error"), "payment is down");
  EXPECT_EQ(cause.at("span_id").as_string(), fixtures::span_id(4).to_hex());
}

TEST_F(RequestApiTest, fails_a_request_only_if_the_last_attempt_of_its_work_failed) {
  request(1, 201);
  add(1, {.name = "Charge", .kind = kClient, .failed = true, .message = "busy"});
  add(1, {.name = "Charge", .kind = kClient});
  add(1, {.name = "Charge", .kind = kClient});
  add(1, {.name = "process mails", .kind = kConsumer, .failed = true, .message = "no mailbox"});
  EXPECT_EQ(one(1).at("result"), "failed");
  EXPECT_EQ(one(1).at("cause").at("error"), "no mailbox");
  add(1, {.name = "process mails", .kind = kConsumer});
  EXPECT_EQ(one(1).at("result"), "ok");
  EXPECT_EQ(one(1).at("retry_count"), 2);
  EXPECT_EQ(one(1).at("retries").at(0).at("error"), "busy");
  EXPECT_EQ(found("?errors=true"), Numbers{1});
}

TEST_F(RequestApiTest, reads_grpc_codes_and_older_attribute_names) {
  append("a", {{.trace = 1, .start = 1, .attributes = {{"rpc.response.status_code", "NOT_FOUND"}}},
               {.trace = 2, .start = 2, .failed = true, .numbers = {{"rpc.grpc.status_code", 14}}},
               {.trace = 3, .start = 3, .attributes = {{"http.target", "/a?key=1"}, {"http.status_code", "204"}}}});
  EXPECT_EQ(found("?status=404"), Numbers{1});
  EXPECT_EQ(found("?status=5xx"), Numbers{2});
  EXPECT_EQ(one(2).at("grpc_status"), "UNAVAILABLE");
  EXPECT_EQ(found("?status=2xx"), Numbers{3});
  EXPECT_EQ(one(3).at("path"), "/a");
}

TEST_F(RequestApiTest, survives_a_cycle_of_parents) {
  append("a", {{.span = 1, .parent = 2, .failed = true}, {.span = 2, .parent = 1, .failed = true}});
  EXPECT_EQ(one(1).at("result"), "failed");
}

TEST_F(RequestApiTest, searches_attributes_ids_and_text_in_any_span_and_file) {
  request(1, 200);
  add(1, {.attributes = {{"order.id", "o-1"}, {"note", "Gift Wrap"}}, .numbers = {{"items", 70}}});
  request(2, 404);
  add(2, {.message = "no such ORDER o-1", .attributes = {{"cloudevents.event_id", "e-2"}}});
  for (std::uint64_t trace = 3; trace <= 400; ++trace) request(trace, 200);
  EXPECT_EQ(found("?id=o-1"), Numbers{1});
  EXPECT_EQ(found("?id=e-2"), Numbers{2});
  EXPECT_EQ(found("?id=O-1"), Numbers{});
  EXPECT_EQ(found("?attribute=items=70"), Numbers{1});
  EXPECT_EQ(found("?attribute=note=Gift"), Numbers{});
  EXPECT_EQ(found("?attribute=service.name=gateway&limit=1"), Numbers{400});
  EXPECT_EQ(found("?text=O-1"), (Numbers{2, 1}));
  EXPECT_EQ(found("?text=gift+wrap&text=/api/orders&service=gateway"), Numbers{1});
  EXPECT_EQ(found("?text=o-1&status=4xx"), Numbers{2});
  EXPECT_EQ(found("?text=o-1&min_duration=11ms"), Numbers{});
  EXPECT_EQ(found("?from=7&to=8.5&service=order&operation=GET+/api"), (Numbers{8, 7}));
}

TEST_F(RequestApiTest, pages_back_without_gaps_or_repetitions) {
  for (std::uint64_t trace = 1; trace <= 300; ++trace) {
    // Groups of traces with the same start, one larger than a step, and second spans that lie pages later.
    const std::uint64_t start = trace <= 60 ? 1 : trace / 5;
    append("a", {{.trace = trace, .start = start}});
    if (trace % 7 == 0) append("b", {{.trace = trace, .span = 2, .parent = 1, .start = start + 20}});
  }
  EXPECT_EQ(all_pages("?limit=7"), up_to(300));
  EXPECT_EQ(all_pages("?limit=40&internal=true&text=operation"), up_to(300));
}

TEST_F(RequestApiTest, continues_a_search_that_ran_out_of_time) {
  for (std::uint64_t trace = 1; trace <= 400; ++trace) request(trace, trace % 100 == 0 ? 404 : 200);
  RequestQuery query{.result = RequestResult::kRefused};
  std::size_t pages = 0;
  std::size_t refused = 0;
  do {
    const RequestPage page = search_requests(*store_, query, {});
    refused += page.requests.size();
    query.cursor = page.next;
    ASSERT_LT(++pages, 100U);
  } while (query.cursor);
  EXPECT_EQ(refused, 4U);
  EXPECT_GT(pages, 3U);
}

TEST_F(RequestApiTest, ties_other_traces_to_a_request_by_order_and_by_link) {
  for (std::uint64_t trace = 1; trace <= 4; ++trace) request(trace, 200);
  add(1, {.attributes = {{"order.id", "o-1"}}});
  add(2, {.attributes = {{"order.id", "o-1"}}});
  add(3, {.attributes = {{"order.id", "o-10"}}});
  append("order", {{.trace = 5, .start = 5000, .kind = kInternal, .links = {{1, 3}}}});
  const auto related = [&](std::uint64_t n) { return found("/" + fixtures::trace_id(n).to_hex() + "/related"); };
  EXPECT_EQ(related(1), (Numbers{5, 2}));
  EXPECT_EQ(related(2), Numbers{1});
  EXPECT_EQ(related(4), Numbers{});
  EXPECT_EQ(related(5), Numbers{1});
}

TEST_F(RequestApiTest, names_the_parameter_that_is_wrong) {
  for (const std::string name : {"status", "limit", "cursor", "attribute", "internal", "min_duration", "since", "x"}) {
    const boost::json::value answer = get("?" + name + "=wrong", 400);
    EXPECT_TRUE(std::string(answer.at("error").at("message").as_string()).contains("'" + name + "'")) << name;
  }
  get("?status=999", 400);
  get("?limit=501", 400);
  get("/xyz", 400);
  get("/abc", 404);
  get("/abc/related", 404);
}

TEST_F(RequestApiTest, refuses_a_query_beyond_the_concurrency_limit) {
  int status = 0;
  const Result<> ran = Runtime({.workers = 1}).run([&]() -> Task<> {
    const auto query_inside = [this] {
      return skerry::testing::call_handler(routes_.handler(), skerry::testing::make_request("GET", "/api/requests"));
    };
    const http::Response response = co_await queries_(query_inside);
    status = response.status;
  });
  EXPECT_TRUE(ran.has_value());
  EXPECT_EQ(status, 503);
  get("");
}

}  // namespace
}  // namespace skerry::platform::collector
