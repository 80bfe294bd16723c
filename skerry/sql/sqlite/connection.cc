// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/connection.h"

#include <sqlite3.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <mutex>
#include <thread>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/fixed_limit.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/binding.h"
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/streams.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/unique_key.h"
#include "skerry/sql/backend/unreadable.h"
#include "skerry/sql/internal/sqlite_values.h"
#include "skerry/sql/internal/wal_reset_guard.h"
#include "skerry/sql/sqlite/adapted_text.h"
#include "skerry/sql/sqlite/added_column.h"
#include "skerry/sql/sqlite/decimals.h"
#include "skerry/sql/sqlite/error.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal {
namespace {

using std::chrono::steady_clock;

// SQLite virtual machine steps between two deadline checks: a few tens of microseconds.
constexpr int kStepsPerDeadlineCheck = 2'000;
constexpr std::chrono::milliseconds kBusyPause{1};
constexpr std::chrono::milliseconds kBusyPauseMax{20};

std::string_view text_of(sqlite3_stmt* statement, int column) {
  const auto* text = reinterpret_cast<const char*>(sqlite3_column_text(statement, column));
  return {text, static_cast<std::size_t>(sqlite3_column_bytes(statement, column))};
}

// Binds without a copy: the values outlive the execution of the statement.
struct Binder {
  sqlite3_stmt* statement;
  int index;
  int operator()(std::monostate) const { return sqlite3_bind_null(statement, index); }
  int operator()(std::int64_t number) const { return sqlite3_bind_int64(statement, index, number); }
  int operator()(double number) const { return sqlite3_bind_double(statement, index, number); }
  int operator()(const std::string& text) const {
    return sqlite3_bind_text64(statement, index, text.data(), text.size(), SQLITE_STATIC, SQLITE_UTF8);
  }
  int operator()(const Blob& blob) const {
    // A null pointer would bind NULL instead of an empty blob.
    const char* bytes = blob.bytes.empty() ? "" : blob.bytes.data();
    return sqlite3_bind_blob64(statement, index, bytes, blob.bytes.size(), SQLITE_STATIC);
  }
};

// Each transaction of a group commit runs in a savepoint, for which SQLite keeps a copy of every page that it changes.
// Beyond this size, by default 16 pages, the copies go to a temporary file for the rest of the group. SQLite moves
// them there in one write, which fails with "disk is full" from 128 KiB on.
constexpr int kMaxSavepointMemoryBytes = 127 << 10;

// The setting is global. SQLite refuses it if the program has already opened a database of its own, which is harmless.
void keep_savepoints_in_memory() {
  static std::once_flag once;
  std::call_once(once, [] { sqlite3_config(SQLITE_CONFIG_STMTJRNL_SPILL, kMaxSavepointMemoryBytes); });
}

bool has_temporary_directory(sqlite3* connection) {
  char* name = nullptr;
  const int code = sqlite3_file_control(connection, "main", SQLITE_FCNTL_TEMPFILENAME, static_cast<void*>(&name));
  const Defer release([name] { sqlite3_free(name); });
  return code != SQLITE_OK || name == nullptr || name[0] != '\0';
}

// SQLite creates a file that every user can read, and gives its log the same mode. A mode that lets in only a group is
// somebody's choice, and stays.
void keep_from_other_users(const std::string& database) {
  using std::filesystem::perms;
  for (const char* suffix : {"", "-wal", "-shm"}) {
    std::error_code error;
    const perms mode = std::filesystem::status(database + suffix, error).permissions();
    // Only the owner may change the mode, and another user has got in because of it.
    if (!error && (mode & perms::others_all) != perms::none)
      std::filesystem::permissions(database + suffix, mode & perms::owner_all, error);
  }
}

// The failures that an ON CONFLICT clause governs.
bool is_conflict(int code) {
  return code == SQLITE_CONSTRAINT_UNIQUE || code == SQLITE_CONSTRAINT_PRIMARYKEY || code == SQLITE_CONSTRAINT_ROWID ||
         code == SQLITE_CONSTRAINT_NOTNULL || code == SQLITE_CONSTRAINT_CHECK;
}

ColumnSort sort_of_declaration(std::string_view type) {
  using enum ColumnSort;
  type = type.substr(0, type.find_first_of(" ("));
  if (type.ends_with("int") || type == "integer" || type.starts_with("bool"))
    return type == "point" ? kUnknown : kInteger;
  if (type == "text" || type.contains("char")) return kText;
  if (type == "real" || type == "double" || type == "float") return kReal;
  if (type == "numeric" || type == "decimal") return kNumeric;
  if (type == "blob" || type == "bytea") return kBytes;
  if (type == "uuid") return kUuid;
  return type.starts_with("date") || type.starts_with("timestamp") ? kMoment : kUnknown;
}

}  // namespace

