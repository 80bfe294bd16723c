// SPDX-License-Identifier: Apache-2.0
//
// `skerry collector` runs the collector on its own.
#pragma once

#include <string>
#include <vector>

#include "platform/standalone/server_command.h"

namespace skerry::platform {

struct CollectorCommand : ServerCommand {
  std::string listen_http = "127.0.0.1:4318";
  std::string listen_query = "127.0.0.1:16686";
  /// The project file with the `telemetry` section. May be empty.
  std::string project_file = {};
  /// The registry whose services are scraped. Empty: platform.etcd of the file, if any. "none": no registry.
  std::string etcd = {};
  /// "name:password".
  std::string etcd_user = {};
  EtcdTlsFiles etcd_tls = {};
  /// The URL of a registry of instances. Empty: platform.registry of the file, or else the one in etcd.
  std::string registry = {};
  /// Host names by which the query port is reached.
  std::vector<std::string> allowed_hosts = {};
};

/// `listen` is the port of OTLP over gRPC.
int run_collector(const CollectorCommand& command);

}  // namespace skerry::platform
