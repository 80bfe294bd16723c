// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/build/services.md, http.md and idempotency.md.
#include <gtest/gtest.h>

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/auth/guard.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/base/model.h"
#include "skerry/http/access_log.h"
#include "skerry/http/compress.h"
#include "skerry/http/cors.h"
#include "skerry/http/json_client.h"
#include "skerry/http/pagination.h"
#include "skerry/http/server_sent_events.h"
#include "skerry/http/with_status.h"
#include "skerry/idempotency/idempotent.h"
#include "skerry/sql/database.h"
#include "skerry/testing/test_service.h"

namespace library_guide {
namespace {

using namespace skerry;
using namespace std::chrono_literals;

struct Book {
  std::int64_t id = 0;
  std::string title;
  std::optional<int> year;
};
BOOST_DESCRIBE_STRUCT(Book, (), (id, title, year))

struct NewBook {
  std::string title;
  std::optional<int> year;
  static constexpr auto kRules = rules(field(&NewBook::title).length(1, 200));
};
BOOST_DESCRIBE_STRUCT(NewBook, (), (title, year))

struct BookPath {
  std::int64_t id = 0;
};
BOOST_DESCRIBE_STRUCT(BookPath, (), (id))

Task<http::Response> require_key(http::Request request, http::Next next) {
  if (request.headers.get("x-api-key") != "secret") co_return Error::unauthenticated("no valid x-api-key");
  co_return co_await next(std::move(request));
}

void set_up_books(Service& app) {
  app.routes().use(http::access_log());
  app.routes().use(http::compress());
  app.routes().use(http::cors({.origins = {"https://books.example"}}));

  sql::Database& db = app.database({"create table books (id integer primary key, title text unique, year integer)"});

  app.post("/books", [&db](http::FromJson<NewBook> book) -> Task<http::Created<Book>> {
    const Book added = co_await db.exactly_one<Book>("insert into books (title, year) values (?, ?) returning *",
                                                     book->title, book->year);
    co_return {added, fmt::format("/books/{}", added.id)};
  });

  app.get("/books/{id}", [&db](http::FromPath<BookPath> path) -> Task<Book> {
    const std::optional<Book> book = co_await db.one<Book>("select * from books where id = ?", path->id);
    if (!book) co_return Error::not_found("no book {}", path->id);
    co_return *book;
  });

  app.get("/books", [&db](http::Paging<std::int64_t> paging) -> Task<http::Page<Book>> {
    std::vector<Book> books = co_await db.query<Book>("select * from books where id > ? order by id limit ?",
                                                      paging.after.value_or(0), paging.fetch_count());
    co_return paging.page(std::move(books), &Book::id);
  });

  http::RouteGroup staff = app.routes().group("/staff");
  staff.use(require_key);
  staff.del("/books/{id}", [&db](http::FromPath<BookPath> path) -> Task<> {
    co_await db.execute("delete from books where id = ?", path->id);
  });

  app.get("/featured", [&app]() -> Task<Book> {
    co_return co_await with_timeout(2s, http::get_json<Book>(app.http_client(), "http://reviews/best-book"));
  });

  app.get("/news", [](http::Request request) -> Task<http::Response> {
    co_return http::event_stream(request, [](http::EventWriter events) -> Task<> {
      co_await events.send({.data = "welcome", .event = "greeting"});
    });
  });
}

TEST(HttpGuideService, adds_finds_lists_and_deletes_books) {
  skerry::testing::TestService books("books", set_up_books);
  const http::Response added = books.post("/books", R"({"title":"Ulysses","year":1922})");
  EXPECT_EQ(added.status, 201);
  EXPECT_EQ(skerry::testing::header(added, "location"), "/books/1");
  EXPECT_EQ(books.get("/books/1").body.bytes(), R"({"id":1,"title":"Ulysses","year":1922})");
  const auto shown = [](const http::Response& response) {
    const std::string& body = response.body.bytes();
    return fmt::format("{} {}", response.status, body.substr(0, body.find(R"(,"trace_id")")));
  };
  EXPECT_EQ(shown(books.post("/books", R"({"title":""})")),
            R"(400 {"error":{"code":"INVALID_ARGUMENT","message":"title: expected at least 1 character",)"
            R"("details":{"field":"title"})");
  EXPECT_EQ(shown(books.post("/books", R"({"title":"Ulysses"})")),
            R"(409 {"error":{"code":"ALREADY_EXISTS","message":"such an item already exists")");
  EXPECT_EQ(shown(books.get("/books/7")), R"(404 {"error":{"code":"NOT_FOUND","message":"no book 7")");
  EXPECT_EQ(books.post("/books", R"({"title":"Orlando"})").status, 201);
  EXPECT_EQ(books.get("/books?limit=1").body.bytes(),
            R"({"items":[{"id":1,"title":"Ulysses","year":1922}],"next_cursor":"31"})");
  EXPECT_EQ(books.get("/news").body.bytes(), "event: greeting\ndata: welcome\n\n");
  EXPECT_TRUE(books.get("/openapi.json").body.bytes().contains("getBooksById"));
  EXPECT_EQ(books.del("/staff/books/1").status, 401);
  EXPECT_EQ(books.del("/staff/books/1", {{"x-api-key", "secret"}}).status, 204);
}

void set_up_visits(Service& app) {
  sql::Database& db = app.database({"create table visits (name text not null)"});
  const std::string greeting = app.flag("--greeting", "Hello", "The first word of a greeting", "GREETING");

  app.post("/visits/{name}", [&db, greeting](http::Request request) -> Task<http::Response> {
    co_await db.execute("insert into visits values (?)", request.param("name"));
    co_return http::text(greeting + ", " + request.param("name"));
  });

  app.on_start([&db]() -> Task<> { co_await db.execute("delete from visits"); });

  app.background("count visits", [&db]() -> Task<> {
    for (;;) {
      co_await sleep(1min);
      const Result<int> count = co_await db.exactly_one<int>("select count(*) from visits").result();
      if (count) log::info("visits so far", {{"count", *count}});
    }
  });
}

TEST(ServiceGuide, greets_with_its_flag_and_is_ready) {
  skerry::testing::TestService visits("visits", set_up_visits, {.arguments = {"--greeting", "Hi"}});
  EXPECT_EQ(visits.post("/visits/Ada").body.bytes(), "Hi, Ada");
  EXPECT_EQ(visits.get("/health").body.bytes(), R"({"status":"ok"})");
  EXPECT_EQ(visits.get("/ready").body.bytes(), R"({"ready":true,"conditions":{"started":true}})");
}

struct Payment {
  int cents;
};
BOOST_DESCRIBE_STRUCT(Payment, (), (cents))

void set_up_payments(Service& app) {
  sql::Database& db = app.database({"create table payments (cents integer not null)"});
  const auth::Guard guard(std::make_shared<auth::GatewayAuthenticator>());

  http::RouteGroup api = app.routes().group("");
  api.use(guard.middleware());
  api.use(http::idempotent(db));
  api.post("/payments", [&db](http::FromJson<Payment> payment) -> Task<> {
    co_await db.execute("insert into payments values (?)", payment->cents);
  });
}

TEST(IdempotencyGuide, a_repeated_payment_is_made_once) {
  skerry::testing::TestService payments("payments", set_up_payments);
  const skerry::testing::TestHeaders headers{{"x-skerry-auth-subject", "ada"}, {"idempotency-key", "k1"}};
  EXPECT_EQ(payments.post("/payments", R"({"cents":500})", headers).status, 204);
  const http::Response again = payments.post("/payments", R"({"cents":500})", headers);
  EXPECT_EQ(skerry::testing::header(again, "idempotent-replayed"), "true");
  EXPECT_EQ(payments.post("/payments", R"({"cents":900})", headers).status, 422);
  sql::Database& db = payments.app().database();
  EXPECT_EQ(payments.run([&db] { return db.exactly_one<int>("select count(*) from payments"); }).value_or(0), 1);
}

}  // namespace
}  // namespace library_guide