Value value_of(sqlite3_stmt* statement, int column) {
  switch (sqlite3_column_type(statement, column)) {
    case SQLITE_INTEGER:
      return static_cast<std::int64_t>(sqlite3_column_int64(statement, column));
    case SQLITE_FLOAT:
      return sqlite3_column_double(statement, column);
    case SQLITE_TEXT:
      return std::string(text_of(statement, column));
    case SQLITE_BLOB: {
      const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement, column));
      const auto size = static_cast<std::size_t>(sqlite3_column_bytes(statement, column));
      return Blob{size == 0 ? std::string() : std::string(bytes, size)};
    }
    default:
      return std::monostate();
  }
}

Columns columns_of(sqlite3_stmt* statement) {
  std::vector<std::string> names;
  const int count = sqlite3_column_count(statement);
  for (int i = 0; i < count; ++i) names.emplace_back(sqlite3_column_name(statement, i));
  return std::make_shared<const std::vector<std::string>>(std::move(names));
}

int bind_value(sqlite3_stmt* statement, int index, const Value& value) {
  return std::visit(Binder{statement, index}, value);
}

void add_collations(sqlite3* connection) { add_decimal_collation(connection); }

Connection::Connection(ConnectionOptions options) : options_(std::move(options)) {}

Connection::~Connection() {
  for (const auto& cached : statements_) sqlite3_finalize(cached.value.handle);
  sqlite3_close(handle_);
}

Result<std::unique_ptr<Connection>> Connection::open(ConnectionOptions options) {
  keep_savepoints_in_memory();
  std::unique_ptr<Connection> connection(new Connection(std::move(options)));
  Result<> opened = connection->open_file();
  if (opened) opened = connection->configure();
  if (!opened) return fail(std::move(opened));
  return connection;
}

Result<> Connection::open_file() {
  if (options_.path.empty() || options_.path.starts_with(":memory:")) {
    return fail(Error::invalid_argument(
        "DatabaseOptions::path must name a file: pooled connections cannot share an in-memory database"));
  }
  // Not SQLITE_OPEN_READONLY for readers: reading a WAL database writes to its shared memory.
  const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE |
                    (options_.read_only ? 0 : SQLITE_OPEN_CREATE);
  const int code = sqlite3_open_v2(options_.path.c_str(), &handle_, flags, nullptr);
  if (code != SQLITE_OK) return fail(sqlite_error(handle_, code, fmt::format("open {}", options_.path)));
  if (!options_.read_only) keep_from_other_users(sqlite3_db_filename(handle_, "main"));
  guard_wal_resets(handle_);
  install_handlers();
  add_collations(handle_);
  if (options_.strict) replace_current_timestamp();
  return {};
}

// SQLite's own text has no fraction and no zone, so it would sort before an equal Timestamp.
void Connection::replace_current_timestamp() {
  const auto now = [](sqlite3_context* call, int, sqlite3_value**) {
    std::string& time = static_cast<Connection*>(sqlite3_user_data(call))->statement_time_;
    if (time.empty())
      time = std::get<std::string>(Codec<Timestamp>::encode(std::chrono::floor<Timestamp::duration>(system_now())));
    sqlite3_result_text(call, time.data(), static_cast<int>(time.size()), SQLITE_TRANSIENT);
  };
  sqlite3_create_function(handle_, "current_timestamp", 0, SQLITE_UTF8 | SQLITE_INNOCUOUS, this, now, nullptr, nullptr);
}

