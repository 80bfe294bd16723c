// SPDX-License-Identifier: Apache-2.0
//
// `skerry gateway` runs the gateway on its own.
#pragma once

#include <string>

#include "cmd/skerry/server_command.h"

namespace skerry::cmd {

struct GatewayCommand : ServerCommand {
  /// The project file with the routes.
  std::string project_file;
  /// Empty: platform.etcd of the file, or else the local default. "none": no registry.
  std::string etcd;
  /// "name:password".
  std::string etcd_user;
  /// "none": no export.
  std::string otlp = "http://127.0.0.1:4317";
  EtcdTlsFiles etcd_tls = {};
  /// The URL of a registry of instances. Empty: platform.registry of the file, or else the one in etcd.
  std::string registry = {};
  /// The file for the last known instances. May be empty.
  std::string registry_cache = {};
  std::string zone = {};
  /// The brokers for routes that publish. Empty or "none": those routes respond with 503.
  std::string kafka = {};
  /// How long a stop waits for requests. Empty: as long as the routes' deadlines need.
  std::string drain_timeout = {};
};

int run_gateway(const GatewayCommand& command);
/// Loads the file like run_gateway(), but neither listens nor connects. Returns 2 if it is invalid.
int check_gateway(const GatewayCommand& command);
int print_gateway_reference();

}  // namespace skerry::cmd
