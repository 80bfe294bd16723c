// SPDX-License-Identifier: Apache-2.0
//
// A System, checked and completed from its project file.
#pragma once

#include <boost/json/value.hpp>

#include "skerry/http/uri.h"
#include "skerry/simulator/system.h"

namespace skerry::platform::simulator {

/// Each service has its `instances`, and the variables of its servers. Those outside are among them, by their hosts.
struct Blueprint : sim::SystemParts {
  /// Null without a gateway.
  boost::json::value gateway = {};
  /// By host.
  std::map<std::string, http::Uri> outside_urls = {};
  std::optional<http::Uri> gateway_url = {};
  bool has_redis = false;
  /// It has a service on a real PostgreSQL.
  bool has_postgres = false;
  /// For the report.
  std::vector<std::string> remarks = {};
};

Result<Blueprint> make_blueprint(const sim::SystemParts& parts);

}  // namespace skerry::platform::simulator
