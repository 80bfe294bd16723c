// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/session.h"

#include <boost/describe/class.hpp>
#include <poll.h>

#include <array>
#include <cmath>
#include <map>

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/byte_order.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/fixed_limit.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/streams.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/typed_value.h"
#include "skerry/sql/internal/portable_script.h"
#include "skerry/sql/mysql/error.h"
#include "skerry/sql/mysql/login.h"
#include "skerry/sql/mysql/pooled_stream.h"
#include "skerry/sql/mysql/session_settings.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal::mysql {
namespace {

// The server stops reading while its replies are unread, so queued commands must fit into the sockets' buffers.
constexpr std::size_t kMaxQueuedBytes = 16 * 1024;
constexpr std::size_t kMaxOwnRows = 1'000;
// A parameter takes 500 bytes on the server, and each length of a list is a statement of its own.
constexpr std::size_t kMaxCachedParameters = 10'000;
// A load balancer may lead the connection for KILL to another server.
constexpr int kKillAttempts = 4;
// Another session may change the type of a column.
constexpr std::chrono::seconds kTargetLifetime{5};
constexpr int kCutAggregate = 1260, kIncorrectValue = 1292, kOversizedValue = 1301;

// Errors and counts are read from English messages. At the last two limits, the server would go on with a part of the
// result.
constexpr const char* kSessionSettings =
    "set sql_mode = concat('{},NO_ZERO_DATE,NO_ZERO_IN_DATE,ERROR_FOR_DIVISION_BY_ZERO', "
    "if(locate('ONLY_FULL_GROUP_BY', @@sql_mode), ',ONLY_FULL_GROUP_BY', '')), "
    "lc_messages = 'en_US', completion_type = 0, sql_auto_is_null = 0, sql_select_limit = 18446744073709551615, "
    "group_concat_max_len = 1000000000 /*M! , max_recursive_iterations = 4294967295 */";

constexpr const char* kIsReadOnly = "concat(@@read_only) not in ('0', 'OFF') or @@innodb_read_only";
// The highest max_connections.
constexpr std::size_t kMaxServerSessions = 100'000;

struct ServerFacts {
  std::int64_t id = 0;
  std::string server;
  std::uint32_t max_payload = 0;
  bool is_read_only = false;
};
BOOST_DESCRIBE_STRUCT(ServerFacts, (), (id, server, max_payload, is_read_only))

Result<> check_arguments(const KnownStatement& statement, std::span<const Value> arguments) {
  const StatementText& text = statement.text;
  if (text.arguments != arguments.size() || statement.parameters.size() != text.order.size())
    return fail(Error::internal("got {} arguments for {} SQL parameters: {}", arguments.size(),
                                text.arguments != arguments.size() ? text.arguments : statement.parameters.size(),
                                text.summary));
  if (text.has_parameter_in_values_table)
    return fail(Error::internal("MariaDB loses the arguments of VALUES as a table; write `select ?` instead: {}",
                                text.summary));
  for (const Value& argument : arguments) {
    if (const auto* real = std::get_if<double>(&argument); real != nullptr && !std::isfinite(*real))
      return fail(Error::invalid_argument("MySQL has no infinite numbers and no NaN"));
  }
  return {};
}

Result<> refuse_wrong_result(std::span<const Row> warnings, bool checks_conversions) {
  for (const Row& warning : warnings) {
    if (warning.get<std::string>("level") != "Warning") continue;
    const int code = warning.get<int>("code").value_or(0);
    if (code == kCutAggregate || code == kOversizedValue) {
      return fail(
          skerry::internal::limit_exceeded(
              "a computed value is too long; shorten it or raise the server's max_allowed_packet (MySQL warning {})",
              code)
              .with_detail("mysql", std::to_string(code))
              .with_detail("sqlstate", "HY000"));
    }
    if (code == kIncorrectValue && checks_conversions) {
      return fail(Error::invalid_argument("a text in an argument or a column is not a valid number or time; give each "
                                          "argument the type of its column, or cast that column (MySQL warning {})",
                                          code)
                      .with_detail("mysql", std::to_string(code))
                      .with_detail("sqlstate", "22007"));
    }
  }
  return {};
}

// The warning does not say what asked for the conversion. Without one in the text, it is likely an argument.
bool may_cause_conversion(const KnownStatement& statement, std::span<const Value> arguments) {
  const StatementText& text = statement.text;
  const auto is_suspect = [&](std::size_t at) {
    return !text.has_conversion || at >= statement.targets.size() ||
           !fits_target(arguments[text.order[at]], statement.targets[at]);
  };
  return text.operation != "SET" && std::ranges::any_of(text.operands, is_suspect);
}

// Zero for NULL.
std::size_t kind_of_argument(const Value& argument) {
  return argument.index() + std::variant_size_v<Value> * static_cast<std::size_t>(type_of(argument).kind);
}

const ColumnType* column_of(const KnownStatement& table, const ParameterUse& use) {
  for (std::size_t i = 0; i < table.types.size(); ++i) {
    if (use.position == i || equals_ignoring_case((*table.names)[i], use.column)) return &table.types[i];
  }
  return nullptr;
}

bool is_committing(std::span<const Row> processes, std::int64_t id) {
  constexpr std::array kStates{"handler commit", "query end", "semi-sync", "binlog", "free space"};
  const auto own = std::ranges::find_if(processes, [id](const Row& row) { return row.get<std::int64_t>("id") == id; });
  if (own == processes.end()) return false;
  const std::string state = own->get<std::string>("state").value_or("");
  return own->get<std::string>("info") == "commit" || state == "Commit" ||
         std::ranges::any_of(kStates, [&state](const char* part) { return state.contains(part); });
}

}  // namespace

