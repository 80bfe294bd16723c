// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/service_database.h"

#include <fmt/ranges.h>

namespace shop {

using skerry::sql::Migration;

Migration migration(int version, std::string name, std::string sqlite_script) {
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
  return {version, std::move(name), std::move(sqlite_script), std::move(script)};
}

namespace internal {

std::string insert_statement(const std::string& table, const std::vector<std::string>& columns) {
  const std::vector<std::string> places(columns.size(), "?");
  return fmt::format("insert into {} ({}) values ({})", table, fmt::join(columns, ", "), fmt::join(places, ", "));
}

}  // namespace internal

}  // namespace shop
