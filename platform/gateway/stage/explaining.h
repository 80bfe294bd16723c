// SPDX-License-Identifier: Apache-2.0
//
// Explaining, in GatewayOptions::settings, builds stages that note what they do with one request. Those that would
// count it, store it or send it somewhere are passed over. Such a chain must not serve.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/gateway/stage/stage.h"

namespace skerry::platform::gateway {

struct StageLabel {
  /// Empty if the stage is not listed.
  std::string_view name;
  /// Not empty if the stage is passed over: what it would do.
  std::string_view effect = {};
  /// Whether the request goes on after a refusal, because the user may have no credentials at hand.
  bool needs_credentials = false;
};

struct RequestTrail {
  struct Step {
    StageLabel label;
    /// Most of these concern few requests.
    bool is_gateway_wide = false;
    /// Set if the stage responded instead of passing the request on.
    std::optional<http::ResponseHead> response = std::nullopt;
    std::string error = {};
  };
  /// Empty if no route matches.
  std::string route_id;
  http::PathParameters parameters;
  std::vector<Step> steps;
  /// Set if the request reaches an upstream.
  std::optional<http::RequestHead> sent;
  std::string upstream;
  bool uses_http2 = false;
};

struct Explaining {
  /// Null in a gateway that serves.
  std::shared_ptr<RequestTrail> trail;
};

/// Returns `stage` itself unless there is a trail.
StagePtr observed(StagePtr stage, const Explaining& explaining, const StageLabel& label, bool is_gateway_wide = false);

}  // namespace skerry::platform::gateway
