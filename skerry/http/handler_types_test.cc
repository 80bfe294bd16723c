// SPDX-License-Identifier: Apache-2.0
//
// Statuses, values from middleware, pagination, and the routes that cannot work.
#include <gtest/gtest.h>

#include "skerry/async/runtime.h"
#include "skerry/http/operation.h"
#include "skerry/http/pagination.h"
#include "skerry/http/provide.h"
#include "skerry/http/with_status.h"
#include "skerry/telemetry/telemetry.h"
#include "skerry/testing/http.h"

namespace skerry::http {
namespace {

using skerry::testing::send_request;

struct Memo {
  std::string id;
};
BOOST_DESCRIBE_STRUCT(Memo, (), (id))

Task<Memo> echo_memo(FromPath<Memo> memo) { co_return *memo; }
Task<Memo> provided_memo(FromMiddleware<Memo> memo) { co_return *memo; }

TEST(TypedStatus, sends_the_status_location_and_headers_of_the_chosen_result) {
  Routes routes;
  routes.put("/{id}", [](FromPath<Memo> memo) -> Task<std::variant<Memo, Created<Memo>, Accepted<>>> {
    if (memo->id == "old") co_return *memo;
    if (memo->id == "slow") co_return Accepted<>{.location = "/jobs/1"};
    Created<Memo> created(*memo, "/" + memo->id);
    co_await created.headers.add("etag", "\"1\"");
    co_return std::move(created);
  });
  EXPECT_EQ(send_request(routes, "PUT", "/old").status, 200);
  const Response created = send_request(routes, "PUT", "/new");
  EXPECT_EQ(created.status, 201);
  EXPECT_EQ(created.body.bytes(), R"({"id":"new"})");
  EXPECT_EQ(created.headers.get("location"), "/new");
  EXPECT_EQ(created.headers.get("etag"), "\"1\"");
  const Response accepted = send_request(routes, "PUT", "/slow");
  EXPECT_EQ(accepted.status, 202);
  EXPECT_EQ(accepted.body.bytes(), "");
  EXPECT_EQ(send_request(routes, "PUT", "/a%0D%0Ab").status, 500);
}

TEST(ProvidedValues, reach_later_providers_and_the_handler_unless_one_fails) {
  Routes routes;
  routes.use(provide([](FromQuery<Memo> query) -> Result<Memo> {
    if (query->id.empty()) return fail(Error::not_found("no memo"));
    return *query;
  }));
  routes.use(provide(
      [](FromMiddleware<Memo> outer, Request& request) -> Task<Memo> { co_return Memo{outer->id + request.method}; }));
  routes.get("/", provided_memo);
  EXPECT_EQ(send_request(routes, "GET", "/?id=a").body.bytes(), R"({"id":"aGET"})");
  EXPECT_EQ(send_request(routes, "GET", "/").status, 404);
}

TEST(ProvidedValues, missing_one_is_a_bug_unless_optional) {
  Routes routes;
  routes.use(attaches<Memo>([](Request request, Next next) {
    if (!request.query().empty()) request.attach(Memo{"a"});
    request.attach(7);
    return next(std::move(request));
  }));
  routes.get("/required", provided_memo);
  routes.get("/optional",
             [](std::optional<FromMiddleware<Memo>> memo) -> Task<Memo> { co_return memo ? **memo : Memo{"none"}; });
  EXPECT_EQ(send_request(routes, "GET", "/required").status, 500);
  EXPECT_EQ(send_request(routes, "GET", "/optional").body.bytes(), R"({"id":"none"})");
  EXPECT_EQ(send_request(routes, "GET", "/optional?x").body.bytes(), R"({"id":"a"})");
}

TEST(Pagination, walks_all_items_once_and_names_a_bad_parameter) {
  std::vector<Memo> memos{{"a"}, {"b&\""}, {"c"}, {"d"}};
  Routes routes;
  routes.get("/", [&](Paging<std::string, 2, 3> paging) -> Task<Page<Memo>> {
    std::vector<Memo> rows;
    for (const Memo& memo : memos) {
      if (memo.id > paging.after && std::ssize(rows) < paging.fetch_count()) rows.push_back(memo);
    }
    co_return paging.page(rows, &Memo::id);
  });
  const auto get = [&](const std::string& query) {
    return send_request(routes, "GET", "/?" + query).body.take_bytes();
  };
  const Page<Memo> first = parse_json<Page<Memo>>(get("")).value();
  EXPECT_EQ(first.items.size(), 2U);
  EXPECT_EQ(parse_json<Page<Memo>>(get("limit=3")).value().items.size(), 3U);
  memos.erase(memos.begin());
  EXPECT_EQ(get("cursor=" + first.next_cursor.value()), R"({"items":[{"id":"c"},{"id":"d"}]})");
  for (const std::string bad : {"limit=0", "limit=4", "limit=x", "cursor=zz", "cursor=31", "cursor=22ff22"}) {
    EXPECT_TRUE(get(bad).contains(R"("field":")" + bad.substr(0, bad.find('=')))) << bad;
  }
}

TEST(Pagination, reads_an_offset_and_names_a_bad_parameter) {
  Routes routes;
  routes.get("/",
             [](OffsetPaging<2, 3> page) -> Task<std::vector<int>> { co_return std::vector{page.limit, page.offset}; });
  const auto get = [&](const std::string& query) {
    return send_request(routes, "GET", "/?" + query).body.take_bytes();
  };
  EXPECT_EQ(get(""), "[2,0]");
  EXPECT_EQ(get("limit=3&offset=7"), "[3,7]");
  for (const std::string bad : {"limit=0", "limit=4", "offset=-1", "offset=2147483648"}) {
    EXPECT_TRUE(get(bad).contains(R"("field":")" + bad.substr(0, bad.find('=')))) << bad;
  }
  EXPECT_EQ(routes.signatures().at(0).parameters.at(1).name, "offset");
}

TEST(BrokenRoutes, are_refused_if_they_need_a_missing_value_or_contradict_themselves) {
  Routes routes;
  const auto problem = [&](RouteHandler handler, const std::vector<Middleware>& around = {}) {
    const Result<> added = routes.add("GET", "/{id}", std::move(handler), around);
    return added ? "" : added.error().message();
  };
  routes.put("/{id}", echo_memo, {operation({.id = "memo"})});
  EXPECT_TRUE(problem(provided_memo).contains("Memo; add http::provide"));
  EXPECT_TRUE(problem(echo_memo, {operation({.id = "memo"})}).contains("operation ID memo"));
  EXPECT_TRUE(problem(echo_memo, {operation({.errors = {200}})}).contains("200 is no error status"));
  EXPECT_TRUE(problem([]() -> Task<std::variant<Memo, Page<Memo>>> { co_return Memo(); }).contains("two results"));
}

TEST(BrokenRoutes, others_fail_the_check) {
  const auto problem = [](const char* pattern, RouteHandler handler, const std::vector<Middleware>& around = {}) {
    Routes routes;
    routes.post(pattern, std::move(handler), around);
    const Result<> checked = routes.check();
    return checked ? "" : checked.error().message();
  };
  EXPECT_EQ(problem("/{id...}", echo_memo), "");
  EXPECT_TRUE(
      problem("/{key}", echo_memo).starts_with("the route POST /{key} cannot work: FromPath needs the variable {id}"));
  EXPECT_TRUE(problem("/:id", echo_memo).contains("write a variable as {name}"));
  EXPECT_TRUE(problem("/{id}", echo_memo, {Middleware()}).contains("middleware is null"));
  EXPECT_TRUE(problem("/", [](FromJson<Memo>, FromForm<Memo>) -> Task<> { co_return; }).contains("read the body"));
}

TEST(BrokenRoutes, cannot_be_allowed) {
  Routes routes;
  routes.reject_broken_routes();
  EXPECT_TRUE(routes.check());
  routes.reject_broken_routes(false);
  EXPECT_FALSE(routes.check());
}

}  // namespace
}  // namespace skerry::http
