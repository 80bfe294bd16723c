// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/session.h"

#include <openssl/ssl.h>
#include <poll.h>

#include <algorithm>
#include <array>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/number.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/postgres/cancel.h"
#include "skerry/sql/postgres/error.h"
#include "skerry/sql/postgres/libpq.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal::postgres {
namespace {

// The server ignores a cancel request that arrives between two statements, so it is repeated.
constexpr std::chrono::milliseconds kCancelInterval{250};
// The server's limit for one message.
constexpr std::size_t kMaxArgumentBytes = (1U << 30U) - 1;
constexpr std::size_t kMaxCopyMessageBytes = 256 * 1024;

Result<> check_arguments(const StatementText& text, std::span<const Value> arguments) {
  if (text.parameters != arguments.size()) {
    return fail(
        Error::internal("got {} arguments for {} SQL parameters: {}", arguments.size(), text.parameters, text.summary));
  }
  std::size_t bytes = 0;
  for (const Value& argument : arguments) {
    if (const auto* blob = std::get_if<Blob>(&argument)) bytes += blob->bytes.size();
    if (const auto* string = std::get_if<std::string>(&argument)) {
      bytes += string->size();
      // libpq would silently cut the text short.
      if (string->contains('\0'))
        return fail(Error::invalid_argument("PostgreSQL text cannot contain a NUL character"));
    }
  }
  if (arguments.size() > PQ_QUERY_PARAM_MAX_LIMIT || bytes > kMaxArgumentBytes) {
    return fail(Error::resource_exhausted("a statement is limited to 65,535 arguments and 1 GiB; use copy_rows()"));
  }
  return {};
}

bool is_limited_to(std::size_t max_rows, std::string_view limit, std::span<const Value> arguments) {
  if (!limit.starts_with('$')) return parse_number<std::size_t>(limit).value_or(SIZE_MAX) <= max_rows;
  const std::size_t number = parse_number<std::size_t>(limit.substr(1)).value_or(0);
  if (number == 0 || number > arguments.size()) return false;
  const auto* rows = std::get_if<std::int64_t>(&arguments[number - 1]);
  return rows != nullptr && std::cmp_less_equal(*rows, max_rows);
}

std::int64_t changed_rows(PGresult* reply) {
  const std::string_view tag = libpq().PQcmdStatus(reply);
  if (tag.starts_with("SELECT") || tag.starts_with("FETCH")) return 0;
  return parse_number<std::int64_t>(libpq().PQcmdTuples(reply)).value_or(0);
}

Columns column_names(const PGresult* reply) {
  std::vector<std::string> names;
  for (int i = 0; i < libpq().PQnfields(reply); ++i) names.emplace_back(libpq().PQfname(reply, i));
  return std::make_shared<const std::vector<std::string>>(std::move(names));
}

std::vector<Value> row_values(const PGresult* reply, int row) {
  const int count = libpq().PQnfields(reply);
  std::vector<Value> values;
  values.reserve(static_cast<std::size_t>(count));
  for (int i = 0; i < count; ++i) {
    const std::string_view text(libpq().PQgetvalue(reply, row, i),
                                static_cast<std::size_t>(libpq().PQgetlength(reply, row, i)));
    const bool null = text.empty() && libpq().PQgetisnull(reply, row, i) != 0;
    values.push_back(null ? Value() : parse_text(text, kind_of_type(libpq().PQftype(reply, i))));
  }
  return values;
}

bool is_utc(const char* zone) {
  constexpr auto kNames = std::to_array<std::string_view>({"UTC", "Etc/UTC", "GMT", "Etc/GMT"});
  return zone == nullptr || std::ranges::find(kNames, zone) != kNames.end();
}

// The types arrive with the statement's first result, so it is too late to refuse it.
void warn_of_conversions(CachedStatement& cached, std::span<const Value> arguments) {
  for (std::size_t i = 0; !cached.has_warned && i < std::min(cached.parameter_types.size(), arguments.size()); ++i) {
    const std::string_view problem = surprising_conversion(cached.parameter_types[i], arguments[i]);
    if (problem.empty()) continue;
    cached.has_warned = true;
    log::warning("PostgreSQL changes an argument to fit the type of its parameter",
                 {{"statement", cached.text.summary}, {"argument", i + 1}, {"problem", problem}});
  }
}

bool starts_copy(const PGresult* reply) {
  const ExecStatusType status = libpq().PQresultStatus(reply);
  return status == PGRES_COPY_IN || status == PGRES_COPY_OUT || status == PGRES_COPY_BOTH;
}

}  // namespace

