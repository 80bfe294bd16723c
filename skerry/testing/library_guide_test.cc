// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/build/services.md, http.md, idempotency.md and telemetry.md.
#include <gtest/gtest.h>

#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/auth/guard.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/base/model.h"
#include "skerry/http/access_log.h"
#include "skerry/http/compress.h"
#include "skerry/http/cors.h"
#include "skerry/http/json_client.h"
#include "skerry/http/operation.h"
#include "skerry/http/pagination.h"
#include "skerry/http/server_sent_events.h"
#include "skerry/http/upload.h"
#include "skerry/http/websocket.h"
#include "skerry/http/with_status.h"
#include "skerry/idempotency/idempotent.h"
#include "skerry/sql/database.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/outcome.h"
#include "skerry/testing/eventually.h"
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

struct Years {
  int from = 0;
  int until = 9999;
};
BOOST_DESCRIBE_STRUCT(Years, (), (from, until))

struct Cover {
  std::string caption;
  http::Upload image;
};
BOOST_DESCRIBE_STRUCT(Cover, (), (caption, image))

Task<http::Response> add_cover(http::FromForm<Cover> cover) {
  const http::Upload& image = cover->image;
  co_return http::text(fmt::format("{}: {} has {} bytes", cover->caption, image.file_name, image.bytes.size()));
}

Task<> chat(http::WebSocket& socket) {
  while (std::optional<http::WebSocketMessage> message = co_await socket.receive()) {
    co_await socket.send("you said " + message->data);
  }
}

Task<http::Response> require_key(http::Request request, http::Next next) {
  if (request.headers.get("x-api-key") != "secret") co_return Error::unauthenticated("no valid x-api-key");
  co_return co_await next(std::move(request));
}

void set_up_books(Service& app) {
  app.routes().use(http::access_log());                                  // access_log.h
  app.routes().use(http::compress());                                    // compress.h
  app.routes().use(http::cors({.origins = {"https://books.example"}}));  // cors.h

  sql::Database& db = app.database({
      "create table books (id integer primary key, title text unique, year integer)",
      "create table loans (book integer primary key references books on delete cascade)",
  });

  // A handler runs long after the function that added it has returned.
  // Capture by value, except for what the service owns, such as app and db.
  app.post("/books", [&db](http::FromJson<NewBook> book) -> Task<http::Created<Book>> {
    const Book added = co_await db.exactly_one<Book>("insert into books (title, year) values (?, ?) returning *",
                                                     book->title, book->year);
    co_return {added, fmt::format("/books/{}", added.id)};  // the status 201, and Location
  });

  app.get("/books/{id}", [&db](http::FromPath<BookPath> path) -> Task<Book> {
    const std::optional<Book> book = co_await db.one<Book>("select * from books where id = ?", path->id);
    if (!book) co_return Error::not_found("no book {}", path->id);
    co_return *book;
  });

  app.get("/titles", [&db](http::FromQuery<Years> years) {
    return db.query<std::string>("select title from books where year between ? and ?", years->from, years->until);
  });

  app.post("/books/{id}/loan", [&db](http::FromPath<BookPath> path) -> Task<> {
    Result<std::int64_t> lent = co_await db.execute("insert into loans values (?)", path->id).result();
    if (!lent && lent.error().code() == Code::kAlreadyExists) {
      co_await Error::failed_precondition("book {} is on loan", path->id).with_detail("reason", "ON_LOAN");
    }
    co_await std::move(lent);  // passes any other error on
  });

  app.get("/books", [&db](http::Paging<std::int64_t> paging) -> Task<http::Page<Book>> {
    // Clients can forge cursors, so the query itself must select only what the caller may see.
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
    // Always set a timeout, because the client itself limits only how long it takes to connect.
    // An error status becomes an Error, so a 404 from reviews becomes a 404 of /featured.
    co_return co_await with_timeout(2s, http::get_json<Book>(app.http_client(), "http://reviews/best-book"));
  });

  app.get("/news/{topic}", [](http::Request request) -> Task<http::Response> {
    const std::string topic = request.param("topic");
    // Not [&]: this function runs after the handler has returned.
    co_return http::event_stream(request, [topic](http::EventWriter events) -> Task<> {
      co_await events.send({.data = "welcome to " + topic, .event = "greeting"});
    });
  });

  app.get("/chat", http::websocket(chat));

  const http::Middleware named = http::operation({.id = "addCover", .summary = "Adds a cover"});
  app.post("/covers", add_cover, {http::limit_parsed_body(8 << 20), http::limit_time(2s), named});
}

