// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/session.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/fixed_limit.h"
#include "skerry/net/internal/host_network.h"
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/simulated_servers.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/typed_value.h"
#include "skerry/sql/postgres/cancel.h"
#include "skerry/sql/postgres/error.h"
#include "skerry/sql/postgres/libpq.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal::postgres {
namespace {

// The server ignores a cancel request that arrives between two statements, so it is repeated.
constexpr std::chrono::milliseconds kCancelInterval{250};
// Each read on a shared connection needs a request of its own, and the pool waits only a few seconds for all of them.
constexpr std::chrono::milliseconds kNextReadCancelInterval{2};
// Leaves time for another request before the pool gives the session up.
constexpr std::chrono::seconds kCancelTimeout{2};
// The server's limit for one message.
constexpr std::size_t kMaxArgumentBytes = (1U << 30U) - 1;
constexpr std::size_t kMaxCopyMessageBytes = 256 * 1024;
// A larger buffer is freed after its request.
constexpr std::size_t kUsualOutputBytes = 64 * 1024;

constexpr std::string_view kBaseTypeSql =
    "with recursive t(id, base) as (select 0::oid, ?::oid union all select oid, typbasetype from pg_catalog.pg_type, t "
    "where oid = base) select id from t where base = 0";

bool is_utc(const char* zone) {
  constexpr auto kNames = std::to_array<std::string_view>({"UTC", "Etc/UTC", "GMT", "Etc/GMT"});
  return zone == nullptr || std::ranges::find(kNames, zone) != kNames.end();
}

// The types arrive with the statement's first result, so it is too late to refuse it.
void warn_of_conversions(CachedStatement& cached, std::span<const Value> arguments) {
  const TypeList& types = cached.parameter_types.empty() ? cached.plan.actual : cached.parameter_types;
  for (std::size_t i = 0; !cached.has_warned && i < std::min(types.size(), arguments.size()); ++i) {
    const std::string_view problem = surprising_conversion(types[i], arguments[i]);
    if (problem.empty()) continue;
    cached.has_warned = true;
    log::warning("PostgreSQL changes an argument to fit the type of its parameter",
                 {{"statement", cached.text.summary}, {"argument", i + 1}, {"problem", problem}});
  }
}

}  // namespace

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
      if (without_type(*string).contains('\0'))
        return fail(Error::invalid_argument("PostgreSQL text cannot contain a NUL character").with_private_message());
    }
  }
  if (arguments.size() > kMaxArguments || bytes > kMaxArgumentBytes) {
    return fail(
        skerry::internal::limit_exceeded("a statement is limited to 65,535 arguments and 1 GiB; use copy_rows()"));
  }
  return {};
}

Session::Session(Host host, std::size_t max_rows) : PooledSession(std::move(host)), max_rows_(max_rows) {}

Session::~Session() {
  // libpq's farewell must not complete an abandoned request.
  if (!output_.empty()) ::shutdown(libpq().PQsocket(handle_), SHUT_RDWR);
  libpq().PQfinish(handle_);
}

Task<std::unique_ptr<Session>> Session::open(Host host, DatabaseOptions options) {
  std::unique_ptr<Session> session(new Session(std::move(host), options.max_rows));
  co_await session->log_in();
  co_await session->configure(std::move(options));
  co_return std::move(session);
}

// libpq's steps read password and certificate files and derive SCRAM keys, so they run on the blocking pool. The waits
// for the network happen here.
Task<> Session::log_in() {
  if (SimulatedServers* servers = simulated_servers()) {
    transport_ = co_await servers->connect(host_, &watch_.simulate());
    co_return co_await attach();
  }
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
  if (libpq().PQsetnonblocking(handle_, 1) != 0) co_await lose();
  transport_ = co_await Transport::take_over(handle_);
  co_await attach();
}

