// SPDX-License-Identifier: Apache-2.0
//
// A service's `sidecar` setting, which becomes the command line of `skerry sidecar`.
#pragma once

#include <boost/json/fwd.hpp>

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/events/internal/trigger.h"

namespace skerry::platform {

struct ServiceEntry;

/// Turns `true` or a mapping into a list of options, and `false` into null. Every scalar is a string. Fails with
/// INVALID_ARGUMENT that names the key.
Result<boost::json::value> read_sidecar_options(const boost::json::value& setting, const std::filesystem::path& folder);

/// The arguments of `skerry` that run the service's command behind a sidecar. Precondition: the service has one.
std::vector<std::string> sidecar_arguments(const ServiceEntry& service);

/// The value that the service's `sidecar` gives to an option such as "--api-port", or empty.
std::string sidecar_option(const ServiceEntry& service, std::string_view option);

/// Reads the value of --subscribe: "TOPIC=PATH,TOPIC=PATH" or a YAML list.
Result<boost::json::value> parse_subscription_list(const std::string& text);

/// Empty if the service has no sidecar, or subscriptions that its sidecar will refuse.
std::vector<events::internal::Trigger> sidecar_subscriptions(const ServiceEntry& service);

/// Adds the topics of a sidecar's subscriptions to the `lag` of a service that can sleep, so that their events wake it.
void wake_for_subscriptions(ServiceEntry& service);

}  // namespace skerry::platform
