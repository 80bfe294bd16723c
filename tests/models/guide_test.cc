// SPDX-License-Identifier: Apache-2.0
//
// The samples and the output of the guides to models, SQL, databases, migrations and caching: a shop for books.
#include <gtest/gtest.h>

#include "migrations.h"

#include "skerry/base/model.h"
#include "skerry/cache/cache.h"
#include "skerry/redis/client.h"
#include "skerry/redis/lock.h"
#include "skerry/redis/testing/server.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"
#include "skerry/sql/patch.h"
#include "skerry/sql/upsert.h"
#include "skerry/testing/test_service.h"

namespace bookshop {

using namespace skerry;
using namespace std::chrono_literals;

namespace models {

enum class Binding : std::uint8_t { kPaperback, kHardCover };
BOOST_DESCRIBE_ENUM(Binding, kPaperback, kHardCover)

struct Book {
  std::string title;
  Decimal price;
  Binding binding = Binding::kPaperback;
  std::optional<Date> published_on;
  std::vector<std::string> tags;
};
BOOST_DESCRIBE_STRUCT(Book, (), (title, price, binding, published_on, tags))

struct Review {
  std::string reader_name;
  int stars;
  std::optional<std::string> email;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
  static constexpr auto kRules = rules(field(&Review::reader_name).length(2, 40), field(&Review::stars).range(1, 5),
                                       field(&Review::email).email());
};
BOOST_DESCRIBE_STRUCT(Review, (), (reader_name, stars, email))

struct Loan {
  Date from, until;
  std::optional<Error> validate() const {
    if (until < from) return invalid_field("until", "expected a day after the start");
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(Loan, (), (from, until))

constexpr bool is_even(const int& number) { return number % 2 == 0; }

struct Edition {
  std::string isbn, note, type;
  Decimal price;
  int pages;
  std::vector<std::string> tags;
  std::string currency = "EUR";
  static constexpr auto kRules =
      rules(field(&Edition::isbn).pattern("[0-9-]+"),
            field(&Edition::note).defaulted(),       // may be missing, although its default is empty
            field(&Edition::type).key("@type"),      // has another name in JSON
            field(&Edition::price).precision(6, 2),  // fits SQL's numeric(6, 2)
            field(&Edition::pages).min(2).check(is_even, "expected an even number"),  // a rule of your own
            field(&Edition::tags).max_items(5).each().length(1, 20),  // the collection, then its elements
            field(&Edition::currency).required());                    // must be sent, although it has a default
};
BOOST_DESCRIBE_STRUCT(Edition, (), (isbn, note, type, price, pages, tags, currency))

void set_up(Service& app) {
  app.post("/books", [](http::FromJson<Book> book) -> Task<Book> { co_return *book; });
  app.post("/reviews", [](http::FromJson<Review> review) -> Task<Review> { co_return *review; });
  app.post("/loans", [](http::FromJson<Loan> loan) -> Task<Loan> { co_return *loan; });
  app.post("/editions", [](http::FromJson<Edition> edition) -> Task<Edition> { co_return *edition; });

  using Wrapped = Keyed<"book", Book>;  // {"book":{...}}
  app.post("/titles",
           [](http::FromJson<Wrapped> body) -> Task<http::Response> { co_return http::text(body->value.title); });
}

TEST(ModelsGuide, reads_checks_and_writes_a_body) {
  skerry::testing::TestService service("books", set_up);
  EXPECT_EQ(service.post("/books", R"({"title":"Tides","price":19.90,"published_on":"2026-01-31"})").body.bytes(),
            R"({"title":"Tides","price":"19.90","binding":"paperback","published_on":"2026-01-31","tags":[]})");
  const http::Response untitled = service.post("/books", R"({"price":"5"})");
  EXPECT_EQ(untitled.status, 400);
  EXPECT_TRUE(untitled.body.bytes().contains("title: this field is required")) << untitled.body.bytes();
  const http::Response review = service.post("/reviews", R"({"readerName":"A","stars":9})");
  EXPECT_TRUE(review.body.bytes().contains("readerName: expected at least 2 characters; stars: expected at most 5"))
      << review.body.bytes();
  const http::Response loan = service.post("/loans", R"({"from":"2026-02-01","until":"2026-01-01"})");
  EXPECT_TRUE(loan.body.bytes().contains(R"("message":"until: expected a day after the start")")) << loan.body.bytes();
  const http::Response edition = service.post("/editions", R"({"isbn":"x","@type":"book","price":"9.999","pages":7})");
  EXPECT_TRUE(edition.body.bytes().contains(
      R"("isbn: expected a match of [0-9-]+; price: expected at most 2 digits after the point; )"
      R"(pages: expected an even number; currency: this field is required")"))
      << edition.body.bytes();
  EXPECT_EQ(service.post("/titles", R"({"book":{"title":"Tides","price":"5"}})").body.bytes(), "Tides");
}

}  // namespace models

struct Book {
  std::string isbn;
  std::string title;
  std::optional<std::string> note;
  int stock = 0;
};
BOOST_DESCRIBE_STRUCT(Book, (), (isbn, title, note, stock))

using Isbn = http::FromPath<Keyed<"isbn", std::string>>;

struct Search {
  std::optional<int> min_stock;
  std::vector<std::string> isbn;
};
BOOST_DESCRIBE_STRUCT(Search, (), (min_stock, isbn))

struct BookChange {
  Patch<std::string> title, note;
  static constexpr auto kRules = rules(field(&BookChange::title).not_null().length(1, 200));
};
BOOST_DESCRIBE_STRUCT(BookChange, (), (title, note))

struct Bestseller {
  Book book;  // reads the columns book_isbn, book_title and so on
  int sold = 0;
};
BOOST_DESCRIBE_STRUCT(Bestseller, (), (book, sold))

Task<std::vector<Bestseller>> bestsellers(sql::Database& db) {
  return db.query<Bestseller>(
      "select b.isbn as book_isbn, b.title as book_title, b.stock as book_stock, count(*) as sold "
      "from books b join sales s on s.isbn = b.isbn group by b.isbn order by sold desc");
}

Task<> add_book(sql::Executor& db, Book book) {
  Result<std::int64_t> added =
      co_await db.execute("insert into books values (:isbn, :title, :note, :stock)", sql::named(book)).result();
  if (!added && sql::duplicate_columns(added.error()) == std::vector<std::string>{"isbn"}) {
    co_await Error::already_exists("we already sell {}", book.isbn);
  }
  co_await std::move(added);  // passes any other error on
}

Task<> restock(sql::Database& db, Book book) {
  // Transactions with the same lock take turns.
  co_await db.transaction({.lock = "stock"}, [&](sql::Transaction& tx) -> Task<> {
    // Without the savepoint, PostgreSQL would fail the rest of the transaction.
    const Result<> added = co_await tx.savepoint([&] { return add_book(tx, book); }).result();
    if (!added) co_await tx.execute("update books set stock = stock + :stock where isbn = :isbn", sql::named(book));
    tx.on_commit([isbn = book.isbn] { log::info("restocked", {{"isbn", isbn}}); });
  });
}

Task<> import_books(sql::Transaction& tx, std::vector<Book> books) {
  const std::vector<std::string> columns{"isbn", "title", "stock"};
  std::vector<std::vector<sql::Value>> rows;
  rows.reserve(books.size());
  for (const Book& book : books) rows.push_back(sql::values(book.isbn, book.title, book.stock));
  co_await tx.copy_rows("books", columns, std::move(rows));
}

Task<int> count_copies(sql::Database& db) {
  int copies = 0;
  co_await db.stream<Book>("select * from books", [&](Book book) -> Task<> {
    copies += book.stock;
    co_return;
  });
  co_return copies;
}

void set_up(Service& app) {
  sql::Database& db = app.database({
      "create table books (isbn text primary key, title text not null, note text, stock integer not null)",
      "create table sales (isbn text not null references books, sold_at timestamptz default current_timestamp)",
  });

  app.post("/books", [&db](http::FromJson<Book> book) -> Task<> {
    co_await db.execute("insert into books values (:isbn, :title, :note, :stock)", sql::named(*book));
  });
  app.get("/books/{isbn}", [&db](Isbn isbn) -> Task<Book> {
    co_return co_await db.exactly_one<Book>("select * from books where isbn = ?", isbn->value);
  });

  app.get("/books", [&db](http::FromQuery<Search> search) -> Task<std::vector<Book>> {
    sql::Query query("select * from books where true");
    query.append_if("and stock >= ?", search->min_stock);
    if (!search->isbn.empty()) query.append("and isbn in (?)", search->isbn);
    co_return co_await db.query<Book>(query.append("order by title limit ?", 20));
  });

  app.post("/books/{isbn}/sell", [&db](Isbn isbn) -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      const int stock = co_await tx.exactly_one<int>("select stock from books where isbn = ?", isbn->value);
      if (stock == 0) co_await Error::failed_precondition("sold out");
      co_await tx.execute("update books set stock = ? where isbn = ?", stock - 1, isbn->value);
      co_await tx.execute("insert into sales (isbn) values (?)", isbn->value);
    });
  });

