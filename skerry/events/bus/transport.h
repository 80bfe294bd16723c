// SPDX-License-Identifier: Apache-2.0
//
// A Transport carries a ServiceBus's events in place of a broker.
#pragma once

#include "skerry/events/bus.h"
#include "skerry/events/bus/subscriptions.h"

namespace skerry::events::internal {

/// Thread-safe.
class Transport {
 public:
  virtual ~Transport() = default;
  /// Relays the outbox, which is null without a database, and handles events until cancelled.
  virtual Task<> run(Subscriptions subscriptions, BusOptions options, Outbox* outbox) = 0;
  virtual Task<> send(OutgoingEvent event) = 0;
};

}  // namespace skerry::events::internal
