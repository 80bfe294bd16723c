// SPDX-License-Identifier: Apache-2.0
//
// The samples and the output of the guides to models, SQL and caching: a shop for books.
#include <gtest/gtest.h>

#include "skerry/base/model.h"
#include "skerry/cache/cache.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"
#include "skerry/sql/patch.h"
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

void set_up(Service& app) {
  app.post("/books", [](http::FromJson<Book> book) -> Task<Book> { co_return *book; });
  app.post("/reviews", [](http::FromJson<Review> review) -> Task<Review> { co_return *review; });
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
  EXPECT_EQ(parse_json<Loan>(R"({"from":"2026-02-01","until":"2026-01-01"})").error().message(),
            "until: expected a day after the start");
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

namespace caching {

struct Price {
  int cents;
};
BOOST_DESCRIBE_STRUCT(Price, (), (cents))

using Id = http::FromPath<Keyed<"id", int>>;

void set_up(Service& app) {
  sql::Database& db = app.database({"create table prices (id integer primary key, cents integer not null)"});
  const auto prices = cache::Cache<Price>::make({.name = "prices", .ttl = 5min, .redis = {.url = app.redis()}}).value();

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

}  // namespace caching
}  // namespace bookshop
