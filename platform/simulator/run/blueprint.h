// SPDX-License-Identifier: Apache-2.0
//
// A System, checked and completed from its project file.
#pragma once

#include <boost/json/value.hpp>

#include "skerry/simulator/system.h"

namespace skerry::platform::simulator {

/// The machines that every system has, or may have.
inline constexpr const char* kRegistry = "_registry";
inline constexpr const char* kBroker = "_broker";
inline constexpr const char* kGateway = "_gateway";
inline constexpr const char* kUsers = "_users";

/// Each service has its `instances`.
struct Blueprint : sim::SystemParts {
  /// Null without a gateway.
  boost::json::value gateway = {};
};

Result<Blueprint> make_blueprint(const sim::SystemParts& parts);

}  // namespace skerry::platform::simulator
