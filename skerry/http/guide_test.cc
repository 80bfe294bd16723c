// SPDX-License-Identifier: Apache-2.0
//
// The samples in docs/build/http.md, combined into a bookshop.
#include <gtest/gtest.h>

#include <fstream>

#include "skerry/disk/temporary_directory.h"
#include "skerry/http/access_log.h"
#include "skerry/http/compress.h"
#include "skerry/http/conditional.h"
#include "skerry/http/cookie.h"
#include "skerry/http/cors.h"
#include "skerry/http/multipart.h"
#include "skerry/http/server_sent_events.h"
#include "skerry/http/testing/socket.h"
#include "skerry/http/websocket.h"
#include "skerry/http/with_status.h"
#include "skerry/testing/http.h"

namespace books {
namespace {

using namespace skerry;
using namespace std::chrono_literals;

enum class Genre : std::uint8_t { kNovel, kPoetry };
BOOST_DESCRIBE_ENUM(Genre, kNovel, kPoetry)

struct Book {
  std::uint32_t id = 0;
  std::string title;
  Genre genre = Genre::kNovel;
  std::uint32_t version = 1;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"title"};
};
BOOST_DESCRIBE_STRUCT(Book, (), (id, title, genre, version))

struct BookPath {
  std::uint32_t id = 0;
};
BOOST_DESCRIBE_STRUCT(BookPath, (), (id))

struct BookFilter {
  std::uint32_t limit = 20;
  std::optional<Genre> genre;
  Result<> validate() const {
    if (limit > 100) return fail(invalid_field("limit", "expected at most 100"));
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(BookFilter, (), (limit, genre))

struct Shelf {
  std::vector<Book> books{{.id = 1, .title = "Ulysses"}, {.id = 2, .title = "Duino Elegies", .genre = Genre::kPoetry}};

  Task<Book> find(std::uint32_t id) {
    for (const Book& book : books) {
      if (book.id == id) co_return book;
    }
    co_return Error::not_found("no book {}", id);
  }
  Task<std::vector<Book>> list(std::uint32_t limit, std::optional<Genre> genre) {
    std::vector<Book> found;
    for (const Book& book : books) {
      if (found.size() < limit && (!genre || *genre == book.genre)) found.push_back(book);
    }
    co_return found;
  }
  Task<Book> add(Book book) {
    book.id = static_cast<std::uint32_t>(books.size()) + 1;
    books.push_back(book);
    co_return book;
  }
};

Task<http::Response> require_key(http::Request request, http::Next next) {
  if (request.headers.get("x-api-key") != "secret") co_return Error::unauthenticated("no valid x-api-key");
  co_return co_await next(std::move(request));
}

void add_books(http::Routes& app, const std::shared_ptr<Shelf>& shelf) {
  app.get("/books/{id}", [shelf](http::FromPath<BookPath> path) { return shelf->find(path->id); });

  app.get("/books", [shelf](http::FromQuery<BookFilter> filter) -> Task<std::vector<Book>> {
    co_return co_await shelf->list(filter->limit, filter->genre);
  });

  app.post("/books", [shelf](http::FromJson<Book> book) -> Task<http::Created<Book>> {
    const Book added = co_await shelf->add(*std::move(book));
    co_return {added, fmt::format("/books/{}", added.id)};
  });
}

void add_current(http::Routes& app, const std::shared_ptr<Shelf>& shelf) {
  app.get("/current/{id}", [shelf](http::FromPath<BookPath> path, http::Request request) -> Task<http::Response> {
    const Book book = co_await shelf->find(path->id);
    const http::Validators now{.entity_tag = fmt::format("\"{}\"", book.version)};
    if (std::optional<http::Response> settled = http::check_conditions(request, now)) co_return std::move(*settled);
    http::Response response = http::json(book);
    now.add_to(response.headers);
    co_return std::move(response);
  });
}

void add_groups(http::Routes& app, const std::shared_ptr<Shelf>& shelf) {
  app.use(http::request_id());
  app.use(http::access_log());
  app.use(http::compress());

  http::RouteGroup api = app.group("/api/v1");
  api.use(http::cors({.origins = {"https://books.example"}}));
  api.use(require_key);
  api.get("/books", [shelf](http::FromQuery<BookFilter> filter) -> Task<std::vector<Book>> {
    co_return co_await shelf->list(filter->limit, filter->genre);
  });
  api.post("/books", [shelf](http::FromJson<Book> book) { return shelf->add(*std::move(book)); },
           {http::limit_body(64 << 10), http::limit_time(2s)});
}

void add_upload(http::Routes& app, std::vector<std::string>& covers) {
  app.post("/covers", [&](http::Request request) -> Task<> {
    http::MultipartReader form = co_await http::MultipartReader::open(request);
    while (std::optional<http::FormPart> part = co_await form.next()) {
      if (part->name != "cover") continue;
      std::string& cover = covers.emplace_back();
      while (std::optional<std::string> chunk = co_await form.read()) cover.append(*chunk);
    }
  });
}

void add_session(http::Routes& app) {
  app.post("/login", [](http::Request) -> Task<http::Response> {
    http::Response response(204);
    co_await http::set_cookie(response, {.name = "session", .value = "s1", .max_age = 24h});
    co_return std::move(response);
  });
  app.get("/me", [](http::Request request) -> Task<http::Response> {
    const std::optional<std::string_view> session = request.cookie("session");
    if (!session) co_return Error::unauthenticated("no session");
    co_return http::text("session " + std::string(*session));
  });
}

void add_stream(http::Routes& app) {
  app.get("/numbers", [](http::Request) -> Task<http::Response> {
    co_return http::Response::stream(200, {}, [](http::BodyWriter body) -> Task<> {
      for (int i = 0; i < 1000; ++i) co_await body.write(fmt::format("{}\n", i));
    });
  });
}

void add_news(http::Routes& app) {
  app.get("/news", [](http::Request request) -> Task<http::Response> {
    co_return http::event_stream(request, [](http::EventWriter events) -> Task<> {
      const std::string seen = events.last_event_id();
      co_await events.send({.data = seen.empty() ? "welcome" : "welcome back", .event = "greeting", .id = "1"});
    });
  });
}

void add_chat(http::Routes& app) {
  app.get("/chat", http::websocket([](http::WebSocket& socket) -> Task<> {
            while (std::optional<http::WebSocketMessage> message = co_await socket.receive()) {
              co_await socket.send("you said " + message->data);
            }
          }));
}

Task<std::string> say_hello(std::string url) {
  http::WebSocket socket = co_await http::WebSocket::connect(url);
  co_await socket.send("hello");
  std::optional<http::WebSocketMessage> answer = co_await socket.receive();
  co_return answer ? answer->data : "";
}

Task<std::string> ask_own_server(http::Routes& app) {
  http::Server server(app.handler());
  const net::Address address = co_await server.listen(co_await net::Address::from_ip("127.0.0.1", 0));
  http::Client client;
  http::Response response = co_await client.get("http://" + address.to_string() + "/books/1");
  std::string book = co_await response.body.read_all(1000);
  co_await server.stop(10s);
  co_return std::move(book);
}

using skerry::testing::header;
using skerry::testing::make_request;
using skerry::testing::send_request;

constexpr std::pair<std::string_view, std::string_view> kJson{"content-type", "application/json"};

TEST(HttpGuide, typed_handlers_parse_requests_and_return_json) {
  const auto shelf = std::make_shared<Shelf>();
  http::Routes app;
  add_books(app, shelf);
  EXPECT_EQ(send_request(app, "GET", "/books/1").body.bytes(),
            R"({"id":1,"title":"Ulysses","genre":"novel","version":1})");
  EXPECT_EQ(send_request(app, "GET", "/books/9").status, 404);
  EXPECT_EQ(send_request(app, "GET", "/books?genre=poetry").body.bytes(),
            R"([{"id":2,"title":"Duino Elegies","genre":"poetry","version":1}])");
  EXPECT_EQ(send_request(app, "GET", "/books?limit=x").body.bytes(),
            R"({"error":{"code":"INVALID_ARGUMENT","message":"limit: expected an integer, got \"x\"",)"
            R"("details":{"field":"limit"},"trace_id":""}})");
  const http::Response made = send_request(app, make_request("POST", "/books", {kJson}, R"({"title":"Dubliners"})"));
  EXPECT_EQ(made.status, 201);
  EXPECT_EQ(header(made, "location"), "/books/3");
}

TEST(HttpGuide, groups_have_middleware) {
  const auto shelf = std::make_shared<Shelf>();
  http::Routes app;
  add_groups(app, shelf);
  EXPECT_EQ(send_request(app, "GET", "/api/v1/books").status, 401);
  EXPECT_EQ(send_request(app, "GET", "/api/v1/books", {{"x-api-key", "secret"}}).status, 200);
  const std::string large = R"({"title":")" + std::string(64 << 10, 'x') + "\"}";
  EXPECT_EQ(send_request(app, make_request("POST", "/api/v1/books", {kJson, {"x-api-key", "secret"}}, large)).status,
            413);
}

TEST(HttpGuide, returns_304_when_etag_matches) {
  const auto shelf = std::make_shared<Shelf>();
  http::Routes app;
  add_current(app, shelf);
  EXPECT_EQ(header(send_request(app, "GET", "/current/1"), "etag"), "\"1\"");
  EXPECT_EQ(send_request(app, "GET", "/current/1", {{"if-none-match", "\"1\""}}).status, 304);
}

TEST(HttpGuide, accepts_uploads_and_serves_static_files) {
  std::vector<std::string> covers;
  http::Routes app;
  add_upload(app, covers);
  const disk::TemporaryDirectory web;
  std::ofstream(web.path("index.html")) << "<title>books</title>";
  app.files("/app", web.path(), {.fallback = "index.html", .cache_control = "max-age=60"});
  const std::string form = "--b\r\nContent-Disposition: form-data; name=cover; filename=u.png\r\n\r\npng\r\n--b--\r\n";
  const std::string type = "multipart/form-data; boundary=b";
  EXPECT_EQ(send_request(app, make_request("POST", "/covers", {{"content-type", type}}, form)).status, 204);
  EXPECT_EQ(covers, std::vector<std::string>{"png"});
  EXPECT_EQ(send_request(app, "GET", "/app/shelves/7").body.bytes(), "<title>books</title>");
}

TEST(HttpGuide, sets_cookies_and_streams_bodies) {
  http::Routes app;
  add_session(app);
  add_stream(app);
  EXPECT_EQ(header(send_request(app, "POST", "/login"), "set-cookie"),
            "session=s1; Path=/; Max-Age=86400; Secure; HttpOnly; SameSite=Lax");
  EXPECT_EQ(send_request(app, "GET", "/me").status, 401);
  EXPECT_EQ(send_request(app, "GET", "/me", {{"cookie", "session=s1"}}).body.bytes(), "session s1");
  EXPECT_TRUE(send_request(app, "GET", "/numbers").producer);
}

TEST(HttpGuide, streams_server_sent_events) {
  http::Routes app;
  add_news(app);
  http::testing::run_served(app.handler(), [](http::testing::Served served) -> Task<> {
    http::Client client;
    http::Response response = co_await client.get(served.url("/news"));
    EXPECT_EQ(co_await response.body.read_all(1000), "event: greeting\nid: 1\ndata: welcome\n\n");
  });
}

TEST(HttpGuide, standalone_server_serves_routes) {
  const auto shelf = std::make_shared<Shelf>();
  http::Routes app;
  add_books(app, shelf);
  http::testing::run_limited([&]() -> Task<> {
    const std::string book = co_await ask_own_server(app);
    EXPECT_EQ(book, R"({"id":1,"title":"Ulysses","genre":"novel","version":1})");
  });
}

TEST(HttpGuide, websocket_echoes_messages) {
  http::Routes app;
  add_chat(app);
  http::testing::run_served(app.handler(), [](http::testing::Served served) -> Task<> {
    EXPECT_EQ(co_await say_hello("ws://" + served.address.to_string() + "/chat"), "you said hello");
  });
}

}  // namespace
}  // namespace books
