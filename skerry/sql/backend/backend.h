// SPDX-License-Identifier: Apache-2.0
//
// Backend is the part of a Database that differs between engines. Database documents the functions. Thread-safe.
#pragma once

#include "skerry/sql/backend/answer.h"
#include "skerry/sql/database.h"

namespace skerry::sql::internal {

class Backend {
 public:
  virtual ~Backend() = default;
  virtual Task<std::vector<Row>> fetch(Call call, RowCheck check) = 0;
  virtual Task<Answer> write(Call call) = 0;
  virtual Task<> stream(Call call, RowSink consume) = 0;
  virtual Task<std::vector<StatementResult>> batch(TransactionOptions options, std::vector<Statement> statements) = 0;
  virtual Task<> transaction(TransactionOptions options, TransactionBody body) = 0;
  /// Runs the body once, on a server session that ends with it, and in which each call commits by itself.
  virtual Task<> without_transaction(std::chrono::milliseconds statement_timeout, TransactionBody body) = 0;
  virtual Task<std::unique_ptr<Listener>> listen(std::vector<std::string> channels) = 0;
  virtual DatabaseStats stats() const = 0;
  /// Verifies new options without applying them, and returns the function that applies them.
  virtual Task<std::function<void()>> prepare_options(DatabaseOptions options) = 0;
};

}  // namespace skerry::sql::internal
