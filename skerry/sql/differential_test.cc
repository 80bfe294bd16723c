// SPDX-License-Identifier: Apache-2.0
//
// Runs generated statements of the common subset (docs/reference/sql.md) on every engine, and compares rows, counts
// and error codes. SKERRY_FUZZ_SEED selects other statements.
#include <map>
#include <random>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/testing/engine_test.h"

namespace skerry::sql {
namespace {

constexpr const char* kCommonSchema = R"(
  create table kinds (k bigint primary key not null, label text not null);
  create table items (id bigint primary key not null, n bigint check (n <> 13), r double precision, s text, f boolean,
                      at timestamptz, b bytea, kind bigint references kinds on delete set null);
  create unique index flagged on items (n) where f;)";

// {X} stands for one of the forms of X, and {x} for a parameter. The first three forms of an expression end it.
const std::map<char, std::vector<std::string_view>> kGrammar{
    {'I',
     {"n", "id", "cast({i} as bigint)", "kind", "({I} + {I})", "({I} - {i})", "({I} % 1000 * {k})",
      "({I} / nullif({I}, 0))", "({I} % nullif({I}, 0))", "abs({I})", "coalesce({I}, {i})",
      "cast(length({S}) as bigint)", "case when {B} then {I} else {I} end",
      "(select count(*) from kinds where k < {I})", "cast(round({R} + 0.01) as bigint)"}},
    {'R',
     {"r", "r", "cast({r} as double precision)", "({R} + {r})", "({R} / 2)", "({I} * cast({r} as double precision))",
      "coalesce({R}, {R})", "abs({R})"}},
    {'S',
     {"s", "'it''s ? :a'", "cast({s} as text)", "({S} || {s})", "lower({S})", "upper({S})", "trim({S})",
      "substr({S}, 2, 3)", "replace({S}, 'a', {s})", "cast({I} as text)", "coalesce({S}, {s})", "nullif({S}, {S})",
      "(select label from kinds where k = kind)", "({S} || ({I} + 1))"}},
    {'B',
     {"f",
      "(n > {i})",
      "true",
      "(f = {f})",
      "({I} <= {I})",
      "({R} < {r})",
      "({S} < {S})",
      "(s = {s})",
      "(at >= {t})",
      "(b = {b})",
      "({I} in ({l}))",
      "({I} not in ({l}))",
      "({S} in ({w}))",
      "(at not in ({u}))",
      "({I} between {i} and {i})",
      "({S} is null)",
      "({I} is not distinct from {i})",
      "({B} and {B})",
      "({B} or {B})",
      "(not {B})",
      "(lower({S}) like lower({p}) escape '\\')",
      "exists (select 1 from kinds where k = {I})",
      "({I} not in (select k from kinds))"}},
    {'Q',
     {"insert into items values ({d}, {i}, {r}, {s}, {f}, {t}, {b}, {k}) returning *",
      "insert into items values ({d}, {i}, {r}, {s}, {f}, {t}, {b}, null) on conflict do nothing",
      ("insert into items (id, n, s) values ({d}, {i}, {s}) on conflict (id) do update set n = items.n + 1, s = "
       "excluded.s returning n, s"),
      "insert into kinds values ({k}, {s})",
      "insert into kinds select id, coalesce(s, '') from items where id < 5 and {B} on conflict do nothing",
      "update items set n = {I} % 100, f = {B} where id = {d} returning n, f",
      "update items set s = substr({S}, 1, 20), at = {t} where id % 5 = {k} and {B}",
      "delete from items where id in ({l}) and {B}; -- done", "delete from kinds where k = {k}",
      "select * from items order by at desc nulls last, id",
      "select {I} as w, {R} as x, {S} as y, {B} as z from items order by id",
      "select id, {S} as x from items where {B} order by x nulls first, id limit {d} offset {k}",
      "select distinct {I} as x from items order by x desc nulls first",
      "select count(*), count(distinct {S}), sum({I}), min({S}), max({R}), avg(id), max(at) as at from items where {B}",
      ("select {B} as x, cast(sum(n) as bigint) / 2, sum(r), count(*) filter (where {B}) from items group by x having "
       "count(*) > {k} order by x nulls last"),
      "select id, label from items left join kinds on k = kind and {B} order by id",
      ("select sum({I}) over (partition by f order by id), rank() over (order by n nulls first), lag(s) over (order by "
       "id) from items order by id"),
      ("select x from (select {I} as x from items union select k from kinds except select n from items) as u order by "
       "x "
       "nulls first"),
      ("with recursive c(x) as (select cast({k} as bigint) union all select x + 1 from c where x < {d}) select x, {S} "
       "as y from c join items on id = x order by x")}}};

std::string comparable_text(const Value& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) return std::to_string(*number);
  if (const auto* real = std::get_if<double>(&value)) return fmt::format("real {:.13g}", *real + 0.0);
  if (const auto* text = std::get_if<std::string>(&value)) return fmt::format("'{}'", *text);
  if (const auto* blob = std::get_if<Blob>(&value)) return "x" + hex_encode(blob->bytes);
  return "null";
}

class StatementGenerator {
 public:
  explicit StatementGenerator(std::uint32_t seed) : random_(seed) {}

  Query next() {
    style_ = below(4);
    arguments_.clear();
    sql_ = expand("{Q}", 0);
    if (style_ != 3) return Query(sql_, arguments_);
    Query query(sql_);
    for (std::size_t i = arguments_.size(); i > 0; --i)
      query.append("", named(fmt::format("p{}", i), arguments_[i - 1]));
    return query;
  }
  const std::string& sql() const { return sql_; }