Session::Session(Host host, DatabaseOptions options, std::shared_ptr<net::TlsClient> tls)
    : PooledSession(std::move(host)), options_(std::move(options)), tls_(std::move(tls)) {}

// Without a farewell, the server logs an aborted connection.
Session::~Session() {
  if (id_ == 0 || lost_ || busy_) return;
  std::string quit;
  append_packets(quit, std::string(1, static_cast<char>(Command::kQuit)));
  const iovec part{quit.data(), quit.size()};
  stream_->try_write({&part, 1});
}

Task<std::unique_ptr<Session>> Session::open(Host host, DatabaseOptions options, std::shared_ptr<net::TlsClient> tls) {
  std::unique_ptr<Session> session(new Session(host, std::move(options), std::move(tls)));
  Result<> done = co_await session->log_in().result();
  if (done) done = co_await session->configure().result();
  if (done) co_return std::move(session);
  const Error* cause = done.error().cause();
  co_return Error(cause != nullptr ? *cause : done.error())
      .annotate(fmt::format("connect to MySQL at {}:{}", host.name, host.port));
}

Task<> Session::log_in() {
  Result<net::Address> found = host_.needs_lookup ? net::Address::from_ip(host_.keywords.at("hostaddr"), host_.port)
                                                  : net::Address::from_path(host_.name);
  const net::Address address = co_await std::move(found);
  std::unique_ptr<PooledStream> plain = co_await PooledStream::connect(address, watch_);
  socket_ = plain->fd();
  stream_ = std::move(plain);
  co_await watch_.attach(socket_);
  Greeting greeting = co_await read_greeting(co_await next_packet());
  // These bytes would pass for a part of the encrypted stream.
  if (!input_.empty()) co_await malformed_reply();
  is_mariadb_ = greeting.is_mariadb;
  Transport transport = address.is_unix() ? Transport::kUnixSocket : Transport::kTcp;
  std::uint8_t sequence = input_.next_sequence();
  if (tls_ && (host_.keywords.at("sslmode") != "preferred" || (greeting.offers_tls && !address.is_unix()))) {
    if (!greeting.offers_tls)
      co_await Error::unauthenticated("the server offers no TLS; give it a certificate, or change ssl-mode");
    append_packets(output_, tls_request(), sequence++);
    co_await flush();
    stream_ = co_await PooledStream::encrypt(std::move(stream_), *tls_, host_.name);
    transport = Transport::kTls;
  }
  Login login(std::move(greeting), host_.keywords.at("password"), transport);
  append_packets(output_, login.start(host_.keywords.at("user")), sequence);
  while (!login.is_done()) {
    co_await flush();
    const std::optional<std::string> answer = co_await login.take(co_await next_packet());
    if (answer) append_packets(output_, *answer, input_.next_sequence());
  }
}

