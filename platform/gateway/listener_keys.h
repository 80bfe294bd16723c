// SPDX-License-Identifier: Apache-2.0
//
// The settings of the gateway's listeners. They change only with a restart.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/settings/setting_types.h"
#include "skerry/net/address.h"

namespace skerry::platform::gateway {

struct RequestContext;
struct Route;

/// The listener on the address that the process is given.
inline constexpr std::string_view kMainListener = "main";

struct RouteListenerKeys {
  /// Unset for all.
  std::optional<std::vector<std::string>> names;

  void declare(Fields& fields);
  bool has(std::string_view listener) const { return !names || std::ranges::count(*names, listener) > 0; }
};

bool is_served_on(const Route& route, std::string_view listener);

struct ListenerSettings {
  net::HostPort address;
  bool tls = false;
  bool tcp = false;
  bool redirect_to_https = false;
  std::uint16_t https_port = 443;

  void declare(Fields& fields);
  Result<> validate() const;
};

struct ProxyProtocolSettings {
  std::vector<std::string> from;

  void declare(Fields& fields);
  Result<> validate() const;
};

struct ListenerKeys {
  std::map<std::string, ListenerSettings> listeners;
  std::optional<ProxyProtocolSettings> proxy_protocol;

  void declare(Fields& fields);
  /// The request's listener, if that sends it to HTTPS instead of serving it. Otherwise null.
  const ListenerSettings* redirects(const RequestContext& context) const;
};

}  // namespace skerry::platform::gateway
