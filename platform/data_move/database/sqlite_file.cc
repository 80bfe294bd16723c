// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/sqlite_file.h"

#include <fcntl.h>
#include <sqlite3.h>

#include <algorithm>
#include <cerrno>
#include <iterator>

#include "skerry/base/unique_fd.h"
#include "skerry/http/uri.h"

namespace skerry::platform::data_move {
namespace {

constexpr std::size_t kMaxBatchRows = 2'000;
constexpr std::size_t kMaxBatchValueBytes = std::size_t{8} << 20;

Error read_failure(sqlite3* handle) {
  const char* file = sqlite3_db_filename(handle, "main");
  const int code = sqlite3_errcode(handle);
  const char* advice = code == SQLITE_CORRUPT || code == SQLITE_NOTADB ? "; restore it from a backup" : "";
  if (code == SQLITE_READONLY) advice = "; a transaction was cut short, so start the system once and stop it again";
  return Error::data_loss("cannot read {}: {}{}", file != nullptr ? file : "", sqlite3_errmsg(handle), advice);
}

// A connection to a database with a write-ahead log holds a lock for as long as it is open.
Result<> check_unlocked(const std::filesystem::path& path) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock{};
  lock.l_type = F_WRLCK;
  if (!file || ::fcntl(file.get(), F_GETLK, &lock) != 0)
    return fail(system_error(errno, "cannot read " + path.string()));
  if (lock.l_type == F_UNLCK) return {};
  return fail(Error::failed_precondition("process {} still has {} open; stop it", lock.l_pid, path.string()));
}

bool has_content(const std::string& path) {
  std::error_code failed;
  return std::filesystem::file_size(path, failed) > 0 && !failed;
}

sql::Value value_at(sqlite3_stmt* statement, int index, std::size_t& bytes) {
  const int type = sqlite3_column_type(statement, index);
  if (type == SQLITE_NULL) return {};
  if (type == SQLITE_INTEGER) return std::int64_t{sqlite3_column_int64(statement, index)};
  if (type == SQLITE_FLOAT) return sqlite3_column_double(statement, index);
  const void* data =
      type == SQLITE_TEXT ? sqlite3_column_text(statement, index) : sqlite3_column_blob(statement, index);
  const auto size = static_cast<std::size_t>(sqlite3_column_bytes(statement, index));
  std::string content = size == 0 ? std::string() : std::string(static_cast<const char*>(data), size);
  bytes += size;
  if (type == SQLITE_TEXT) return content;
  return sql::Blob{std::move(content)};
}

}  // namespace

std::string sql_name(std::string_view name) {
  std::string text = "\"";
  for (const char c : name) text.append(c == '"' ? 2 : 1, c);
  return text + '"';
}

// Without locks and in exclusive mode, SQLite keeps the index of the write-ahead log in memory instead of in a file.
Result<SqliteFile> SqliteFile::open(const std::filesystem::path& path) {
  if (Result<> unlocked = check_unlocked(path); !unlocked) return fail(std::move(unlocked));
  const bool has_journal = has_content(path.native() + "-wal") || has_content(path.native() + "-journal");
  const std::string uri =
      fmt::format("file:{}?{}", http::percent_encode(path.native()), has_journal ? "vfs=unix-none" : "immutable=1");
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(uri.c_str(), &opened, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, nullptr);
  SqliteFile file(std::shared_ptr<sqlite3>(opened, sqlite3_close_v2));
  if (code != SQLITE_OK) return fail(Error::unavailable("cannot read {}: {}", path.string(), sqlite3_errstr(code)));
  if (sqlite3_db_config(opened, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, static_cast<int*>(nullptr)) != SQLITE_OK ||
      sqlite3_exec(opened, "pragma locking_mode = exclusive", nullptr, nullptr, nullptr) != SQLITE_OK) {
    return fail(read_failure(opened));
  }
  return file;
}

Result<SqliteFile::Cursor> SqliteFile::read(const std::string& query) const {
  sqlite3_stmt* statement = nullptr;
  if (sqlite3_prepare_v2(handle_.get(), query.c_str(), -1, &statement, nullptr) != SQLITE_OK) {
    return fail(read_failure(handle_.get()));
  }
  return Cursor(std::shared_ptr<sqlite3_stmt>(statement, sqlite3_finalize));
}

Result<Rows> SqliteFile::Cursor::next() {
  Rows rows;
  for (std::size_t bytes = 0; statement_ && rows.size() < kMaxBatchRows && bytes < kMaxBatchValueBytes;) {
    const int code = sqlite3_step(statement_.get());
    if (code == SQLITE_DONE) {
      statement_.reset();
      break;
    }
    if (code != SQLITE_ROW) return fail(read_failure(sqlite3_db_handle(statement_.get())));
    std::vector<sql::Value>& row = rows.emplace_back();
    for (int i = 0; i < sqlite3_column_count(statement_.get()); ++i)
      row.push_back(value_at(statement_.get(), i, bytes));
  }
  return rows;
}

Result<Rows> SqliteFile::read_all(const std::string& query) const {
  Result<Cursor> cursor = read(query);
  if (!cursor) return fail(std::move(cursor));
  for (Rows all;;) {
    Result<Rows> rows = cursor->next();
    if (!rows) return rows;
    if (rows->empty()) return all;
    std::ranges::move(*rows, std::back_inserter(all));
  }
}

Result<std::vector<std::string>> SqliteFile::tables() const {
  Result<Rows> rows = read_all(
      "select name from pragma_table_list where schema = 'main' and type in ('table', 'virtual') "
      "and substr(name, 1, 7) <> 'sqlite_' order by name");
  if (!rows) return fail(std::move(rows));
  std::vector<std::string> names;
  for (const std::vector<sql::Value>& row : *rows) names.push_back(std::get<std::string>(row[0]));
  return names;
}

Result<std::vector<SourceColumn>> SqliteFile::columns(const std::string& table) const {
  Result<Rows> rows = read_all(fmt::format("pragma table_xinfo({})", sql_name(table)));
  if (!rows) return fail(std::move(rows));
  std::vector<SourceColumn> columns;
  for (const std::vector<sql::Value>& row : *rows) {
    // 1 for the hidden column of a virtual table, and more for a generated one.
    const std::int64_t hidden = std::get<std::int64_t>(row.at(6));
    if (hidden != 1) columns.push_back({std::get<std::string>(row[1]), std::get<std::int64_t>(row[5]) > 0, hidden > 1});
  }
  // Every other primary key has an index.
  Result<Rows> indexes = read_all(fmt::format("pragma index_list({})", sql_name(table)));
  if (!indexes) return fail(std::move(indexes));
  const bool has_key_index =
      std::ranges::any_of(*indexes, [](const auto& index) { return std::get<std::string>(index.at(3)) == "pk"; });
  for (SourceColumn& column : columns) column.is_row_id = column.is_key && !has_key_index;
  return columns;
}

}  // namespace skerry::platform::data_move
