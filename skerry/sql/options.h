// SPDX-License-Identifier: Apache-2.0
//
// The options of a Database and of its transactions. See docs/build/sql.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::sql {

namespace internal {
std::size_t default_shared_reads();
}  // namespace internal

/// kMysql also stands for MariaDB. Its attribute lets a program without MySQL leave it out of a switch.
enum class Engine : std::uint8_t { kSqlite, kPostgres, kMysql [[maybe_unused]] };

/// Returns kPostgres for a URL that starts with postgres:// or postgresql://, kMysql for mysql:// or mariadb://, and
/// kSqlite for anything else.
Engine engine_of(std::string_view url);

/// The isolation levels of PostgreSQL and MySQL. SQLite is always serializable.
enum class Isolation : std::uint8_t { kReadCommitted, kRepeatableRead, kSerializable };

/// These also apply to MySQL, except for `session_state` and those with "shared" in their name; see
/// docs/build/databases.md.
struct PostgresOptions {
  /// The size of the pool, for all workers together. Connections are opened on demand. Replicas have a second pool. It
  /// starts with up to two, grows while calls keep waiting, and closes the further ones after 10 s without use.
  std::size_t max_connections = 10;
  /// The servers behind Database::replica(): a URL with one or more hosts. New connections go to them in turn. If none
  /// is reachable they go to the primary, and stay there for up to `max_lifetime`.
  std::string replica_url = {};
  /// The isolation level of transactions, batches and single writes.
  Isolation isolation = Isolation::kSerializable;
  /// How long a call waits for a free connection, or for a server to accept one.
  std::chrono::milliseconds acquire_timeout{10'000};
  /// How long one address may take to accept a connection or to answer a health check.
  std::chrono::milliseconds connect_timeout{5'000};
  /// A statement is cancelled after this time, or at the task's deadline if that is earlier.
  std::chrono::milliseconds statement_timeout{30'000};
  /// The server ends a transaction that sends nothing for this long, so that a frozen client loses its locks.
  std::chrono::milliseconds idle_transaction_timeout{30'000};
  /// A connection that has been idle for this long is pinged before it is used. On MySQL, a service that only reads
  /// leaves a server that has become read-only within this time.
  std::chrono::milliseconds health_check_interval{5'000};
  /// A connection is closed when it has been idle for `idle_timeout`, or is idle and older than `max_lifetime`.
  std::chrono::milliseconds idle_timeout{300'000};
  std::chrono::milliseconds max_lifetime{1'800'000};
  /// Whether a connection keeps its server session, so that prepared statements and settings last. By default, it is
  /// assumed to unless a pooler such as PgBouncer is detected. Set it to true for a pooler in session mode.
  std::optional<bool> session_state = std::nullopt;
  /// The time zone of each new connection; if empty, the server's. Only with "UTC" do current_timestamp and now() put
  /// the same time into a `timestamp` column as a Timestamp argument does. On MySQL, any other zone is a hazard,
  /// because it converts no Timestamp. Put `time-zone` into the URL there.
  std::string time_zone = "UTC";
  /// Schemas that are searched after DatabaseOptions::schema, such as "public" for extensions that services share.
  std::vector<std::string> shared_schemas = {};
  /// How many reads of different callers may travel over one connection together, which saves system calls. Only reads
  /// that have been quick do so, and one that holds up the others is cancelled and runs again alone. The default is 16,
  /// except in a simulation; 1 turns it off. It cannot change while the database is open.
  ///
  /// Writes, transactions, reads with a timeout of their own and reads behind a pooler never share. Nor does any read
  /// while the database has a function that could catch the cancellation: one in PL/pgSQL that names query_canceled or
  /// its class, or one in another procedural language. The log then names it.
  std::size_t max_shared_reads = internal::default_shared_reads();
};

struct DatabaseOptions {
  /// The SQLite file, which is created if it is missing. Its directory must exist.
  std::string path;
  /// SQLite: the maximum number of read connections, and of further ones for streams. They are opened on demand.
  std::size_t max_readers = 4;
  /// SQLite: how long a call waits for a lock that another process holds, before it fails with UNAVAILABLE.
  std::chrono::milliseconds busy_limit{5'000};
  /// The maximum number of rows in one result. A larger result fails with RESOURCE_EXHAUSTED.
  std::size_t max_rows = 100'000;
  /// If not empty, replaces `path`: a libpq URL ("postgres://user:password@host/name"), a mysql:// URL, "sqlite:PATH"
  /// or a path. On PostgreSQL, PGPASSWORD and ~/.pgpass apply, and `sslcert` and `sslkey` name a client certificate.
  std::string url = {};
  /// PostgreSQL: the schema for the tables, created if it is missing. Ignored if the URL sets a search_path.
  /// MySQL: the database, created if it is missing. Ignored if the URL names one. If neither names a schema on
  /// PostgreSQL, the server's default search path applies.
  std::string schema = {};
  PostgresOptions postgres = {};
  /// Refuses SQL that is valid but seldom meant, instead of logging a warning; see docs/reference/sql.md.
  /// On SQLite, it also gives current_timestamp the text of a Timestamp, so that the two can be compared.
  bool strict = true;
  /// If positive, a call that takes at least this long is logged as a warning, with its SQL but without any values. The
  /// time includes the wait for a connection, but not a stream's function. A call that fails is logged too. The line
  /// has the fields `statement` and `duration_ms`. The statement loses its comments, has `?` in place of strings and
  /// numbers, and is cut at 2,000 bytes.
  std::chrono::milliseconds slow_query_threshold{0};
};

/// These options apply to PostgreSQL and MySQL. SQLite runs each transaction once, on its single writer.
struct TransactionOptions {
  /// The default is PostgresOptions::isolation, or kReadCommitted if `lock` is set.
  std::optional<Isolation> isolation = std::nullopt;
  /// On SQLite, this lets a batch run on a read connection, without waiting for writes.
  bool read_only = false;
  /// If not empty, the transaction takes this lock before its first statement; see Transaction::lock.
  std::string lock = {};
  /// How often the body may run. With 1, it is never retried.
  int attempts = 40;
  /// Replaces PostgresOptions::statement_timeout.
  std::optional<std::chrono::milliseconds> statement_timeout = std::nullopt;
};

}  // namespace skerry::sql