Task<> Session::configure() {
  // The server knows the name UTC only if its time zone tables are loaded.
  const std::string& zone = options_.postgres.time_zone;
  add_text(fmt::format("{}, time_zone = _utf8mb4 x'{}', names utf8mb4 collate {}",
                       fmt::format(kSessionSettings, kFixedModes),
                       hex_encode(zone.empty() || zone == "UTC" ? "+00:00" : zone), kMysqlCollation));
  add_command(Command::kQuery,
              fmt::format("select connection_id() as id, concat_ws(':', @@hostname, @@port, @@server_id) as server, "
                          "@@max_allowed_packet as max_payload, {} as is_read_only",
                          kIsReadOnly),
              unnamed_);
  co_await exchange(options_.postgres.connect_timeout);
  const std::vector<Row>& rows = replies_.back().result().rows;
  if (rows.empty()) co_await malformed_reply();
  ServerFacts facts = co_await rows[0].as<ServerFacts>();
  id_ = facts.id;
  server_ = std::move(facts.server);
  max_payload_bytes_ = facts.max_payload;
  is_read_only_server_ = facts.is_read_only;
}

// A session that selects a database while another is creating it finds the folder without its options, and MariaDB then
// gives the tables the server's character set. A lock that is refused, or whose holder hangs, must not prevent a start.
Task<> Session::use_database(bool may_create) {
  if (database().empty()) co_return;
  if (!may_create) co_return co_await select_database(false);
  const auto timeout = options_.postgres.connect_timeout;
  const auto max_wait = std::chrono::floor<std::chrono::seconds>(timeout / 2);
  const Result<> locked = co_await lock("skerry_create_database", timeout, max_wait).result();
  holds_locks_ = false;
  if (!locked && (lost_ || busy_)) co_await Error(locked.error());
  co_await select_database(true);
  if (locked) {
    add_text("do release_all_locks()");
    co_return co_await exchange(timeout);
  }
  log::warning("selected a MySQL database without its lock; if it is new, check the character set of its tables",
               {{"database", database()}, {"error", locked.error().message()}});
}

Task<> Session::select_database(bool may_create) {
  add_command(Command::kUse, database(), unnamed_);
  Result<> used = co_await exchange(options_.postgres.connect_timeout).result();
  if (used || used.error().code() != Code::kNotFound || !may_create) co_return co_await std::move(used);
  if (is_read_only_server_)
    co_await Error::unavailable("cannot create the database {}, because MySQL at {}:{} is read-only", database(),
                                host_.name, host_.port);
  add_text(fmt::format("create database if not exists {} collate {}", quote_identifier(database()), kMysqlCollation));
  add_command(Command::kUse, database(), unnamed_);
  co_await exchange(options_.postgres.connect_timeout);
}

Result<> Session::require_writable_server() {
  if (is_read_only_server_) return fail(Error::unavailable("MySQL at {}:{} is read-only", host_.name, host_.port));
  seen_writable_at_ = steady_now();
  return {};
}

Error Session::lose(Error cause) {
  lost_ = true;
  return Error::unavailable("lost the connection to MySQL at {}:{}", host_.name, host_.port)
      .with_detail("sqlstate", "08006")
      .caused_by(std::move(cause));
}

// The server speaks unasked only before it closes the connection.
Result<> Session::attach() {
  if (!lost_) {
    if (Result<> attached = watch_.attach(socket_); !attached || busy_) return attached;
    char byte = 0;
    if (input_.empty() && stream_->try_read({&byte, 1}).state == net::IoResult::State::kWouldBlock) return {};
  }
  return fail(lose(Error::unavailable("the server has closed it")));
}

