// SPDX-License-Identifier: Apache-2.0
//
// The settings of the routes that pass whole connections on, unread.
#pragma once

#include <boost/describe/enum.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/gateway/edge/address_lists.h"
#include "platform/gateway/listener_keys.h"

namespace skerry::platform::gateway {

enum class ProxyHeaderVersion : std::uint8_t { kV1, kV2 };
BOOST_DESCRIBE_ENUM(ProxyHeaderVersion, kV1, kV2)

struct TcpRouteSettings {
  /// Never empty once read.
  std::string name;
  std::string listener{kMainListener};
  /// In lower case.
  std::vector<std::string> hosts;
  std::string service;
  std::string url;
  AddressKeys addresses;
  std::optional<ProxyHeaderVersion> proxy_header;
  std::chrono::milliseconds idle_timeout = std::chrono::hours(1);
  std::optional<std::size_t> max_connections;

  void declare(Fields& fields);
  Result<> validate() const;
};

struct TcpKeys {
  std::vector<TcpRouteSettings> routes;

  void declare(Fields& fields);
};

}  // namespace skerry::platform::gateway
