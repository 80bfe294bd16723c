// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/empty_schema.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>

#include "platform/release/ledger.h"
#include "platform/supervisor/launch_plan.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/text.h"
#include "skerry/events/internal/event_tables.h"
#include "skerry/idempotency/internal/key_schema.h"
#include "skerry/queue/internal/moved_tasks.h"
#include "skerry/saga/barrier.h"
#include "skerry/saga/runner.h"
#include "skerry/schedule/internal/job_tables.h"

namespace skerry::platform::data_move {
namespace {

// The tables are empty, so only a program that does not know the flag takes long.
constexpr std::chrono::minutes kMigrationsTimeout{10};
constexpr std::size_t kMaxShownOutputLines = 10;

/// The names of the applied migrations, by version.
using Ledger = std::map<std::int64_t, std::string>;
constexpr const char* kLedgerQuery = "select version, name from skerry_migrations";

void add_to_ledger(Ledger& ledger, const std::vector<sql::Value>& row) {
  const auto* version = std::get_if<std::int64_t>(&row.at(0));
  const auto* name = std::get_if<std::string>(&row.at(1));
  if (version != nullptr && name != nullptr) ledger.emplace(*version, *name);
}

Task<Ledger> read_target_ledger(sql::Database& target) {
  Ledger ledger;
  const auto exists = co_await target.one("select 1 where to_regclass('skerry_migrations') is not null");
  if (!exists) co_return ledger;
  const std::vector<sql::Row> rows = co_await target.query(kLedgerQuery);
  for (const sql::Row& row : rows) add_to_ledger(ledger, row.values());
  co_return ledger;
}

const std::string* first_missing(const Ledger& wanted, const Ledger& present) {
  const auto found = std::ranges::find_if(wanted, [&](const auto& entry) { return !present.contains(entry.first); });
  return found == wanted.end() ? nullptr : &found->second;
}

Task<> run_to_end(ProcessOptions command) {
  command.arguments.emplace_back("--migrate-only");
  const std::unique_ptr<Process> process = co_await Process::start(command);
  co_await process->started();
  std::deque<std::string> output;
  while (std::optional<std::string> line = co_await process->read_line()) {
    output.push_back(*std::move(line));
    if (output.size() > kMaxShownOutputLines) output.pop_front();
  }
  const ProcessExit exit = co_await process->wait();
  if (exit.clean()) co_return;
  co_await Error::failed_precondition("it {}; make the service's migrations work on PostgreSQL. It printed:\n{}",
                                      exit.to_string(), fmt::join(output, "\n"));
}

// The names of the migrations that the program would apply, by version. Empty if it cannot tell.
Task<std::map<std::string, std::string>> pending_migrations(ProcessOptions command) {
  constexpr std::string_view kState = "  pending  ";
  command.arguments.emplace_back("--migration-status");
  const std::unique_ptr<Process> process = co_await Process::start(command);
  co_await process->started();
  std::map<std::string, std::string> pending;
  while (const std::optional<std::string> line = co_await process->read_line()) {
    const std::size_t state = line->find(kState);
    if (state == std::string::npos || !line->ends_with("  -")) continue;
    const std::string_view row(line->data(), line->size() - 1);
    pending.emplace(trim(row.substr(0, state)), trim(row.substr(state + kState.size())));
  }
  co_return pending;
}

// An earlier release runs only for a migration that SQLite has and the current release omits.
Task<std::vector<MigrationCommand>> without_needless_releases(std::vector<MigrationCommand> planned,
                                                              const Ledger* wanted) {
  std::vector<MigrationCommand> kept;
  for (auto one = planned.begin(); one != planned.end(); ++one) {
    if (one->is_earlier) {
      const auto current = std::ranges::find(one, planned.end(), false, &MigrationCommand::is_earlier);
      const auto of_current = co_await pending_migrations(current->program);
      const auto own = co_await pending_migrations(one->program);
      const auto is_omitted = [&](const auto& migration) {
        return !of_current.contains(migration.first) &&
               std::ranges::count(*wanted, migration.second, &Ledger::value_type::second) > 0;
      };
      if (std::ranges::none_of(own, is_omitted)) continue;
    }
    kept.push_back(*one);
  }
  co_return kept;
}

}  // namespace

Result<std::vector<MigrationCommand>> plan_migrations(const DevSettings& settings, const ServiceDatabase& database,
                                                      const std::string& url) {
  // A service does not connect to these while it migrates, but its other options may require that they are set.
  Endpoints unused;
  unused.etcd = "http://registry.invalid:2379";
  unused.kafka = "broker.invalid:9092";
  std::vector<MigrationCommand> commands;
  for (const ServiceEntry* service : database.entries) {
    // Only a service with a PostgreSQL database inherits libpq's variables, such as PGPASSWORD.
    ServiceEntry moved = *service;
    moved.env["SKERRY_DATABASE"] = url;
    Result<LaunchPlan> plan = plan_launch(settings, moved, unused);
    if (!plan) return fail(std::move(plan));
    const Result<release::ReleasePlans> versions = release::plans_of_releases(settings.data, *plan);
    if (!versions) return fail(versions.error());
    for (const std::vector<LaunchPlan>* part : {&versions->earlier, &versions->from_current}) {
      for (const LaunchPlan& version : *part) {
        // A release that cannot start matters only if its migrations are needed, and then fails there.
        ProcessOptions program = version.instance.expanded_program().value_or(version.instance.program);
        program.environment["OTEL_EXPORTER_OTLP_ENDPOINT"] = "none";
        commands.push_back({std::move(program), part == &versions->earlier});
      }
    }
  }
  return commands;
}

Task<> apply_migrations(std::vector<MigrationCommand> planned, const SqliteFile* source, sql::Database& target) {
  Ledger wanted;
  const Rows rows = co_await source->read_all(kLedgerQuery);
  for (const std::vector<sql::Value>& row : rows) add_to_ledger(wanted, row);
  const std::vector<MigrationCommand> commands =
      co_await with_timeout(kMigrationsTimeout, without_needless_releases(std::move(planned), &wanted));
  Ledger applied;
  const auto current = std::ranges::find(commands, false, &MigrationCommand::is_earlier);
  for (const MigrationCommand& command : commands) {
    Result<> ran = co_await with_timeout(kMigrationsTimeout, run_to_end(command.program)).result();
    // A later program may be a release that was rolled back because its migrations failed.
    if (!ran && (&command == &*current || &command == &commands.back()))
      co_await std::move(ran).error().annotate(command.program.program + " --migrate-only");
    if (command.is_earlier) continue;
    applied = co_await read_target_ledger(target);
    if (first_missing(wanted, applied) == nullptr) break;
  }
  if (applied.empty() && !wanted.empty()) {
    co_await Error::failed_precondition("the service keeps its tables in another schema; name that with --schema");
  }
  if (const std::string* name = first_missing(wanted, applied)) {
    co_await Error::failed_precondition(
        "SQLite has the migration '{}', which --migrate-only does not apply. If the service applies it as it starts, "
        "start it once on PostgreSQL with an empty data directory, and then pass --replace; otherwise use the program "
        "that last ran",
        *name);
  }
  if (const std::string* name = first_missing(applied, wanted)) {
    co_await Error::failed_precondition(
        "SQLite lacks the migration '{}'; start the system once with this program, and stop it again", *name);
  }
}

Task<> create_library_tables(std::vector<std::string> tables, sql::Database& target) {
  for (const std::string& table : tables) {
    if (table == "skerry_saga") {
      saga::Runner runner(target);
      co_await runner.create_tables();
    } else if (table == "skerry_saga_barrier") {
      saga::Barrier barrier(target);
      co_await barrier.create_tables();
    } else if (table == "skerry_task_outbox") {
      co_await queue::internal::create_task_tables(target);
    } else if (table == "skerry_job") {
      co_await schedule::internal::create_job_tables(target);
    } else if (table == "skerry_idempotency") {
      co_await idempotency::create_key_table(target);
    } else if (table == "skerry_fills") {
      // The first fill creates the table.
      co_await target.fill_once("skerry_fills_1", [](sql::Transaction&) -> Task<> { co_return; });
    } else {
      (void)co_await events::internal::create_event_table(target, table);
    }
  }
}

}  // namespace skerry::platform::data_move
