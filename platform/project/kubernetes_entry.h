// SPDX-License-Identifier: Apache-2.0
//
// The section `kubernetes` of the project file, which only `skerry deploy` uses.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/project/process_rules.h"
#include "platform/settings/setting_types.h"

namespace skerry::platform {

struct ServiceEntry;

struct ResourceRequests {
  std::optional<ByteSize> memory = {};
  std::optional<double> cpus = {};

  void declare(Fields& fields);
};

struct PodEntry {
  ResourceRequests requests = {};
  /// Only for the platform's pods, as is `env`, which stays as written.
  ResourceLimits limits = {};
  std::map<std::string, std::string> node_selector = {};
  std::map<std::string, std::string> service_account_annotations = {};
  bool read_only_root = true;
  bool migration_job = false;
  bool volume = false;

  void declare(Fields& fields);
};

struct DashboardEntry {
  std::vector<std::string> allowed_hosts = {};
  /// Empty: the embedded one.
  std::string collector = {};

  void declare(Fields& fields);
};

struct KubernetesEntry {
  bool ipv6 = false;
  bool service_accounts = true;
  std::vector<std::string> image_pull_secrets = {};
  bool network_policies = true;
  std::vector<std::string> trusted_namespaces = {};
  std::uint32_t gateway_instances = 2;
  std::optional<DashboardEntry> dashboard = DashboardEntry();
  std::map<std::string, PodEntry> pods = {};

  /// Checks `env`, which stays as written.
  void declare(Fields& fields);
};

/// The defaults if the section is missing or `true`.
KubernetesEntry read_kubernetes(const SettingValue& section, const std::vector<ServiceEntry>& services);

}  // namespace skerry::platform
