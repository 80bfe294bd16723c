// SPDX-License-Identifier: Apache-2.0
//
// `skerry dashboard` runs the dashboard on its own, for a platform whose servers run separately.
#pragma once

#include <string>
#include <vector>

#include "platform/standalone/server_command.h"

namespace skerry::platform {

struct DashboardCommand : ServerCommand {
  /// The project file with the `platform` section. May be empty.
  std::string project_file = {};
  /// Empty: platform.etcd of the file, or else the local default.
  std::string etcd = {};
  EtcdTlsFiles etcd_tls = {};
  /// Empty: platform.registry of the file, or else `etcd`.
  std::string registry = {};
  /// Empty: platform.kafka of the file, or else no broker.
  std::string kafka = {};
  /// The URL of the collector's query port.
  std::string collector = "http://127.0.0.1:16686";
  /// The URLs of a gateway and of its admin listener. May be empty.
  std::string gateway = {};
  std::string gateway_admin = {};
  std::vector<std::string> allowed_hosts = {};
};

int run_dashboard(const DashboardCommand& command);

}  // namespace skerry::platform
