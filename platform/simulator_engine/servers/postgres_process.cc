// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/postgres_process.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <cerrno>
#include <csignal>
#include <utility>

#include "platform/simulator_engine/servers/postgres_cluster.h"
#include "skerry/base/byte_order.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/postgres/error.h"

namespace skerry::platform::simulator {
namespace {

using namespace std::string_view_literals;

// How long an answer may take before the process is looked at. It affects only the speed.
constexpr std::chrono::microseconds kAnswerPatience{2'000};
constexpr std::chrono::microseconds kSignalPatience{50};
constexpr std::size_t kMaxOwnStatements = 1'000;
constexpr int kMaxSleepsWithoutMonitor = 2'500;

}  // namespace

std::string postgres_message(char type, std::string_view body) {
  std::string message(1, type);
  append_integer(message, std::byteswap(static_cast<std::uint32_t>(body.size() + sizeof(std::uint32_t))));
  return message += body;
}

Result<std::unique_ptr<PostgresProcess>> PostgresProcess::open(const PrivateServer& server, bool is_read_only,
                                                               std::string_view user) {
  Result<UniqueFd> socket = server.connect(kPostgresSocket);
  if (!socket) return fail(std::move(socket));
  std::unique_ptr<PostgresProcess> process(new PostgresProcess(*std::move(socket)));
  std::string login("\0\3\0\0database\0postgres\0client_encoding\0UTF8\0user\0"sv);
  login.append(user) += '\0';
  if (is_read_only) login += "default_transaction_read_only\0on\0"sv;
  // This first message has no type.
  process->submit(postgres_message(' ', login + '\0').substr(1));
  Error refusal = Error::unavailable("PostgreSQL has closed the connection");
  const Progress progress = process->run([&](const pg::Reply& reply) {
    std::string_view body = reply.body;
    if (reply.type == pg::ReplyType{'K'})
      process->pid_ = static_cast<pid_t>(std::byteswap(take_integer<std::uint32_t>(body)));
    if (reply.type == pg::ReplyType::kError) refusal = pg::statement_error(body);
  });
  if (progress != Progress::kDone) return fail(std::move(refusal));
  process->status_.reset(::open(fmt::format("/proc/{}/stat", process->pid_).c_str(), O_RDONLY | O_CLOEXEC));
  if (!process->status_) return fail(system_error(errno, "cannot watch the processes of PostgreSQL in /proc"));
  return process;
}

// The server leaves its socket open until its process has ended.
PostgresProcess::~PostgresProcess() {
  if (is_stopped_) {
    signal(SIGTERM);
    signal(SIGCONT);
  }
  unsent_.clear();
  ::shutdown(socket_.get(), SHUT_WR);
  while (!has_ended_) transfer(kAnswerPatience);
}

void PostgresProcess::submit(std::string_view messages) {
  unsent_ += messages;
  is_busy_ = true;
}

void PostgresProcess::signal(int number) const {
  if (pid_ > 0 && !has_ended_) ::kill(pid_, number);
}

bool PostgresProcess::transfer(std::chrono::microseconds patience) {
  if (!unsent_.empty()) {
    const ssize_t sent = ::send(socket_.get(), unsent_.data(), unsent_.size(), MSG_NOSIGNAL);
    if (sent > 0 || errno != EAGAIN) unsent_.erase(0, sent > 0 ? static_cast<std::size_t>(sent) : unsent_.size());
  }
  pollfd wanted{
      .fd = socket_.get(), .events = static_cast<short>(POLLIN | (unsent_.empty() ? 0 : POLLOUT)), .revents = 0};
  const timespec limit{.tv_sec = 0, .tv_nsec = std::chrono::nanoseconds(patience).count()};
  if (::ppoll(&wanted, 1, &limit, nullptr) == 0) return false;
  const std::span<char> space = input_.space();
  const ssize_t got = ::recv(socket_.get(), space.data(), space.size(), 0);
  if (got > 0) input_.add(static_cast<std::size_t>(got));
  has_ended_ = got == 0 || (got < 0 && errno != EAGAIN);
  return true;
}

bool PostgresProcess::is_asleep() const {
  std::array<char, 64> text{};
  return ::pread(status_.get(), text.data(), text.size() - 1, 0) > 0 && std::string_view(text.data()).contains(") S ");
}

bool PostgresProcess::waits_for_others() const {
  const auto found = monitor_().query(
      "select 1 from pg_catalog.pg_stat_get_activity($1) where wait_event_type = 'Lock' or "
      "wait_event in ('PgSleep', 'SafeSnapshot', 'BufferPin')",
      {std::int64_t{pid_}});
  return found && !found->empty();
}

PostgresProcess::Progress PostgresProcess::run(const Take& take) {
  const bool was_stopped = std::exchange(is_stopped_, false);
  if (was_stopped) signal(SIGCONT);
  const auto patience = was_stopped || !is_busy_ ? kSignalPatience : kAnswerPatience;
  for (int sleeps = 0;;) {
    while (const std::optional<pg::Reply> reply = input_.next()) {
      take(*reply);
      // An idle process has an error only as its last word.
      is_busy_ = reply->type == pg::ReplyType::kError ||
                 (is_busy_ && reply->type != pg::ReplyType::kReadyForQuery && reply->type != pg::ReplyType::kCopyIn);
      if (!is_busy_ && !reply->is_unsolicited()) return Progress::kDone;
    }
    if (has_ended_) return Progress::kEnded;
    // It is asleep first and silent afterwards, so it has not fallen asleep after its answer.
    if (transfer(patience) || !is_asleep() || transfer({})) continue;
    if (!is_busy_) return Progress::kDone;
    if (monitor_ ? !waits_for_others() : ++sleeps < kMaxSleepsWithoutMonitor) continue;
    signal(SIGSTOP);
    is_stopped_ = true;
    return Progress::kWaiting;
  }
}

Result<std::vector<sql::Row>> PostgresProcess::query(const std::string& sql, const std::vector<sql::Value>& arguments,
                                                     const std::string& schema) {
  std::string messages;
  if (!schema.empty() && schema != schema_) {
    pg::append_parse(messages, "", fmt::format("set search_path = {}, public", sql::internal::quote_identifier(schema)),
                     {});
    pg::append_bind(messages, "", {}, nullptr);
    pg::append_execute(messages);
  }
  const auto known = names_.find({schema, sql});
  const bool is_kept = !schema.empty() && names_.size() < kMaxOwnStatements;
  const std::string name = known != names_.end() ? known->second : is_kept ? fmt::format("own_{}", ++name_count_) : "";
  if (known == names_.end()) pg::append_parse(messages, name, sql, {});
  pg::append_bind(messages, name, arguments, nullptr);
  pg::append_describe_portal(messages);
  pg::append_execute(messages);
  pg::append_sync(messages);
  submit(messages);
  std::optional<pg::ResultShape> shape;
  std::vector<sql::Row> rows;
  std::optional<Error> error;
  const Progress progress = run([&](const pg::Reply& reply) {
    if (reply.type == pg::ReplyType::kRowDescription) shape = pg::read_row_description(reply.body);
    if (reply.type == pg::ReplyType::kError) error = pg::statement_error(reply.body);
    std::vector<sql::Value> values;
    if (reply.type == pg::ReplyType::kDataRow && shape && pg::read_data_row(reply.body, *shape, false, values))
      rows.emplace_back(shape->names, std::move(values));
  });
  if (progress == Progress::kWaiting) {
    do {
      signal(SIGINT);
    } while (run([](const pg::Reply&) {}) == Progress::kWaiting);
    return fail(Error::aborted("{}: it waits for a lock of a service", sql));
  }
  if (error) return fail(std::move(*error).annotate(sql));
  if (progress == Progress::kEnded) return fail(Error::unavailable("{}: PostgreSQL has ended", sql));
  if (!name.empty()) names_.try_emplace({schema, sql}, name);
  if (!schema.empty()) schema_ = schema;
  return rows;
}

}  // namespace skerry::platform::simulator
