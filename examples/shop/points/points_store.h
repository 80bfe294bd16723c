// SPDX-License-Identifier: Apache-2.0
//
// PointsStore keeps the loyalty points granted for orders in the service's own database.
//
//   co_await store.database().transaction([&](sql::Transaction& transaction) { return grant(transaction, wanted); });
//
// `grant` and `revoke` are the service's business logic. They run inside the caller's transaction, so the caller can
// record the triggering request or command atomically.
//
// Invariants:
//  1. A user's balance is the sum of the user's unrevoked grants.
//  2. An order has at most one grant, and revocation is final.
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

/// Amount spent per point earned.
inline constexpr std::int64_t kCentsPerPoint = 100;
constexpr std::int64_t points_of(std::int64_t amount_cents) { return amount_cents / kCentsPerPoint; }

/// A grant request for an order; the body of POST /api/points.
struct WantedGrant {
  std::string order_id;
  std::string user_id;
  std::int64_t amount_cents = 0;
  static constexpr std::array<std::string_view, 3> kRequiredFields{"order_id", "user_id", "amount_cents"};
};
BOOST_DESCRIBE_STRUCT(WantedGrant, (), (order_id, user_id, amount_cents))

struct GrantRow {
  std::string order_id;
  /// Empty if the revocation arrived first.
  std::string user_id;
  std::int64_t points = 0;
  bool revoked = false;
};
BOOST_DESCRIBE_STRUCT(GrantRow, (), (order_id, user_id, points, revoked))

/// PointsService.Grant. Writes nothing on failure.
skerry::Task<GrantRow> grant(skerry::sql::Transaction& transaction, WantedGrant wanted);
/// Returns the order's existing grant, if any. Fails as `grant` would if it conflicts with the request.
skerry::Task<std::optional<GrantRow>> repeated_grant(skerry::sql::Transaction& transaction, WantedGrant wanted);
/// PointsService.Revoke.
skerry::Task<GrantRow> revoke(skerry::sql::Transaction& transaction, std::string order_id);

/// Thread-safe.
class PointsStore {
 public:
  static std::vector<skerry::sql::Migration> migrations();
  /// The database must have those migrations, and outlive the store.
  explicit PointsStore(skerry::sql::Database& database) : database_(database) {}

  skerry::sql::Database& database() { return database_; }
  skerry::Task<std::optional<GrantRow>> find(std::string order_id);
  /// 0 for a user that was never granted any.
  skerry::Task<std::int64_t> balance(std::string user_id);

 private:
  skerry::sql::Database& database_;
};

}  // namespace shop
