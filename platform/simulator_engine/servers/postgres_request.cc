// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/postgres_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "skerry/base/byte_order.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/tokens.h"

namespace skerry::platform::simulator {
namespace {

constexpr std::uint32_t kNullArgument = 0xffffffff;
constexpr auto kInexactNames = std::to_array<std::string_view>(
    {"pg_backend_pid", "pg_stat_", "pg_locks", "pg_blocking_pids", "pg_control_", "explain analyze", "uuid_generate_"});

template <class T>
T take_big_endian(std::string_view& bytes) {
  return std::byteswap(take_integer<T>(bytes));
}

// Only the library's own messages come here, so they are well-formed.
std::vector<sql::Value> arguments_of_bind(std::string_view rest) {
  std::vector<bool> is_binary(take_big_endian<std::uint16_t>(rest));
  for (auto&& one : is_binary) one = take_big_endian<std::uint16_t>(rest) != 0;
  std::vector<sql::Value> arguments(take_big_endian<std::uint16_t>(rest));
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto size = take_big_endian<std::uint32_t>(rest);
    if (size == kNullArgument) continue;
    std::string bytes(rest.substr(0, size));
    rest.remove_prefix(size);
    arguments[i] =
        !is_binary.empty() && is_binary[i] ? sql::Value(sql::Blob{std::move(bytes)}) : sql::Value(std::move(bytes));
  }
  return arguments;
}

}  // namespace

std::shared_ptr<const PostgresStatement> statement_of(std::string_view sql) {
  // The runs inherit what the start of the system has seen.
  static std::map<std::string, std::shared_ptr<const PostgresStatement>, std::less<>> known;
  const auto found = known.find(sql);
  return found != known.end() ? found->second : known[std::string(sql)] = std::make_shared<PostgresStatement>(sql);
}

PostgresStatement::PostgresStatement(std::string_view sql) : text(pg::scan_statement(sql)) {
  text.sql = sql;
  const std::string lower = lower_case(sql);
  const auto is = [this](std::initializer_list<std::string_view> operations) {
    return std::ranges::count(operations, text.operation) > 0;
  };
  const auto has = [&lower](std::string_view part) { return lower.contains(part); };
  const std::vector<sql::internal::Token> tokens = sql::internal::tokenize(sql, sql::Engine::kPostgres);
  const bool is_write = text.kind == pg::StatementKind::kWrite;
  // A SELECT is of that kind with FOR UPDATE too.
  writes = (is_write && !is({"SELECT"}) && !text.table.empty()) || (is({"COPY"}) && has("stdin"));
  hides_tables = is({"CALL", "DO", "TRUNCATE", "REFRESH"}) || (is_write && tokens.front().is({"WITH"}));
  for (std::size_t i = 1; i < tokens.size() && (is_write || text.kind == pg::StatementKind::kRead); ++i) {
    if (tokens[i].text == "(" && tokens[i - 1].is_name()) functions.push_back(lower_case(tokens[i - 1].name()));
  }
  changes_schema = text.kind == pg::StatementKind::kUtility && std::ranges::any_of(tokens, [](const auto& token) {
                     return token.is({"ALTER", "DROP", "TRUNCATE", "LOCK", "REINDEX", "REFRESH", "CLUSTER"});
                   });
  concerns_others = is({"LISTEN"}) || has("advisory_lock") || has("advisory_unlock");
  sets_session = concerns_others || text.changes_settings || (is({"SELECT"}) && has("set_config("));
  const auto* const found = std::ranges::find_if(kInexactNames, has);
  // The outbox only compares these answers with earlier ones.
  is_outbox_watch = has("from pg_locks where relation = 'skerry_outbox'") || has("concat('pid ', pid, ', xmin '");
  if (found != kInexactNames.end() && !is_outbox_watch) inexact = *found;
}

std::string PostgresCall::with_values() const {
  const std::string& sql = statement->text.sql;
  sql::internal::Rewriter rewriter(sql);
  for (const sql::internal::Token& token : sql::internal::tokenize(sql, sql::Engine::kPostgres)) {
    const std::size_t number =
        token.is_native_placeholder() ? parse_number<std::size_t>(token.text.substr(1)).value_or(0) : 0;
    if (number == 0 || number > arguments.size()) continue;
    std::string shown = "null";
    if (const auto* text = std::get_if<std::string>(&arguments[number - 1]))
      shown = parse_number(*text) ? *text : "'" + *text + "'";
    if (const auto* blob = std::get_if<sql::Blob>(&arguments[number - 1]))
      shown = "'\\x" + hex_encode(blob->bytes) + "'";
    rewriter.replace(token, shown);
  }
  return std::move(rewriter).finish();
}

