// SPDX-License-Identifier: Apache-2.0
//
// Connects a gateway to Kafka: its `publish` routes, and the triggers that run beside it.
#pragma once

#include <memory>

#include "platform/gateway/event_sink.h"
#include "platform/gateway/sections.h"
#include "skerry/async/live.h"
#include "skerry/discovery/directory.h"
#include "skerry/events/internal/trigger.h"
#include "skerry/kafka/record.h"

namespace skerry::platform {

/// The first event creates the producer. Until `connection` has brokers, requests get 503.
gateway::EventSink make_event_sink(Live<skerry::kafka::ConnectionOptions> connection);

/// The options with which triggers find services as the gateway does, and count as demand for those that are scaled.
events::internal::TriggerOptions gateway_triggers(const gateway::Sections& settings,
                                                  std::shared_ptr<discovery::Directory> directory);

}  // namespace skerry::platform
