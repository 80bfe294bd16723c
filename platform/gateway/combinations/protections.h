// SPDX-License-Identifier: Apache-2.0
//
// What a route demands of its clients, in a form that can be compared with a wider route or an earlier version.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "platform/gateway/gateway_options.h"
#include "platform/settings/setting_value.h"

namespace skerry::platform::gateway {

struct Protection {
  std::string_view key;
  /// What a route writes to do without it.
  std::string_view waiver;
  /// Whether each entry lets more clients in, instead of keeping more out.
  bool admits = true;
};

inline constexpr auto kProtections =
    std::to_array<Protection>({{"auth", "auth: none"},
                               {"allow", "allow: any"},
                               {"allow_addresses", "allow_addresses: [\"::/0\"]"},
                               {"listeners", "listeners: [main]"},
                               {"deny_addresses", "deny_addresses: []", false},
                               {"request_headers", "request_headers: {remove: []}", false}});

/// A route's value for one protection.
struct Demand {
  enum class Source : std::uint8_t { kNowhere, kDefaults, kRoute };
  Source source = Source::kNowhere;
  /// As written. Empty if the route demands nothing.
  std::set<std::string> entries = {};
};

/// `route` has been read from `written`, and is one of `options`.
void record_demands(const SettingValue& written, const GatewayOptions& options, Route& route);
/// `protection` is an element of kProtections.
const Demand& demand_of(const Route& route, const Protection& protection);
/// Whether `route`, which is one of `options`, may let through what this protection of `model` stops.
bool is_weaker(const Route& route, const Route& model, const Protection& protection, const GatewayOptions& options);

/// Whether a client gains nothing by having its request take the one route instead of the other.
bool have_same_access(const Route& a, const Route& b);
/// Whether the two can lead to one server, or both serve files.
bool may_share_content(const Route& a, const Route& b);
/// Whether the two may name one server in different ways: as a service and a URL, or as two hosts with the same port.
bool may_be_aliases(const Route& a, const Route& b);

/// As written. Empty if the route serves no files.
std::string folder_of(const Route& route);
/// The server or the folder behind the route. Empty if it has neither.
std::string target_of(const Route& route);
/// "host:port" for a URL, and any other text unchanged.
std::string server_of(const std::string& upstream);

}  // namespace skerry::platform::gateway
