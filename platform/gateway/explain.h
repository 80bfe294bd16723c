// SPDX-License-Identifier: Apache-2.0
//
// Says what a configuration does with one request. It runs the real stages (stage/explaining.h), and sends nothing
// upstream. Only the check of credentials may use the network.
#pragma once

#include <map>
#include <string>

#include "platform/gateway/gateway_options.h"

namespace skerry::platform::gateway {

struct ExplainedRequest {
  /// With the scheme and the authority.
  http::RequestHead head;
  /// The IP address that it comes from.
  std::string client = "127.0.0.1";
  std::string listener = "main";
  /// Otherwise, only the first few routes for other paths are listed.
  bool lists_all_routes = false;
};

/// Returns text for a terminal. Fails with INVALID_ARGUMENT for an invalid configuration, address or listener.
/// It shows each key of `references` as its value.
Task<std::string> explain(GatewayOptions options, ExplainedRequest request,
                          std::map<std::string, std::string> references = {});

}  // namespace skerry::platform::gateway
