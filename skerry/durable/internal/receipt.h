// SPDX-License-Identifier: Apache-2.0
//
// A receipt names a row of an outbox, so that a saga can tell whether its command has left the service.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "skerry/sql/database.h"

namespace skerry::durable {

inline constexpr std::string_view kEventOutbox = "skerry_outbox";
inline constexpr std::string_view kTaskOutbox = "skerry_task_outbox";

/// While it exists, it keeps the receipt of the last message that the transaction has added to an outbox.
class ReceiptWatch {
 public:
  explicit ReceiptWatch(const sql::Transaction& tx);
  ~ReceiptWatch();
  ReceiptWatch(const ReceiptWatch&) = delete;
  ReceiptWatch& operator=(const ReceiptWatch&) = delete;

  std::optional<std::string> receipt() const;

 private:
  const sql::Transaction& tx_;
};

/// Runs the INSERT of one row into one of the two outboxes.
Task<> add_to_outbox(sql::Transaction& tx, std::string_view outbox, sql::Statement insert);
/// False also for a text that is no receipt.
Task<bool> is_unsent(sql::Database& database, std::string receipt);

}  // namespace skerry::durable
