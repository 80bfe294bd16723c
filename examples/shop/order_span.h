// SPDX-License-Identifier: Apache-2.0
//
// The span attribute that ties a trace to an order, so that a search for the order's id finds all its traces.
#pragma once

namespace shop {

inline constexpr const char* kOrderIdAttribute = "order.id";

}  // namespace shop
