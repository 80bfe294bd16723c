// SPDX-License-Identifier: Apache-2.0
//
// The steps of an order that change state in another service, with their compensations:
//
//   stock      Reserve, Confirm at the end    Release at inventory
//   payment    Charge                         Refund at payment
//   points     Grant                          Revoke at points
//   shipment   CreateShipment                 CancelShipment at logistics
//
// A compensation is idempotent, and is correct whether its step has completed, never arrived, or arrives later. A step
// therefore counts as needing compensation from the moment it starts.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>

namespace shop {

/// These values are persisted.
enum class OrderStep : std::uint8_t { kStock = 1, kPayment = 2, kPoints = 4, kShipment = 8 };

/// In the order in which they are undone.
inline constexpr std::array kStepsInReverse{OrderStep::kShipment, OrderStep::kPoints, OrderStep::kPayment,
                                            OrderStep::kStock};

/// A set of steps, stored as a bitmask column in the orders table.
class StepSet {
 public:
  constexpr StepSet() = default;
  constexpr StepSet(std::initializer_list<OrderStep> steps) {
    for (const OrderStep step : steps) add(step);
  }
  static constexpr StepSet from_bits(std::int64_t bits) {
    StepSet set;
    set.bits_ = bits;
    return set;
  }

  constexpr void add(OrderStep step) { bits_ |= static_cast<std::int64_t>(step); }
  constexpr bool contains(OrderStep step) const { return (bits_ & static_cast<std::int64_t>(step)) != 0; }
  constexpr bool empty() const { return bits_ == 0; }
  constexpr std::int64_t bits() const { return bits_; }

  friend constexpr bool operator==(StepSet, StepSet) = default;

 private:
  std::int64_t bits_ = 0;
};

}  // namespace shop
