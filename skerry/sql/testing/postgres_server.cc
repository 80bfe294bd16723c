// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/testing/postgres_server.h"

#include <fmt/core.h>
#include <libpq-fe.h>

#include <csignal>
#include <cstdlib>
#include <fstream>

#include "tests/support/ports.h"

#include "skerry/base/ids.h"

namespace skerry::sql {
namespace {

constexpr const char* kUser = "postgres";
constexpr int kStopMilliseconds = 10'000;

// Without fsync, commits still survive kill -9, because the kernel keeps the written pages.
constexpr const char* kSettings = R"(
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
fsync = off
shared_buffers = 16MB
dynamic_shared_memory_type = mmap
wal_keep_size = 64MB
jit = off
)";

std::string program(std::string_view name) {
  const char* chosen = std::getenv("SKERRY_POSTGRES_BIN");  // NOLINT(concurrency-mt-unsafe): no test sets it
  return fmt::format("{}/{}", chosen != nullptr ? chosen : SKERRY_POSTGRES_BIN, name);
}

conformance::ChildOptions as_server() { return {.user = kUser, .directory = "/"}; }

// Copying a data directory is much faster than running initdb again.
struct EmptyCluster {
  EmptyCluster() {
    std::ofstream(directory.path("password")) << PostgresServer::password();
    conformance::give_to_user(directory.path(), kUser);
    conformance::output_of(
        {program("initdb"), "--no-sync", "--no-locale", "--encoding=UTF8", "--wal-segsize=1", "--auth=scram-sha-256",
         "--username", kUser, "--pwfile", directory.path("password"), directory.path("data")},
        as_server());
  }
  disk::TemporaryDirectory directory;
};

}  // namespace

PostgresServer::PostgresServer(const std::string& settings, const PostgresServer* primary)
    : port_(conformance::free_port()) {
  conformance::give_to_user(directory_.path(), kUser);
  if (primary != nullptr) {
    conformance::output_of({program("pg_basebackup"), "--no-sync", "--checkpoint=fast", "--wal-method=fetch",
                            "--write-recovery-conf", "--dbname", primary->url(), "--pgdata", directory_.path("data")},
                           as_server());
  } else {
    static const EmptyCluster empty;
    conformance::output_of({"cp", "-a", empty.directory.path("data"), directory_.path("data")}, as_server());
  }
  write_file("postgresql.conf", fmt::format("{}port = {}\n{}\n", kSettings, port_, settings));
  start();
}

// Unlike SIGKILL, an immediate shutdown removes the server's System V shared memory.
PostgresServer::~PostgresServer() {
  if (!process_.is_running()) return;
  process_.thaw();
  ::kill(process_.pid(), SIGQUIT);
  process_.ends_within(kStopMilliseconds);
}

PostgresServer& PostgresServer::shared() {
  static PostgresServer server("max_connections = 300");
  return server;
}

const std::string& PostgresServer::password() {
  static const std::string password = random_id();
  return password;
}

std::string PostgresServer::url_at(const std::string& hosts, const std::string& database) {
  return fmt::format("postgres://{}:{}@{}/{}", kUser, password(), hosts, database);
}

std::string PostgresServer::psql(const std::string& url, const std::string& sql) {
  return conformance::output_of(
      {program("psql"), "--no-psqlrc", "--quiet", "--no-align", "--tuples-only", "--command", sql, url});
}

std::string PostgresServer::dump(const std::string& url, const std::string& excluded_tables) {
  return conformance::output_of({program("pg_dump"), "--schema-only", "--exclude-table", excluded_tables, url});
}

std::string PostgresServer::address() const { return fmt::format("127.0.0.1:{}", port_); }

std::string PostgresServer::create_database() {
  const std::string name = fmt::format("test_{}", ++databases_);
  psql(url(), fmt::format("create database {} strategy file_copy", name));
  return url_at(address(), name);
}

std::string PostgresServer::write_file(const std::string& name, const std::string& text) const {
  std::string path = directory_.path("data/" + name);
  std::ofstream(path) << text;
  std::filesystem::permissions(path, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  conformance::give_to_user(path, kUser);
  return path;
}

void PostgresServer::start() {
  process_.kill();
  process_.start({program("postgres"), "-D", directory_.path("data")}, directory_.path("log"), as_server());
  process_.wait_until([this] { return PQping(url().c_str()) == PQPING_OK; });
}

}  // namespace skerry::sql
