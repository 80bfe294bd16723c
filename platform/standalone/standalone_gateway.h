// SPDX-License-Identifier: Apache-2.0
//
// `skerry gateway` runs the gateway on its own.
#pragma once

#include <string>
#include <vector>

#include "platform/gateway/sections.h"
#include "platform/standalone/server_command.h"

namespace skerry::platform {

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
  /// What the program supplies, such as its own stages.
  gateway::Sections settings = {};
};

struct ExplainCommand {
  /// A URL or a path, after an optional method. They may also be one word with a space.
  std::vector<std::string> words;
  std::string project_file = "skerry.yaml";
  /// Each as "Name: value".
  std::vector<std::string> headers;
  std::string client = "127.0.0.1";
  std::string listener = "main";
  bool lists_all_routes = false;
};

int run_gateway(const GatewayCommand& command);
/// Loads the file like run_gateway(), but neither listens nor connects. Returns 2 if it is invalid.
int check_gateway(const GatewayCommand& command);
/// Returns 2 if the file or the request is invalid, and 0 even if no route matches.
int explain_request(GatewayCommand command, const ExplainCommand& explain);
int print_gateway_reference();

}  // namespace skerry::platform
