// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/internal/portable_script.h"

#include <fmt/format.h>

#include <array>

#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/linked_mysql.h"

namespace skerry::sql::internal {
namespace {

Task<> create_what_is_missing(Transaction& tx, std::string script) {
  for (std::string_view rest = script; !rest.empty();) {
    const Result<> done = co_await tx.script(take_until(rest, ';')).result();
    if (!done && !says_object_exists(done.error())) co_await done.error();
  }
}

}  // namespace

Task<> portable_script(Transaction& tx, std::string_view script) {
  const auto word = [&tx](const char* sqlite, const char* postgres, const char* mysql) {
    return std::array{sqlite, postgres, mysql}[std::to_underlying(tx.engine())];
  };
  const std::string innodb = fmt::format("engine InnoDB row_format dynamic collate {}", kMysqlCollation);
  std::string text = fmt::format(
      fmt::runtime(script), fmt::arg("int64", word("integer", "bigint", "bigint")),
      fmt::arg("blob", word("blob", "bytea", "longblob")), fmt::arg("text", word("text", "text", "longtext")),
      fmt::arg("name", word("text", "text", "varchar(255)")), fmt::arg("key", word("text", "text", "varbinary(1024)")),
      fmt::arg("short_key", word("text", "text", "varbinary(500)")),
      fmt::arg("blob_key", word("blob", "bytea", "varbinary(1024)")),
      fmt::arg("serial", word("integer primary key autoincrement", "bigint generated always as identity primary key",
                              "bigint auto_increment primary key")),
      fmt::arg("strict", word("strict", "", innodb.c_str())),
      fmt::arg("clustered", word("strict, without rowid", "", innodb.c_str())));
  return tx.engine() == Engine::kMysql ? create_what_is_missing(tx, std::move(text)) : tx.script(text);
}

}  // namespace skerry::sql::internal