  app.patch("/books/{isbn}", [&db](Isbn isbn, http::FromJson<BookChange> change) -> Task<Book> {
    std::optional<Book> book =
        co_await sql::patch<Book>(db, "update books set {changes} where isbn = ? returning *", *change, isbn->value);
    if (!book) co_return Error::not_found("no such book");
    co_return *book;
  });
}

TEST(SqlGuide, stores_finds_sells_and_changes_a_book) {
  skerry::testing::TestService service("books", set_up);
  const char* tides = R"({"isbn":"978-1","title":"Tides","note":"signed","stock":1})";
  EXPECT_EQ(service.post("/books", tides).status, 204);
  EXPECT_EQ(service.post("/books", tides).status, 409);
  EXPECT_EQ(service.get("/books/978-1").body.bytes(), tides);
  EXPECT_EQ(service.get("/books/978-2").status, 404);
  EXPECT_EQ(service.get("/books?min_stock=1&isbn=978-1&isbn=978-2").body.bytes(), fmt::format("[{}]", tides));
  EXPECT_EQ(service.run([&] { return count_copies(service.app().database()); }), 1);
  EXPECT_EQ(service.post("/books/978-1/sell").status, 204);
  EXPECT_TRUE(service.post("/books/978-1/sell").body.bytes().contains("sold out"));
  EXPECT_EQ(service.patch("/books/978-1", R"({"note":null})").body.bytes(),
            R"({"isbn":"978-1","title":"Tides","stock":0})");
}