Task<> Session::configure(DatabaseOptions options) {
  is_strict_ = options.strict;
  StatementResult process;
  // A simulated session has no handle, and its process would differ from run to run.
  if (handle_ != nullptr) add(statement("select pg_backend_pid()"), {}, &process);
  // Poolers keep these two settings for each client.
  const std::vector<Value> zone = values(options.postgres.time_zone);
  if (!options.postgres.time_zone.empty()) add("select set_config('timezone', ?, false)", zone);
  const char* date_style = libpq().PQparameterStatus(handle_, "DateStyle");
  if (date_style == nullptr || !std::string_view(date_style).starts_with("ISO")) add("set datestyle = iso");
  const char* interval_style = libpq().PQparameterStatus(handle_, "IntervalStyle");
  if (interval_style != nullptr && std::string_view(interval_style) != "postgres") add("set intervalstyle = postgres");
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
  // By default, the server keeps the session of a lost machine, and its locks, for over two hours. The catalog leaves
  // out what an operator has set, and what another server lacks.
  if (direct) {
    // The other hosts wait for those locks. No probe is sent while a reply is unacknowledged, hence the user timeout.
    const auto [idle, interval] = net::watches_other_hosts() ? std::pair(4, 2) : std::pair(15, 5);
    add(
        fmt::format("select set_config(name, value, false) from pg_catalog.pg_settings join (values "
                    "('tcp_keepalives_idle', '{}'), ('tcp_keepalives_interval', '{}'), ('tcp_keepalives_count', '3'), "
                    "('tcp_user_timeout', '{}s')) "
                    "as wanted (name, value) using (name) where source = 'default'",
                    idle, interval, idle + (3 * interval)));
  }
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

std::string_view Session::database() const { return handle_ != nullptr ? libpq().PQdb(handle_) : "simulated"; }

Error Session::lose() {
  lost_ = true;
  Error error = Error::unavailable("lost the connection to PostgreSQL at {}:{}", host_.name, host_.port)
                    .with_detail("sqlstate", "08006");
  if (!error_) return error;
  return std::move(error).caused_by(*error_);
}

// What has been sent may still take effect, so the session stays busy.
Error Session::malformed(const Reply& reply) {
  busy_ = true;
  error_ =
      Error::internal("the server sent a malformed or unexpected message of type {}", static_cast<int>(reply.type));
  return lose();
}

CachedStatement& Session::statement(std::string_view sql) {
  if (const auto found = statements_.find(sql); found != statements_.end()) return found->second;
  return statements_.emplace(sql, CachedStatement{.text = scan_statement(sql)}).first->second;
}

Task<> Session::reset_statements(Timeout timeout) {
  if (keeps_state_) co_await run_simple("deallocate all", timeout);
  statements_.clear();
  variants_.clear();
  stale_ = invalidated_ = false;
}

void Session::add(CachedStatement& statement, std::span<const Value> arguments, StatementResult* result,
                  RowTaker* taker) {
  CachedStatement* chosen = &statement;
  if (!statement.variants.empty()) {
    const auto found = statement.variants.find(type_signature(statement.text, arguments));
    if (found != statement.variants.end()) chosen = found->second;
  }
  queue_.push_back({chosen, arguments, result, taker});
  Request& request = queue_.back();
  request.converted = wire_values(chosen->text, arguments, chosen->plan.actual);
  if (!request.converted.empty()) request.arguments = request.converted;
}

bool Session::needs_types(const CachedStatement& statement, std::span<const Value> arguments) {
  const std::string signature = type_signature(statement.text, arguments);
  return !signature.empty() && !statement.variants.contains(signature);
}

Task<> Session::learn_types(CachedStatement* statement, std::span<const Value> arguments, Timeout timeout) {
  if (!queue_.empty()) co_await exchange(timeout);
  TypePlan plan = co_await plan_types(&statement->text, arguments, [&](TypeList declared) {
    return describe(&statement->text, std::move(declared), timeout);
  });
  std::string hazard = find_hazard(statement->text, arguments, plan.actual);
  if (!hazard.empty()) co_await report_hazard(is_strict_, std::move(hazard));
  variants_.push_back({.text = statement->text, .prepared_in = turn_, .plan = std::move(plan)});
  statement->variants[type_signature(statement->text, arguments)] = &variants_.back();
}

Task<TypeList> Session::describe(const StatementText* text, TypeList declared, Timeout timeout,
                                 std::optional<ResultShape>* shape) {
  CachedStatement trial{.text = {.sql = text->sql}, .prepared_in = turn_, .plan = {.declared = std::move(declared)}};
  const bool is_nested = !is_idle_;
  if (is_nested) {
    add("savepoint skerry_types");
  } else {
    add_local_settings();
  }
  add(trial);
  queue_.back().only_describes = true;
  if (is_nested) add("release skerry_types");
  const Result<> parsed = co_await exchange(timeout).result();
  if (!parsed && is_nested && is_type_error(parsed.error()))
    co_await run_simple("rollback to skerry_types; release skerry_types", timeout);
  if (!parsed) co_return parsed.error();
  if (shape != nullptr) *shape = std::move(trial.shape);
  TypeList types = std::move(trial.parameter_types);
  types.resize(text->parameters);
  std::unordered_map<unsigned, unsigned> bases;
  for (unsigned& type : types) {
    if (TypeOid{type} < TypeOid::kFirstUserDefined) continue;
    if (!bases.contains(type)) {
      const Value id = std::int64_t{type};
      StatementResult base;
      add(statement(kBaseTypeSql), {&id, 1}, &base);
      co_await exchange(timeout);
      bases[type] = base.rows.empty() ? type : base.rows[0].as<unsigned>().value_or(type);
    }
    type = bases[type];
  }
  co_return types;
}

void Session::add_local_settings() {
  if (!keeps_state_) add(settings_.sql, settings_.arguments);
}

Task<> Session::exchange(Timeout timeout) {
  const Defer clear([this] { queue_.clear(); });
  co_await skerry::internal::EndIfCancelled();
  co_await send_queue();
  Result<> read = co_await with_timeout(timeout, read_replies()).result();
  if (!read) co_await explain(std::move(read).error(), timeout);
  if (error_) co_await *error_;
}

Task<> Session::cancel_statement() {
  retire();
  if (transport_->cancel()) co_return;
  // The session may end during the wait.
  const bool is_first = !std::exchange(has_cancelled_, true);
  const std::string server = fmt::format("{}:{}", host_.name, host_.port);
  const Result<> sent = co_await with_timeout(kCancelTimeout, send_cancel_request(handle_)).result();
  if (sent || !is_first) co_return;
  log::warning(
      "PostgreSQL has not confirmed a cancel request, so an abandoned statement may still run; check the server and "
      "any proxy in front of it",
      {{"server", server}, {"error", sent.error().to_string()}});
}

Task<> Session::exchange_apart(Timeout timeout, Report report, std::function<void()> on_excess) {
  on_excess_ = std::move(on_excess);
  const Defer clear([this] { queue_.clear(); });
  co_await skerry::internal::EndIfCancelled();
  co_await start_request();
  partly_read_ = false;  // the reply will cause an edge
  answered_ = 0;
  for (Request& request : queue_) {
    // The locks of one transaction do not protect the statements of the next.
    start_turn();
    unnamed_ = nullptr;
    encode(request);
    append_sync(output_);
  }
  open_syncs_ = queue_.size();
  co_await write_some();
  while (busy_) {
    later_syncs_ = open_syncs_ - 1;
    Result<> read = take_replies();
    if (read && awaits_sync()) read = co_await with_timeout(timeout, read_replies()).result();
    if (!read) co_await explain(std::move(read).error(), timeout);
    report(std::exchange(error_, std::nullopt));
  }
}

Error Session::explain(Error error, Timeout timeout) const {
  if (error.code() != Code::kDeadlineExceeded) return error;
  return Error::deadline_exceeded("PostgreSQL at {}:{} did not answer within {} ms; see statement_timeout", host_.name,
                                  host_.port, timeout.count());
}

// A reply that is left from the last request would be taken for the answer to this one.
Result<> Session::start_request() {
  error_.reset();
  while (const std::optional<Reply> reply = input_.next()) {
    if (reply->type == ReplyType::kError) error_ = statement_error(reply->body);
    if (!reply->is_unsolicited() || !take_other(*reply)) return fail(lose());
  }
  busy_ = true;
  open_syncs_ = 1;
  later_syncs_ = 0;
  return {};
}

Result<> Session::send_queue() {
  for (const Request& request : queue_) {
    if (Result<> valid = check_arguments(request.statement->text, request.arguments); !valid) return valid;
    if (Result<> exact = check_reals(request.statement->text, request.arguments, request.statement->plan.actual);
        !exact) {
      invalidate_statements();  // the column may get another type
      return exact;
    }
  }
  if (Result<> started = start_request(); !started) return started;
  partly_read_ = false;  // the reply will cause an edge
  unnamed_ = nullptr;
  answered_ = 0;
  for (Request& request : queue_) encode(request);
  append_sync(output_);
  return write_some();
}

void Session::encode(Request& request) {
  CachedStatement& cached = *request.statement;
  if (request.only_describes) {
    append_parse(output_, "", cached.text.sql, cached.plan.declared);
    append_describe_statement(output_, "");
    return;
  }
  const bool may_prepare = keeps_state_ && cached.text.kind != StatementKind::kUtility;
  if (may_prepare && cached.name.empty()) {
    cached.name = fmt::format("skerry_{}", ++names_);
    cached.prepared_in = turn_;
    cached.shape.reset();
    request.prepares = true;
    append_parse(output_, cached.name, cached.text.sql, cached.plan.declared);
    append_describe_statement(output_, cached.name);
  }
  // The turn that prepared the statement holds locks on its tables.
  request.uses_name = may_prepare && (cached.prepared_in == turn_ ||
                                      std::ranges::equal(cached.parameter_types, request.arguments, holds_unchanged));
  if (request.uses_name) {
    request.is_binary = cached.shape.has_value();
    append_bind(output_, cached.name, request.arguments, cached.shape ? &*cached.shape : nullptr);
  } else {
    if (std::exchange(unnamed_, &cached) != &cached || !may_prepare)
      append_parse(output_, "", cached.text.sql, cached.plan.declared);
    append_bind(output_, "", request.arguments, nullptr);
    append_describe_portal(output_);
  }
  append_execute(output_);
}

Result<> Session::write_some() {
  const Transfer sent = transport_->write(std::string_view(output_).substr(sent_bytes_));
  if (sent.is_broken) {
    // The server may have said why it closed the connection.
    for (Result<bool> got = read_some(); got && *got;) got = read_some();
    for (auto reply = input_.next(); reply && take_other(*reply);) reply = input_.next();
    return fail(lose());
  }
  sent_bytes_ += sent.bytes;
  if (sent_bytes_ < output_.size()) return {};
  sent_bytes_ = 0;
  output_.clear();
  if (output_.capacity() > kUsualOutputBytes) output_.shrink_to_fit();
  return {};
}

// Returns whether anything has arrived.
Result<bool> Session::read_some() {
  const Transfer got = transport_->read(input_.space());
  if (got.is_broken) return fail(lose());
  input_.add(got.bytes);
  partly_read_ = !got.must_wait;
  return got.bytes > 0;
}

// Also reads, because the server stops reading when its own output is blocked. If the connection ends meanwhile, the
// replies that have arrived may hold the reason, so they are taken first.
Task<> Session::flush() {
  while (!output_.empty()) {
    co_await yield();
    co_await watch_.wait(POLLIN | POLLOUT);
    if (!read_some()) co_return;
    co_await write_some();
  }
}

Task<> Session::receive() {
  for (bool has_arrived = false; !has_arrived;) {
    if (lost_) co_await lose();
    if (partly_read_) {
      co_await yield();  // a large result must not hold the worker
    } else {
      co_await watch_.input();
    }
    watch_.take_input();
    has_arrived = co_await read_some();
  }
}

Task<> Session::read_replies() {
  if (!output_.empty()) co_await flush();
  for (;;) {
    co_await take_replies();
    if (!awaits_sync()) co_return;
    co_await receive();
  }
}

// After an error, the server skips everything up to the Sync.
Result<> Session::take_replies() {
  const std::size_t end = queue_.size() - later_syncs_;
  while (awaits_sync()) {
    const std::optional<Reply> reply = input_.next();
    if (!reply) return {};
    const bool is_for_request = answered_ < end && !error_ && !reply->is_unsolicited();
    if (Result<> taken = is_for_request ? take_reply(queue_[answered_], *reply) : take_other(*reply); !taken)
      return taken;
  }
  while (answered_ < end) end_request(queue_[answered_]);
  return {};
}

Result<> Session::take_reply(Request& request, const Reply& reply) {
  CachedStatement& cached = *request.statement;
  if (request.only_describes && (reply.type == ReplyType::kNoData || reply.type == ReplyType::kRowDescription)) {
    if (reply.type == ReplyType::kRowDescription) cached.shape = read_row_description(reply.body);
    end_request(request);
    return {};
  }
  switch (reply.type) {
    case ReplyType::kDataRow:
      return take_row(request, reply.body);
    case ReplyType::kParseComplete:
    case ReplyType::kBindComplete:
    case ReplyType::kNoData:
      return {};
    case ReplyType::kParameterDescription: {
      auto types = read_parameter_description(reply.body);
      if (!types) return fail(malformed(reply));
      cached.parameter_types = *std::move(types);
      request.prepares = false;
      return {};
    }
    case ReplyType::kRowDescription:
      return take_shape(request, reply.body);
    case ReplyType::kCommandComplete:
    case ReplyType::kEmptyQuery:
      if (request.result != nullptr) request.result->changes += read_changed_rows(reply.body);
      end_request(request);
      return {};
    case ReplyType::kError:
      error_ = statement_error(reply.body);
      if ((request.uses_name || !cached.plan.actual.empty()) && cached.prepared_in != turn_ &&
          may_be_stale_statement(*error_))
        stale_ = true;
      // The form of an argument may no longer suit its column.
      if (!request.converted.empty() && !cached.plan.actual.empty() && error_->detail("sqlstate") == "22P02")
        invalidated_ = true;
      return {};
    default:
      return fail(malformed(reply));
  }
}

Result<> Session::take_shape(const Request& request, std::string_view body) {
  std::optional<ResultShape>& shape = request.uses_name ? request.statement->shape : unnamed_shape_;
  shape = read_row_description(body);
  passing_row_.reset();
  if (!shape) return fail(malformed({ReplyType::kRowDescription, body}));
  if (request.result != nullptr) warn_of_local_timestamps(*shape);
  return {};
}

Result<> Session::take_row(Request& request, std::string_view body) {
  if (request.result == nullptr) return {};
  if (request.taker != nullptr ? request.rows++ == max_rows_ : request.result->rows.size() == max_rows_) {
    error_ = skerry::internal::limit_exceeded(
        "the result exceeds {} rows; add a LIMIT or raise DatabaseOptions::max_rows", max_rows_);
    // The statements behind this one still need their answers, so its other rows are read and dropped.
    if (later_syncs_ == 0) return fail(*std::exchange(error_, std::nullopt));
    on_excess_();
    return {};
  }
  const std::optional<ResultShape>& shape = request.uses_name ? request.statement->shape : unnamed_shape_;
  if (!shape) return fail(malformed({ReplyType::kDataRow, body}));
  Row& row = request.taker == nullptr ? request.result->rows.emplace_back(shape->names, std::vector<Value>())
             : passing_row_           ? *passing_row_
                                      : passing_row_.emplace(shape->names, std::vector<Value>());
  if (!read_data_row(body, *shape, request.is_binary, RowTaker::values_of(row)))
    return fail(malformed({ReplyType::kDataRow, body}));
  if (request.taker != nullptr) request.taker->take(row);
  return {};
}

// Whether it has succeeded, failed or been skipped.
void Session::end_request(Request& request) {
  if (request.prepares) request.statement->name.clear();
  warn_of_conversions(*request.statement, request.arguments);
  unnamed_shape_.reset();
  passing_row_.reset();
  ++answered_;
}

void Session::warn_of_local_timestamps(const ResultShape& shape) {
  for (std::size_t i = 0; has_local_zone_ && i < shape.columns.size(); ++i) {
    if (!is_timestamp_without_zone(shape.columns[i].type)) continue;
    has_local_zone_ = false;
    log::warning(
        "a timestamp column is read as UTC, but the server writes the current time into it in its own zone; use "
        "timestamptz, or set PostgresOptions::time_zone",
        {{"column", (*shape.names)[i]}, {"zone", libpq().PQparameterStatus(handle_, "TimeZone")}});
  }
}

// Keeps what a reply says about the session, and discards the rest. The commit of an implicit transaction can fail
// after its last statement has succeeded.
Result<> Session::take_other(const Reply& reply) {
  switch (reply.type) {
    case ReplyType::kReadyForQuery:
      if (open_syncs_ == 0 || reply.body.size() != 1) return fail(malformed(reply));
      is_idle_ = reply.body == "I";
      is_copying_ = false;
      busy_ = --open_syncs_ > 0;
      input_.shrink();
      return {};
    case ReplyType::kError:
      if (!error_) error_ = statement_error(reply.body);
      return {};
    case ReplyType::kNotification: {
      auto notification = read_notification(reply.body);
      if (!notification) return fail(malformed(reply));
      if (keeps_notifications_) notifications_.push_back(*std::move(notification));
      return {};
    }
    case ReplyType::kCopyIn:
    case ReplyType::kCopyOut:
    case ReplyType::kCopyDone:
      is_copying_ = reply.type != ReplyType::kCopyDone;
      return {};
    case ReplyType::kMalformed:
      return fail(malformed(reply));
    default:
      return {};
  }
}

Task<> Session::drain() {
  while (busy_) {
    // Sending the rest of an abandoned request could commit it, and the server would wait for the rest of a COPY.
    if (!output_.empty() || is_copying_) co_await lose();
    if (const std::optional<Reply> reply = input_.next()) {
      co_await take_other(*reply);
    } else {
      co_await receive();
    }
  }
}

Task<> Session::recover(Timeout timeout) {
  queue_.clear();
  passing_row_.reset();
  co_await attach();
  if (busy_) {
    invalidate_statements();  // drain() does not track which statements were prepared
    Result<> drained = co_await with_timeout(kCancelDelay, drain()).result();
    auto interval = open_syncs_ > 1 ? kNextReadCancelInterval : kCancelInterval;
    while (!drained) {
      const std::size_t unanswered = open_syncs_;
      co_await cancel_statement();
      if (lost_) co_return;
      drained = co_await with_timeout(interval, drain()).result();
      interval = open_syncs_ < unanswered ? kNextReadCancelInterval : std::min(2 * interval, kCancelInterval);
    }
  }
  if (!retired_ && in_transaction()) co_await run_simple("rollback", timeout);
}

Task<Reply> Session::next_reply(Timeout timeout) {
  for (;;) {
    if (const std::optional<Reply> reply = input_.next()) co_return *reply;
    co_await with_timeout(timeout, receive());
  }
}

// Only the simple protocol allows several statements in one text.
Task<std::int64_t> Session::run_simple(std::string sql, Timeout timeout, CopySource read, CopySink consume) {
  co_await skerry::internal::EndIfCancelled();
  co_await start_request();
  append_query(output_, sql);
  co_await write_some();
  co_await with_timeout(timeout, flush());
  std::int64_t changes = 0;
  while (busy_) {
    const Reply reply = co_await next_reply(timeout);
    co_await take_other(reply);
    if (reply.type == ReplyType::kCommandComplete) {
      changes += read_changed_rows(reply.body);
    } else if (reply.type == ReplyType::kCopyData && consume) {
      co_await consume(std::string(reply.body));
    } else if (reply.type == ReplyType::kCopyIn && read) {
      co_await send_copy_data(std::ref(read), timeout);
    } else if (reply.type == ReplyType::kCopyIn || (reply.type == ReplyType::kCopyOut && !consume)) {
      co_return Error::internal("use copy_in() for COPY FROM STDIN and copy_out() for COPY TO STDOUT");
    }
  }
  if (error_) co_return *error_;
  co_return changes;
}

Task<> Session::send_copy_data(CopySource read, Timeout timeout) {
  for (;;) {
    const Result<std::string> chunk = co_await read().result();
    if (!chunk) error_ = chunk.error();
    if (!chunk || chunk->empty()) break;
    for (std::size_t sent = 0; sent < chunk->size(); sent += kMaxCopyMessageBytes) {
      append_copy_data(output_, std::string_view(*chunk).substr(sent, kMaxCopyMessageBytes));
      co_await write_some();
      co_await with_timeout(timeout, flush());
      // With TLS, libpq reports a failed write as a success and leaves it to the next read to notice.
      if (watch_.take_input() || partly_read_) (void)read_some();
      if (lost_) co_return;
      // A trigger may send a notice for each row.
      for (auto reply = input_.peek(); reply && reply->type == ReplyType::kNotice; reply = input_.peek()) input_.next();
      co_await yield();
    }
  }
  if (error_) {
    append_copy_fail(output_, "the client could not read its input");
  } else {
    append_copy_done(output_);
  }
  co_await write_some();
  co_await with_timeout(timeout, flush());
  is_copying_ = false;
}

std::optional<Notification> Session::take_notification() {
  while (notifications_.empty()) {
    const std::optional<Reply> reply = input_.next();
    if (!reply || !take_other(*reply)) return std::nullopt;
  }
  Notification first = std::move(notifications_.front());
  notifications_.pop_front();
  return first;
}

}  // namespace skerry::sql::internal::postgres
