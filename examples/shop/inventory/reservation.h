// SPDX-License-Identifier: Apache-2.0
//
// The rules for reserving stock: which requests are valid and how a repeated call is treated. These are pure functions
// that InventoryStore applies inside its transactions.
//
// Invariants of a reservation:
//  1. Its items are deducted from stock if and only if it is held or confirmed.
//  2. held -> confirmed, held -> released, confirmed -> released; released is final.
//  3. A held reservation whose expires_at has passed is released by the next sweep on any instance.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/json.h"
#include "skerry/base/result.h"

namespace shop {

/// How long stock is held for an unconfirmed order. Given kSweepInterval, stock held for an order that was never stored
/// is released well within 30 s.
inline constexpr std::chrono::seconds kReservationLife{15};
/// How often an instance looks for expired reservations.
inline constexpr std::chrono::seconds kSweepInterval{3};
/// How long a released reservation is retained in order to reject a late Reserve.
inline constexpr std::chrono::hours kReleasedKept{24};
/// Maximum distinct products per reservation, and maximum quantity per product.
inline constexpr std::size_t kMaxReservedItems = 1'000;
inline constexpr std::int64_t kMaxReservedQuantity = 1'000'000;

using WallTime = std::chrono::system_clock::time_point;

/// A product as stored, and as a line of products.jsonl.
struct ProductRow {
  std::string sku;
  std::string name;
  std::int64_t price_cents = 0;
  std::int64_t stock = 0;
  static constexpr std::array<std::string_view, 4> kRequiredFields{"sku", "name", "price_cents", "stock"};
};
BOOST_DESCRIBE_STRUCT(ProductRow, (), (sku, name, price_cents, stock))

struct WantedItem {
  std::string sku;
  std::int64_t quantity = 0;
  friend bool operator==(const WantedItem&, const WantedItem&) = default;
};

/// An item of a reservation, with name and price at the time of reserving.
struct ReservedRow {
  std::string sku;
  std::string name;
  std::int64_t quantity = 0;
  std::int64_t price_cents = 0;
};
BOOST_DESCRIBE_STRUCT(ReservedRow, (), (sku, name, quantity, price_cents))

enum class HoldState : std::uint8_t { kHeld, kConfirmed, kReleased };

struct Hold {
  std::string order_id;
  HoldState state = HoldState::kHeld;
  WallTime expires_at;
  std::vector<ReservedRow> items;
};

/// Merges items by SKU, in order of first occurrence. Returns INVALID_ARGUMENT, with the detail "field", for no items,
/// too many, an empty SKU, or a quantity outside 1 to kMaxReservedQuantity.
skerry::Result<std::vector<WantedItem>> merge_items(const std::vector<WantedItem>& items);

/// Result of a Reserve for an order that already has a reservation: success for a duplicate call, ALREADY_EXISTS for
/// different items, ABORTED if the reservation was released.
skerry::Result<> check_repeated(const Hold& existing, const std::vector<WantedItem>& wanted);

/// Returns NOT_FOUND for a missing product, or the OUT_OF_STOCK rejection for insufficient stock, with details.
skerry::Result<> check_stock(const std::optional<ProductRow>& product, const WantedItem& wanted);

}  // namespace shop