/// The status and the body, without the trace id.
std::string shown(const http::Response& response) {
  const std::string& body = response.body.bytes();
  return fmt::format("{} {}", response.status, body.substr(0, body.find(R"(,"trace_id")")));
}

TEST(HttpGuideService, adds_finds_lists_and_deletes_books) {
  skerry::testing::TestService books("books", set_up_books);
  const http::Response added = books.post("/books", R"({"title":"Ulysses","year":1922})");
  EXPECT_EQ(added.status, 201);
  EXPECT_EQ(skerry::testing::header(added, "location"), "/books/1");
  EXPECT_EQ(books.get("/books/1").body.bytes(), R"({"id":1,"title":"Ulysses","year":1922})");
  EXPECT_EQ(shown(books.post("/books", R"({"title":""})")),
            R"(400 {"error":{"code":"INVALID_ARGUMENT","message":"title: expected at least 1 character",)"
            R"("details":{"field":"title"})");
  EXPECT_EQ(shown(books.post("/books", R"({"title":"Ulysses"})")),
            R"(409 {"error":{"code":"ALREADY_EXISTS","message":"such an item already exists")");
  EXPECT_EQ(shown(books.get("/books/7")), R"(404 {"error":{"code":"NOT_FOUND","message":"no book 7")");
  EXPECT_EQ(books.post("/books", R"({"title":"Orlando"})").status, 201);
  EXPECT_EQ(books.get("/books?limit=1").body.bytes(),
            R"({"items":[{"id":1,"title":"Ulysses","year":1922}],"next_cursor":"31"})");
  EXPECT_EQ(books.get("/books?limit=1&cursor=31").body.bytes(), R"({"items":[{"id":2,"title":"Orlando"}]})");
  EXPECT_EQ(books.get("/titles?from=1920").body.bytes(), R"(["Ulysses"])");
  EXPECT_EQ(shown(books.get("/titles?from=soon")),
            R"(400 {"error":{"code":"INVALID_ARGUMENT","message":"from: expected an integer, got \"soon\"",)"
            R"("details":{"field":"from"})");
  EXPECT_EQ(books.post("/books/1/loan").status, 204);
  EXPECT_EQ(shown(books.post("/books/1/loan")),
            R"(409 {"error":{"code":"FAILED_PRECONDITION","message":"book 1 is on loan",)"
            R"("details":{"reason":"ON_LOAN"})");
  EXPECT_TRUE(books.get("/openapi.json").body.bytes().contains("getBooksById"));
  EXPECT_EQ(shown(books.del("/staff/books/1")),
            R"(401 {"error":{"code":"UNAUTHENTICATED","message":"no valid x-api-key")");
  EXPECT_EQ(books.del("/staff/books/1", {{"x-api-key", "secret"}}).status, 204);
}

Task<std::string> say_hello(std::string address) {
  http::WebSocket socket = co_await http::WebSocket::connect("ws://" + address + "/chat");
  co_await socket.send("hello");
  const std::optional<http::WebSocketMessage> answer = co_await socket.receive();
  co_await socket.close();
  co_return answer.value().data;
}

TEST(HttpGuideService, pushes_updates_and_takes_files) {
  skerry::testing::TestService books("books", set_up_books);
  EXPECT_EQ(books.get("/news/poetry").body.bytes(), "event: greeting\ndata: welcome to poetry\n\n");
  EXPECT_EQ(books.run([&] { return say_hello(books.address()); }), "you said hello");
  const std::string form =
      "--b\r\ncontent-disposition: form-data; name=\"caption\"\r\n\r\nFront\r\n"
      "--b\r\ncontent-disposition: form-data; name=\"image\"; filename=\"front.png\"\r\n\r\n" +
      std::string(2048, 'x') + "\r\n--b--\r\n";
  EXPECT_EQ(books.post("/covers", form, {{"content-type", "multipart/form-data; boundary=b"}}).body.bytes(),
            "Front: front.png has 2048 bytes");
  EXPECT_TRUE(books.get("/openapi.json").body.bytes().contains("addCover"));
}