TEST(SqlGuide, imports_restocks_and_joins) {
  skerry::testing::TestService service("books", set_up);
  sql::Database& db = service.app().database();
  const Book tides{.isbn = "978-1", .title = "Tides", .note = {}, .stock = 1};
  const auto import_tides = [&](sql::Transaction& tx) { return import_books(tx, {tides}); };
  EXPECT_TRUE(service.run([&] { return db.transaction(import_tides); }));
  EXPECT_EQ(service.run([&] { return add_book(db, tides); }).error().message(), "we already sell 978-1");
  EXPECT_TRUE(service.run([&] { return restock(db, tides); }));
  EXPECT_EQ(service.post("/books/978-1/sell").status, 204);
  EXPECT_EQ(to_json(service.run([&] { return bestsellers(db); }).value()),
            R"([{"book":{"isbn":"978-1","title":"Tides","stock":1},"sold":1}])");
}

namespace servers {

void set_up(Service& app) {
  sql::PostgresOptions& pool = app.database_options().postgres;  // before the first app.database()
  pool.acquire_timeout = 2s;    // how long a call waits for a connection; 10 s by default
  pool.statement_timeout = 5s;  // how long a statement may take; 30 s by default

  pool.replica_url = app.flag("--replicas", "", "A URL with one or more standbys", "REPLICAS");
  sql::Database& db = app.database({"create table tags (name varchar(50) primary key)"});
  // This read may lag behind. If no replica is reachable, it goes to the primary.
  app.get("/tags", [&db] { return db.replica().query<std::string>("select name from tags order by name"); });

  app.put("/tags/{name}", [&db](http::Request request) -> Task<> {
    const std::string insert = sql::upsert(db, "insert into tags (name) values (?) on conflict do nothing");
    co_await db.execute(insert, request.param("name"));
  });
}

TEST(DatabasesGuide, the_same_code_runs_without_a_server) {
  skerry::testing::TestService service("tags", set_up);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(service.put("/tags/new").status, 204);
  EXPECT_EQ(service.get("/tags").body.bytes(), R"(["new"])");
}

}  // namespace servers

