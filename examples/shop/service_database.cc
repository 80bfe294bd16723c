// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/service_database.h"

#include <fmt/ranges.h>
#include <re2/re2.h>

namespace shop {

using skerry::sql::Migration;

std::string for_mysql(std::string sqlite_script) {
  // Applied migrations must not change, so neither may this list.
  constexpr std::pair<const char*, const char*> kReplacements[] = {
      {" integer ", " bigint "},
      {" blob ", " longblob "},
      {" strict, without rowid", ""},
      // A text column cannot be a key, and its default must be an expression.
      {R"(\b(\w+_id|\w+_key|sku|state|subject|mailed) +text )", R"(\1 varchar(255) )"},
      {R"( text not null default ('\w*'))", R"( text not null default (\1))"},
      // MySQL 8 ignores REFERENCES in the definition of a column.
      {R"((\w+)( varchar[^,]*) references )", R"(\1\2, foreign key (\1) references )"},
      // It has no partial indexes.
      {R"(\((\w+)\)\s+where state [^;]*)", R"((state, \1))"}};
  for (const auto& [from, to] : kReplacements) RE2::GlobalReplace(&sqlite_script, from, to);
  return sqlite_script;
}

Migration migration(int version, std::string name, const std::string& sqlite_script) {
  // Applied migrations must not change, so neither may this list. The collation sorts keys by bytes, as SQLite does.
  constexpr std::pair<std::string_view, std::string_view> kReplacements[] = {{" integer ", " bigint "},
                                                                             {" blob ", " bytea "},
                                                                             {" text ", " text collate \"C\" "},
                                                                             {" strict, without rowid", ""}};
  std::string script = sqlite_script;
  for (const auto& [from, to] : kReplacements) {
    for (std::size_t at = script.find(from); at != std::string::npos; at = script.find(from, at + to.size())) {
      script.replace(at, from.size(), to);
    }
  }
  return {version, std::move(name), sqlite_script, std::move(script), for_mysql(sqlite_script)};
}

namespace internal {

std::string insert_statement(const std::string& table, const std::vector<std::string>& columns) {
  const std::vector<std::string> places(columns.size(), "?");
  return fmt::format("insert into {} ({}) values ({})", table, fmt::join(columns, ", "), fmt::join(places, ", "));
}

}  // namespace internal

}  // namespace shop