void Session::ClearResult::operator()(PGresult* result) const { libpq().PQclear(result); }

Session::Session(Host host, std::size_t max_rows) : PooledSession(std::move(host)), max_rows_(max_rows) {}

Session::~Session() { libpq().PQfinish(handle_); }

Task<std::unique_ptr<Session>> Session::open(Host host, DatabaseOptions options) {
  std::unique_ptr<Session> session(new Session(std::move(host), options.max_rows));
  co_await session->log_in();
  co_await session->configure(std::move(options));
  co_return std::move(session);
}

// libpq's steps read password and certificate files and derive SCRAM keys, so they run on the blocking pool. The waits
// for the network happen here.
Task<> Session::log_in() {
  std::vector<const char*> names;
  std::vector<const char*> texts;
  for (const auto& [name, text] : host_.keywords) {
    names.push_back(name.c_str());
    texts.push_back(text.c_str());
  }
  names.push_back(nullptr);
  texts.push_back(nullptr);
  co_await blocking([&] { handle_ = libpq().PQconnectStartParams(names.data(), texts.data(), 0); });
  libpq().PQsetErrorVerbosity(handle_, PQERRORS_VERBOSE);
  libpq().PQsetNoticeReceiver(handle_, [](void*, const PGresult*) {}, nullptr);  // the default prints to standard error
  auto step = libpq().PQstatus(handle_) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
  while (step != PGRES_POLLING_OK) {
    if (step == PGRES_POLLING_FAILED) co_await connect_error(libpq().PQerrorMessage(handle_));
    co_await watch_.attach(libpq().PQsocket(handle_));
    co_await watch_.wait(step == PGRES_POLLING_READING ? POLLIN : POLLOUT);
    watch_.detach();  // the next step may replace the socket
    step = co_await blocking([this] { return libpq().PQconnectPoll(handle_); });
  }
  if (libpq().PQsetnonblocking(handle_, 1) != 0 || libpq().PQenterPipelineMode(handle_) == 0) co_await lose();
  co_await attach();
}

Task<> Session::configure(DatabaseOptions options) {
  StatementResult process;
  add(statement("select pg_backend_pid()"), {}, &process);
  // Poolers keep these two settings for each client.
  const std::vector<Value> zone = values(options.postgres.time_zone);
  if (!options.postgres.time_zone.empty()) add("select set_config('timezone', ?, false)", zone);
  const char* date_style = libpq().PQparameterStatus(handle_, "DateStyle");
  if (date_style == nullptr || !std::string_view(date_style).starts_with("ISO")) add("set datestyle = iso");
  co_await exchange(options.postgres.connect_timeout);
  has_local_zone_ = options.postgres.time_zone.empty() && !is_utc(libpq().PQparameterStatus(handle_, "TimeZone"));
  // A pooler announces a process ID of its own making.
  const bool direct = process.rows.size() == 1 && process.rows[0].as<int>() == libpq().PQbackendPID(handle_);
  const bool keeps_state = options.postgres.session_state.value_or(direct);
  // With extra_float_digits = 0, which some servers have, a double would lose its last digits on the way here.
  settings_ = {
      "select set_config('idle_in_transaction_session_timeout', ?2, ?1), set_config('extra_float_digits', '3', ?1)",
      values(!keeps_state, options.postgres.idle_transaction_timeout.count())};
  if (!options.schema.empty()) {
    settings_.sql += ", set_config('search_path', ?3, ?1)";
    std::string path = quote_identifier(options.schema);
    for (const std::string& shared : options.postgres.shared_schemas) path.append(", ") += quote_identifier(shared);
    settings_.arguments.emplace_back(std::move(path));
  }
  if (!keeps_state) co_return;
  add(settings_.sql, settings_.arguments);
  co_await exchange(options.postgres.connect_timeout);
  keeps_state_ = true;
}

Result<> Session::attach() {
  if (lost_) return fail(lose());
  if (Result<> attached = watch_.attach(libpq().PQsocket(handle_)); !attached) return attached;
  if (!watch_.take_input()) return {};
  partly_read_ = true;
  if (busy_ || !watch_.is_ready(POLLRDHUP)) return {};
  error_.reset();
  return fail(lose());
}

bool Session::in_transaction() const { return libpq().PQtransactionStatus(handle_) != PQTRANS_IDLE; }

std::string_view Session::database() const { return libpq().PQdb(handle_); }

