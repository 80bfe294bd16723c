// SPDX-License-Identifier: Apache-2.0
//
// Tells which client properties exist, without making a client.
#pragma once

#include <string>
#include <vector>

namespace skerry::kafka::internal {

/// The largest event that the gateway, a sidecar or a trigger publishes. Clients ignore it.
inline constexpr const char* kMaxHttpEventProperty = "skerry.http.max.event.bytes";

/// Whether this library reads the property itself and does not pass it on to librdkafka.
bool is_own_property(const std::string& name);
bool is_known_property(const std::string& name);
/// The names that librdkafka documents.
std::vector<std::string> documented_properties();

}  // namespace skerry::kafka::internal
