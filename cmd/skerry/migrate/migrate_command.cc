// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/migrate/migrate_command.h"

#include <csignal>
#include <cstdio>

#include "platform/data_move/data_move.h"
#include "platform/hosting/stop_signals.h"
#include "platform/settings/setting_types.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"

namespace skerry::cmd {
namespace {

namespace data_move = platform::data_move;

Result<data_move::MigrationOptions> migration_options(const MigrateCommand& command) {
  data_move::MigrationOptions options{
      .targets = command.targets, .dry_run = command.dry_run, .replaces_rows = command.replaces_rows};
  const Result<std::chrono::milliseconds> timeout = platform::parse_duration_setting(command.timeout);
  if (!timeout || *timeout < std::chrono::seconds(1) || *timeout > std::chrono::hours(1)) {
    return fail(Error::invalid_argument("--timeout: expected a duration from 1s to 1h, got '{}'", command.timeout));
  }
  options.timeout = *timeout;
  for (std::string_view schema : command.schemas) {
    const std::string service(take_until(schema, '='));
    if (schema.empty()) return fail(Error::invalid_argument("--schema: expected SERVICE=SCHEMA, got '{}'", service));
    options.schemas[service] = schema;
  }
  for (std::string_view table : command.skipped_tables) {
    const std::string service(take_until(table, '.'));
    if (table.empty()) return fail(Error::invalid_argument("--skip-table: expected SERVICE.TABLE, got '{}'", service));
    options.skipped_tables[service].emplace(table);
  }
  return options;
}

Task<> until_interrupted(SignalSet& signals) {
  (void)co_await signals.next();
  co_await Error::aborted("interrupted");
}

}  // namespace

int run_migrate(const MigrateCommand& command) {
  Result<data_move::MigrationOptions> options = migration_options(command);
  Result<platform::DevSettings> settings = platform::combine_settings(
      platform::read_project_file(command.system.project_file), command.system, platform::this_environment());
  if (!options || !settings) {
    print_to(stderr, "skerry migrate: {}\n", (options ? settings.error() : options.error()).message());
    return 2;
  }
  SignalSet signals = platform::stop_signals();
  // If the parent left SIGCHLD ignored, the kernel would discard the exit status of the services' programs.
  std::signal(SIGCHLD, SIG_DFL);
  std::signal(SIGPIPE, SIG_IGN);
  bool is_printed = true;
  const data_move::Report report{
      .line = [&is_printed](const std::string& text) { is_printed = print_to(stdout, "{}\n", text) && is_printed; },
      .note = [](const std::string& text) { print_to(stderr, "warning: {}\n", text); }};
  Runtime runtime({.workers = 1});
  const Result<> outcome = runtime.run(
      [&] { return race(until_interrupted(signals), data_move::migrate(*std::move(settings), *options, report)); });
  if (outcome) return is_printed ? 0 : 1;
  print_to(stderr, "skerry migrate: {}\n", outcome.error().message());
  if (outcome.error().code() == Code::kInvalidArgument) return 2;
  print_to(stderr, "The source is unchanged. Once the cause is removed, run the same command again.\n");
  return 1;
}

}  // namespace skerry::cmd
