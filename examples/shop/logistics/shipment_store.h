// SPDX-License-Identifier: Apache-2.0
//
// ShipmentStore keeps user addresses and shipments in the service's own database.
//
//   co_await store.database().transaction([&](sql::Transaction& transaction) { return ship(transaction, wanted); });
//
// `ship` and `cancel_shipment` are the service's business logic. They run inside the caller's transaction, so the
// caller can record the triggering request or command atomically.
//
// Invariant: an order has at most one shipment, and cancellation is final.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "examples/shop/service_database.h"

#include "skerry/base/json.h"
#include "skerry/sql/database.h"

namespace shop {

/// A user's address as stored, and as a line of addresses.jsonl.
struct AddressRow {
  std::string user_id;
  std::string street;
  std::string postal_code;
  std::string city;
  /// ISO 3166-1 alpha-2.
  std::string country;
  static constexpr std::array<std::string_view, 5> kRequiredFields{"user_id", "street", "postal_code", "city",
                                                                   "country"};
};
BOOST_DESCRIBE_STRUCT(AddressRow, (), (user_id, street, postal_code, city, country))

/// A shipment request; the body of POST /api/shipments.
struct WantedShipment {
  std::string order_id;
  std::string user_id;
  static constexpr std::array<std::string_view, 2> kRequiredFields{"order_id", "user_id"};
};
BOOST_DESCRIBE_STRUCT(WantedShipment, (), (order_id, user_id))

/// A shipment and its destination. Only the order is set if the cancellation arrived first.
struct ShipmentRow {
  std::string order_id;
  std::string user_id;
  std::string street;
  std::string postal_code;
  std::string city;
  std::string country;
  bool cancelled = false;
};
BOOST_DESCRIBE_STRUCT(ShipmentRow, (), (order_id, user_id, street, postal_code, city, country, cancelled))

/// LogisticsService.CreateShipment, restricted to `served_countries`. Writes nothing on failure.
skerry::Task<ShipmentRow> ship(skerry::sql::Transaction& transaction, WantedShipment wanted,
                               std::vector<std::string> served_countries);
/// Returns the order's existing shipment, if any. Fails as `ship` would if it conflicts with the request.
skerry::Task<std::optional<ShipmentRow>> repeated_shipment(skerry::sql::Transaction& transaction,
                                                           WantedShipment wanted);
/// LogisticsService.CancelShipment.
skerry::Task<ShipmentRow> cancel_shipment(skerry::sql::Transaction& transaction, std::string order_id);

/// Thread-safe.
class ShipmentStore {
 public:
  static std::vector<skerry::sql::Migration> migrations();
  /// The database must have those migrations, and outlive the store.
  explicit ShipmentStore(skerry::sql::Database& database) : database_(database) {}

  /// Fills the addresses from the file, unless that has been done.
  skerry::Task<> seed(std::filesystem::path file);

  skerry::sql::Database& database() { return database_; }
  skerry::Task<std::optional<ShipmentRow>> find(std::string order_id);

 private:
  skerry::sql::Database& database_;
};

}  // namespace shop
