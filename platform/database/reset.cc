// SPDX-License-Identifier: Apache-2.0
#include "platform/database/reset.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "platform/backup/data_identity.h"
#include "platform/backup/files.h"
#include "platform/backup/sqlite_snapshot.h"
#include "platform/child/process.h"
#include "platform/database/client_command.h"
#include "platform/supervisor/service_status.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/json.h"
#include "skerry/base/unique_fd.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/http/uri.h"
#include "skerry/sql/database.h"

namespace skerry::platform::database {
namespace {

constexpr std::size_t kMaxCopiesPerService = 10;
constexpr std::size_t kMaxDumpMessageBytes = 2000;
constexpr std::chrono::milliseconds kResetPollInterval{50};
constexpr std::chrono::minutes kServiceChangeTimeout{10};
// The data guard and backups open the file for a moment.
constexpr std::chrono::seconds kFileInUseTimeout{1};

// What `drop schema ... cascade` would take along from other schemas. Rules, triggers and defaults have no schema of
// their own, but their address starts with that of their table.
constexpr const char* kFindPostgresDependent =
    "with d as materialized (select * from pg_depend where deptype in ('n', 'a') and objid >= 16384 and "
    "classid::regclass::text in ('pg_class', 'pg_constraint', 'pg_rewrite', 'pg_trigger', 'pg_attrdef', 'pg_proc', "
    "'pg_type', 'pg_policy')), s as (select ?::text as name) "
    "select pg_describe_object(classid, objid, objsubid) from d, s "
    "where (pg_identify_object(refclassid, refobjid, 0)).schema = quote_ident(s.name) "
    "and coalesce((pg_identify_object(classid, objid, 0)).schema, "
    "quote_ident((pg_identify_object_as_address(classid, objid, 0)).object_names[1])) <> quote_ident(s.name) limit 1";
constexpr const char* kFindMysqlDependent =
    "select concat('a foreign key of ', table_schema, '.', table_name) from information_schema.key_column_usage "
    "where referenced_table_schema = ? and table_schema <> referenced_table_schema limit 1";
// A stored definition names every table with its database.
constexpr const char* kFindMysqlView =
    "select concat('the view ', table_schema, '.', table_name) from information_schema.views "
    "where table_schema <> ? and locate(?, view_definition) > 0 limit 1";
// The port from which the server sees this connection come, or 0 for a Unix socket.
constexpr const char* kFindPostgresClientPort = "select coalesce(inet_client_port(), 0)";
constexpr const char* kFindMysqlClientPort =
    "select cast(if(locate(':', host), substring_index(host, ':', -1), '0') as signed) "
    "from information_schema.processlist where id = connection_id()";

bool has_socket_on_port(std::int64_t port) {
  const std::vector<std::string> descriptors = backup::names_in("/proc/self/fd").value_or(std::vector<std::string>());
  return std::ranges::any_of(descriptors, [port](const std::string& name) {
    // The port has the same place in an IPv4 address.
    sockaddr_in6 address{};
    socklen_t size = sizeof address;
    const int descriptor = parse_number<int>(name).value_or(-1);
    return ::getsockname(descriptor, reinterpret_cast<sockaddr*>(&address), &size) == 0 &&
           (address.sin6_family == AF_INET || address.sin6_family == AF_INET6) && ntohs(address.sin6_port) == port;
  });
}

bool is_socket_path(const std::string& host) { return host.empty() || host.starts_with('/') || host.starts_with('@'); }

bool is_skerry_table(const std::string& name) { return name.starts_with("skerry_"); }

// Closing the descriptor ends this process's own locks on the file, so it must have no connection.
Task<> wait_until_unused(backup::Path file) {
  const UniqueFd descriptor(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  for (const auto deadline = steady_now() + kFileInUseTimeout;; co_await sleep(kResetPollInterval)) {
    struct flock lock{};
    lock.l_type = F_WRLCK;
    if (!descriptor || ::fcntl(descriptor.get(), F_GETLK, &lock) != 0)
      co_await system_error(errno, "cannot open " + file.string());
    if (lock.l_type == F_UNLCK) co_return;
    if (steady_now() >= deadline)
      co_await Error::failed_precondition("process {} has {} open; close it and try again", lock.l_pid, file.string());
  }
}

Task<> run_dump(ProcessOptions command) {
  const std::unique_ptr<Process> process = co_await Process::start(command);
  co_await process->started();
  std::string output;
  while (const std::optional<std::string> line = co_await process->read_line()) {
    if (output.size() < kMaxDumpMessageBytes) output += "\n" + *line;
  }
  const ProcessExit exit = co_await process->wait();
  if (!exit.clean()) co_await Error::failed_precondition("{} {}:{}", command.program, exit.to_string(), output);
}

Error without_copy(Error cause) {
  return std::move(cause).annotate("nothing was reset, because no copy can be kept (--no-copy resets without one)");
}

class Reset {
 public:
  Reset(DevDatabase database, ResetOptions options) : database_(std::move(database)), options_(std::move(options)) {}

  Task<> run() {
    const backup::Path resets = database_.data / backup::kResetsFolder;
    co_await backup::make_private_folder(resets);
    const Result<disk::DirectoryLock> turn = disk::DirectoryLock::take(resets);
    if (!turn && turn.error().code() != Code::kFailedPrecondition) co_await Error(turn.error());
    if (!turn) co_await Error::failed_precondition("another reset is running; try again after it");
    co_await check();
    // While this process holds the lock, no system starts.
    const Result<disk::DirectoryLock> lock = disk::DirectoryLock::take(database_.data);
    if (!lock && lock.error().code() != Code::kFailedPrecondition) co_await Error(lock.error());
    Result<> done;
    if (!lock) done = co_await stop_services().result();
    if (!done) done = fail(std::move(done).error().annotate("the data directory is in use, and nothing was reset"));
    if (done) done = co_await empty().result();
    Result<> started = co_await start_services().result();
    if (!done && !started) options_.say(started.error().message());
    co_await std::move(done);
    co_await std::move(started);
  }

 private:
  bool is_sqlite() const { return database_.engine == sql::Engine::kSqlite; }

  Task<> connect() {
    const sql::DatabaseOptions options{.path = database_.file, .url = database_.url, .strict = false};
    connection_ = co_await sql::Database::open(options);
  }

  Task<std::vector<std::string>> tables() {
    if (is_sqlite()) {
      return connection_->query<std::string>(
          "select name from sqlite_schema where type = 'table' and substr(name, 1, 7) <> 'sqlite_' order by 1");
    }
    return connection_->query<std::string>(
        "select concat(table_name) from information_schema.tables where table_schema = ? and table_type = 'BASE TABLE' "
        "order by 1",
        database_.schema);
  }

  Result<> refuse_shared(const std::string& sign) const {
    if (options_.may_be_shared) return {};
    return fail(Error::failed_precondition("{} {}; to remove everything in it all the same, add --shared",
                                           database_.text(), sign));
  }

  // A tunnel makes a connection of its own, so the server sees another port than this process has.
  Task<> check_direct() {
    const auto port = co_await connection_->exactly_one<std::int64_t>(
        database_.engine == sql::Engine::kMysql ? kFindMysqlClientPort : kFindPostgresClientPort);
    if (port == 0 ? std::ranges::all_of(database_.server.hosts, is_socket_path) : has_socket_on_port(port)) co_return;
    co_await Error::failed_precondition(
        "{} is behind a tunnel, a pooler or a container's port, so it may be on another machine; if it is on this one, "
        "add --local",
        database_.text());
  }

  // A service whose migration was edited cannot start again, so what can be refused is refused before it stops.
  Task<> check() {
    if (!database_.other_services.empty())
      co_await refuse_shared(fmt::format("is also the database of {}", fmt::join(database_.other_services, ", ")));
    if (!database_.is_own) co_await refuse_shared("was chosen by a setting, so other programs may use it");
    if (is_sqlite()) co_return;
    co_await connect();
    if (!options_.is_local) co_await check_direct();
    const auto exists =
        co_await connection_->one("select 1 from information_schema.schemata where schema_name = ?", database_.schema);
    if (!exists) {
      co_await Error::not_found("{} does not exist; if the program chooses another name, pass that as --schema",
                                database_.text());
    }
    const std::vector<std::string> names = co_await tables();
    if (!names.empty() && std::ranges::none_of(names, is_skerry_table))
      co_await refuse_shared("has none of Skerry's tables, so it may belong to another program");
    auto dependent = co_await connection_->one<std::string>(
        database_.engine == sql::Engine::kMysql ? kFindMysqlDependent : kFindPostgresDependent, database_.schema);
    if (!dependent && database_.engine == sql::Engine::kMysql) {
      const std::string prefix = quoted_name(database_.schema, database_.engine) + ".";
      dependent = co_await connection_->one<std::string>(kFindMysqlView, database_.schema, prefix);
    }
    if (dependent)
      co_await Error::failed_precondition("{} depends on {}; drop that first", *dependent, database_.text());
    if (const Result<ProcessOptions> dump = dump_command(database_, {}); !dump && options_.keeps_copy)
      co_await without_copy(dump.error());
  }

  Task<ProjectService> ask(std::string service, std::string command = {}) {
    const std::string path = "/api/project/services/" + http::percent_encode(service) + command;
    const std::string json = co_await options_.call_dashboard(command.empty() ? "GET" : "POST", path);
    co_return co_await parse_json<ProjectService>(json);
  }

  // The states before kStarting are failures.
  Task<ProjectService> change(std::string service, bool runs) {
    ProjectService status = co_await ask(service, runs ? "/start" : "/stop");
    const auto is_settled = [&] {
      if (!runs) return status.state == RunState::kStopped;
      return !status.changing || (status.state < RunState::kStarting && status.state != RunState::kUnready);
    };
    for (const auto deadline = steady_now() + kServiceChangeTimeout; !is_settled();) {
      if (steady_now() >= deadline) co_await Error::unavailable("{0} takes too long; see skerry ctl ps {0}", service);
      co_await sleep(kResetPollInterval);
      status = co_await ask(service);
    }
    co_return std::move(status);
  }

  Task<> stop_services() {
    for (const std::string& service : database_.users) {
      const ProjectService before = co_await ask(service);
      if (before.state != RunState::kStopped) stopped_.push_back(service);
      (void)co_await change(service, false);
    }
  }

  Task<> start_services() {
    std::vector<std::string> failures;
    for (const std::string& service : stopped_) {
      const ProjectService status = co_await change(service, true);
      if (status.state > RunState::kStopped) {
        options_.say(fmt::format("started {} again", service));
      } else {
        failures.push_back(fmt::format("{0} does not start: {1}; see skerry ctl ps {0}", service, status.reason));
      }
    }
    if (!failures.empty()) co_await Error::unavailable("{}", fmt::join(failures, "\n"));
  }

  Task<> empty() {
    if (is_sqlite()) co_await wait_until_unused(database_.file);
    const backup::Path folder = database_.data / backup::kResetsFolder / database_.service;
    const backup::Path copy =
        folder / (format_rfc3339<std::chrono::milliseconds>(system_now()) + (is_sqlite() ? ".db" : ".sql"));
    if (options_.keeps_copy) {
      if (Result<> saved = co_await save(copy).result(); !saved) {
        (void)backup::remove_tree(copy);
        co_await without_copy(std::move(saved).error());
      }
    }
    // A damaged file can be reset, too.
    const std::string rows = (co_await count_rows().result()).value_or("all rows");
    Result<> removed = co_await remove_tables().result();
    if (!removed && removed.error().code() == Code::kDeadlineExceeded)
      co_await Error(removed.error()).annotate("the tables are locked; end the transactions of other programs");
    co_await std::move(removed);
    options_.say(fmt::format("reset {}: removed {}", database_.text(), rows));
    options_.say(options_.keeps_copy ? "the previous data is in " + copy.string() : "no copy was kept");
    if (has_handled_events_) {
      options_.say(fmt::format(
          "the events that {0} has handled do not come again; replay them with `skerry ctl catch-up {0}`, or add "
          "--dismiss to go without",
          database_.service));
    }
    const std::vector<std::string> copies = backup::names_in(folder).value_or(std::vector<std::string>());
    for (std::size_t i = 0; i + kMaxCopiesPerService < copies.size(); ++i)
      (void)backup::remove_tree(folder / copies[i]);
  }

  Task<> save(backup::Path copy) {
    co_await backup::make_private_folder(copy.parent_path());
    if (is_sqlite()) {
      backup::SqliteSnapshot snapshot = co_await backup::SqliteSnapshot::open(database_.file);
      co_await snapshot.pin();
      co_await snapshot.copy_to(copy);
    } else {
      ProcessOptions command = co_await dump_command(database_, copy);
      if (database_.engine == sql::Engine::kPostgres) {
        // They go with the schema, but its dump would leave them out.
        const auto extensions = co_await connection_->query<std::string>(
            "select quote_ident(extname) from pg_extension join pg_namespace n on n.oid = extnamespace where nspname = "
            "?",
            database_.schema);
        for (const std::string& name : extensions) command.arguments.push_back("--extension=" + name);
      }
      co_await run_dump(std::move(command));
    }
    co_await backup::sync_gradually(copy);
  }

  Task<std::string> count_rows() {
    if (is_sqlite()) co_await connect();
    const std::string schema = is_sqlite() ? "main" : quoted_name(database_.schema, database_.engine);
    const std::vector<std::string> names = co_await tables();
    std::vector<std::string> counts;
    for (const std::string& table : names) {
      const bool has_checkpoints = table == "skerry_checkpoints";
      if (is_skerry_table(table) && !has_checkpoints && !table.ends_with("_outbox")) continue;
      const auto rows = co_await connection_->exactly_one<std::int64_t>(
          fmt::format("select count(*) from {}.{}{}", schema, quoted_name(table, database_.engine),
                      has_checkpoints ? " where next_offset > 0" : ""));
      if (rows == 0) continue;
      has_handled_events_ = has_handled_events_ || has_checkpoints;
      if (!has_checkpoints) counts.push_back(fmt::format("{} row{} of {}", rows, rows == 1 ? "" : "s", table));
    }
    co_return counts.empty() ? "no rows" : fmt::format("{}", fmt::join(counts, ", "));
  }

  Task<> remove_tables() {
    if (is_sqlite()) {
      connection_.reset();
      co_return co_await backup::empty_database(database_.file);
    }
    const std::string name = quoted_name(database_.schema, database_.engine);
    // On PostgreSQL, the schema stays as it is if the user may not create it.
    std::string script = fmt::format("drop schema {0} cascade; create schema {0}", name);
    if (database_.engine == sql::Engine::kMysql) {
      const auto collation = co_await connection_->exactly_one<std::string>(
          "select concat(default_collation_name) from information_schema.schemata where schema_name = ?",
          database_.schema);
      script = fmt::format("drop database {0}; create database {0} collate {1}", name, collation);
    }
    co_await connection_->transaction([&script](sql::Transaction& tx) { return tx.script(script); });
  }

  const DevDatabase database_;
  const ResetOptions options_;
  std::unique_ptr<sql::Database> connection_;
  std::vector<std::string> stopped_;
  bool has_handled_events_ = false;
};

}  // namespace

Task<> reset(DevDatabase database, ResetOptions options) {
  Reset resetting(std::move(database), std::move(options));
  co_await resetting.run();
}

}  // namespace skerry::platform::database
