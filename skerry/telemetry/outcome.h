// SPDX-License-Identifier: Apache-2.0
//
// set_outcome records what an operation meant for the business, as the span attributes `skerry.outcome` and
// `skerry.outcome.reason`. A span's status cannot say that: a refused order is no failure, and a request that returned
// 201 may still end in a cancellation. The dashboard shows the outcome of the span that ended last in a trace.
//
//   Span span = Span::start("place order");
//   span.set("order.id", id);
//   set_outcome(span, "cancelled", "OUT_OF_STOCK");
//
// A service in another language sets these two attributes itself.
#pragma once

#include <string_view>

#include "skerry/telemetry/span.h"

namespace skerry::telemetry {

/// Sets the outcome, a word from a small set such as "completed", and its reason unless that is empty. Does not change
/// the span's status.
inline void set_outcome(Span& span, std::string_view outcome, std::string_view reason = {}) {
  span.set("skerry.outcome", outcome);
  if (!reason.empty()) span.set("skerry.outcome.reason", reason);
}

}  // namespace skerry::telemetry