Task<> Session::ping(Timeout timeout) {
  add_command(Command::kPing, {}, unnamed_);
  co_await exchange(timeout);
}

StatementPtr Session::statement(std::string_view sql) {
  if (const auto found = statements_.find(sql); found != statements_.end()) {
    statements_.touch(found);
    return found->value;
  }
  auto added = std::make_shared<KnownStatement>(scan_statement(sql));
  make_room_for(added->text);
  return statements_.insert(std::string(sql), std::move(added))->value;
}

void Session::make_room_for(const StatementText& next) {
  std::size_t parameters = next.order.size();
  for (const auto& entry : statements_) parameters += entry.value->text.order.size();
  statements_.erase_if([&](const std::string&, const StatementPtr& known) {
    const std::size_t own = known->text.order.size();
    const bool is_too_large = parameters > kMaxCachedParameters && own > kMaxCachedParameters / kMaxPreparedStatements;
    if (!is_too_large && statements_.size() < kMaxPreparedStatements) return false;
    parameters -= own;
    close(known);
    return true;
  });
}

StatementPtr Session::cursor(std::string_view sql) {
  cursors_.push_back(std::make_shared<KnownStatement>(scan_statement(sql)));
  cursors_.back()->has_open_cursor = true;
  return cursors_.back();
}

void Session::close(const StatementPtr& statement) {
  if (statement->id != 0) {
    std::string payload(1, static_cast<char>(Command::kClose));
    append_integer(payload, std::exchange(statement->id, 0));
    append_packets(closings_, payload);
  }
  std::erase(cursors_, StatementPtr(statement));
}

bool Session::is_prepared_for(const KnownStatement& statement, std::span<const Value> arguments) const {
  const auto passes = [&](const ColumnType& parameter, std::size_t index) {
    return index < arguments.size() && passes_unchanged(parameter.type, arguments[index]);
  };
  const auto fits = [](std::size_t kind, const Value& value) {
    return kind == 0 || value.index() == 0 || kind_of_argument(value) == kind;
  };
  return statement.id != 0 && !needs_targets(statement, arguments) &&
         (is_mariadb_ || std::ranges::equal(statement.argument_kinds, arguments, fits)) &&
         (statement.prepared_in == turn_ || std::ranges::equal(statement.parameters, statement.text.order, passes));
}

bool Session::needs_targets(const KnownStatement& statement, std::span<const Value> arguments) const {
  const auto depends = [this](const Value& one) { return depends_on_target(one) || stored_times_.may_convert(one); };
  const StatementText& text = statement.text;
  const bool may_be_blamed = text.has_conversion && !text.operands.empty() && only_warns(text);
  return (may_be_blamed || std::ranges::any_of(arguments, depends)) &&
         (statement.targets.empty() ||
          (statement.prepared_in != turn_ && steady_now() - statement.targets_found_at > kTargetLifetime));
}

Task<> Session::prepare(StatementPtr statement, std::span<const Value> arguments, Timeout timeout) {
  if (!statement->text.needs_preparation()) co_return;
  if (needs_targets(*statement, arguments)) statement->targets.clear();
  co_await send_preparation(statement, timeout);
  if (needs_targets(*statement, arguments)) co_await find_targets(statement, timeout);
}

Task<StatementShape> Session::describe(std::string sql, std::span<const Value> arguments, Timeout timeout) {
  const StatementPtr statement = cursor(sql);
  statement->shape.emplace();
  co_await send_preparation(statement, timeout);
  close(statement);
  co_await check_arguments(*statement, arguments);
  co_return *std::move(statement->shape);
}

Task<std::vector<std::string>> Session::parameter_types(std::string procedure, Timeout timeout) {
  const std::vector<Token> name = tokenize(procedure, Engine::kMysql);
  const auto literal = [](const Token& token) { return fmt::format("_utf8mb4 x'{}'", hex_encode(token.name())); };
  std::string sql = fmt::format(
      "select cast(dtd_identifier as char) from information_schema.parameters where specific_schema = {} and "
      "specific_name = {} and routine_type = 'PROCEDURE' order by ordinal_position",
      name.size() > 1 ? literal(name.front()) : "database()", literal(name.back()));
  co_return co_await rows_as<std::string>(co_await query_text(std::move(sql), timeout));
}

