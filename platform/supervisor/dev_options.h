// SPDX-License-Identifier: Apache-2.0
//
// The command line of `skerry dev` and `skerry run`.
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "platform/supervisor/control_groups.h"

namespace skerry::platform {

struct DevOptions {
  std::string project_file;
  /// Empty: .skerry beside the project file.
  std::filesystem::path data;
  bool free_ports = false;
  /// The URL of an external registry; overrides the project file.
  std::optional<std::string> etcd;
  /// host:port of an external event broker; overrides the project file.
  std::optional<std::string> kafka;
  /// PEM files for an external registry: its CA, and the client certificate and key. Empty: not used.
  std::string etcd_ca = {};
  std::string etcd_cert = {};
  std::string etcd_key = {};
  /// A file of Kafka client properties for the services. Empty: none.
  std::string kafka_config = {};
  /// KEY=VALUE entries that override the properties in `kafka_config` and in the project file.
  std::vector<std::string> kafka_properties = {};
  /// Rebuilds and restarts a service when its sources change.
  bool watch = false;
  /// The URL of a registry of instances; overrides the project file. May be empty.
  std::string registry = {};
  /// The dashboard's "host:port". Empty: its usual port on loopback.
  std::string dashboard_listen = {};
  /// Host names by which the dashboard, the query port and the admin listener are reached.
  std::vector<std::string> allowed_hosts = {};
  /// The gateway's "host:port". Empty: its usual port on loopback.
  std::string listen = {};
  /// The command is `skerry run`.
  bool is_production = false;
  /// "auto" or "manual": whether a changed project file applies without `skerry ctl apply`.
  std::string apply = "manual";
  /// "text" or "json".
  std::string output = "text";
  /// --cgroups, and what has come of it.
  bool uses_cgroups = false;
  Controllers controllers = {};
  /// Set by with_service_token(), and the same for a whole run. Empty if the ports are open.
  std::string service_token = {};
  /// Set for one of several hosts: the IP address at which the others reach it, and its name.
  std::string host_address = {};
  std::string host_name = {};
  /// The "host:port" of the platform's admin listener. Empty: a free port on loopback, or the usual one of a host.
  std::string admin = {};
  /// How long the gateway goes on serving after a stop signal, while /ready fails.
  std::chrono::milliseconds drain_delay = {};
};

}  // namespace skerry::platform
