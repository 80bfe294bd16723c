// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/foreign_keys.h"

#include <boost/describe/class.hpp>

#include <vector>

#include "skerry/base/internal/number.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/sql/sqlite/connection.h"

namespace skerry::sql::internal {
namespace {

struct Orphans {
  std::string child;
  std::string parent;
  std::int64_t count = 0;
};
BOOST_DESCRIBE_STRUCT(Orphans, (), (child, parent, count))

Result<std::vector<Orphans>> find_orphans(Connection& connection) {
  return connection.own_query<Orphans>(
      R"(select "table" as child, min(parent) as parent, count(*) as count from pragma_foreign_key_check group by 1)");
}

}  // namespace

void ForeignKeys::set(const std::string& value) {
  is_off_ = parse_number<int>(value).value_or(0) <= 0 && !Token{value}.is({"ON", "YES", "TRUE"});
  was_ever_off_ = was_ever_off_ || is_off_;
  if (is_off_) {
    turn_off();
  } else {
    connection_.enforce_foreign_keys(true);
  }
}

Result<> ForeignKeys::before_drop(const std::string& table) {
  if (!changes_schema_ && !was_ever_off_) return note_cascades(table);
  auto children = connection_.own_query<std::string>(
      "select s.name from sqlite_schema s, pragma_foreign_key_list(s.name) k "
      R"(where s.type = 'table' and s.name <> ?1 and k."table" = ?1 collate nocase limit 1)",
      values(table));
  if (!children) return fail(std::move(children));
  if (!children->empty()) turn_off();
  return {};
}

Result<> ForeignKeys::note_cascades(const std::string& table) {
  auto children = connection_.own_query<std::string>(
      "select s.name from sqlite_schema s, pragma_foreign_key_list(s.name) k "
      R"(where s.type = 'table' and s.name <> ?1 and k."table" = ?1 collate nocase )"
      "and k.on_delete not in ('NO ACTION', 'RESTRICT') limit 1",
      values(table));
  if (!children) return fail(std::move(children));
  if (children->empty()) return {};
  return connection_.note_hazard(fmt::format(
      "dropping the table {} deletes or changes the rows of {} that refer to it; drop that table first, or rebuild "
      "this one in a migration",
      table, children->front()));
}

void ForeignKeys::after_drop() { connection_.enforce_foreign_keys(!is_off_); }

// A schema that is half rebuilt may not be checkable. Then no orphan is excused.
void ForeignKeys::turn_off() {
  if (!orphans_before_) {
    orphans_before_.emplace();
    for (const Orphans& orphans : find_orphans(connection_).value_or(std::vector<Orphans>())) {
      (*orphans_before_)[orphans.child] = orphans.count;
    }
  }
  connection_.enforce_foreign_keys(false);
}

Result<> ForeignKeys::check() {
  if (!orphans_before_) return {};
  auto found = find_orphans(connection_);
  if (!found) return fail(std::move(found));
  for (const Orphans& orphans : *found) {
    if (orphans.count <= (*orphans_before_)[orphans.child]) continue;
    return fail(Error::failed_precondition(
        "{} rows of {} would refer to rows that {} does not have; keep those, or delete the rows that refer to them",
        orphans.count, orphans.child, orphans.parent));
  }
  return {};
}

void ForeignKeys::end() {
  if (orphans_before_) connection_.enforce_foreign_keys(true);
  orphans_before_.reset();
  is_off_ = false;
}

}  // namespace skerry::sql::internal