Task<> Session::find_targets(StatementPtr statement, Timeout timeout) {
  std::vector<ParameterUse> uses = find_parameter_uses(tokenize(statement->text.sql, Engine::kMysql), Engine::kMysql);
  uses.resize(statement->parameters.size());
  std::map<std::string, StatementPtr> tables;
  std::optional<std::vector<std::string>> declared;
  for (std::size_t i = 0; i < uses.size(); ++i) {
    ParameterUse& use = uses[i];
    if (use.position && statement->text.operation == "CALL") {
      if (!declared) declared = co_await parameter_types(use.tables.front(), timeout);
      use.type = *use.position < declared->size() ? operand_of((*declared)[*use.position]) : Operand::kUnknown;
      use.meets_day = use.type == Operand::kDate && (*declared)[*use.position] == "date";
      continue;
    }
    const ColumnType* column = nullptr;
    bool may_meet_bytes = use.has_column();
    for (const std::string& name : use.tables) {
      StatementPtr& table = tables[name];
      if (table == nullptr) {
        table = std::make_shared<KnownStatement>();
        add_command(Command::kQuery, fmt::format("select * from {} limit 0", name), table);
        const Result<> read = co_await exchange(timeout).result();
        // The name may be that of a WITH clause, or of a table that the account can only write.
        if (!read && !read.error().detail("sqlstate").starts_with("42") && read.error().detail("mysql") != "1046")
          co_await read.error();
      }
      column = column_of(*table, use);
      if (column != nullptr) break;
      may_meet_bytes |= std::ranges::count(table->types, Operand::kSixteenBytes, type_of_column) > 0;
    }
    if (use.has_column()) use.type = column != nullptr ? type_of_column(*column) : Operand::kUnknown;
    if (column != nullptr) use.meets_day = column->type == FieldType::kDate;
    // The width is in bytes of the connection's utf8mb4.
    if (column != nullptr)
      use.meets_32_characters = use.type == Operand::kText && !column->is_binary && column->width == 32 * 4;
    if (use.type != Operand::kUnknown) continue;
    const Operand inferred = type_of_column(statement->parameters[i]);
    if (inferred == Operand::kTime || inferred == Operand::kDate) {
      use.type = inferred;
    } else if (!may_meet_bytes) {
      use.type = Operand::kText;
    }
  }
  statement->targets = std::move(uses);
  statement->targets_found_at = steady_now();
}

Task<> Session::send_preparation(StatementPtr statement, Timeout timeout) {
  if (statement->id != 0) close(statement);
  statement->prepared_in = turn_;
  statement->argument_kinds.clear();
  add_command(Command::kPrepare, statement->text.sql, statement);
  Result<> prepared = co_await exchange(timeout).result();
  if (prepared || !says_too_many_statements(prepared.error())) co_return co_await std::move(prepared);
  for (const auto& entry : statements_) close(entry.value);
  output_ = std::exchange(closings_, {});
  add_command(Command::kPrepare, statement->text.sql, statement);
  co_await exchange(timeout);
}

void Session::add_command(Command command, std::string_view body, StatementPtr statement) {
  payload_.assign(1, static_cast<char>(command)) += body;
  append_packets(output_, payload_);
  const std::size_t max_rows = statement == unnamed_ ? kMaxOwnRows : options_.max_rows;
  queue_.emplace_back(command, std::move(statement), max_rows);
}

Result<> Session::add(const StatementPtr& statement, std::span<const Value> arguments) {
  if (statement->text.kind == StatementKind::kDefinition) {
    for (const auto& entry : statements_) entry.value->targets.clear();
  }
  statement->is_on_mariadb = is_mariadb_;
  statement->stored_times = &stored_times_;
  Result<> valid = check_arguments(*statement, arguments);
  if (valid && statement->id == 0) {
    add_command(Command::kQuery, statement->text.sql, statement);
  } else if (valid) {
    valid = add_execution(statement, arguments);
  }
  if (valid) return valid;
  queue_.clear();
  output_.clear();
  return valid;
}

