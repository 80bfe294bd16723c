// SPDX-License-Identifier: Apache-2.0
//
// Pool owns the connections of a Database: one writer and several readers.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <span>
#include <string_view>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/sql/database.h"
#include "skerry/sql/sqlite/connection.h"
#include "skerry/sql/sqlite/writer.h"

namespace skerry::sql::internal {

class Pool {
 public:
  Pool(DatabaseOptions options, std::unique_ptr<Connection> writer);
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;

  static ConnectionOptions connection_options(const DatabaseOptions& options, bool read_only);

  Writer& writer() { return writer_; }
  const Writer& writer() const { return writer_; }
  /// Runs a statement on a read connection, waiting while max_readers are in use. A write is not executed and sets
  /// Answer::needs_writer. The call must outlive the task.
  Task<Answer> read(const Call* call);
  /// Runs the statements on one snapshot, or returns nullopt if they need the writer. They must outlive the task.
  Task<std::optional<std::vector<StatementResult>>> read_all(std::span<const Statement> statements);
  Task<> stream(Call call, RowSink consume);
  Task<Answer> vacuum_into(Call call);
  /// Statements that ran on workers.
  std::uint64_t at_once() const { return at_once_.load(std::memory_order_relaxed) + writer_.at_once(); }

 private:
  // Calls use(connection, deadline) on the blocking pool, after opening `reader` if it is null.
  template <class F>
  Task<Answer> on_reader(std::unique_ptr<Connection>& reader, F use);
  Task<> wait_for_reader();
  Task<> admit_long_read();
  std::unique_ptr<Connection> take_idle();
  void give_back(std::unique_ptr<Connection> reader);

  const DatabaseOptions options_;
  Writer writer_;
  Semaphore readers_;
  // Streams and backups count apart, so that they block neither other reads nor those of their own consumers.
  Semaphore long_readers_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Connection>> idle_;
  std::atomic<std::uint64_t> at_once_{0};
};

}  // namespace skerry::sql::internal
