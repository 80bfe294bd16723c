// SPDX-License-Identifier: Apache-2.0
//
// Housekeeping is what the durable work on one Database shares. Its bookkeeping meets in one commit a second: sent rows
// of the outbox, leases, checkpoints and crash marks. It has no task of its own; whoever commits carries what waits.
#pragma once

#include <memory>
#include <mutex>

#include "skerry/async/sync.h"
#include "skerry/base/clock.h"
#include "skerry/durable/internal/decisions.h"
#include "skerry/durable/internal/rows.h"

namespace skerry::durable {

/// Thread-safe.
class Housekeeping {
 public:
  /// The same object for as long as anybody holds it.
  static std::shared_ptr<Housekeeping> of(sql::Database& database);
  explicit Housekeeping(sql::Database& database);

  Moment next_round() const { return round_after(first_round_, steady_now()); }

  /// Commits now, and returns the results of these statements. Does nothing if there is nothing to write.
  Task<Results> commit(Statements statements = {});
  /// The same, but while a round is open, waits for another's commit. The statements must be safe to repeat.
  Task<Results> join_round(Statements statements);
  /// Leaves the statements to the next commit, and forgets them if that fails.
  Task<> leave(Statements statements);

  /// See Outage.
  void report_broker_outage();
  bool broker_delays_replies() const;

 private:
  struct Rider {
    Statements statements;
    Event ended;
    std::optional<Results> results;
  };
  /// False if a commit has taken it.
  bool withdraw(const std::shared_ptr<Rider>& rider);

  sql::Database& database_;
  const Moment first_round_ = steady_now();
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<Rider>> riders_;
  Statements left_;
  Outage outage_;
};

}  // namespace skerry::durable
