// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/model.h"
#include "skerry/sql/json.h"
#include "skerry/sql/patch.h"
#include "skerry/sql/testing/helpers.h"
#include "skerry/sql/testing/test_databases.h"

namespace skerry {
namespace models_test {

enum class Stage : std::uint8_t { kDraft, kInReview };
BOOST_DESCRIBE_ENUM(Stage, kDraft, kInReview)

struct Article {
  Uuid id;
  std::string title;
  std::optional<std::string> image;
  Stage stage = Stage::kDraft;
  Timestamp updated_at;
  static constexpr auto kJsonNames = JsonNames::kCamelCase;
};
BOOST_DESCRIBE_STRUCT(Article, (), (id, title, image, stage, updated_at))

struct ArticleChange {
  Patch<std::string> title, image;
  static constexpr auto kRules = rules(field(&ArticleChange::title).not_null().length(1, 200));
};
BOOST_DESCRIBE_STRUCT(ArticleChange, (), (title, image))

struct Price {
  int cents = 0;
  bool operator==(const Price&) const = default;
};
BOOST_DESCRIBE_STRUCT(Price, (), (cents))

enum Unscoped { kLow, kHigh };
BOOST_DESCRIBE_ENUM(Unscoped, kLow, kHigh)
enum class Coded : std::uint8_t { kOnly };
BOOST_DESCRIBE_ENUM(Coded, kOnly)

}  // namespace models_test

template <>
struct Mapping<models_test::Price> {
  static int encode(models_test::Price price) { return price.cents; }
  static Result<models_test::Price> decode(int cents) {
    if (cents < 0) return fail(Error::invalid_argument("expected no debt"));
    return models_test::Price{cents};
  }
};

template <std::same_as<models_test::Coded> T>
struct sql::Codec<T> {
  static Value encode(T) { return "own"; }
  static Result<T> decode(const Value&) { return T(); }
};
template <class T>
struct sql::Codec<std::unordered_set<T>> {
  static Value encode(const std::unordered_set<T>&) { return "own set"; }
};

namespace models_test {

using namespace std::chrono_literals;
using sql::expect_equal;

class SqlModels : public ::testing::Test {
 protected:
  void run(Task<> (*body)(sql::Database&)) {
    Runtime runtime({.workers = 1});
    sql::expect_ran(runtime.run([&]() -> Task<> {
      const auto db = co_await databases_.open("models");
      co_await db->execute(
          db->engine() == sql::Engine::kMysql
              ? "create table articles (id char(36), title text not null, image text, stage text, "
                "updated_at datetime(6))"
              : "create table articles (id uuid, title text not null, image text, stage text, updated_at timestamptz)");
      co_await db->execute("insert into articles values (?, 'a', 'a.png', ?, ?)", Uuid(), Stage::kInReview,
                           Timestamp());
      co_await body(*db);
    }));
  }