Error Session::lose() {
  lost_ = true;
  Error error = Error::unavailable("lost the connection to PostgreSQL at {}:{}", host_.name, host_.port)
                    .with_detail("sqlstate", "08006");
  if (!error_) return error;
  return std::move(error).caused_by(*error_);
}

CachedStatement& Session::statement(std::string_view sql) {
  if (const auto found = statements_.find(sql); found != statements_.end()) return found->second;
  return statements_.emplace(sql, CachedStatement{.text = scan_statement(sql)}).first->second;
}

Task<> Session::reset_statements(Timeout timeout) {
  if (keeps_state_) co_await run_simple("deallocate all", timeout);
  statements_.clear();
  stale_ = invalidated_ = false;
}

void Session::add(CachedStatement& statement, std::span<const Value> arguments, StatementResult* result) {
  queue_.push_back({&statement, arguments, result});
}

void Session::add_local_settings() {
  if (!keeps_state_) add(settings_.sql, settings_.arguments);
}

Task<> Session::exchange(Timeout timeout) {
  const Defer clear([this] { queue_.clear(); });
  co_await skerry::internal::EndIfCancelled();
  co_await send_queue();
  Result<> read = co_await with_timeout(timeout, read_replies()).result();
  if (!read && read.error().code() == Code::kDeadlineExceeded) {
    co_await Error::deadline_exceeded("PostgreSQL at {}:{} did not answer within {} ms; see statement_timeout",
                                      host_.name, host_.port, timeout.count());
  }
  co_await std::move(read);
  if (error_) co_await *error_;
}

Result<> Session::send_queue() {
  for (const Request& request : queue_) {
    if (Result<> valid = check_arguments(request.statement->text, request.arguments); !valid) return valid;
  }
  error_.reset();
  busy_ = true;
  partly_read_ = false;  // the reply will cause an edge
  unnamed_ = nullptr;
  for (Request& request : queue_) {
    if (!send(request)) return fail(lose());
  }
  if (libpq().PQpipelineSync(handle_) == 0) return fail(lose());
  return {};
}

// Strings and blobs are not copied.
void Session::point_at(std::span<const Value> arguments) {
  const std::size_t size = arguments.size();
  if (numbers_.size() < size) numbers_.resize(size);
  pointers_.assign(size, nullptr);
  lengths_.assign(size, 0);
  formats_.assign(size, 0);
  for (std::size_t i = 0; i < size; ++i) {
    const Value& argument = arguments[i];
    if (const auto* text = std::get_if<std::string>(&argument)) {
      pointers_[i] = text->c_str();
    } else if (const auto* blob = std::get_if<Blob>(&argument)) {
      pointers_[i] = blob->bytes.data();
      lengths_[i] = static_cast<int>(blob->bytes.size());
      formats_[i] = 1;  // binary
    } else if (!std::holds_alternative<std::monostate>(argument)) {
      numbers_[i].clear();
      append_plain_text(numbers_[i], argument);
      pointers_[i] = numbers_[i].c_str();
    }
  }
}

// Arguments have no declared type, so that the server infers it.
bool Session::send(Request& request) {
  point_at(request.arguments);
  const int count = static_cast<int>(request.arguments.size());
  CachedStatement& cached = *request.statement;
  const char* sql = cached.text.sql.c_str();
  const bool may_prepare = keeps_state_ && cached.text.kind != StatementKind::kUtility;
  if (may_prepare && cached.name.empty()) {
    cached.name = fmt::format("skerry_{}", ++names_);
    cached.prepared_in = turn_;
    request.prepares = true;
    if (libpq().PQsendPrepare(handle_, cached.name.c_str(), sql, count, nullptr) == 0) return false;
    if (libpq().PQsendDescribePrepared(handle_, cached.name.c_str()) == 0) return false;
  }
  // The turn that prepared the statement holds locks on its tables.
  request.uses_name = may_prepare && (cached.prepared_in == turn_ ||
                                      std::ranges::equal(cached.parameter_types, request.arguments, holds_unchanged));
  if (!request.uses_name) {
    cached.columns = nullptr;  // only a prepared statement always returns the same columns
    if (std::exchange(unnamed_, &cached) != &cached || !may_prepare) {
      return libpq().PQsendQueryParams(handle_, sql, count, nullptr, pointers_.data(), lengths_.data(), formats_.data(),
                                       0) != 0;
    }
  }
  return libpq().PQsendQueryPrepared(handle_, request.uses_name ? cached.name.c_str() : "", count, pointers_.data(),
                                     lengths_.data(), formats_.data(), 0) != 0;
}

