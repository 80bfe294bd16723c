// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/commit_watch.h"

#include <array>

#include "skerry/base/internal/number.h"

namespace skerry::sql::internal::mysql {
namespace {

// MySQL counts temporary tables with the others, which errs on the safe side.
bool counts_commits(std::string_view counter) {
  constexpr std::array kVerbs{"_commit",   "_begin",  "_create",     "_alter",    "_drop",     "_rename", "_truncate",
                              "_grant",    "_revoke", "_analyze",    "_optimize", "_repair",   "_check",  "_flush",
                              "Com_reset", "install", "lock_tables", "_password", "_keycache", "_preload"};
  return !counter.contains("temporary") &&
         std::ranges::any_of(kVerbs, [counter](const char* verb) { return counter.contains(verb); });
}

}  // namespace

Task<std::int64_t> CommitWatch::count_commits() {
  const std::vector<Row> rows = co_await session_.query_text(R"(show session status like 'Com\_%')", timeout_);
  std::int64_t sum = 0;
  for (const Row& row : rows) {
    const std::int64_t count = parse_number<std::int64_t>(row.get<std::string>("Value").value_or("")).value_or(0);
    if (count != 0 && counts_commits(row.get<std::string>("Variable_name").value_or(""))) sum += count;
  }
  co_return sum;
}

Task<> CommitWatch::start() {
  session_.add_text("savepoint skerry_call");
  commits_ = co_await count_commits();
}

Task<bool> CommitWatch::finish(bool has_failed) {
  session_.add_text("release savepoint skerry_call");
  const Result<> released = co_await session_.exchange(timeout_).result();
  if (released) co_return false;
  if (released.error().detail("mysql") != "1305") co_await released.error();
  const std::vector<Row> mode = co_await session_.query_text("select @@autocommit", timeout_);
  if (mode.empty() || mode[0].as<int>() != 0) {
    co_await session_.query_text("set autocommit = 0", timeout_);
    co_return true;
  }
  if (!has_failed) co_return true;
  const std::int64_t commits = co_await count_commits();
  co_return commits != commits_;
}

}  // namespace skerry::sql::internal::mysql