 private:
  sql::TestDatabases databases_;
};

template <class T>
Task<> expect_round_trip(sql::Database& db, std::string type, T value) {
  const std::string table = "t" + random_id();
  if (type.ends_with("[]") && db.engine() != sql::Engine::kPostgres) type = "text";
  co_await db.execute(fmt::format("create table {} (v {})", table, type));
  co_await db.execute(fmt::format("insert into {} values (?)", table), value);
  const std::optional<T> read = co_await db.one<T>("select v from " + table);
  EXPECT_TRUE(read == value) << type;
}

template <class T>
Task<> expect_fault(Task<T> task, std::string start) {
  const Result<T> result = co_await task.result();
  const Error error = result ? Error::unknown("no error") : result.error();
  EXPECT_TRUE(error.code() == Code::kInternal && error.is_server_fault() && error.message().starts_with(start))
      << error.to_string();
}

TEST_F(SqlModels, one_struct_is_a_row_and_json) {
  run([](sql::Database& db) -> Task<> {
    const std::set<Stage> stages{Stage::kDraft, Stage::kInReview};
    const auto article = co_await db.one<Article>("select * from articles where stage in (?)", stages);
    EXPECT_EQ(to_json(article), R"({"id":"00000000-0000-0000-0000-000000000000","title":"a","image":"a.png",)"
                                R"("stage":"in_review","updatedAt":"1970-01-01T00:00:00.000000Z"})");
    co_await expect_equal(db.one<std::string>("select stage from articles"), "in_review");
  });
}

TEST_F(SqlModels, values_come_back_as_they_were_stored) {
  run([](sql::Database& db) -> Task<> {
    const std::set<Stage> stages{Stage::kDraft, Stage::kInReview};
    co_await expect_round_trip(db, "text[]", stages);
    co_await expect_round_trip(db, "date", 2024y / 2 / 29);
    co_await expect_round_trip(db, "bigint", 1500ms);
    co_await expect_round_trip(db, "bigint[]", std::vector(2, 3s));
    co_await expect_round_trip(db, "real", 0.1F);
    co_await expect_round_trip(db, "int", Price{5});
    co_await expect_round_trip(db, "int[]", std::vector(2, Price{5}));
    co_await expect_round_trip(db, "int", kHigh);
    co_await expect_round_trip(db, "text", Coded::kOnly);
    if (db.engine() != sql::Engine::kPostgres) co_return;
    co_await db.execute("create type stage as enum ('draft', 'in_review')");
    co_await expect_round_trip(db, "stage", Stage::kInReview);
  });
}

TEST_F(SqlModels, a_value_that_does_not_fit_names_its_column) {
  run([](sql::Database& db) -> Task<> {
    co_await expect_fault(db.one<Stage>("select 'gone' as v"), "v: the value is none of the enumerators");
    co_await expect_fault(db.one<Price>("select -1 as v"), "v: expected no debt");
    co_await expect_fault(db.one<Date>("select 'soon' as v"), "v: expected a date");
  });
}

TEST(SqlModelCodecs, those_of_the_program_win_and_unscoped_enums_stay_numbers) {
  EXPECT_EQ(sql::values(Coded::kOnly, std::unordered_set<int>(), kHigh), sql::values("own", "own set", 1));
}

struct Person {
  std::string name;
  std::optional<int> class_;
  static constexpr auto kRules = rules(field(&Person::name).min_length(5));
};
BOOST_DESCRIBE_STRUCT(Person, (), (name, class_))

struct Post {
  Person author;
  std::optional<Person> editor;
  sql::Json<std::vector<Person>> readers;
};
BOOST_DESCRIBE_STRUCT(Post, (), (author, editor, readers))

TEST_F(SqlModels, nested_structs_come_from_prefixed_or_json_columns_whatever_their_rules) {
  run([](sql::Database& db) -> Task<> {
    const std::string query = R"(select 'a' as author_name, 1 as author_class, '[{"name":"r"}]' as readers)";
    const auto alone = co_await db.one<Post>(query + ", null as editor_name, null as editor_class");
    EXPECT_EQ(to_json(alone), R"({"author":{"name":"a","class":1},"readers":[{"name":"r"}]})");
    const auto edited = co_await db.one<Post>(query + ", 'e' as editor_name, null as editor_class");
    EXPECT_EQ(to_json(edited->editor), R"({"name":"e"})");
    const Post unedited = co_await db.exactly_one<Post>(query);
    EXPECT_FALSE(unedited.editor);
    co_await expect_fault(db.one<Post>(query + ", 2 as editor_class"), R"(the result has no column "editor_name")");
  });
}

Task<std::string> patched(sql::Database& db, std::string json, Uuid id = {}) {
  const ArticleChange change = co_await parse_json<ArticleChange>(json);
  const Timestamp now(1s);
  std::optional<Article> article = co_await sql::patch<Article>(
      db, "update articles set updated_at = ?, {changes} where id = ? returning *", change, now, id);
  if (!article) co_return "no row";
  EXPECT_EQ(article->updated_at, now);
  co_return article->title + " " + article->image.value_or("null");
}

TEST_F(SqlModels, a_patch_cannot_overrule_its_statement) {
  run([](sql::Database& db) -> Task<> {
    const ArticleChange change = co_await parse_json<ArticleChange>(R"({"title":"b"})");
    const auto update = [&](const char* rest) {
      return sql::patch(db, fmt::format("update articles set {}", rest), change);
    };
    for (const char* twice :
         {"Title = 'x', {changes}", R"({changes}, "title" = 'x')", "(id, title) = (id, 'x'), {changes}"})
      co_await expect_fault(update(twice), "multiple assignments");
    co_await expect_equal(update("id = case when coalesce(image, title) <> title then id end, {changes} where title = "
                                 "'a' returning id, title"),
                          1);
  });
}

TEST_F(SqlModels, patch_sets_only_what_was_sent) {
  run([](sql::Database& db) -> Task<> {
    co_await expect_equal(patched(db, "{}"), "a a.png");
    co_await expect_equal(patched(db, R"({"title":"b"})"), "b a.png");
    co_await expect_equal(patched(db, R"({"image":null})"), "b null");
    co_await expect_equal(patched(db, R"({"title":"c","image":"'?"})"), "c '?");
    co_await expect_equal(patched(db, "{}", Uuid::v7()), "no row");
    const ArticleChange none;
    const std::vector<Uuid> ids(2);
    co_await expect_equal(
        sql::patch(db, "update articles set {changes} where id in (?) and title <> '{changes}?'", none, ids), 1);
    for (const char* text : {"update articles set title = ?", "update articles set {changes} where title = $1",
                             "update articles set {changes}"}) {
      co_await expect_fault(sql::patch(db, text, none, "c"), "sql::patch needs one {changes}");
    }
  });
}

}  // namespace models_test
}  // namespace skerry
