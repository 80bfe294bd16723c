// SPDX-License-Identifier: Apache-2.0
//
// A service's `sidecar` setting, which becomes the command line of `skerry sidecar`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/events/internal/trigger.h"

namespace skerry::platform {

class Fields;
struct ServiceEntry;

/// Declares the key `sidecar`, and returns its options; nothing for a service without one.
std::optional<std::vector<std::string>> declare_sidecar(Fields& fields);

/// The arguments of `skerry` that run the service's command behind a sidecar. Precondition: the service has one.
std::vector<std::string> sidecar_arguments(const ServiceEntry& service);

/// The value that the service's `sidecar` gives to an option such as "--api-port", or empty.
std::string sidecar_option(const ServiceEntry& service, std::string_view option);

/// Reads the value of --subscribe: "TOPIC=PATH,TOPIC=PATH" or a YAML list.
Result<std::vector<events::internal::Trigger>> parse_subscriptions(const std::string& text, const std::string& group);

/// Empty if the service has no sidecar, or subscriptions that its sidecar will refuse.
std::vector<events::internal::Trigger> sidecar_subscriptions(const ServiceEntry& service);

/// Adds the topics of a sidecar's subscriptions to the `lag` of a service that can sleep, so that their events wake it.
void wake_for_subscriptions(ServiceEntry& service);

}  // namespace skerry::platform
