// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/postgres_cluster.h"

#include <fmt/format.h>
#include <unistd.h>

#include <clocale>
#include <csignal>
#include <fstream>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/process/options.h"

namespace skerry::platform::simulator {
namespace {

// Nothing may run beside the sessions, or depend on what has run: no vacuum, no writer, no statistics, no workers.
constexpr const char* kPostgresSettings = R"(
listen_addresses = ''
unix_socket_directories = '.'
timezone = 'UTC'
shared_buffers = 16MB
dynamic_shared_memory_type = mmap
fsync = off
full_page_writes = off
wal_level = minimal
max_wal_senders = 0
wal_init_zero = off
checkpoint_timeout = 1d
max_wal_size = 64GB
bgwriter_lru_maxpages = 0
autovacuum = off
track_counts = off
track_activities = off
max_worker_processes = 0
max_parallel_workers_per_gather = 0
max_logical_replication_workers = 0
synchronize_seqscans = off
jit = off
plan_cache_mode = force_generic_plan
update_process_title = off
log_min_messages = fatal
max_files_per_process = 128
)";
constexpr int kFirstVersionWithIoWorkers = 18;

// The entry whose name ends with the highest number.
std::filesystem::path newest_in(const std::filesystem::path& folder, std::string_view prefix, const char* needed) {
  std::pair<int, std::filesystem::path> best;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry(folder, failed), end; !failed && entry != end;
       entry.increment(failed)) {
    const std::string name = entry->path().filename();
    if (!name.starts_with(prefix) || ::access((entry->path() / needed).c_str(), F_OK) != 0) continue;
    best = std::max(best, {parse_number<int>(name.substr(prefix.size())).value_or(0), entry->path()});
  }
  return best.second;
}

std::filesystem::path find_postgres_programs() {
  if (std::string chosen = process_variable("SKERRY_POSTGRES_BIN").value_or(""); !chosen.empty()) return chosen;
  std::error_code ignored;
  if (const std::filesystem::path found = find_in_path("initdb"); !found.empty())
    return std::filesystem::canonical(found, ignored).parent_path();
  for (const auto& [folder, prefix] : {std::pair("/usr/lib/postgresql", ""), std::pair("/usr", "pgsql-")}) {
    if (const std::filesystem::path found = newest_in(folder, prefix, "bin/initdb"); !found.empty())
      return found / "bin";
  }
  return {};
}

Result<std::filesystem::path> run_initdb(const std::filesystem::path& programs) {
  Result<std::filesystem::path> files = make_server_folder("empty");
  if (!files) return files;
  const char* characters = has_unicode_locale() ? "--lc-ctype=C.UTF-8" : "--lc-ctype=C";
  const auto initdb =
      PrivateServer::start({{programs / "initdb", "--no-sync", "--locale=C", characters, "--encoding=UTF8",
                             "--wal-segsize=1", "--auth=trust", "--username=postgres", "."},
                            *files,
                            SIGKILL});
  if (!initdb) return fail(initdb.error());
  if (Result<> ended = (*initdb)->stop(0); !ended) return fail(std::move(ended));
  // Only the database "postgres" is used, which is the last one.
  const std::filesystem::path kept = newest_in(*files / "base", "", "PG_VERSION");
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(*files / "base", ignored)) {
    if (entry.path() != kept) std::filesystem::remove_all(entry.path(), ignored);
  }
  std::ofstream(*files / "postgresql.conf") << kPostgresSettings;
  return files;
}

}  // namespace

bool has_unicode_locale() {
  const locale_t unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  if (unicode != nullptr) ::freelocale(unicode);
  return unicode != nullptr;
}

Result<std::filesystem::path> empty_postgres_files() {
  const std::filesystem::path programs = find_postgres_programs();
  if (programs.empty() || ::access((programs / "initdb").c_str(), X_OK) != 0) {
    return fail(Error::failed_precondition(
        "the system deploys on PostgreSQL, so the simulation needs its programs initdb and postgres; install them, as "
        "with apt-get install postgresql or dnf install postgresql-server, or set SKERRY_POSTGRES_BIN to their "
        "folder"));
  }
  static std::filesystem::path made;
  if (!made.empty()) return made;
  Result<std::filesystem::path> files = run_initdb(programs);
  if (files) made = *files;
  return files;
}

Result<PostgresCluster> start_postgres(const std::filesystem::path& files, std::size_t max_connections,
                                       std::chrono::system_clock::time_point now) {
  // Under a debugger, one process has both the start and the run.
  const Result<std::filesystem::path> copy = make_server_folder(files.filename().string() + "-copy");
  if (!copy) return fail(copy.error());
  if (Result<> copied = copy_server_folder(files, *copy); !copied) return fail(std::move(copied));
  std::string version = read_status_file(*copy / "PG_VERSION");
  std::erase(version, '\n');
  PrivateServer::Options options{
      {find_postgres_programs() / "postgres", "-D", ".", fmt::format("--max_connections={}", max_connections)},
      *copy,
      SIGQUIT,
      now};
  if (parse_number<int>(version).value_or(0) >= kFirstVersionWithIoWorkers)
    options.command.emplace_back("--io_method=sync");
  Result<std::unique_ptr<PrivateServer>> server = PrivateServer::start(options);
  if (!server) return fail(std::move(server));
  Result<> ready =
      (*server)->wait_until([&] { return read_status_file(*copy / "postmaster.pid").contains("\nready"); });
  if (!ready) return fail(std::move(ready));
  // The server has deleted these caches of the catalog, although they still hold.
  for (const std::filesystem::path& part :
       {std::filesystem::path("global"), "base" / newest_in(files / "base", "", "PG_VERSION").filename()})
    (void)copy_server_file(files / part / "pg_internal.init", *copy / part / "pg_internal.init");
  return PostgresCluster{*std::move(server), *copy, version};
}

}  // namespace skerry::platform::simulator
