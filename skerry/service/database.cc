// SPDX-License-Identifier: Apache-2.0
//
// Service::database() and all that follows from it. The files that every service links must not call the SQL engines.
#include <algorithm>
#include <array>
#include <iterator>

#include "skerry/async/blocking.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/durable/internal/agenda.h"
#include "skerry/process/internal/due_work.h"
#include "skerry/service/lifecycle/own_database.h"
#include "skerry/service/lifecycle/state.h"
#include "skerry/service/service.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::internal {
namespace {

constexpr int kSchemaIsBehindExitCode = 3;

std::string_view migration_state_name(sql::MigrationState state) {
  constexpr auto kNames = std::to_array<std::string_view>({"applied", "pending", "partial", "changed", "unknown"});
  return kNames.at(std::to_underlying(state));
}

bool is_settled(const sql::MigrationStatus& status) {
  return status.state == sql::MigrationState::kApplied || status.state == sql::MigrationState::kUnknown;
}

std::string migration_table(const std::vector<sql::MigrationStatus>& all) {
  std::size_t version_width = std::string_view("VERSION").size();
  std::size_t name_width = std::string_view("NAME").size();
  for (const sql::MigrationStatus& status : all) {
    version_width = std::max(version_width, status.version.size());
    name_width = std::max(name_width, status.name.size());
  }
  const auto row = [&](std::string_view version, std::string_view state, std::string_view name, std::string_view time) {
    return fmt::format("{:{}}  {:7}  {:{}}  {}\n", version, version_width, state, name, name_width,
                       time.empty() ? "-" : time);
  };
  std::string table = row("VERSION", "STATE", "NAME", "APPLIED");
  for (const sql::MigrationStatus& status : all)
    table += row(status.version, migration_state_name(status.state), status.name, status.applied_at);
  return table;
}

class LinkedDatabase final : public OwnDatabase {
 public:
  explicit LinkedDatabase(sql::DatabaseOptions options) : database_(sql::Database::create(std::move(options))) {}

  sql::Database& get() override { return *database_; }
  bool is_on_server() const override { return database_->engine() != sql::Engine::kSqlite; }
  Task<> connect() override { return database_->connect(); }
  Task<> reconfigure(sql::DatabaseOptions options) override { return database_->reconfigure(std::move(options)); }
  Result<> add_migrations(std::vector<sql::Migration> listed, std::optional<sql::MigrationSet> files) override;
  bool has_migrations() const override { return !listed_.empty() || files_; }
  Result<> read_flags(Flags& flags) override;
  bool has_command() const override { return migrates_only_ || shows_status_ || baseline_; }
  Task<int> run_command() override;
  Task<> prepare() override;
  Task<> report_untold_work(std::filesystem::path data) override;

 private:
  sql::MigrationSet all() const;

  std::vector<sql::Migration> listed_;
  std::optional<sql::MigrationSet> files_;
  bool migrates_only_ = false;
  bool shows_status_ = false;
  bool only_checks_ = false;
  std::optional<std::string> baseline_;
  const std::unique_ptr<sql::Database> database_;
};

Result<> LinkedDatabase::add_migrations(std::vector<sql::Migration> listed, std::optional<sql::MigrationSet> files) {
  if (files && files_)
    return fail(Error::invalid_argument("database() got a second MigrationSet; put all files into one"));
  if (files) files_ = std::move(files);
  std::ranges::move(listed, std::back_inserter(listed_));
  return {};
}

Result<> LinkedDatabase::read_flags(Flags& flags) {
  const auto is_set = [&flags](const Flag& flag) {
    return !flags.is_declared(flag.name) && flags.boolean(flag, false);
  };
  migrates_only_ = is_set({"--migrate-only", "Apply the pending migrations and exit", ""});
  shows_status_ = is_set({"--migration-status", "List the migrations and exit, with 3 unless all are applied", ""});
  only_checks_ =
      is_set({"--no-migrate", "Start without migrating, and only if the schema is up to date", "SKERRY_NO_MIGRATE"});
  const Flag baseline{"--migration-baseline", "Record the migrations up to this version as applied, and exit", ""};
  if (!flags.is_declared(baseline.name)) baseline_ = flags.optional_text(baseline);
  if (has_command() && !has_migrations())
    return fail(Error::invalid_argument("the service has no migrations; pass them to Service::database()"));
  return {};
}

sql::MigrationSet LinkedDatabase::all() const {
  return files_.value_or(sql::MigrationSet::from_files({})).after(listed_);
}

Task<int> LinkedDatabase::run_command() {
  Result<> connected = co_await database_->connect().result();
  if (!connected) co_await std::move(connected).error().annotate("--database");
  if (baseline_) {
    co_await database_->baseline(all(), *baseline_);
    log::info("recorded the baseline", {{"migration", *baseline_}});
  }
  if (migrates_only_) {
    co_await database_->migrate(all());
    log::info("the schema is up to date");
  }
  if (!shows_status_) co_return 0;
  const std::vector<sql::MigrationStatus> status = co_await database_->migration_status(all());
  if (!print_to(stdout, "{}", migration_table(status))) co_return Error::unavailable("cannot write to standard output");
  co_return std::ranges::all_of(status, is_settled) ? 0 : kSchemaIsBehindExitCode;
}

Task<> LinkedDatabase::prepare() {
  if (!has_migrations()) co_return;
  if (!only_checks_) co_return co_await database_->migrate(all());
  const std::vector<sql::MigrationStatus> status = co_await database_->migration_status(all());
  const auto open = std::ranges::find_if_not(status, is_settled);
  if (open == status.end()) co_return;
  const char* problem = open->state == sql::MigrationState::kChanged
                            ? "was changed after it had been applied; restore it and add a new migration"
                            : "has not been applied; run the service with --migrate-only first";
  co_await Error::failed_precondition("--no-migrate: migration {} ({}) {}", open->version, open->name, problem);
}

Task<> LinkedDatabase::report_untold_work(std::filesystem::path data) {
  const Result<bool> has_work = co_await durable::has_untold_work(*database_).result();
  if (!has_work.value_or(true)) co_return;
  const Result<> left =
      co_await blocking([&] { return disk::internal::replace_file(data / kUntoldWorkFile, ""); }).result();
  if (!left)
    log::warning("cannot ask to be woken, so new work may wait for an hour", {{"error", left.error().to_string()}});
}

std::unique_ptr<OwnDatabase> make_linked_database(sql::DatabaseOptions options) {
  return std::make_unique<LinkedDatabase>(std::move(options));
}

}  // namespace

sql::Database& service_database(ServiceState& state) { return state.database(make_linked_database, {}); }

sql::Database& service_database(ServiceState& state, std::initializer_list<std::string_view> scripts) {
  std::vector<sql::Migration> migrations;
  for (const std::string_view script : scripts) {
    const int version = static_cast<int>(migrations.size()) + 1;
    migrations.push_back({version, fmt::format("script {}", version), std::string(script)});
  }
  return service_database(state, std::move(migrations));
}

sql::Database& service_database(ServiceState& state, std::vector<sql::Migration>&& migrations) {
  return state.database(make_linked_database, std::move(migrations));
}

sql::Database& service_database(ServiceState& state, const sql::MigrationSet& migrations) {
  return state.database(make_linked_database, {}, migrations);
}

}  // namespace skerry::internal
