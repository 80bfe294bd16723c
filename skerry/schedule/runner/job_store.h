// SPDX-License-Identifier: Apache-2.0
//
// A job's row and its history. A write is a compare-and-swap in one round trip, so on PostgreSQL an instance that
// freezes holds no lock.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/schedule/runner/decisions.h"
#include "skerry/sql/database.h"

namespace skerry::schedule::internal {

using Decide = std::function<Result<>(Decisions&)>;

/// Thread-safe. The database and the job must outlive it.
class JobStore {
 public:
  JobStore(sql::Database& database, std::string service, const LocalJob& job)
      : database_(database), service_(std::move(service)), job_(job) {}

  /// Applies `decide` to the stored state, and stores what it has changed. Starts again if another instance was faster.
  Task<Decisions> update(Decide decide) const;
  Task<Decisions> read() const;
  Task<JobHistory> history(std::size_t limit) const;

 private:
  std::vector<sql::Statement> writes(const std::string& old_revision, const Decisions& decisions) const;

  sql::Database& database_;
  const std::string service_;
  const LocalJob& job_;
};

}  // namespace skerry::schedule::internal
