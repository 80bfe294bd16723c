// SPDX-License-Identifier: Apache-2.0
//
// DevSettings: the command line, the environment and the project file of `skerry dev`, combined and validated before
// anything starts, and the environment that each service gets from them.
#pragma once

#include <chrono>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>

#include "platform/child/process.h"
#include "platform/hosting/endpoints_file.h"
#include "platform/project/project_file.h"
#include "platform/supervisor/dev_options.h"
#include "skerry/process/tls_files.h"

namespace skerry::platform {

struct DevSettings {
  std::string project_file;
  /// With the command line and the environment applied to `platform`.
  ProjectFile project;
  /// Absolute.
  std::filesystem::path data;
  bool free_ports = false;
  EtcdTlsFiles etcd_tls;
  /// The value of SKERRY_KAFKA_PROPERTIES for each service, by name. May hold passwords.
  std::map<std::string, std::string> kafka_properties;
  /// How long startup waits for an instance that neither exits nor becomes ready.
  std::chrono::seconds start_timeout{60};
  Environment inherited;
  bool watch = false;
  std::string dashboard_listen = {};
  std::vector<std::string> allowed_hosts = {};
  DevOptions options = {};
  /// Set if this is the last good version of the project: why the current one cannot start.
  std::string stands_in_because = {};
};

/// Absolute.
std::filesystem::path data_directory_of(const DevOptions& options);

/// Empty if the variable is not set.
std::string variable_in(const Environment& environment, const std::string& name);

/// Why an entry of the service's `env` cannot take effect under `skerry dev`; empty if it can.
std::string_view env_conflict(const PlatformEntry& platform, const ServiceEntry& service, const std::string& name,
                              const std::string& value);

/// Also reads the files of Kafka properties. INVALID_ARGUMENT names an `env` entry that cannot take effect.
Result<DevSettings> combine_settings(Result<ProjectFile> project, const DevOptions& options,
                                     const Environment& inherited);

/// The same settings with the present contents of the secret files and of the files of Kafka properties.
Result<DevSettings> with_current_secrets(const DevSettings& settings);

/// Whether the project may have such a file. Much cheaper than with_current_secrets(), which parses the project again.
bool has_secret_files(const DevSettings& settings);

/// Whether one of those files is a pipe or a device, which cannot be read a second time.
bool has_piped_secrets(const DevSettings& settings);

/// Fills `environment` and `withheld`. The service's `env` overrides what the platform sets, which in turn overrides
/// inherited variables. `service` must be an entry of the project in `settings`.
ProcessOptions service_environment(const DevSettings& settings, const ServiceEntry& service,
                                   const Endpoints& endpoints);

/// Whether the service's `env` makes it send its log records to the platform's collector itself.
bool exports_logs_to_platform(const ServiceEntry& service);

}  // namespace skerry::platform
