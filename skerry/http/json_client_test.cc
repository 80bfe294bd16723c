// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/json_client.h"

#include <gtest/gtest.h>

#include "skerry/http/http_error.h"
#include "skerry/http/routes.h"
#include "skerry/http/testing/socket.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;
using namespace std::chrono_literals;

struct Stamp {
  std::string country;
  std::uint32_t year = 0;
};
BOOST_DESCRIBE_STRUCT(Stamp, (), (country, year))

struct StampName {
  std::string country;
};
BOOST_DESCRIBE_STRUCT(StampName, (), (country))

void add_album(Routes& routes) {
  routes.get("/stamps/{country}", [](FromPath<StampName> name) -> Task<Stamp> {
    if (name->country == "atlantis") co_return Error::not_found("no stamps of {}", name->country);
    co_return Stamp{name->country, 1840};
  });
  routes.post("/stamps", [](FromJson<Stamp> stamp) -> Task<Stamp> {
    if (stamp->year == 0) co_return invalid_field("year", "expected a year");
    co_return *std::move(stamp);
  });
  routes.del("/stamps/{country}", [](Request) -> Task<> { co_return; });
  routes.get("/page", [](Request) -> Task<Response> { co_return text("no JSON"); });
  routes.get("/busy", [](Request) -> Task<Response> {
    Response busy(503, "come later");
    busy.headers.add_validated("retry-after", "7");
    co_return std::move(busy);
  });
}

TEST(JsonClient, sends_and_receives_structs) {
  Routes routes;
  add_album(routes);
  run_served(routes.handler(), [](Served served) -> Task<> {
    Client client;
    const Stamp found = co_await get_json<Stamp>(client, served.url("/stamps/gb"));
    EXPECT_EQ(found.year, 1840U);
    const Stamp added = co_await post_json<Stamp>(client, served.url("/stamps"), Stamp{"fr", 1849});
    EXPECT_EQ(added.country, "fr");
    co_await post_json(client, served.url("/stamps"), added);
    Response removed = co_await client.send(co_await request_to("DELETE", served.url("/stamps/fr")));
    EXPECT_EQ(removed.status, 204);
  });
}

TEST(JsonClient, propagates_service_error_to_caller) {
  Routes routes;
  add_album(routes);
  run_served(routes.handler(), [](Served served) -> Task<> {
    Client client;
    const Result<Stamp> lost = co_await get_json<Stamp>(client, served.url("/stamps/atlantis")).result();
    EXPECT_EQ(lost.error().code(), Code::kNotFound);
    EXPECT_EQ(lost.error().message(), "no stamps of atlantis");
    EXPECT_EQ(status_of(lost.error()), 404);
    const Result<Stamp> yearless = co_await post_json<Stamp>(client, served.url("/stamps"), Stamp{"fr"}).result();
    EXPECT_EQ(yearless.error().code(), Code::kInvalidArgument);
    EXPECT_EQ(yearless.error().detail("field"), "year");
  });
}

TEST(JsonClient, unexpected_response_is_not_a_caller_error) {
  Routes routes;
  add_album(routes);
  run_served(routes.handler(), [](Served served) -> Task<> {
    Client client;
    const Result<Stamp> page = co_await get_json<Stamp>(client, served.url("/page")).result();
    EXPECT_EQ(page.error().code(), Code::kInternal);
    const auto stamps = co_await get_json<std::vector<Stamp>>(client, served.url("/stamps/gb")).result();
    EXPECT_EQ(stamps.error().code(), Code::kInternal);
  });
}

TEST(JsonClient, optionally_converts_error_status_to_error) {
  Routes routes;
  add_album(routes);
  run_served(routes.handler(), [](Served served) -> Task<> {
    Client client;
    const Result<Response> busy = co_await error_for_status(co_await client.get(served.url("/busy"))).result();
    EXPECT_EQ(busy.error().code(), Code::kUnavailable);
    EXPECT_EQ(busy.error().message(), "the server returned 503 Service Unavailable: come later");
    EXPECT_EQ(retry_after(busy.error()), 7s);
    const Response fine = co_await error_for_status(co_await client.get(served.url("/page")));
    EXPECT_EQ(fine.status, 200);
  });
}

}  // namespace
}  // namespace skerry::http
