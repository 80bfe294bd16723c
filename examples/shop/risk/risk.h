// SPDX-License-Identifier: Apache-2.0
//
// The `risk` service reviews every payment of an order in events mode, and publishes PaymentFlagged for a suspicious
// one. It is not a step of the order's saga, so no order waits for it, and it may sleep or be absent. The order service
// decides whether the order can still be stopped (order/events_flow.h).
#pragma once

#include <cstdint>

#include "skerry/base/json.h"
#include "skerry/service/service.h"

namespace shop {

inline constexpr const char* kAmountTooHigh = "RISK_AMOUNT_TOO_HIGH";
inline constexpr const char* kSpendingTooFast = "RISK_SPENDING_TOO_FAST";

/// The registry document `risk` in the group `shop`.
struct RiskConfig {
  /// The limit for one payment.
  std::int64_t max_payment_cents = 200'000;
  /// The limit for a user's payments within an hour, without those that were flagged or refunded.
  std::int64_t max_hourly_cents = 500'000;

  skerry::Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(RiskConfig, (), (max_payment_cents, max_hourly_cents))

/// Adds the service's table, subscriptions and route.
void set_up_risk(skerry::Service& app);

}  // namespace shop