void Connection::install_handlers() {
  sqlite3_busy_handler(
      handle_,
      [](void* self, int tries) {
        const auto* connection = static_cast<Connection*>(self);
        if (steady_now() >= connection->busy_end_) return 0;
        std::this_thread::sleep_for(std::min(kBusyPause * (tries + 1), kBusyPauseMax));
        return 1;
      },
      this);
  sqlite3_set_authorizer(
      handle_,
      [](void* self, int action, const char* first, const char* second, const char*, const char*) {
        return static_cast<Connection*>(self)->authorize(action, first, second);
      },
      this);
  sqlite3_progress_handler(
      handle_, kStepsPerDeadlineCheck, [](void* self) { return static_cast<Connection*>(self)->must_stop() ? 1 : 0; },
      this);
}

// An interrupted write rolls back its whole transaction, which others may share: a task's deadline stops only readers.
bool Connection::must_stop() const {
  if (options_.read_only) return steady_now() >= std::min(deadline_, timeout_at_);
  return timeout_at_ != Deadline::max() && !(is_writing_ && shares_commit_) && steady_now() >= timeout_at_;
}

Result<Answer> Connection::within(CallTimeout timeout, bool shares_commit, const std::function<Result<Answer>()>& use) {
  if (!timeout) return use();
  // A member of a transaction fails below, and takes its transaction with it.
  if (Result<> left = check_time_left(timeout); !left && (options_.read_only || !in_transaction()))
    return fail(std::move(left));
  timeout_at_ = steady_now() + *timeout;
  shares_commit_ = shares_commit;
  const Defer restore([this] { timeout_at_ = Deadline::max(); });
  const bool is_member = !options_.read_only && in_transaction();
  Result<Answer> answer = use();
  if (steady_now() < timeout_at_ || (answer && !is_member)) return answer;
  must_roll_back_ = is_member;
  return fail(Error::deadline_exceeded("the statement did not finish within its timeout of {} ms", timeout->count()));
}

int Connection::authorize(int action, const char* first, const char* second) {
  if (action == SQLITE_DROP_TABLE) compiled_.dropped_table = first;
  if (action == SQLITE_PRAGMA && second != nullptr) compiled_.sets_pragma = true;
  if (controlling_) return SQLITE_OK;
  // Only Database may begin and end transactions, because it tracks their state.
  if (action == SQLITE_TRANSACTION || action == SQLITE_SAVEPOINT || action == SQLITE_ATTACH) return SQLITE_DENY;
  if (action != SQLITE_PRAGMA || second == nullptr) return SQLITE_OK;
  if (sqlite3_stricmp(first, "defer_foreign_keys") == 0) defers_foreign_keys_ = true;
  if (sqlite3_stricmp(first, "foreign_keys") != 0) return SQLITE_OK;
  compiled_.foreign_keys = second;
  return SQLITE_IGNORE;
}

Result<> Connection::configure() {
  Result<> done = switch_to_wal();
  for (const char* pragma : {"pragma synchronous=full", "pragma foreign_keys=on"}) {
    if (done) done = control(pragma, Deadline::max());
  }
  if (done && options_.read_only) done = control("pragma query_only=on", Deadline::max());
  if (done && !options_.read_only) done = provide_temporary_directory();
  return done;
}

// Larger statements need temporary files, and on a read-only root file system the database's directory is the only
// place for them. The directory is a setting of the whole process.
Result<> Connection::provide_temporary_directory() {
  if (has_temporary_directory(handle_)) return {};
  const std::filesystem::path file(sqlite3_db_filename(handle_, "main"));
  const std::string pragma = "pragma temp_store_directory = " + quote_identifier(file.parent_path().string());
  return control(pragma.c_str(), Deadline::max());
}

// SQLite does not call the busy handler for every lock that the mode change takes, so retry here.
Result<> Connection::switch_to_wal() {
  const auto end = steady_now() + options_.busy_limit;
  for (;;) {
    auto mode = run("pragma journal_mode=wal", {}, Deadline::max());
    if (mode) {
      const auto name = mode->rows.empty() ? Result<std::string>("none") : mode->rows.front().as<std::string>();
      if (name && *name == "wal") return {};
      return fail(Error::failed_precondition("cannot enable write-ahead logging (WAL) for {}", options_.path));
    }
    if (mode.error().code() != Code::kUnavailable || steady_now() >= end) return fail(std::move(mode));
    std::this_thread::sleep_for(kBusyPause);
  }
}