Result<> Session::add_execution(const StatementPtr& statement, std::span<const Value> arguments) {
  statement->argument_kinds.resize(arguments.size());
  std::vector<Value> parameters;
  parameters.reserve(statement->text.order.size());
  for (const std::size_t index : statement->text.order) {
    if (arguments[index].index() != 0) statement->argument_kinds[index] = kind_of_argument(arguments[index]);
    const std::size_t at = parameters.size();
    std::string_view warning;
    static const ParameterUse kNoTarget;
    const ParameterUse& target = at < statement->targets.size() ? statement->targets[at] : kNoTarget;
    Result<Value> form = form_for(arguments[index], target);
    if (form) form = stored_times_.convert_argument(arguments[index], *std::move(form), target, warning);
    if (!form) return fail(std::move(form));
    const std::string_view hazard = hazard_of(arguments[index], target);
    const bool is_refused = !hazard.empty() && options_.strict;
    if (!hazard.empty() && (is_refused || !std::exchange(statement->has_warned, true))) {
      Result<> allowed = report_hazard(is_refused, argument_problem(index, hazard, statement->text.sql));
      if (!allowed) return allowed;
    }
    if (statement->parameters[at].type == FieldType::kTime && std::holds_alternative<std::int64_t>(*form))
      warning = "a time takes a number for its digits; pass a duration";
    if (!warning.empty() && !std::exchange(statement->has_warned, true)) {
      log::warning("an argument changes on its way to MySQL",
                   {{"statement", statement->text.summary}, {"argument", index + 1}, {"problem", warning}});
    }
    parameters.push_back(*std::move(form));
  }
  payload_.clear();
  append_execute(payload_, statement->id, statement->has_open_cursor, parameters);
  append_packets(output_, payload_);
  queue_.emplace_back(Command::kExecute, statement, options_.max_rows);
  if (may_cause_conversion(*statement, arguments)) queue_.back().suspect_arguments();
  return {};
}

void Session::add_text(std::string_view sql) {
  add_command(Command::kQuery, sql, unnamed_);
  queue_.back().discard_rows();
}

void Session::add_fetch(const StatementPtr& cursor, std::size_t rows) {
  std::string body;
  append_integer(body, cursor->id);
  append_integer(body, static_cast<std::uint32_t>(rows));
  add_command(Command::kFetch, body, cursor);
}

bool Session::has_room_for(std::span<const Value> arguments) const {
  return output_.size() + size_in_memory(arguments) <= kMaxQueuedBytes;
}

Task<> Session::exchange(Timeout timeout) {
  replies_.clear();
  replies_.swap(queue_);
  const std::size_t last_bytes = payload_.size();  // a large command is alone in its queue
  clear_buffer(payload_);
  if (last_bytes >= max_payload_bytes_ || skerry::internal::Fiber::current()->cancelled()) {
    clear_buffer(output_);
    co_await skerry::internal::EndIfCancelled();
    co_await skerry::internal::limit_exceeded("the statement has {} bytes; raise the server's max_allowed_packet ({})",
                                              last_bytes, max_payload_bytes_);
  }
  output_ += closings_;
  closings_.clear();
  busy_ = true;
  Result<> read = co_await with_timeout(timeout, read_replies()).result();
  if (!read && read.error().code() == Code::kDeadlineExceeded) {
    co_await Error::deadline_exceeded("MySQL at {}:{} did not answer within {} ms; see statement_timeout", host_.name,
                                      host_.port, timeout.count());
  }
  co_await std::move(read);
  for (const Reply& reply : replies_) {
    if (!reply.error()) continue;
    if (may_be_stale(*reply.error())) close(reply.statement());
    co_await *reply.error();
  }
}

// It leaves payload_ alone, by which exchange() knows the size of the statement.
void Session::add_warnings_query() {
  append_packets(output_, static_cast<char>(Command::kQuery) + std::string("show warnings limit 1000"));
  queue_.emplace_back(Command::kQuery, unnamed_, kMaxOwnRows);
}