void PostgresSession::read(std::string_view bytes, const Sender& sender, std::deque<PostgresRequest>& requests) {
  while (!bytes.empty()) {
    const std::span<char> space = input_.space();
    const std::size_t size = bytes.copy(space.data(), space.size());
    input_.add(size);
    bytes.remove_prefix(size);
  }
  while (const std::optional<pg::Reply> message = input_.next()) {
    if (open_.messages.empty()) open_.sender = sender;
    read_message(*message, requests);
  }
}

// Inside a transaction block, a Sync commits nothing.
void PostgresSession::split_before(const PostgresStatement& next, std::deque<PostgresRequest>& requests) {
  if (next.text.sql != "commit" || open_.calls.empty()) return;
  pg::append_sync(open_.messages);
  open_.is_first_part = true;
  requests.push_back(std::exchange(open_, {.sender = open_.sender}));
}

void PostgresSession::read_message(const pg::Reply& message, std::deque<PostgresRequest>& requests) {
  const auto type = static_cast<char>(message.type);
  std::string_view rest = message.body;
  std::string bytes = postgres_message(type, rest);
  if (type == 'P') {
    const std::string name(take_until(rest, '\0'));
    std::string_view sql = take_until(rest, '\0');
    if (is_replica_ && sql.starts_with("begin ")) {
      sql = "begin isolation level repeatable read read only";
      bytes.clear();
      pg::append_parse(bytes, name, sql, {});
    }
    split_before(*(prepared_[name] = {bytes, statement_of(sql)}).statement, requests);
  } else if (type == 'B') {
    take_until(rest, '\0');
    const std::string name(take_until(rest, '\0'));
    const std::shared_ptr<const PostgresStatement> statement = prepared_.at(name).statement;
    split_before(*statement, requests);
    open_.calls.push_back({statement, arguments_of_bind(rest)});
  } else if (type == 'Q') {
    open_.calls.push_back({statement_of(take_until(rest, '\0'))});
  }
  open_.messages += bytes;
  // Sync, Query, and the two ends of a COPY.
  if (std::string_view("SQcf").contains(type)) requests.push_back(std::exchange(open_, {}));
}

// A Parse takes the transaction's snapshot, so it must not move in front of a BEGIN or a LOCK.
void PostgresSession::complete(PostgresRequest& request, bool with_all) {
  const std::string sent = std::exchange(request.messages, {});
  const auto add = [&request](const std::string& name, const Prepared& prepared) {
    if (name.empty() || !prepared.is_valid || prepared.is_in_process) return;
    if (std::ranges::any_of(request.parses, [&](const auto& parse) { return parse.first == name; })) return;
    request.messages += prepared.message;
    request.parses.emplace_back(name, false);
  };
  for (std::string_view rest = sent; !rest.empty();) {
    std::string_view body = rest.substr(1);
    const std::string_view message = rest.substr(0, 1 + take_big_endian<std::uint32_t>(body));
    rest.remove_prefix(message.size());
    if (message.front() == 'P') request.parses.emplace_back(take_until(body, '\0'), true);
    if (message.front() == 'B') {
      take_until(body, '\0');
      const auto found = prepared_.find(take_until(body, '\0'));
      if (found != prepared_.end()) add(found->first, found->second);
    }
    request.messages += message;
  }
  if (!with_all) return;
  for (const auto& [name, prepared] : prepared_) add(name, prepared);
}

void PostgresSession::note_parsed(const std::string& name) {
  if (const auto found = prepared_.find(name); found != prepared_.end())
    found->second.is_valid = found->second.is_in_process = true;
}

void PostgresSession::note_done(const PostgresCall& call) {
  if (call.statement->text.sql == "deallocate all") prepared_.clear();
  if (call.statement->sets_session && settings_.size() <= kMaxSettings) settings_.push_back(call);
  concerns_others_ |= call.statement->concerns_others;
}

void PostgresSession::detach() {
  for (auto& [name, prepared] : prepared_) prepared.is_in_process = false;
}

}  // namespace skerry::platform::simulator