 private:
  std::size_t below(std::size_t count) { return random_() % count; }
  Value one_of(std::vector<Value> choices) { return std::move(choices[below(choices.size())]); }

  Value list_of(char kind) {
    std::vector<Value> list(below(4));
    for (Value& element : list) element = argument(kind);
    return values(list)[0];
  }

  Value argument(char kind) {
    const auto at = [](std::int64_t microseconds) { return Timestamp(Timestamp::duration(microseconds)); };
    switch (kind) {
      case 'd':
        return static_cast<std::int64_t>(below(30));
      case 'k':
        return static_cast<std::int64_t>(below(5));
      case 'i':
        return one_of(values(nullptr, 0, 1, 2, 3, -7, 10, 13, 25, 3'000'000'000));
      case 'r':
        return one_of(values(nullptr, 0.0, 1.5, -2.25, 3.0, 100.0));
      case 's':
        return one_of(values(nullptr, "", "a", "Ab", " a b ", "007", "1e3", "NULL", "中文", "{\"x\",}", "50%\\'"));
      case 'p':
        return one_of(values("%", "a%", "_B", "%\\%%", "__", "%\\\\%"));
      case 'f':
        return one_of(values(nullptr, true, false));
      case 'b':
        return one_of(values(nullptr, Blob{}, Blob{"12"}, Blob{{'\0', '\xff'}}));
      case 't':
        return one_of(
            values(nullptr, at(0), at(-1), at(500'000), at(1'700'000'000'000'001), Timestamp::min(), Timestamp::max()));
      default:
        return list_of(kind == 'l' ? 'i' : kind == 'w' ? 's' : 't');
    }
  }

  std::string expand(std::string_view form, int depth) {
    std::string sql(take_until(form, '{'));
    while (!form.empty()) {
      const char symbol = take_until(form, '}')[0];
      if (const auto rule = kGrammar.find(symbol); rule != kGrammar.end()) {
        sql += expand(rule->second[below(depth > 3 ? 3 : rule->second.size())], depth + 1);
      } else {
        arguments_.push_back(argument(symbol));
        sql += fmt::format(fmt::runtime(std::array{"?", "?{}", "${}", ":p{}"}.at(style_)), arguments_.size());
      }
      sql += take_until(form, '{');
    }
    return sql;
  }

  std::mt19937 random_;
  std::size_t style_ = 0;
  std::string sql_;
  std::vector<Value> arguments_;
};

// Times, averages and the reals of RETURNING are the same only as the C++ types that a program reads them as.
Task<> append_row(std::string& text, Row row) {
  for (std::size_t i = 0; i < row.values().size(); ++i) {
    const std::string& column = row.columns()[i];
    Value value = row.values()[i];
    if (column == "at") value = values(co_await row.get<std::optional<Timestamp>>(column))[0];
    if (column == "r" || column.starts_with("avg")) value = values(co_await row.get<std::optional<double>>(column))[0];
    text.append(comparable_text(value)) += '|';
  }
  text += '\n';
}

Task<std::string> effect_of(Executor& db, Query query, std::string sql, bool streams) {
  const bool reads = sql.starts_with("select") || sql.starts_with("with");
  if (!reads && !sql.contains("returning")) co_return std::to_string(co_await db.execute(query));
  std::string text;
  if (reads && streams) {
    co_await db.stream(query, [&text](Row row) { return append_row(text, std::move(row)); });
  } else {
    const std::vector<Row> rows = co_await db.query(query);
    for (const Row& row : rows) co_await append_row(text, row);
  }
  co_return text;
}

using DifferentialOnPostgres = EngineTest;

TEST_F(DifferentialOnPostgres, the_common_subset_gives_the_same_results_as_on_sqlite) {
  constexpr int kStatements = 2000;
  const char* chosen = std::getenv("SKERRY_FUZZ_SEED");  // NOLINT(concurrency-mt-unsafe): no test changes it
  const std::string seed = chosen != nullptr ? chosen : "1";
  with_database([&](Database& postgres) -> Task<> {
    const auto sqlite = co_await Database::open({.path = path()});
    const std::array engines{sqlite.get(), &postgres};
    for (Database* db : engines) co_await db->migrate({{1, "schema", kCommonSchema}});
    StatementGenerator generator(crc32c(seed));
    int with_effect = 0;
    for (int i = 0; i < kStatements && !HasFailure(); ++i) {
      const Query query = generator.next();
      const std::string where = fmt::format("seed {}, statement {}: {}", seed, i, generator.sql());
      const auto run_on = [&](Executor& db) { return effect_of(db, query, generator.sql(), i % 3 == 0); };
      std::vector<std::string> outcomes;
      for (Database* db : engines) {
        Task<std::string> running = i % 2 == 0 ? run_on(*db) : db->transaction(run_on);
        const Result<std::string> effect = co_await std::move(running).result();
        outcomes.push_back(effect ? *effect : std::string(code_name(effect.error().code())));
        EXPECT_TRUE(effect || effect.error().message().contains("constraint")) << effect.error().to_string() << '\n'
                                                                               << where;
        EXPECT_EQ(outcomes.front(), outcomes.back()) << where;
        if (db == &postgres && effect && !effect->empty() && *effect != "0") ++with_effect;
      }
    }
    EXPECT_GT(with_effect, kStatements / 2);
  });
}

}  // namespace
}  // namespace skerry::sql
