// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/sqlite_snapshot.h"

#include <sqlite3.h>

#include <string>
#include <thread>

#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/number.h"
#include "skerry/http/uri.h"
#include "skerry/sql/internal/wal_reset_guard.h"

namespace skerry::platform::backup {
namespace {

// SQLite's locks have no queue, and a busy service releases the lock only for an instant between two commits.
constexpr std::chrono::microseconds kLockPollInterval{20};
constexpr int kReadTimeoutMilliseconds = 250;

Error sqlite_failure(sqlite3* handle) {
  const char* file = sqlite3_db_filename(handle, "main");
  const std::string text = fmt::format("{}: {}", file != nullptr ? file : "", sqlite3_errmsg(handle));
  switch (sqlite3_errcode(handle)) {
    case SQLITE_BUSY:
      return {Code::kAborted, text};
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return {Code::kDataLoss, text};
    case SQLITE_ERROR:
      return {Code::kUnimplemented, text};
    default:
      const int cause = sqlite3_system_errno(handle);
      return cause != 0 ? system_error(cause, text) : Error(Code::kInternal, text);
  }
}

Result<SqliteHandle> connect_to(const Path& file, int flags, std::string_view parameters = "") {
  const std::string uri = fmt::format("file:{}?{}", http::percent_encode(file.native()), parameters);
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(uri.c_str(), &opened, flags | SQLITE_OPEN_URI, nullptr);
  SqliteHandle handle(opened, sqlite3_close);
  if (code != SQLITE_OK) return fail(Error::unavailable("{}: {}", file.string(), sqlite3_errstr(code)));
  return handle;
}

/// The first column of the last row.
Result<std::string> ask(const SqliteHandle& handle, const char* script) {
  const auto keep = [](void* out, int, char** values, char**) {
    *static_cast<std::string*>(out) = values[0] != nullptr ? values[0] : "";
    return 0;
  };
  std::string answer;
  if (sqlite3_exec(handle.get(), script, keep, &answer, nullptr) != SQLITE_OK)
    return fail(sqlite_failure(handle.get()));
  return answer;
}

}  // namespace

Result<SqliteSnapshot> SqliteSnapshot::open(const Path& file) {
  Result<SqliteHandle> locker = connect_to(file, SQLITE_OPEN_READWRITE);
  if (!locker) return fail(std::move(locker));
  Result<SqliteHandle> reader = connect_to(file, SQLITE_OPEN_READWRITE);
  if (!reader) return fail(std::move(reader));
  std::error_code ignored;
  using std::filesystem::perms;
  const bool has_writers = (std::filesystem::status(file, ignored).permissions() & perms::owner_write) != perms::none;
  if (has_writers && sqlite3_db_readonly(locker->get(), "main") == 1) {
    return fail(Error::permission_denied(
        "locking {} needs write access; run the backup as the user that runs the system", file.string()));
  }
  sqlite3_busy_timeout(reader->get(), kReadTimeoutMilliseconds);
  // This also reads the schema and recovers the journal, which would otherwise prolong the pause.
  Result<std::string> mode = ask(*reader, "select count(*) from sqlite_schema; pragma journal_mode");
  if (!mode) return fail(std::move(mode));
  SqliteSnapshot snapshot(file, *std::move(locker), *std::move(reader));
  snapshot.blocks_writers_ = has_writers && *mode != "wal";
  return snapshot;
}

Result<> SqliteSnapshot::pause_writes(std::chrono::steady_clock::time_point deadline) {
  if (sqlite3_db_readonly(locker_.get(), "main") == 1) return {};
  for (;;) {
    const int code = sqlite3_exec(locker_.get(), "begin immediate", nullptr, nullptr, nullptr);
    // The header of a file can forbid writing, too.
    if (code == SQLITE_OK || sqlite3_db_readonly(locker_.get(), "main") == 1) return {};
    if (code != SQLITE_BUSY || steady_now() >= deadline) return fail(sqlite_failure(locker_.get()));
    std::this_thread::sleep_for(kLockPollInterval);
  }
}

Result<> SqliteSnapshot::pin() {
  Result<std::string> bytes = ask(reader_,
                                  "begin; select count(*) from sqlite_schema; select page_count * page_size from "
                                  "pragma_page_count, pragma_page_size");
  if (!bytes) return fail(std::move(bytes));
  bytes_ = parse_number<std::uint64_t>(*bytes).value_or(0);
  return {};
}

// Closing rolls back. SQLite keeps the descriptor open for the sake of the other connection's locks.
void SqliteSnapshot::resume_writes() { locker_.reset(); }

Result<> SqliteSnapshot::copy_to(const Path& copy) {
  const Defer end([this] { reader_.reset(); });
  Result<SqliteHandle> target = connect_to(copy, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, "nolock=1");
  if (!target) return fail(std::move(target));
  if (auto set = ask(*target, "pragma journal_mode = off; pragma synchronous = off"); !set) return fail(std::move(set));
  sqlite3_backup* copying = sqlite3_backup_init(target->get(), "main", reader_.get(), "main");
  const int code = copying != nullptr ? sqlite3_backup_step(copying, -1) : SQLITE_ERROR;
  if (sqlite3_backup_finish(copying) == SQLITE_OK && code == SQLITE_DONE) return {};
  return fail(sqlite_failure(target->get()).annotate("cannot copy " + file_.string()));
}

Result<> empty_database(const Path& file) {
  Result<SqliteHandle> handle = connect_to(file, SQLITE_OPEN_READWRITE);
  if (!handle) return fail(std::move(handle));
  sqlite3_busy_timeout(handle->get(), kReadTimeoutMilliseconds);
  // Only after a read does the file keep its journal mode.
  (void)ask(*handle, "select count(*) from sqlite_schema");
  sqlite3_db_config(handle->get(), SQLITE_DBCONFIG_RESET_DATABASE, 1, nullptr);
  if (auto emptied = ask(*handle, "vacuum"); !emptied) return fail(std::move(emptied));
  return {};
}

std::optional<std::string> read_application_id(const Path& file) {
  const Result<SqliteHandle> handle = connect_to(file, SQLITE_OPEN_READONLY);
  if (!handle) return std::nullopt;
  const Result<std::string> id = ask(*handle, "pragma application_id");
  if (!id) return std::nullopt;
  return *id == "0" ? "" : *id;
}

std::string give_application_id(const Path& file) {
  const Result<SqliteHandle> handle = connect_to(file, SQLITE_OPEN_READWRITE);
  if (!handle) return {};
  sql::internal::guard_wal_resets(handle->get());
  sqlite3_busy_timeout(handle->get(), kReadTimeoutMilliseconds);
  // A program that has yet to create its tables may take 0 as the sign to do so.
  const char* is_due =
      "pragma wal_autocheckpoint = 0; begin immediate; "
      "select application_id = 0 and exists (select 1 from sqlite_schema) from pragma_application_id";
  if (ask(*handle, is_due).value_or("") != "1") return {};
  const std::string id = ask(*handle, "select random() & 0x7fffffff | 1").value_or("");
  return ask(*handle, fmt::format("pragma application_id = {}; commit", id).c_str()) ? id : "";
}

Result<> check_database(const Path& file) {
  Result<SqliteHandle> handle = connect_to(file, SQLITE_OPEN_READONLY, "immutable=1");
  if (!handle) return fail(std::move(handle));
  // Only the service has its collations. With this one, every row counts as following the row before it.
  sqlite3_collation_needed(handle->get(), nullptr, [](void*, sqlite3* needing, int encoding, const char* name) {
    sqlite3_create_collation(needing, name, encoding, nullptr,
                             [](void*, int, const void*, int, const void*) { return 1; });
  });
  Result<std::string> verdict = ask(*handle, "pragma quick_check(1)");
  if (!verdict) return fail(std::move(verdict));
  if (*verdict == "ok") return {};
  // A heading may precede the finding.
  return fail(Error::data_loss("{}: {}", file.string(), verdict->substr(verdict->rfind('\n') + 1)));
}

}  // namespace skerry::platform::backup