void Connection::set_deadline(Deadline deadline) {
  deadline_ = deadline;
  busy_end_ = std::min({deadline, timeout_at_, steady_now() + options_.busy_limit});
}

Error Connection::last_error(std::string_view what) const {
  return sqlite_error(handle_, sqlite3_extended_errcode(handle_), what);
}

// The message ends with "failed: users.org, users.email", or with "failed: index 'name'" if the key has an expression.
std::vector<std::string> Connection::violated_key(std::string_view message) {
  take_until(message, ':');
  if (!message.starts_with(" index '")) return sqlite_key_columns(trim(message));
  const std::vector<Value> key = values(trim(message));  // the next query frees the message
  const auto sql = own_query<std::string>("select sql from sqlite_schema where type || ' ' || quote(name) = ?", key);
  const auto columns = own_query<std::string>(
      "select c.name from sqlite_schema s, pragma_table_xinfo(s.tbl_name) c where s.type || ' ' || quote(s.name) = ?",
      key);
  if (!sql || sql->empty() || !columns) return {};
  return sqlite_index_columns(sql->front(), *columns);
}

bool Connection::in_transaction() const { return sqlite3_get_autocommit(handle_) == 0; }

Result<> Connection::check_member() {
  int violations = 0;
  int highest = 0;
  sqlite3_db_status(handle_, SQLITE_DBSTATUS_DEFERRED_FKS, &violations, &highest, 0);
  if (violations != 0)
    return fail(Error::failed_precondition("the transaction violates a deferred foreign key constraint")
                    .with_private_message());
  return foreign_keys_.check();
}

