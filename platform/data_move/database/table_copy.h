// SPDX-License-Identifier: Apache-2.0
//
// TableCopy copies one table to PostgreSQL, and compares it by the number of rows and a sum of their hashes. Both sides
// are hashed in the text form that the server gives their values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "platform/data_move/database/table_plan.h"
#include "skerry/events/internal/moved_events.h"
#include "skerry/sql/transaction.h"

namespace skerry::platform::data_move {

class TableCopy {
 public:
  /// `renumbered` is null if no offset changes. All arguments but the plan must outlive the copy.
  TableCopy(const SqliteFile& file, TablePlan plan, const events::internal::MovedEvents* renumbered,
            sql::Transaction& tx);

  const TablePlan& plan() const { return plan_; }
  std::int64_t rows() const { return source_.rows; }

  /// Reads the source, and inserts its rows if `writes`. FAILED_PRECONDITION names a value that does not fit.
  Task<> read_source(bool writes);
  /// FAILED_PRECONDITION unless the target has the rows that read_source() has read.
  Task<> compare();

 private:
  struct Digest {
    std::int64_t rows = 0;
    std::uint64_t sum = 0;

    void add(const std::vector<sql::Value>& row);
    bool operator==(const Digest&) const = default;
  };

  Result<Rows> convert(const Rows& batch) const;
  /// Replaces the column's values in `rows` with the server's form of them.
  Task<> ask_server(std::size_t column, Rows& rows, Rows& batch);
  Error misfit(const Rows& batch, std::size_t row, std::size_t column, std::string_view reason) const;

  const SqliteFile& file_;
  const TablePlan plan_;
  const events::internal::MovedEvents* const renumbered_;
  sql::Transaction& tx_;
  std::vector<std::string> names_;
  Digest source_;
};

}  // namespace skerry::platform::data_move
