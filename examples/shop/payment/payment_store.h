// SPDX-License-Identifier: Apache-2.0
//
// PaymentStore keeps accounts and payments in the service's own database.
//
//   co_await store.database().transaction([&](sql::Transaction& transaction) { return charge(transaction, wanted); });
//
// `charge` and `refund` are the service's business logic. They run inside the caller's transaction, so the caller can
// record the triggering request or command atomically.
//
// Invariants:
//  1. A user's balance plus the user's unrefunded payments equals the opening balance.
//  2. An order has at most one payment, and a refund is final.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "examples/shop/service_database.h"

#include "skerry/base/json.h"
#include "skerry/sql/database.h"

namespace shop {

/// An account as stored, and as a line of accounts.jsonl.
struct AccountRow {
  std::string user_id;
  std::int64_t balance_cents = 0;
  static constexpr std::array<std::string_view, 2> kRequiredFields{"user_id", "balance_cents"};
};
BOOST_DESCRIBE_STRUCT(AccountRow, (), (user_id, balance_cents))

/// A charge request for an order.
struct WantedPayment {
  std::string order_id;
  std::string user_id;
  std::int64_t amount_cents = 0;
};

struct PaymentRow {
  std::string order_id;
  /// Empty if the refund arrived first.
  std::string user_id;
  std::int64_t amount_cents = 0;
  bool refunded = false;
};
BOOST_DESCRIBE_STRUCT(PaymentRow, (), (order_id, user_id, amount_cents, refunded))

/// PaymentService.Charge. Writes nothing on failure.
skerry::Task<PaymentRow> charge(skerry::sql::Transaction& transaction, WantedPayment wanted);
/// PaymentService.Refund.
skerry::Task<PaymentRow> refund(skerry::sql::Transaction& transaction, std::string order_id);

/// Thread-safe.
class PaymentStore {
 public:
  static std::vector<skerry::sql::Migration> migrations();
  /// The database must have those migrations, and outlive the store.
  explicit PaymentStore(skerry::sql::Database& database) : database_(database) {}

  /// Fills the accounts from the file, unless that has been done.
  skerry::Task<> seed(std::filesystem::path file);

  skerry::sql::Database& database() { return database_; }
  skerry::Task<std::optional<PaymentRow>> find(std::string order_id);
  skerry::Task<std::optional<AccountRow>> account(std::string user_id);

 private:
  skerry::sql::Database& database_;
};

}  // namespace shop
