// SPDX-License-Identifier: Apache-2.0
//
// OrderConfig is the live configuration of the `order` service. It is the registry document `order` in the group
// `shop`: {"downstream_timeout_ms": 500, "max_items": 20}.
#pragma once

#include <cstdint>

#include "skerry/base/json.h"

namespace shop {

/// How an order goes through the services.
enum class OrderMode : std::uint8_t {
  kSync,    ///< Sequential RPCs; responds once the order is completed or rejected.
  kEvents,  ///< Event-driven; responds once the order is stored, and the rest runs asynchronously.
};
BOOST_DESCRIBE_ENUM(OrderMode, kSync, kEvents)

struct OrderConfig {
  /// Applies to new orders; existing orders keep their original mode.
  OrderMode mode = OrderMode::kSync;
  /// Timeout for each downstream call, including retries.
  std::int64_t downstream_timeout_ms = 2'000;
  /// Maximum lines per order.
  std::int64_t max_items = 50;

  skerry::Result<> validate() const {
    if (downstream_timeout_ms < 1 || downstream_timeout_ms > 60'000) {
      return fail(skerry::invalid_field("downstream_timeout_ms", "expected 1 to 60000"));
    }
    if (max_items < 1 || max_items > 1'000) return fail(skerry::invalid_field("max_items", "expected 1 to 1000"));
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(OrderConfig, (), (mode, downstream_timeout_ms, max_items))

}  // namespace shop
