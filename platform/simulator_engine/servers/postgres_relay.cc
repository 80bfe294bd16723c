// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/postgres_relay.h"

#include <fmt/format.h>
#include <sched.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "skerry/base/ids.h"
#include "skerry/sim/internal/controls.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/postgres/error.h"

namespace skerry::platform::simulator {
namespace {

using namespace std::string_view_literals;
using Progress = PostgresProcess::Progress;

// How often a process that waits, or is idle in a transaction, looks at its timeouts. A short wait has more looks.
constexpr Millis kAlarmInterval{250};
constexpr std::size_t kConnectionsPerNode = 12;
constexpr std::size_t kUsualMaxConnections = 100;
constexpr const char* kServicesRole = "simulated";
constexpr const char* kBypassedPolicyQuery =
    "select relname::text from pg_catalog.pg_class, pg_catalog.pg_roles "
    "where relforcerowsecurity and rolname = $1 and rolsuper order by 1 limit 1";
constexpr std::string_view kConflictFields =
    "SERROR\0C40001\0Mcould not serialize access due to read/write dependencies among transactions\0\0"sv;

std::string ready_message(char status) { return postgres_message('Z', {&status, 1}); }

// Runs a script whose answer no service gets.
Result<> run_unseen(PostgresProcess& process, std::string_view script) {
  std::string messages;
  pg::append_query(messages, script);
  process.submit(messages);
  Result<> done;
  process.run([&](const pg::Reply& reply) {
    if (reply.type == pg::ReplyType::kError) done = fail(pg::statement_error(reply.body));
  });
  return done;
}

// The name has lost its quotes.
std::optional<RowChanges> read_table(const Machine& service, const std::string& table) {
  Result<std::vector<sql::Row>> rows = service.read("select * from " + table, {});
  if (!rows) rows = service.read("select * from " + sql::internal::quote_identifier(table), {});
  return rows ? std::optional(counted_rows(table, *rows)) : std::nullopt;
}

}  // namespace

PostgresRelay::PostgresRelay(Stage& stage, Node& node, const SqlListeners& listeners)
    : stage_(stage), node_(node), listeners_(listeners) {
  start(must(empty_postgres_files()));
  set_up_as_administrator();
  stage_.remark(fmt::format("The database is a private PostgreSQL {}.", cluster_.version));
  if (!has_unicode_locale()) stage_.remark("Its lower() and ILIKE know only ASCII. Install the locale C.UTF-8.");
}

void PostgresRelay::start(const std::filesystem::path& files) {
  const std::size_t connections = std::max(kUsualMaxConnections, kConnectionsPerNode * stage_.nodes().size());
  cluster_ = must(start_postgres(files, connections, stage_.true_time()));
}

void PostgresRelay::set_up_as_administrator() {
  const std::unique_ptr<PostgresProcess> process = must(PostgresProcess::open(*cluster_.server, false));
  must(run_unseen(*process,
                  fmt::format("create role {0} login superuser; alter database postgres owner to {0}", kServicesRole)));
  if (const Result<> done = run_unseen(*process, stage_.options().postgres_setup); !done)
    stage_.end(kValidTest, "SystemOptions::postgres_setup has failed: " + done.error().message());
}

PostgresProcess& PostgresRelay::monitor() {
  if (monitor_) return *monitor_;
  monitor_ = must(PostgresProcess::open(*cluster_.server, true));
  monitor_->set_monitor([this]() -> PostgresProcess& {
    if (!second_monitor_) second_monitor_ = must(PostgresProcess::open(*cluster_.server, true));
    return *second_monitor_;
  });
  return *monitor_;
}

bool PostgresRelay::is_quiet() const {
  return std::ranges::all_of(
      clients_, [](const Client& one) { return one.has_ended || (one.requests.empty() && one.status == 'I'); });
}

void PostgresRelay::freeze() {
  for (Client& client : clients_) {
    if (client.session.settings().size() > PostgresSession::kMaxSettings) {
      stage_.end(kValidTest, fmt::format("Before the runs, {} changed one session of PostgreSQL more than {} times, "
                                         "with SET, LISTEN or advisory locks. Let prepare() do less.",
                                         client.link->client().name, PostgresSession::kMaxSettings));
    }
    client.process.reset();
    client.session.detach();
  }
  for (const sql::Row& table : must(monitor().query(kBypassedPolicyQuery, {std::string(kServicesRole)}))) {
    stage_.remark(
        fmt::format("As superusers, the services bypassed the row-level security of {}. Put \"alter role {} "
                    "nosuperuser\" into postgres_setup.",
                    table.as<std::string>().value(), kServicesRole));
  }
  must(hidden_writes_.learn_functions(monitor()));
  monitor_.reset();
  second_monitor_.reset();
  // A clean shutdown spares each copy the recovery.
  if (const Result<> stopped = cluster_.server->stop(SIGINT); !stopped)
    stage_.end(kValidTest, stopped.error().message());
}

void PostgresRelay::thaw() {
  // Only one of the run's processes works at a time, and waking one on another processor costs more than a statement.
  cpu_set_t here{};
  CPU_SET(static_cast<std::size_t>(::sched_getcpu()), &here);
  ::sched_setaffinity(0, sizeof here, &here);
  start(std::filesystem::path(cluster_.files));
  for (Client& client : clients_) {
    if (!client.has_ended && client.session.concerns_others()) attach(client);
  }
}

void PostgresRelay::stop() {
  for (const Client& client : clients_) {
    if (client.is_waiting) client.process->signal(SIGCONT);
  }
  if (cluster_.server) (void)cluster_.server->stop(SIGQUIT);
}

Result<std::vector<sql::Row>> PostgresRelay::read(const std::string& schema, const std::string& sql,
                                                  const std::vector<sql::Value>& arguments) {
  const pg::StatementText& text = scanned_.contains(sql) ? scanned_.at(sql) : scanned_[sql] = pg::scan_statement(sql);
  if (text.kind != pg::StatementKind::kRead)
    return fail(Error::invalid_argument("{}: expected a query; change data through the service", sql));
  if (text.parameters != arguments.size())
    return fail(Error::invalid_argument("{}: expected {} arguments, got {}", sql, text.parameters, arguments.size()));
  cluster_.server->set_time(stage_.true_time());
  if (const auto missing = missing_.find({schema, sql}); missing != missing_.end()) return fail(missing->second);
  Result<std::vector<sql::Row>> rows = monitor().query(text.sql, arguments, schema);
  if (!rows && rows.error().detail("sqlstate") == "42P01") missing_.emplace(std::pair(schema, sql), rows.error());
  return rows;
}

void PostgresRelay::begin_lag(const Machine& service) {
  if (lags_.contains(service.name)) return;
  Lag lag{must(PostgresProcess::open(*cluster_.server, true)), {}};
  must(lag.holder->query("begin isolation level repeatable read"));
  lag.snapshot = must(lag.holder->query("select pg_export_snapshot()")).at(0).as<std::string>().value();
  lags_.emplace(service.name, std::move(lag));
}

std::unique_ptr<pg::Transport> PostgresRelay::connect(Node& client, bool is_replica, skerry::internal::IoWatch& watch) {
  Client& added = clients_.emplace_back(client, is_replica, listeners_);
  added.link =
      std::make_shared<PostgresLink>(client, node_, [this, &added](const auto& packet) { take(added, packet); });
  return added.link->open(watch);
}

void PostgresRelay::slip_in(Client& client, std::string_view script) {
  if (const Result<> done = run_unseen(*client.process, script); !done) {
    stage_.remark(
        fmt::format("A session of {} differed from production, because the simulator could not run \"{}\": {}",
                    client.link->client().machine->name, script, done.error().message()));
  }
}

bool PostgresRelay::attach(Client& client) {
  if (client.process) return true;
  cluster_.server->set_time(stage_.true_time());
  Result<std::unique_ptr<PostgresProcess>> opened =
      PostgresProcess::open(*cluster_.server, client.is_replica, kServicesRole);
  // Only the lack of connections is the system's own trouble.
  if (!opened && opened.error().code() == Code::kResourceExhausted) {
    stage_.tell(Weight::kTrouble, node_.name, opened.error().message());
    end(client);
    return false;
  }
  client.process = must(std::move(opened));
  client.process->set_monitor([this]() -> PostgresProcess& { return monitor(); });
  for (const PostgresCall& call : client.session.settings()) {
    if (call.arguments.empty()) {
      slip_in(client, call.statement->text.sql);
    } else {
      must(client.process->query(call.statement->text.sql, call.arguments));
    }
  }
  return true;
}

// A statement must be prepared for the schema that its service has seen.
void PostgresRelay::prepare_all() {
  for (Client& client : clients_) {
    PostgresRequest request;
    client.session.complete(request, true);
    if (request.parses.empty() || client.has_ended || client.is_waiting || !attach(client)) continue;
    pg::append_sync(request.messages);
    client.process->submit(request.messages);
    client.process->run([&](const pg::Reply& reply) {
      if (reply.type == pg::ReplyType::kNotification) take_reply(client, reply);
      if (reply.type != pg::ReplyType::kParseComplete) return;
      client.session.note_parsed(request.parses.front().first);
      request.parses.pop_front();
    });
  }
}

void PostgresRelay::tick() {
  for (Client& client : clients_) {
    if (!client.has_ended) client.link->tick();
    if (client.has_ended || !sim::Controls::is_running(*node_.host)) continue;
    const Millis waited = std::chrono::floor<Millis>(client.looked_at - client.submitted_at);
    const Millis interval = client.is_waiting ? std::min(waited / 2, kAlarmInterval) : kAlarmInterval;
    if (client.process && (client.is_waiting || client.status != 'I') && steady_now() >= client.looked_at + interval) {
      cluster_.server->set_time(stage_.true_time());
      client.process->signal(SIGALRM);
      run(client);
    }
    work(client);
  }
  wake_others();
  std::erase_if(clients_, [](const Client& client) { return client.has_ended; });
}

void PostgresRelay::take(Client& client, const PostgresLink::Packet& packet) {
  using Kind = PostgresLink::Packet::Kind;
  if (packet.kind == Kind::kData) client.session.read(packet.bytes, packet.sender, client.requests);
  // The server notices a lost client only when it has finished what it has got.
  if (packet.kind == Kind::kEnd) client.is_leaving = true;
  if (packet.kind == Kind::kEnd && node_.runtime == nullptr) end(client);
  if (packet.kind == Kind::kCancel && client.is_waiting) {
    client.process->signal(SIGINT);
    run(client);
  }
  work(client);
  wake_others();
}

void PostgresRelay::work(Client& client) {
  while (!client.has_ended && !client.is_waiting && !client.requests.empty()) {
    if (client.requests.front().is_commit() && client.status == 'T' && !approach_commit(client)) {
      if (client.commits_at) return;
    } else if (!client.process && client.requests.front().messages == postgres_message('S', "")) {
      // A ping needs no process.
      client.requests.pop_front();
      client.link->send_to_client(ready_message('I'));
    } else if (attach(client)) {
      submit(client);
    }
  }
  if (client.is_leaving && client.requests.empty()) end(client);
}

bool PostgresRelay::approach_commit(Client& client) {
  const Machine& service = *client.link->client().machine;
  if (!client.commits_at) {
    must(HiddenWrites::name_tables(client.transaction.writes(), service, client.process->pid()));
    if (client.link->is_client_alive())
      client.transaction.pass_tables(kCommittingMoment, "as it committed to", &client.commit_fault);
    const bool is_slow = client.commit_fault && client.commit_fault->kind == FaultKind::kSlowCommit;
    const Millis delay(is_slow ? client.commit_fault->ms : static_cast<std::int64_t>(random_below(2)));
    client.commits_at = steady_now() + delay;
    if (delay.count() > 0) client.link->remind(delay);
  }
  if (steady_now() < *client.commits_at) return false;
  client.commits_at.reset();
  const FaultKind fault = client.commit_fault ? client.commit_fault->kind : FaultKind::kSlowCommit;
  if (fault == FaultKind::kLostCommit) {
    end(client);
    return false;
  }
  if (fault == FaultKind::kConflict) {
    slip_in(client, "rollback");
    client.answer += postgres_message('E', kConflictFields);
    client.status = 'I';
    end_request(client);
    return false;
  }
  for (const TransactionWatch::Write& write : client.transaction.writes()) {
    const auto is_new = [&](const TransactionWatch::Write& other) {
      return other.table == write.table &&
             !(other.effect && listeners_.audit->is_repeat(client.link->client(), *other.effect));
    };
    if (client.before_commit.contains(write.table) || std::ranges::any_of(client.transaction.writes(), is_new))
      continue;
    if (std::optional<RowChanges> rows = read_table(service, write.table)) {
      client.before_commit[write.table] = *std::move(rows);
    } else {
      stage_.remark(
          fmt::format("The table {} of {} could not be read, so nothing shows that events change it only once.",
                      write.table, service.name));
    }
  }
  return true;
}

void PostgresRelay::submit(Client& client) {
  PostgresRequest& request = client.requests.front();
  const auto changes_schema = [](const PostgresCall& call) { return call.statement->changes_schema; };
  client.may_create |= std::ranges::any_of(request.calls, [](const PostgresCall& call) {
    return call.statement->text.kind == pg::StatementKind::kUtility && call.statement->text.operation != "SET";
  });
  if (std::ranges::any_of(request.calls, changes_schema)) {
    prepare_all();
    client.changes_schema = true;
  }
  must(hidden_writes_.learn_functions(monitor()));
  cluster_.server->set_time(stage_.true_time());
  const auto lag = lags_.find(client.link->client().machine->name);
  if (client.is_replica && lag != lags_.end() && client.status == 'I' && !request.calls.empty()) {
    slip_in(client,
            fmt::format("begin isolation level repeatable read; set transaction snapshot '{}'", lag->second.snapshot));
    client.is_wrapped = request.calls.front().statement->text.operation != "BEGIN";
  }
  // The end of a COPY completes the statement that began it.
  if (!client.copies.empty()) request.calls = std::exchange(client.copies, {});
  client.session.complete(request);
  client.process->submit(std::exchange(request.messages, {}));
  client.submitted_at = steady_now();
  client.has_failed = false;
  client.is_waiting = true;
  run(client);
}

void PostgresRelay::run(Client& client) {
  const Progress progress = client.process->run([&](const pg::Reply& reply) { take_reply(client, reply); });
  client.looked_at = steady_now();
  if (progress == Progress::kEnded) {
    client.link->send_to_client(std::exchange(client.answer, {}));
    end(client);
  } else if (progress == Progress::kDone && std::exchange(client.is_waiting, false)) {
    end_request(client);
  } else if (progress == Progress::kWaiting && !std::exchange(client.has_waited, true)) {
    const PostgresRequest& request = client.requests.front();
    stage_.reach(client.link->client().machine->name + ": waited in the database");
    if (stage_.is_telling() && !request.calls.empty())
      stage_.tell(Weight::kDetail, client.link->client().name, "waited with: " + request.calls.back().with_values(),
                  request.sender.trace);
  }
}

void PostgresRelay::take_reply(Client& client, const pg::Reply& reply) {
  using Type = pg::ReplyType;
  std::string body(reply.body);
  // The IDs of processes differ from run to run, also in the details of an error.
  if (reply.type == Type::kNotification) std::fill_n(body.begin(), sizeof(std::int32_t), '\0');
  if (reply.type == Type::kNotice) return;
  const bool is_hidden = client.is_waiting && !client.requests.front().calls.empty() &&
                         client.requests.front().calls.front().statement->is_outbox_watch;
  if (!is_hidden) stage_.trace(reply.type == Type::kError ? pg::read_error_field(body, 'C') : body);
  client.has_failed |= reply.type == Type::kError;
  // Outside a trace, no span tells of it.
  if (reply.type == Type::kError && client.is_waiting && !client.requests.front().sender.trace.valid())
    stage_.tell(Weight::kTrouble, client.link->client().name, "was refused: " + pg::statement_error(body).message());
  if (reply.type == Type::kReadyForQuery) {
    client.status = body.at(0);
    return;
  }
  if (reply.type == Type::kCopyIn) client.is_copying = true;
  if (client.is_waiting && reply.type == Type::kParseComplete) {
    auto& parses = client.requests.front().parses;
    const auto [name, is_services] = parses.front();
    parses.pop_front();
    client.session.note_parsed(name);
    if (!is_services) return;
  }
  client.answer += postgres_message(static_cast<char>(reply.type), body);
  if (!client.is_waiting || (reply.type != Type::kCommandComplete && reply.type != Type::kEmptyQuery)) return;
  if (auto& calls = client.requests.front().calls; !calls.empty()) {
    note_call(client, calls.front(), body);
    calls.pop_front();
  }
}

void PostgresRelay::note_call(Client& client, const PostgresCall& call, std::string_view tag) {
  const PostgresStatement& statement = *call.statement;
  const pg::StatementText& text = statement.text;
  const Sender& sender = client.requests.front().sender;
  Node& node = client.link->client();
  client.session.note_done(call);
  may_have_unlocked_ |= statement.concerns_others || text.operation == "ROLLBACK";
  const bool may_hide_writes = hidden_writes_.are_possible_in(statement);
  client.may_notify |= statement.writes || may_hide_writes || text.sql.contains("notify") || text.operation == "NOTIFY";
  if (!statement.inexact.empty())
    stage_.remark(
        fmt::format("{} uses {}, whose answers a replay does not repeat.", node.machine->name, statement.inexact));
  if (client.transaction.follow_savepoint(text.sql)) return;
  if (tag.starts_with("COMMIT")) client.has_committed = true;
  if (may_hide_writes) note_write(client, call, "", false);
  if (statement.writes) {
    note_write(client, call, text.table, pg::read_changed_rows(tag) == 0);
  } else if (is_users_table(text.table) && text.operation == "SELECT" && client.link->is_client_alive()) {
    client.transaction.note_read(text.table, sender.trace, stage_.is_telling() ? call.with_values() : "");
  }
}

void PostgresRelay::note_write(Client& client, const PostgresCall& call, std::string table, bool is_fruitless) {
  const pg::StatementText& text = call.statement->text;
  const Sender& sender = client.requests.front().sender;
  const Node& node = client.link->client();
  std::optional<Effect> effect;
  // The text of a COPY lacks its values.
  if (text.operation != "COPY" && !sender.event.empty() && (table.empty() || is_users_table(table)))
    effect = listeners_.audit->effect_of(node, sender.event, call.with_values());
  if (is_fruitless) {
    if (effect) listeners_.audit->note_fruitless(node, *effect);
    return;
  }
  TransactionWatch::Write write{std::move(table), sender.trace, stage_.is_telling() ? call.with_values() : "",
                                std::move(effect)};
  if (write.table == "skerry_outbox" && text.sql.starts_with("insert into skerry_outbox "))
    write.published = std::get<sql::Blob>(call.arguments.at(1)).bytes;
  client.transaction.writes().push_back(std::move(write));
}

void PostgresRelay::end_request(Client& client) {
  const bool is_first_part = client.requests.front().is_first_part;
  std::deque<PostgresCall> unfinished = std::move(client.requests.front().calls);
  client.requests.pop_front();
  client.has_waited = false;
  if (client.is_copying) client.copies = std::move(unfinished);
  if (std::exchange(client.is_copying, false)) return client.link->send_to_client(std::exchange(client.answer, {}));
  if (std::exchange(client.is_wrapped, false)) {
    slip_in(client, "commit");
    client.status = 'I';
  }
  if (is_first_part && !client.has_failed) return;
  // After an error, the server would skip the commit.
  if (is_first_part) client.requests.pop_front();
  const bool is_unconfirmed = client.commit_fault && client.commit_fault->kind == FaultKind::kUnknownCommit;
  may_have_unlocked_ |= client.status != 'T';
  if (client.status == 'I') end_transaction(client);
  if (is_unconfirmed) return end(client);
  client.link->send_to_client(std::exchange(client.answer, {}) + ready_message(client.status));
}

void PostgresRelay::end_transaction(Client& client) {
  if (std::exchange(client.changes_schema, false)) monitor().forget_statements();
  if (std::exchange(client.may_create, false)) {
    missing_.clear();
    hidden_writes_.forget_functions();
  }
  client.commit_fault.reset();
  may_have_notified_ |= std::exchange(client.may_notify, false);
  std::map<std::string, RowChanges> before = std::exchange(client.before_commit, {});
  // Outside a transaction block, the locks are gone before they can tell which tables were written.
  if (std::erase_if(client.transaction.writes(), [](const auto& write) { return write.table.empty(); }) > 0)
    stage_.soon(listeners_.on_commit);
  if (!std::exchange(client.has_committed, false)) return client.transaction.end_transaction();
  // Nothing else has happened in the server since the tables were read.
  for (TransactionWatch::Write& write : client.transaction.writes()) {
    const auto rows = before.extract(write.table);
    if (const auto after = rows ? read_table(*client.link->client().machine, write.table) : std::nullopt)
      write.effect->changes = difference(*after, rows.mapped());
  }
  client.transaction.note_commit(client.link->is_client_alive());
}

void PostgresRelay::end(Client& client) {
  if (std::exchange(client.has_ended, true)) return;
  client.is_waiting = client.changes_schema = false;
  client.commits_at.reset();
  client.process.reset();
  client.link->close();
  may_have_unlocked_ = true;
}

void PostgresRelay::wake_others() {
  while (std::exchange(may_have_unlocked_, false)) {
    for (Client& client : clients_) {
      if (!client.is_waiting) continue;
      cluster_.server->set_time(stage_.true_time());
      run(client);
      work(client);
    }
  }
  if (!std::exchange(may_have_notified_, false)) return;
  // The server delivers a committed notification before its next answer.
  for (Client& client : clients_) {
    if (!client.process || !client.session.concerns_others() || client.status != 'I' || !client.requests.empty())
      continue;
    client.process->submit(postgres_message('S', ""));
    run(client);
    client.link->send_to_client(std::exchange(client.answer, {}));
  }
}

}  // namespace skerry::platform::simulator