// Also reads, because the server stops reading when its own output is blocked.
Task<> Session::flush() {
  unsent_ = true;
  while (const int state = libpq().PQflush(handle_)) {
    if (state < 0) co_await lose();
    co_await yield();
    co_await watch_.wait(POLLIN | POLLOUT);
    if (libpq().PQconsumeInput(handle_) == 0) co_await lose();
    partly_read_ = true;
  }
  unsent_ = false;
}

bool Session::has_unread_input() const {
  const auto* tls = static_cast<const SSL*>(libpq().PQsslStruct(handle_, "OpenSSL"));
  return (tls != nullptr && SSL_pending(tls) > 0) || watch_.is_ready(POLLIN);
}

Task<> Session::receive() {
  if (partly_read_ && has_unread_input()) {
    co_await yield();  // a large result must not hold the worker
  } else {
    co_await watch_.input();
  }
  watch_.take_input();
  partly_read_ = true;
  if (libpq().PQconsumeInput(handle_) == 0) co_await lose();
}

Task<Session::Reply> Session::next_reply() {
  while (libpq().PQisBusy(handle_) != 0) co_await receive();
  if (libpq().PQstatus(handle_) != CONNECTION_OK) co_return lose();
  co_return Reply(libpq().PQgetResult(handle_));
}

// libpq ends the replies to each command with a null.
Task<> Session::read_replies() {
  co_await flush();
  for (Request& request : queue_) {
    if (request.prepares) co_await read_preparation(&request);
    warn_of_conversions(*request.statement, request.arguments);
    // Single-row mode costs three allocations per row, but without it libpq would buffer any number of rows.
    if (!is_limited_to(max_rows_, request.statement->text.limit, request.arguments))
      libpq().PQsetSingleRowMode(handle_);
    while (const Reply reply = co_await next_reply()) co_await take_reply(request, reply.get());
  }
  co_await drain();
}

// The replies to two commands: prepare and describe.
Task<> Session::read_preparation(Request* request) {
  CachedStatement& cached = *request->statement;
  for (int command = 0; command < 2; ++command) {
    while (const Reply reply = co_await next_reply()) {
      if (libpq().PQresultStatus(reply.get()) != PGRES_COMMAND_OK) cached.name.clear();
      cached.parameter_types.clear();
      for (int i = 0; i < libpq().PQnparams(reply.get()); ++i)
        cached.parameter_types.push_back(libpq().PQparamtype(reply.get(), i));
      co_await take_reply(*request, reply.get());
    }
  }
}

void Session::warn_of_local_timestamps(const PGresult* reply) {
  for (int i = 0; has_local_zone_ && i < libpq().PQnfields(reply); ++i) {
    if (!is_timestamp_without_zone(libpq().PQftype(reply, i))) continue;
    has_local_zone_ = false;
    log::warning(
        "a timestamp column is read as UTC, but the server writes the current time into it in its own zone; use "
        "timestamptz, or set PostgresOptions::time_zone",
        {{"column", libpq().PQfname(reply, i)}, {"zone", libpq().PQparameterStatus(handle_, "TimeZone")}});
  }
}

Result<> Session::take_reply(const Request& request, PGresult* reply) {
  CachedStatement& cached = *request.statement;
  const ExecStatusType status = libpq().PQresultStatus(reply);
  if (status == PGRES_FATAL_ERROR && !error_) {
    error_ = statement_error(reply);
    if (request.uses_name && cached.prepared_in != turn_ && may_be_stale_statement(*error_)) stale_ = true;
  }
  if (request.result == nullptr) return {};
  const int rows = libpq().PQntuples(reply);
  request.result->rows.reserve(static_cast<std::size_t>(rows));
  for (int row = 0; row < rows; ++row) {
    if (request.result->rows.size() == max_rows_) {
      return fail(Error::resource_exhausted(
          "the result exceeds {} rows; add a LIMIT or raise DatabaseOptions::max_rows", max_rows_));
    }
    std::vector<Value> fields = row_values(reply, row);
    if (!cached.columns || cached.columns->size() != fields.size()) {
      cached.columns = column_names(reply);
      warn_of_local_timestamps(reply);
    }
    request.result->rows.emplace_back(cached.columns, std::move(fields));
  }
  if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK) request.result->changes += changed_rows(reply);
  return {};
}

