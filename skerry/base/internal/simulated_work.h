// SPDX-License-Identifier: Apache-2.0
//
// Tells a simulation which work a service offers, so that its report can name what never ran.
#pragma once

#include <string_view>

namespace skerry::internal {

/// Defined only in programs that link skerry::simulator.
[[gnu::weak]] void linked_offer_work(std::string_view kind, std::string_view name);

/// `name` is that of the work's spans, or the type of an event.
inline void offer_work(std::string_view kind, std::string_view name) {
  if (&linked_offer_work != nullptr) linked_offer_work(kind, name);
}

}  // namespace skerry::internal