Result<> Connection::check_file() {
  int moved = 0;
  sqlite3_file_control(handle_, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
  if (moved == 0) return {};
  return fail(Error::internal("the database file {} was moved, replaced or deleted while in use; restart the service",
                              options_.path));
}

// SQLite reuses the log only at a moment when no read needs it, which never comes while reads and writes overlap.
void Connection::limit_wal() {
  std::error_code error;
  const auto bytes = std::filesystem::file_size(sqlite3_filename_wal(sqlite3_db_filename(handle_, "main")), error);
  if (error || bytes < max_wal_bytes_) return;
  // The busy handler would keep waiting for a lock that has passed to newer reads, which are no obstacle.
  busy_end_ = Deadline::min();
  const auto end = steady_now() + kMaxWalPause;
  for (;;) {
    const int code = sqlite3_wal_checkpoint_v2(handle_, "main", SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
    // A long read, such as a backup, must not cost every commit a pause.
    max_wal_bytes_ = kMaxWalBytes + (code == SQLITE_OK ? 0 : bytes);
    if (code != SQLITE_BUSY) return;
    if (steady_now() >= end) break;
    std::this_thread::sleep_for(kBusyPause);
  }
  if (bytes >= kMaxWalBytes) unreported_wal_bytes_ = bytes;
}

void Connection::log_wal_growth() {
  if (unreported_wal_bytes_ == 0) return;
  log::warning(
      "long reads keep SQLite's write-ahead log growing; unless a backup is running, shorten them or leave gaps "
      "between them before the disk fills",
      {{"database", options_.path}, {"wal_bytes", std::exchange(unreported_wal_bytes_, 0)}});
}

Result<> Connection::note_hazard(std::string problem) {
  if (options_.strict) return fail(hazard_error(std::move(problem)));
  keep_for_log(std::move(problem));
  return {};
}

void Connection::keep_for_log(std::string problem) {
  if (hazards_.size() < kMaxLoggedHazards && std::ranges::find(hazards_, problem) == hazards_.end())
    hazards_.push_back(std::move(problem));
}

void Connection::log_hazards() {
  while (logged_hazards_ < hazards_.size()) log_hazard(hazards_[logged_hazards_++]);
}

void Connection::end_member() {
  must_roll_back_ = false;
  foreign_keys_.end();
  if (std::exchange(defers_foreign_keys_, false)) (void)control("pragma defer_foreign_keys = off", Deadline::max());
}

// SQLite compiles its statements again after a change.
void Connection::enforce_foreign_keys(bool on) {
  sqlite3_db_config(handle_, SQLITE_DBCONFIG_ENABLE_FKEY, on ? 1 : 0, static_cast<int*>(nullptr));
}

Result<sqlite3_stmt*> Connection::compile(std::string_view sql, std::size_t* used, bool keep) {
  sqlite3_stmt* statement = nullptr;
  const char* tail = nullptr;
  compiled_ = {};
  const int code = sqlite3_prepare_v3(handle_, sql.data(), static_cast<int>(sql.size()),
                                      keep ? SQLITE_PREPARE_PERSISTENT : 0, &statement, &tail);
  if (code != SQLITE_OK) return fail(last_error("prepare"));
  *used = static_cast<std::size_t>(tail - sql.data());
  return statement;
}

// Precondition: the statement compiles.
Result<> Connection::check_quoted_names(std::string_view sql) {
  if (options_.read_only && !options_.strict) return {};
  const std::string probe = with_backticks(sql);
  if (probe.empty()) return {};
  sqlite3_stmt* statement = nullptr;
  const int code = sqlite3_prepare_v2(handle_, probe.c_str(), -1, &statement, nullptr);
  const std::string problem = code == SQLITE_OK ? "" : sqlite3_errmsg(handle_);
  sqlite3_finalize(statement);
  if (!problem.starts_with("no such column")) return {};
  return note_hazard(problem +
                     "; SQLite takes this name in double quotes for a string, so correct it or use single quotes");
}

Result<sqlite3_stmt*> Connection::compile_one(std::string_view sql, std::string_view adapted, bool may_keep) {
  std::size_t used = 0;
  auto handle = compile(adapted, &used, may_keep);
  if (!handle) return handle;
  if (*handle == nullptr || !has_no_statement(adapted.substr(used))) {
    sqlite3_finalize(*handle);
    return fail(Error::internal("expected exactly one SQL statement: {}", sql));
  }
  if (Result<> named = check_quoted_names(adapted); !named) {
    sqlite3_finalize(*handle);
    return fail(std::move(named));
  }
  return handle;
}

Result<StatementShape> Connection::prepare(std::string_view sql, std::size_t arguments) {
  auto text = adapt_text(sql);
  if (!text) return fail(std::move(text));
  auto handle = compile_one(sql, text->sql, false);
  if (!handle) return fail(std::move(handle));
  const Defer finalize([&handle] { sqlite3_finalize(*handle); });
  if (const int expected = sqlite3_bind_parameter_count(*handle); std::cmp_not_equal(expected, arguments))
    return fail(Error::internal("got {} arguments for {} SQL parameters: {}", arguments, expected, sql));
  StatementShape shape;
  const Columns names = columns_of(*handle);
  for (const std::string& name : *names) {
    const char* declared = sqlite3_column_decltype(*handle, static_cast<int>(shape.size()));
    shape.push_back({name, sort_of_declaration(lower_case(declared != nullptr ? declared : ""))});
  }
  return shape;
}

Result<Answer> Connection::run_new(std::string_view sql, std::span<const Value> parameters, bool may_keep) {
  auto text = adapt_text(sql);
  if (!text) return fail(std::move(text));
  auto handle = compile_one(sql, text->sql, may_keep);
  if (!handle) return fail(std::move(handle));
  declared_rollback_ = declared_rollback_ || text->declares_rollback;
  Statement statement{*handle, controlling_, text->rolls_back};
  // What a DROP or a pragma does is known only when it is compiled.
  if (!may_keep || text->drops || compiled_.sets_pragma ||
      sqlite3_bind_parameter_count(*handle) > kMaxCachedParameters) {
    return execute_once(statement, parameters);
  }
  if (statements_.size() == kMaxCachedStatements) {
    sqlite3_finalize(statements_.begin()->value.handle);
    statements_.erase(statements_.begin());
  }
  return execute(statements_.insert(std::string(sql), statement)->value, parameters);
}

Result<Answer> Connection::execute_once(Statement& statement, std::span<const Value> parameters) {
  const Defer finalize([&statement] { sqlite3_finalize(statement.handle); });
  const Compiled compiled = std::exchange(compiled_, {});
  if (compiled.foreign_keys && options_.read_only) return Answer{{}, true};
  if (compiled.foreign_keys) foreign_keys_.set(*compiled.foreign_keys);
  if (!compiled.dropped_table || options_.read_only) return execute(statement, parameters);
  if (Result<> ready = foreign_keys_.before_drop(*compiled.dropped_table); !ready) return fail(std::move(ready));
  auto answer = execute(statement, parameters);
  foreign_keys_.after_drop();
  return answer;
}

Result<> Connection::bind(sqlite3_stmt* statement, std::span<const Value> parameters, ArgumentForms& forms,
                          std::vector<Value>& converted) {
  const auto expected = static_cast<std::size_t>(sqlite3_bind_parameter_count(statement));
  if (expected != parameters.size()) {
    return fail(Error::internal("got {} arguments for {} SQL parameters: {}", parameters.size(), expected,
                                sqlite3_sql(statement)));
  }
  std::string hazard;
  converted = forms.choose(statement, parameters, hazard);
  if (!converted.empty()) parameters = converted;
  if (!hazard.empty()) {
    if (options_.strict) {
      forms.forget_columns();
      return fail(hazard_error(std::move(hazard)));
    }
    keep_for_log(std::move(hazard));
  }
  for (std::size_t i = 0; i < parameters.size(); ++i) {
    if (const auto* real = std::get_if<double>(&parameters[i]); real != nullptr && std::isnan(*real)) {
      return fail(Error::invalid_argument("argument {} is NaN, which SQLite would turn into NULL", i + 1));
    }
    if (bind_value(statement, static_cast<int>(i) + 1, parameters[i]) != SQLITE_OK) {
      return fail(last_error("bind"));
    }
  }
  Result<> is_text = sqlite3_stmt_readonly(statement) != 0 ? Result<>() : check_utf8(parameters);
  if (is_text || options_.strict) return is_text;
  keep_for_log(is_text.error().message());
  return {};
}

Row Connection::read_row(sqlite3_stmt* statement, const Columns& columns) const {
  std::vector<Value> values;
  values.reserve(columns->size());
  for (std::size_t i = 0; i < columns->size(); ++i) values.push_back(value_of(statement, static_cast<int>(i)));
  return {columns, std::move(values)};
}

Result<Answer> Connection::step_to_end(sqlite3_stmt* statement) {
  Answer answer;
  Columns columns;
  statement_time_.clear();
  const std::int64_t changes_before = sqlite3_total_changes64(handle_);
  for (;;) {
    const int code = sqlite3_step(statement);
    if (code == SQLITE_DONE) break;
    if (code != SQLITE_ROW) {
      // query_only rejects a write before it takes the write lock. sqlite3_stmt_readonly() would also reject pragmas
      // that work on a reader but not inside a transaction, such as wal_checkpoint.
      if (code == SQLITE_READONLY && options_.read_only) return Answer{{}, true};
      Error error = last_error("execute");
      if (error.code() == Code::kResourceExhausted && code != SQLITE_TOOBIG) out_of_space_at_ = steady_now();
      return fail(std::move(error));
    }
    if (statement == script_statement_) continue;
    if (columns == nullptr) columns = columns_of(statement);
    if (answer.rows.size() == options_.max_rows) {
      return fail(skerry::internal::limit_exceeded(
          "the result exceeds {} rows; add a LIMIT or raise DatabaseOptions::max_rows", options_.max_rows));
    }
    answer.rows.push_back(read_row(statement, columns));
  }
  // sqlite3_changes keeps the count of an earlier statement when this one changes nothing.
  if (sqlite3_total_changes64(handle_) != changes_before) answer.changes = sqlite3_changes64(handle_);
  return answer;
}

Result<Answer> Connection::step_without_rounding(sqlite3_stmt* statement, std::span<const Value> parameters) {
  if (sqlite3_stmt_readonly(statement) != 0) return step_to_end(statement);
  is_writing_ = true;
  const Defer written([this] { is_writing_ = false; });
  const RoundingWatch watch(handle_, parameters);
  auto answer = step_to_end(statement);
  if (!answer) return answer;
  for (const RoundingWatch::Column& column : watch.columns()) {
    // Whoever declares a column as real expects it to round, and an integer may equal the rounded value by chance.
    const auto names = own_query<std::string>(
        "select name from pragma_table_xinfo(?) where cid = ? "
        "and (substr(lower(type), 1, 3) in ('num', 'dec', 'jso', 'uui', 'byt') or (? and type like '%int%'))",
        values(column.table, column.index, column.exceeds_integers ? 1 : 0));
    if (names && names->empty()) continue;
    must_roll_back_ = true;
    if (!names) return fail(names.error());
    return fail(Error::invalid_argument(
        "SQLite would round the number for {}.{} to about 15 digits; store exact decimals in a text column",
        column.table, names->front()));
  }
  return answer;
}

Result<Answer> Connection::run(std::string_view sql, std::span<const Value> parameters, Deadline deadline) {
  set_deadline(deadline);
  const auto found = statements_.find(sql);
  if (found == statements_.end()) return run_new(sql, parameters, true);
  if (found->value.control && !controlling_) return fail(Error::internal("prepare: not authorized: {}", sql));
  statements_.touch(found);
  return execute(found->value, parameters);
}

Result<Answer> Connection::run_unlimited(std::string_view sql, std::span<const Value> parameters) {
  const Defer restore([this, limit = std::exchange(options_.max_rows, SIZE_MAX)] { options_.max_rows = limit; });
  return run(sql, parameters, Deadline::max());
}

std::optional<Result<Answer>> Connection::run_at_once(std::string_view sql, std::span<const Value> parameters) {
  const auto found = statements_.find(sql);
  if (found == statements_.end() || found->value.slow_runs_left == 0 || found->value.control != controlling_)
    return std::nullopt;
  statements_.touch(found);
  deadline_ = steady_now() + kRunAtOnceLimit;
  busy_end_ = Deadline::min();
  auto answer = execute(found->value, parameters);
  const bool stopped =
      !answer && (answer.error().code() == Code::kUnavailable || answer.error().code() == Code::kDeadlineExceeded);
  if (stopped) return std::nullopt;
  return answer;
}

Result<Answer> Connection::execute(Statement& statement, std::span<const Value> parameters) {
  std::vector<Value> converted;
  // The reset also releases the statement's locks and its references to the bound values.
  Defer reset([handle = statement.handle] {
    sqlite3_reset(handle);
    sqlite3_clear_bindings(handle);
  });
  Result<> bound = bind(statement.handle, parameters, statement.forms, converted);
  if (!converted.empty()) parameters = converted;
  if (!bound) return fail(std::move(bound));
  const auto begun = steady_now();
  auto answer = step_without_rounding(statement.handle, parameters);
  if (!answer && in_transaction()) {
    if (const auto added = add_column_with_current_time(handle_, sqlite3_sql(statement.handle))) {
      if (*added) return Answer();
      must_roll_back_ = true;
      return fail(added->error());
    }
  }
  if (!answer && statement.rolls_back && is_conflict(sqlite3_extended_errcode(handle_))) must_roll_back_ = true;
  if (!answer && answer.error().code() == Code::kAlreadyExists)
    answer = fail(with_duplicate_columns(answer.error(), violated_key(sqlite3_errmsg(handle_))));
  const auto took = steady_now() - begun;
  if (took <= kQuickRun) {
    statement.slow_runs_left = kMaxSlowRuns;
  } else {
    statement.slow_runs_left = took < kRunAtOnceLimit ? std::max(statement.slow_runs_left - 1, 0) : 0;
  }
  return answer;
}

Result<std::int64_t> Connection::run_each(std::string_view sql, std::span<const std::vector<Value>> lists,
                                          Deadline deadline) {
  std::int64_t changes = 0;
  for (const std::vector<Value>& parameters : lists) {
    auto answer = run(sql, parameters, deadline);
    if (!answer) return fail(std::move(answer));
    changes += answer->changes;
  }
  return changes;
}

Result<> Connection::run_script(std::string_view sql, Deadline deadline) {
  set_deadline(deadline);
  if (sql.contains('\0')) return fail(Error::internal("the SQL text contains a NUL character"));
  while (!sql.empty()) {
    // Only SQLite can tell where a statement ends.
    std::size_t used = 0;
    auto handle = compile(sql, &used, false);
    if (!handle) return fail(std::move(handle));
    const std::string_view source = sql.substr(0, used);
    sql.remove_prefix(used);
    if (*handle == nullptr) continue;  // a comment
    const auto text = adapt_text(source);
    const bool unchanged = text && text->sql == source;
    Result<> named = unchanged ? check_quoted_names(source) : Result<>();
    if (!unchanged || !named) sqlite3_finalize(*handle);
    if (!named) return named;
    declared_rollback_ = declared_rollback_ || (text && text->declares_rollback);
    Statement statement{*handle, false, false};
    script_statement_ = unchanged ? *handle : nullptr;
    auto answer = unchanged ? execute_once(statement, {}) : run_new(source, {}, false);
    script_statement_ = nullptr;
    if (!answer) return fail(std::move(answer));
  }
  return {};
}

Result<> Connection::open_cursor(Cursor& cursor, const Call& call) {
  auto text = adapt_text(call.sql);
  if (!text) return fail(std::move(text));
  std::size_t used = 0;
  auto handle = compile(text->sql, &used, false);
  if (!handle) return fail(std::move(handle));
  cursor.handle.reset(*handle, sqlite3_finalize);
  if (sqlite3_column_count(*handle) == 0 || sqlite3_stmt_readonly(*handle) == 0 ||
      !has_no_statement(std::string_view(text->sql).substr(used))) {
    return fail(cannot_stream());
  }
  if (Result<> named = check_quoted_names(text->sql); !named) return named;
  ArgumentForms forms;
  return bind(*handle, call.arguments, forms, cursor.converted);
}

Result<Answer> Connection::read_batch(Cursor& cursor, const Call& call, Deadline deadline) {
  set_deadline(deadline);
  if (!cursor.handle) statement_time_.clear();
  if (Result<> opened = cursor.handle ? Result<>() : open_cursor(cursor, call); !opened) return fail(std::move(opened));
  Answer batch;
  for (std::size_t bytes = 0; bytes < kStreamBatchBytes && batch.rows.size() < kMaxStreamBatchRows;) {
    const int code = sqlite3_step(cursor.handle.get());
    cursor.is_done = code == SQLITE_DONE;
    if (cursor.is_done) break;
    if (code != SQLITE_ROW) return fail(last_error("execute"));
    if (cursor.columns == nullptr) cursor.columns = columns_of(cursor.handle.get());
    bytes += size_in_memory(batch.rows.emplace_back(read_row(cursor.handle.get(), cursor.columns)));
  }
  return batch;
}

Result<Answer> Connection::vacuum(const Call& call, Deadline deadline) {
  // query_only would also forbid writing the copy.
  Result<> ready = options_.read_only ? control("pragma query_only=off", Deadline::max()) : check_file();
  if (!ready) return fail(std::move(ready));
  Result<Answer> answer = within(call.timeout, false, [&] {
    controlling_ = true;  // SQLite attaches the copy and begins a transaction
    const Defer restore([this] { controlling_ = false; });
    set_deadline(deadline);
    return run_new(call.sql, call.arguments, false);
  });
  if (options_.read_only) {
    if (Result<> restored = control("pragma query_only=on", Deadline::max()); !restored)
      return fail(std::move(restored));
  } else {
    max_wal_bytes_ = 0;  // the file shrinks only at a checkpoint
    limit_wal();
  }
  if (answer && answer->needs_writer) return fail(Error::internal("the target of VACUUM INTO is read-only"));
  return answer;
}

Result<> Connection::control(const char* sql, Deadline deadline) {
  controlling_ = true;
  Defer restore([this] { controlling_ = false; });
  auto answer = run(sql, {}, deadline);
  if (!answer) return fail(std::move(answer));
  return {};
}

std::optional<Result<>> Connection::control_at_once(const char* sql) {
  controlling_ = true;
  Defer restore([this] { controlling_ = false; });
  auto answer = run_at_once(sql, {});
  if (!answer) return std::nullopt;
  if (!*answer) return fail(*std::move(answer));
  return Result<>();
}

}  // namespace skerry::sql::internal
