// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/target_schema.h"

#include <boost/describe/class.hpp>
#include <fmt/ranges.h>

#include <utility>

namespace skerry::platform::data_move {
namespace {

constexpr const char* kOwnRelations =
    "own as (select c.oid, c.relname, c.relkind, c.relispartition, c.relispopulated from pg_class c "
    "join pg_namespace n on n.oid = c.relnamespace where n.nspname = current_schema())";

constexpr const char* kColumnsQuery = R"(
, typed (relation, number, type, modifier) as (
  select attrelid, attnum, atttypid, atttypmod from pg_attribute join own on own.oid = attrelid
  where relkind in ('r', 'p') and not relispartition and attnum > 0 and not attisdropped
  union all
  select relation, number, typbasetype, typtypmod from typed join pg_type t on t.oid = type where typtype = 'd')
select cast(relname as text) as "table", cast(attname as text) as name, format_type(atttypid, atttypmod) as type,
  format_type(type, -1) as base, modifier <> -1 and typnamespace = cast('pg_catalog' as regnamespace) as is_limited,
  attnotnull as is_required, attgenerated <> '' as is_generated,
  atthasdef or attidentity <> '' as has_default
from typed join own on own.oid = relation join pg_attribute on attrelid = relation and attnum = number
  join pg_type t on t.oid = type
where typtype <> 'd' order by relation, number)";

constexpr const char* kRulesQuery = R"(
select format('alter table %I drop constraint %I', relname, conname) as suspend,
  format('alter table %1$I add constraint %2$I %3$s; comment on constraint %2$I on %1$I is %4$L', relname, conname,
         pg_get_constraintdef(k.oid), obj_description(k.oid, 'pg_constraint')) as restore
from pg_constraint k join own on own.oid = conrelid where contype = 'f' and conparentid = 0
union all
select format('alter table only %I disable trigger %I', relname, tgname),
  format('alter table only %I enable %s trigger %I', relname, case tgenabled when 'A' then 'always' else '' end, tgname)
from pg_trigger join own on own.oid = tgrelid where relkind = 'r' and not tgisinternal and tgenabled in ('O', 'A'))";

// A sequence belongs to a column, or the column's default uses it.
constexpr const char* kSequencesQuery = R"(
, used (sequence, relation, number) as (
  select objid, refobjid, refobjsubid from pg_depend
  where classid = cast('pg_class' as regclass) and refclassid = classid and deptype in ('a', 'i')
  union
  select refobjid, adrelid, adnum from pg_depend join pg_attrdef d on d.oid = objid
  where classid = cast('pg_attrdef' as regclass) and refclassid = cast('pg_class' as regclass))
select cast(cast(seqrelid as regclass) as text) as sequence, cast(relname as text) as "table",
  cast(attname as text) as "column", seqincrement > 0 as ascends
from used join pg_sequence on seqrelid = sequence join own on own.oid = relation
  join pg_attribute on attrelid = relation and attnum = number
where format_type(atttypid, -1) in ('smallint', 'integer', 'bigint', 'numeric') and not relispartition)";

struct ColumnRow {
  std::string table;
  std::string name;
  std::string type;
  std::string base;
  bool is_limited = false;
  bool is_required = false;
  bool is_generated = false;
  bool has_default = false;
};
BOOST_DESCRIBE_STRUCT(ColumnRow, (), (table, name, type, base, is_limited, is_required, is_generated, has_default))

struct RuleRow {
  std::string suspend;
  std::string restore;
};
BOOST_DESCRIBE_STRUCT(RuleRow, (), (suspend, restore))

struct SequenceRow {
  std::string sequence;
  std::string table;
  std::string column;
  bool ascends = true;
};
BOOST_DESCRIBE_STRUCT(SequenceRow, (), (sequence, table, column, ascends))

std::string about_own_relations(std::string_view query) {
  return fmt::format("with recursive {} {}", kOwnRelations, query);
}

}  // namespace

Task<bool> has_tables(sql::Executor& server, std::string schema) {
  const auto found = co_await server.one("select 1 from pg_tables where schemaname = ? limit 1", std::move(schema));
  co_return found.has_value();
}

Task<TargetTables> read_tables(sql::Executor& executor) {
  const std::vector<ColumnRow> rows = co_await executor.query<ColumnRow>(about_own_relations(kColumnsQuery));
  TargetTables tables;
  for (const ColumnRow& row : rows) {
    tables[row.table].push_back(
        {row.name, row.type, row.base, row.is_limited, row.is_required, row.is_generated, row.has_default});
  }
  co_return tables;
}

// A row's xmin names the transaction that wrote it, and a migration or a fill records itself in its own transaction.
// That counts only beside the marker, because a restored dump may also be one transaction.
Task<std::optional<std::string>> find_occupied_table(sql::Executor& executor) {
  TargetTables tables = co_await read_tables(executor);
  const auto marker = co_await executor.one("select 1 where to_regclass(?) is not null", kUnfinishedMarker);
  std::vector<std::string> conditions{"true"};
  if (tables.erase("skerry_migrations") > 0 && marker) {
    conditions.emplace_back("not exists (select 1 from skerry_migrations m where m.xmin = t.xmin)");
  }
  if (tables.erase("skerry_fills") > 0 && marker) {
    conditions.emplace_back(
        "not exists (select 1 from skerry_fills f where f.xmin = t.xmin and substr(f.name, 1, 7) = 'skerry_')");
  }
  for (const auto& entry : tables) {
    const std::string query =
        fmt::format("select 1 from {} t where {} limit 1", sql_name(entry.first), fmt::join(conditions, " and "));
    const auto row = co_await executor.one(query);
    if (row) co_return entry.first;
  }
  co_return std::nullopt;
}

Task<std::vector<std::string>> suspend_rules(sql::Transaction& tx) {
  // A deferred check would keep its table from being altered afterwards.
  co_await tx.script("set constraints all immediate");
  const std::vector<RuleRow> rules = co_await tx.query<RuleRow>(about_own_relations(kRulesQuery));
  std::vector<std::string> restoring;
  for (const RuleRow& rule : rules) {
    co_await tx.script(rule.suspend);
    restoring.push_back(rule.restore);
  }
  co_return restoring;
}

Task<> advance_sequences(sql::Transaction& tx, std::map<std::string, std::int64_t> used) {
  const std::vector<SequenceRow> sequences = co_await tx.query<SequenceRow>(about_own_relations(kSequencesQuery));
  for (const SequenceRow& row : sequences) {
    std::optional<std::int64_t> given_out;
    if (row.ascends && used.contains(row.table)) given_out = used.at(row.table);
    const std::string query = fmt::format(
        "select setval(cast(cast(? as text) as regclass), n) from {0}, "
        "(select greatest(cast({1}({2}) as bigint), cast(? as bigint)) as n from {3}) as reached where n {4} "
        "last_value",
        row.sequence, row.ascends ? "max" : "min", sql_name(row.column), sql_name(row.table),
        row.ascends ? ">=" : "<=");
    (void)co_await tx.query(query, row.sequence, given_out);
  }
}

Task<> refresh_derived_data(sql::Transaction& tx) {
  const std::vector<std::string> statements = co_await tx.query<std::string>(
      about_own_relations("select format(case relkind when 'm' then 'refresh materialized view %I' else 'analyze %I' "
                          "end, relname) from own "
                          "where relkind in ('r', 'm') and relispopulated order by relkind desc, oid"));
  for (const std::string& statement : statements) co_await tx.script(statement);
}

}  // namespace skerry::platform::data_move