void set_up_visits(Service& app) {
  // An SQLite file in the data directory, unless --database names a server.
  sql::Database& db = app.database({"create table visits (name text not null)"});

  // The value of --greeting, or else of the variable GREETING, or else "Hello".
  const std::string greeting = app.flag("--greeting", "Hello", "The first word of a greeting", "GREETING");
  if (greeting.empty()) return app.refuse_to_start(Error::invalid_argument("--greeting must not be empty"));

  app.post("/visits/{name}", [&db, greeting](http::Request request) -> Task<http::Response> {
    co_await db.execute("insert into visits values (?)", request.param("name"));
    co_return http::text(greeting + ", " + request.param("name"));
  });

  // Runs before the first request. If it fails, the service does not start.
  app.on_start([&db]() -> Task<> { co_await db.execute("delete from visits"); });
  // Runs after the last request.
  app.on_stop([]() -> Task<> { co_return log::info("goodbye"); });

  // Runs in every instance until it stops. A failure would stop the service, hence result().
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

void warm_up(Service& app, const std::function<Task<>()>& fill_cache) {
  const Live<bool> is_warm = app.readiness("cache is warm");  // false at first
  app.background("warm up", [is_warm, fill_cache]() -> Task<> {
    co_await fill_cache();
    is_warm.set(true);
  });
}

TEST(ServiceGuide, is_not_ready_until_its_cache_is_warm) {
  Event filled;
  skerry::testing::TestService visits(
      "visits", [&filled](Service& app) { warm_up(app, [&filled]() -> Task<> { co_await filled.wait(); }); });
  EXPECT_EQ(shown(visits.get("/ready")), R"(503 {"ready":false,"conditions":{"started":true,"cache is warm":false}})");
  filled.set();
  const std::string url = "http://" + visits.address() + "/ready";
  EXPECT_TRUE(visits.run([&] {
    return skerry::testing::eventually([&]() -> Task<bool> {
      const http::Response response = co_await visits.app().http_client().get(url);
      co_return response.status == 200;
    });
  }));
}

void set_up_tenants(Service& app) {
  telemetry::Metrics& metrics = app.telemetry().metrics();
  const auto orders = metrics.counters("orders_total", "Orders placed", {"tenant"});

  app.post("/tenants/{name}/orders",
           [orders](http::Request request) -> Task<> { co_return orders.with({request.param("name")}).increment(); });
  app.del("/tenants/{name}", [&metrics](http::Request request) -> Task<> {
    co_return metrics.retire("tenant", request.param("name"));  // frees the tenant's series
  });
}

Task<> cancel_order(std::string id) {
  const std::vector<telemetry::SpanContext> causes{telemetry::current_span()};
  {
    auto span = telemetry::Span::start("place order");
    span.set("order.id", id);
    telemetry::set_outcome(span, "cancelled", "OUT_OF_STOCK");
  }
  // Later work for the order can start a trace of its own, which links back.
  const auto later = telemetry::Span::start("send apology", {.new_trace = true, .links = causes});
  co_return;
}

TEST(TelemetryGuide, counts_by_tenant_and_links_later_work) {
  skerry::testing::TestService shop("shop", [](Service& app) {
    set_up_tenants(app);
    app.post("/cancel", [] { return cancel_order("o-1"); });
  });
  shop.post("/tenants/blue/orders");
  EXPECT_TRUE(shop.get("/metrics").body.bytes().contains(R"(orders_total{tenant="blue"} 1)"));
  EXPECT_EQ(shop.del("/tenants/blue").status, 204);
  shop.post("/cancel");
  EXPECT_NE(shop.wait_for_span("place order").context.trace_id.to_hex(),
            shop.wait_for_span("send apology").context.trace_id.to_hex());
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
  const http::IdempotencyOptions options{
      .require_key = true,  // by default, the key is optional
      .retention = 48h,     // how long a key is remembered; 24 hours by default
      .timeout = 10s,       // for the handler, even if the client leaves; 30 s by default
  };
  api.use(http::idempotent(db, options));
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
  EXPECT_EQ(shown(payments.post("/payments", R"({"cents":900})", headers)),
            R"(422 {"error":{"code":"INVALID_ARGUMENT","message":"this Idempotency-Key was used for a different )"
            R"(request; use a new key","details":{"reason":"IDEMPOTENCY_KEY_REUSED"})");
  sql::Database& db = payments.app().database();
  EXPECT_EQ(payments.run([&db] { return db.exactly_one<int>("select count(*) from payments"); }).value_or(0), 1);
}

}  // namespace
}  // namespace library_guide
