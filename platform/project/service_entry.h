// SPDX-License-Identifier: Apache-2.0
//
// An entry of `services` in the project file.
#pragma once

#include <boost/json/value.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/project/process_rules.h"
#include "platform/project/scale_entry.h"
#include "platform/settings/env_file.h"
#include "skerry/base/result.h"

namespace skerry::platform {

class SettingValue;

/// In a service's `command`, stands for the port that the instance must listen on.
inline constexpr std::string_view kPortReference = "${PORT}";
/// The `health_check` of a command that listens on no port.
inline constexpr std::string_view kNoHealthCheck = "none";

struct ServiceEntry {
  std::string name;
  /// Looked up beside the project file, then beside the skerry binary. Empty if the service has a `command`.
  std::string program;
  std::uint32_t instances = 1;
  std::map<std::string, std::string> env;
  /// The service's configuration, an object: the layer above its defaults.
  boost::json::value config;
  /// Another service of the file, whose data this one shares while it registers under its own name.
  std::string release_of = {};
  /// For `skerry dev --watch`: a shell command, and the paths whose changes run it. Default: the file's directory.
  std::string build = {};
  std::vector<std::string> watch = {};
  /// What the instances register, in the forms of discovery::TraitTexts.
  std::string version = {};
  std::string zone = {};
  std::string weight = {};
  std::string tags = {};
  std::string metadata = {};
  std::string check = {};
  /// Instead of `program`: a program in any language, and its arguments. A string in the file is run by /bin/sh.
  std::vector<std::string> command = {};
  /// Relative to the project file.
  std::string working_directory = {};
  /// The port of a command that ignores PORT. Zero: each instance gets a free one.
  std::uint16_t port = 0;
  /// How the supervisor probes an instance: in the form of `check`, or kNoHealthCheck.
  std::string health_check = {};
  /// "http1" or "http2": how the gateway calls a command. Empty: HTTP/2 only if its health check is gRPC.
  std::string protocol = {};
  /// The services that must be ready before this one starts.
  std::vector<std::string> depends_on = {};
  /// Instead of `instances`.
  std::optional<ScaleEntry> scale = {};
  /// Set if the command runs behind `skerry sidecar`: its further options (see sidecar_entry.h).
  std::optional<std::vector<std::string>> sidecar = {};
  /// As written, or the default, which may be empty; see supervision.h.
  std::string restart_order = {};
  std::string unresponsive_timeout = "2m";
  std::string drain_timeout = {};
  std::string start_timeout = {};
  std::string min_healthy_time = {};
  bool restart_on_secret_change = true;
  /// A command that does its work and exits. Its `health_check` is kNoHealthCheck, and dependents wait for its success.
  bool once = false;
  RestartRule restart = {};
  ResourceLimits limits = {};
  /// read_service() adds their variables to `env`, except for pods.
  std::vector<EnvFile> env_files = {};
  /// Patterns for the files below `watch` that count, and for the files and directories that do not.
  std::vector<std::string> watch_files = {};
  std::vector<std::string> watch_ignore = {};
  /// If not 0, `instances` is the same, and `restart_order` is stop_first.
  std::uint32_t slots = 0;
  /// The size of each instance's pool. Unset: the program's own.
  std::optional<std::uint16_t> database_connections = {};
  /// The name that a renamed service had when it first stored data, or empty. A release has that of its service.
  std::string data_name = {};

  /// Leaves `env` and `config` to read_service(), and `slo` to the collector.
  void declare(Fields& fields);
  /// The name in the program: that of the service which this one is a release of, if any.
  const std::string& own_name() const { return release_of.empty() ? name : release_of; }
  /// The name of its folder, its SQLite file, its schema and its consumer group.
  const std::string& stored_name() const { return data_name.empty() ? own_name() : data_name; }
};

/// `typed` is the same entry with numbers and booleans, which `config` needs. With `for_pods`, `command` stays as
/// written, and `env` and `config` are checked but stay empty, because their references are resolved elsewhere.
/// `variables` are those of the project's `env_file`.
ServiceEntry read_service(const SettingValue& entry, const boost::json::value& typed, bool for_pods,
                          const Variables& variables);

/// Names become parts of registry keys and of URLs.
Result<> check_service_name(std::string_view key, std::string_view name);

}  // namespace skerry::platform