Result<> Session::take_results(std::vector<StatementResult>& results) {
  // MariaDB may still show the warnings of an earlier statement.
  const Reply* warned = nullptr;
  for (Reply& reply : replies_) {
    if (reply.statement() != unnamed_) {
      warned = reply.has_warnings() ? &reply : nullptr;
      results.push_back(std::move(reply.result()));
    } else if (warned != nullptr) {
      if (Result<> right = refuse_wrong_result(reply.result().rows, warned->suspects_arguments()); !right) return right;
    }
  }
  return {};
}

Task<> Session::check_warnings(const StatementText* text, Timeout timeout) {
  if (!only_warns(*text)) co_return;
  const bool suspects_arguments = replies_.back().suspects_arguments();
  add_warnings_query();
  co_await exchange(timeout);
  co_await refuse_wrong_result(replies_.back().result().rows, suspects_arguments);
}

Task<> Session::flush() {
  for (std::size_t sent = 0; sent < output_.size();) {
    const iovec part{output_.data() + sent, output_.size() - sent};
    const net::IoResult written = stream_->try_write({&part, 1});
    if (written.state == net::IoResult::State::kWouldBlock) {
      co_await watch_.wait(POLLOUT);
    } else if (written.state != net::IoResult::State::kDone) {
      co_await lose(stream_->failure(written, "write"));
    }
    sent += written.size;
    if (sent < output_.size()) co_await yield();
  }
  clear_buffer(output_);
}

Task<> Session::receive() {
  const Result<std::span<char>> space = input_.space();
  if (!space) co_await lose(space.error());
  for (;;) {
    const net::IoResult read = stream_->try_read(*space);
    if (read.state == net::IoResult::State::kDone) {
      input_.add(read.size);
      if (read.size == space->size()) co_await yield();  // a large result must not hold the worker
      co_return;
    }
    if (read.state != net::IoResult::State::kWouldBlock) co_await lose(stream_->failure(read, "read"));
    co_await watch_.input();
  }
}

Task<std::string_view> Session::next_packet() {
  for (;;) {
    if (const std::optional<std::string_view> packet = input_.next()) co_return *packet;
    co_await receive();
  }
}

// It can continue after it was cancelled, unless that was during flush().
Task<> Session::read_replies() {
  co_await flush();
  for (Reply& reply : replies_) {
    while (!reply.is_complete()) {
      const std::optional<std::string_view> packet = input_.next();
      if (!packet) {
        co_await receive();
      } else if (Result<> taken = reply.take(*packet); !taken) {
        if (taken.error().code() != Code::kResourceExhausted) co_await lose(taken.error());
        co_await std::move(taken);
      }
    }
  }
  input_.shrink();
  busy_ = false;
}

Task<std::vector<Row>> Session::query(std::string_view sql, std::vector<Value> arguments, Timeout timeout) {
  const StatementPtr known = statement(sql);
  if (known->id == 0) co_await prepare(known, arguments, timeout);
  co_await add(known, arguments);
  queue_.back() = Reply(Command::kExecute, known, kMaxOwnRows);
  co_await exchange(timeout);
  co_return std::move(replies_.back().result().rows);
}

Task<std::vector<Row>> Session::query_text(std::string sql, Timeout timeout) {
  add_command(Command::kQuery, sql, unnamed_);
  co_await exchange(timeout);
  co_return std::move(replies_.back().result().rows);
}