void set_up_users(Service& app) {
  sql::Database& db = app.database(migrations());
  app.get("/emails", [&db] { return db.query<std::string>("select email from users where email is not null"); });
}

TEST(MigrationsGuide, the_service_applies_each_file) {
  skerry::testing::TestService service("users", set_up_users);
  EXPECT_EQ(service.get("/emails").body.bytes(), "[]");
}

namespace caching {

struct Price {
  int cents;
};
BOOST_DESCRIBE_STRUCT(Price, (), (cents))

using Id = http::FromPath<Keyed<"id", int>>;

void set_up(Service& app) {
  sql::Database& db = app.database({"create table prices (id integer primary key, cents integer not null)"});
  const cache::Options options{
      .name = "prices",
      .ttl = 5min,
      .negative_ttl = 10s,   // for "not found", 5 s by default; other errors are not kept
      .stale_if_error = 1h,  // keeps answering while the database is down
      .redis = {.url = app.redis()},
  };
  const auto prices = cache::Cache<Price>::make(options).value();

  app.get("/prices/{id}", [&db, prices](Id id) -> Task<Price> {
    const auto load = [&] { return db.exactly_one<Price>("select cents from prices where id = ?", id->value); };
    co_return co_await prices.get(id->value, load);
  });

  app.put("/prices/{id}", [&db, prices](Id id, http::FromJson<Price> price) -> Task<> {
    co_await db.execute("insert into prices values (?, ?) on conflict (id) do update set cents = excluded.cents",
                        id->value, price->cents);
    co_await prices.invalidate(id->value);
  });
}

TEST(CacheGuide, keeps_a_value_until_it_is_invalidated) {
  skerry::testing::TestService service("prices", set_up);
  EXPECT_EQ(service.get("/prices/1").status, 404);
  service.put("/prices/1", R"({"cents":1990})");
  EXPECT_EQ(service.get("/prices/1").body.bytes(), R"({"cents":1990})");
  EXPECT_TRUE(service.run([&] { return service.app().database().execute("update prices set cents = 1"); }));
  EXPECT_EQ(service.get("/prices/1").body.bytes(), R"({"cents":1990})");
  service.put("/prices/1", R"({"cents":1490})");
  EXPECT_EQ(service.get("/prices/1").body.bytes(), R"({"cents":1490})");
}

void set_up_visits(Service& app) {
  // Make one client, and copy it into the handlers.
  const Result<redis::Client> client = redis::Client::make({.url = app.redis()});
  if (!client) return app.refuse_to_start(client.error());

  app.post("/visits/{page}", [client](http::Request request) -> Task<http::Response> {
    const redis::Reply reply = co_await client->call("INCRBY", "visits:" + request.param("page"), 1);
    const std::int64_t visits = co_await reply.to_integer();  // text() gives a string
    co_return http::text(fmt::format("visit {}", visits));
  });
}

Task<> write_report(redis::Client client, sql::Database& db) {
  co_await redis::with_lock(client, "report", [&](std::int64_t token) -> Task<> {
    // A holder that was frozen has a lower token than its successor, and changes nothing.
    co_await db.execute("update report set body = 'done', token = ? where token < ?", token, token);
  });
}

TEST(CacheGuide, counts_and_locks_in_redis) {
  const redis::TestServer server;
  const auto with_report = [](Service& app) {
    app.database({"create table report (body text, token bigint)", "insert into report values ('', 0)"});
    set_up_visits(app);
  };
  skerry::testing::TestService service("visits", with_report, {.arguments = {"--redis", server.url()}});
  EXPECT_EQ(service.post("/visits/home").body.bytes(), "visit 1");
  EXPECT_EQ(service.post("/visits/home").body.bytes(), "visit 2");
  sql::Database& db = service.app().database();
  EXPECT_TRUE(service.run([&] { return write_report(redis::Client::make({.url = server.url()}).value(), db); }));
  EXPECT_EQ(service.run([&] { return db.exactly_one<std::string>("select body from report"); }), "done");
}

}  // namespace caching
}  // namespace bookshop
