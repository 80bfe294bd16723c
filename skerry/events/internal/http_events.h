// SPDX-License-Identifier: Apache-2.0
//
// Runs a service's events over HTTP instead of Kafka, as Knative Eventing expects: triggers POST events to the service,
// and the service POSTs its own to a sink. Link skerry::events_http.
#pragma once

#include <string>
#include <string_view>

#include "skerry/events/service_bus.h"
#include "skerry/http/routes.h"

namespace skerry::events::internal {

/// A subscription to TOPIC receives its events at this path followed by TOPIC.
inline constexpr std::string_view kEventPathPrefix = "/skerry/events/";
/// The attribute of a published event that holds its topic, for the filters of triggers.
inline constexpr std::string_view kTopicAttribute = "skerrytopic";

/// Adds the route for incoming events. Call it before `bus` is opened, which must be without brokers. Without a `sink`,
/// events are published to `kafka`; if that has no brokers either, they wait in the outbox. Fails with INVALID_ARGUMENT
/// if the sink is not a URL.
Result<> use_http_events(ServiceBus& bus, http::Routes& routes, const std::string& sink,
                         kafka::ConnectionOptions kafka);

}  // namespace skerry::events::internal