Task<> Session::start(SessionMode mode, Timeout timeout) {
  // Indexed by Isolation.
  constexpr std::array kLevels{"read committed", "repeatable read", "serializable"};
  ++turn_;
  if (seen_writable_at_ && steady_now() - *seen_writable_at_ >= options_.postgres.health_check_interval) {
    add_command(Command::kQuery, fmt::format("select {}", kIsReadOnly), unnamed_);
    co_await exchange(timeout);
    const std::vector<Row>& rows = replies_.back().result().rows;
    is_read_only_server_ = !rows.empty() && rows[0].as<int>() == 1;
    co_await require_writable_server();
  }
  if (!mode.isolation) mode.isolation = mode_ ? mode_->isolation : options_.postgres.isolation;
  if (!mode_ || mode_->isolation != mode.isolation || mode_->read_only != mode.read_only) {
    add_text(fmt::format("set session transaction isolation level {}, read {}",
                         kLevels[std::to_underlying(*mode.isolation)], mode.read_only ? "only" : "write"));
  }
  if (!mode_ || mode_->autocommits != mode.autocommits || mode_->may_idle != mode.may_idle) {
    // MySQL has no timeout for idle transactions, and MariaDB's spares a session that holds only a named lock.
    const auto idle = std::chrono::ceil<std::chrono::seconds>(options_.postgres.idle_transaction_timeout).count();
    add_text(fmt::format("set autocommit = {}, wait_timeout = {}", mode.autocommits,
                         mode.may_idle || idle <= 0 ? "default" : std::to_string(idle)));
  }
  if (has_queue()) {
    mode_.reset();
    co_await exchange(timeout);
    mode_ = mode;
  }
  in_transaction_ = !mode.autocommits;
}

// A name has at most 64 characters, and all databases share the names. The client's timeout ends the wait.
Task<> Session::lock(std::string name, Timeout timeout, std::chrono::seconds max_wait) {
  holds_locks_ = true;
  std::vector<Value> key = values(Blob{fmt::format("{}:{}", database(), name)});
  const std::vector<Row> rows =
      co_await query(fmt::format("select get_lock(sha2(?, 256), {})", max_wait.count()), std::move(key), timeout);
  if (rows.empty() || rows[0].as<int>() != 1) co_await Error::unavailable("the server has ended the wait for a lock");
}

Task<> Session::end_transaction(std::string_view verb, Timeout timeout) {
  while (!cursors_.empty()) close(cursors_.back());
  add_text(verb);
  if (holds_locks_) add_text("do release_all_locks()");
  const Result<> done = co_await exchange(timeout).result();
  if (!done && (!replies_.front().is_complete() || replies_.front().error())) co_await done.error();
  if (!done) retire();
  in_transaction_ = holds_locks_ = false;
}

Task<> Session::recover(Timeout timeout) {
  co_await attach();
  // Sending the rest of an abandoned request could commit it.
  if (!output_.empty()) co_await lose(Error::cancelled("a request was sent in part"));
  if (busy_) {
    for (Reply& reply : replies_) reply.discard_rows();
    const Result<> drained = co_await with_timeout(kCancelDelay, read_replies()).result();
    if (!drained) {
      retire();
      // It leaves time for the warning.
      const Result<> killed = co_await with_timeout(timeout * 3 / 4, kill()).result();
      if (!killed)
        log::warning("cannot stop an abandoned statement; it may still run on the server",
                     {{"connection", id_}, {"error", killed.error().to_string()}});
      co_return;
    }
  }
  if (in_transaction_) co_await end_transaction("rollback", timeout);
}

// On another server, or after a restart, the ID belongs to somebody else.
Task<> Session::kill() {
  for (int attempt = 0; attempt < kKillAttempts; ++attempt) {
    const std::unique_ptr<Session> other = co_await open(host_, options_, tls_);
    if (lost_ || watch_.is_ready(POLLRDHUP)) co_return;
    if (other->server_ != server_ || other->id_ <= id_) continue;
    // KILL undoes no commit, and makes the whole server abort if the commit waits for space for the binary log.
    // Unlike information_schema, SHOW works on a full disk.
    other->add_text("show processlist");
    other->queue_.back() = Reply(Command::kQuery, other->unnamed_, kMaxServerSessions);
    co_await other->exchange(options_.postgres.connect_timeout);
    if (is_committing(other->replies_.back().result().rows, id_))
      co_await Error::unavailable("it is committing; check the server's disk and its replicas");
    other->add_text(fmt::format("kill {}", id_));
    co_return co_await other->exchange(options_.postgres.connect_timeout);
  }
  co_await Error::unavailable("new connections to {} reach another server", host_.name);
}

}  // namespace skerry::sql::internal::mysql