Task<> Session::drain() {
  const bool pipelined = libpq().PQpipelineStatus(handle_) != PQ_PIPELINE_OFF;
  for (int nulls = 0; busy_;) {
    // Sending the rest of an abandoned request could commit it.
    if (unsent_) co_await lose();
    const Reply reply = co_await next_reply();
    nulls = reply ? 0 : nulls + 1;
    if (nulls > 1 || starts_copy(reply.get())) co_await lose();
    // The commit of an implicit transaction can fail after its last statement has succeeded.
    if (reply && libpq().PQresultStatus(reply.get()) == PGRES_FATAL_ERROR && !error_)
      error_ = statement_error(reply.get());
    busy_ = pipelined ? libpq().PQresultStatus(reply.get()) != PGRES_PIPELINE_SYNC : reply != nullptr;
  }
  if (libpq().PQenterPipelineMode(handle_) == 0) co_await lose();
}

Task<> Session::recover(Timeout timeout) {
  queue_.clear();
  co_await attach();
  if (busy_) {
    invalidate_statements();  // drain() does not track which statements were prepared
    Result<> drained = co_await with_timeout(kCancelDelay, drain()).result();
    while (!drained) {
      retire();
      co_await send_cancel_request(handle_);
      if (lost_) co_return;
      drained = co_await with_timeout(kCancelInterval, drain()).result();
    }
  }
  if (!retired_ && in_transaction()) co_await run_simple("rollback", timeout);
}

// Pipeline mode allows neither several statements in one text nor COPY.
Task<std::int64_t> Session::run_simple(std::string sql, Timeout timeout, CopySource read, CopySink consume) {
  co_await skerry::internal::EndIfCancelled();
  error_.reset();
  busy_ = true;
  if (libpq().PQexitPipelineMode(handle_) == 0 || libpq().PQsendQuery(handle_, sql.c_str()) == 0) co_return lose();
  libpq().PQsetSingleRowMode(handle_);
  co_await with_timeout(timeout, flush());
  std::int64_t changes = 0;
  while (const Reply reply = co_await with_timeout(timeout, next_reply())) {
    const ExecStatusType status = libpq().PQresultStatus(reply.get());
    if (status == PGRES_COPY_IN && read) {
      co_await send_copy_data(std::ref(read), timeout);
    } else if (status == PGRES_COPY_OUT && consume) {
      co_await receive_copy_data(std::ref(consume), timeout);
    } else if (starts_copy(reply.get())) {
      co_return Error::internal("use copy_in() for COPY FROM STDIN and copy_out() for COPY TO STDOUT");
    } else if (status == PGRES_FATAL_ERROR && !error_) {
      error_ = statement_error(reply.get());
    } else {
      changes += changed_rows(reply.get());
    }
  }
  busy_ = false;
  if (libpq().PQenterPipelineMode(handle_) == 0) co_return lose();
  if (error_) co_return *error_;
  co_return changes;
}

Task<> Session::send_copy_data(CopySource read, Timeout timeout) {
  for (;;) {
    const Result<std::string> chunk = co_await read().result();
    if (!chunk) error_ = chunk.error();
    if (!chunk || chunk->empty()) break;
    for (std::size_t sent = 0; sent < chunk->size(); sent += kMaxCopyMessageBytes) {
      const auto size = static_cast<int>(std::min(chunk->size() - sent, kMaxCopyMessageBytes));
      if (libpq().PQputCopyData(handle_, chunk->data() + sent, size) != 1) co_await lose();
      co_await with_timeout(timeout, flush());
      co_await yield();
    }
  }
  if (libpq().PQputCopyEnd(handle_, error_ ? "the client could not read its input" : nullptr) != 1) co_await lose();
  co_await with_timeout(timeout, flush());
}

Task<> Session::receive_copy_data(CopySink consume, Timeout timeout) {
  for (;;) {
    char* data = nullptr;
    const int size = libpq().PQgetCopyData(handle_, &data, 1);
    const Defer release([data] { libpq().PQfreemem(data); });
    if (size == -1) co_return;
    if (size < 0) co_await lose();
    if (size == 0) {
      co_await with_timeout(timeout, receive());
    } else {
      co_await consume(std::string(data, static_cast<std::size_t>(size)));
    }
  }
}

std::optional<Notification> Session::take_notification() {
  const std::unique_ptr<PGnotify, decltype(&PQfreemem)> received(libpq().PQnotifies(handle_), libpq().PQfreemem);
  if (!received) return std::nullopt;
  return Notification{.channel = received->relname, .payload = received->extra};
}

}  // namespace skerry::sql::internal::postgres
