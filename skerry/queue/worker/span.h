// SPDX-License-Identifier: Apache-2.0
//
// The attributes of a queue's spans, from OpenTelemetry's conventions for messaging.
#pragma once

#include <string_view>

#include "skerry/queue/storage/storage.h"
#include "skerry/telemetry/span.h"

namespace skerry::queue::internal {

inline void describe_span(telemetry::Span& span, std::string_view operation, const Storage& storage,
                          std::string_view task_id) {
  span.set("messaging.system", storage.system());
  span.set("messaging.operation.name", operation);
  span.set("messaging.operation.type", operation);
  span.set("messaging.destination.name", storage.queue());
  span.set("messaging.message.id", task_id);
}

}  // namespace skerry::queue::internal
