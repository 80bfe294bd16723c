// SPDX-License-Identifier: Apache-2.0
//
// Plan is a project on its way into manifests. Values that may refer to secrets stay as they were written, so that no
// secret is read, and none has to be present.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/deploy/deploy_options.h"
#include "platform/deploy/manifest_text.h"
#include "platform/hosting/port_access.h"
#include "platform/project/kubernetes_entry.h"
#include "platform/project/project_file.h"
#include "platform/project/triggers.h"
#include "platform/supervisor/launch_plan.h"

namespace skerry::platform::deploy {

inline constexpr int kServicePort = 8080;
inline constexpr int kAdminPort = 9090;
/// The Kubernetes Services of the platform's servers.
inline constexpr const char* kGatewayName = "skerry-gateway";
inline constexpr const char* kEtcdName = "skerry-etcd";
inline constexpr const char* kKafkaName = "skerry-kafka";
inline constexpr const char* kCollectorName = "skerry-collector";
inline constexpr const char* kDashboardName = "skerry-dashboard";
inline constexpr const char* kTriggersName = "skerry-triggers";
/// Follows a service's name in that of its migration Job.
inline constexpr const char* kMigrationSuffix = "-migrate";

class Plan {
 public:
  /// Fails with INVALID_ARGUMENT for an invalid file, and for a project that cannot run on Kubernetes.
  static Result<Plan> read(const DeployOptions& options);

  DeployOptions options;
  std::filesystem::path folder;
  /// Without the values that stay as written.
  ProjectFile project;
  std::vector<events::internal::Trigger> triggers;
  /// The whole file, with all scalars as strings except in the services' `config`.
  json::value written;

  KubernetesEntry kubernetes;
  /// The variables of --env and `kubernetes.env`, as written.
  std::map<std::string, std::string> shared_env;

  std::vector<json::value> manifests;
  /// The keys that the Secret must have, each with the kubectl option that fills it.
  std::map<std::string, std::string> secret_keys;
  /// Each variable's ":-default" and ":?message", from all of its references.
  std::map<std::string, std::set<std::string>> fallbacks;
  /// The variables that must hold a PostgreSQL URL.
  std::set<std::string> database_keys;
  std::set<std::string> warnings;

  /// The names in the pods' labels, and the variables that each has.
  std::map<std::string, std::set<std::string>> workloads;
  /// The platform's pods that the collector does not find in the registry.
  std::vector<std::string> unregistered;
  /// The name of each task's Job.
  std::map<std::string, std::string> jobs;
  /// The service accounts to create, those that wait for Jobs, and those that watch the endpoints of each namespace.
  std::set<std::string> accounts;
  std::set<std::string> job_readers;
  std::map<std::string, std::set<std::string>> registry_readers;

  /// The value at a JSON pointer such as "/platform/etcd"; null if there is none.
  const json::value& at(std::string_view pointer) const;
  /// The same as text. A list is joined by commas.
  std::string text_at(std::string_view pointer) const;
  /// The pointer to a service's entry.
  std::string pointer_to(const ServiceEntry& service) const;

  /// The value as written that a service's pods get: from its `env`, from --env, or from `platform.KEY`.
  std::optional<std::string> variable_of(const ServiceEntry& service, const std::string& name,
                                         std::string_view key = {}) const;

  bool is_knative(const ServiceEntry& service) const { return options.knative && service.scale.has_value(); }
  /// Whether the service takes Skerry's options, serves HTTP/2, and has an admin port.
  static bool uses_library(const ServiceEntry& service) { return registers_itself(service); }
  static bool speaks_http2(const ServiceEntry& service) { return uses_library(service) || !speaks_http1(service); }
  /// The port at which the pod takes requests. A sidecar leaves the usual one to a program that insists on it.
  static int serving_port(const ServiceEntry& service);
  /// Knative counts and routes requests itself, so its services must not be called directly.
  bool registers(const ServiceEntry& service) const { return uses_library(service) && !is_knative(service); }
  /// As written, or the embedded broker.
  std::string kafka_brokers() const;
  /// The host name of a Kubernetes Service, valid in every namespace.
  std::string host_of(std::string_view name) const;
  std::string image_of(std::string_view name) const;
  /// The entry in `kubernetes.pods`, or its defaults.
  PodEntry pod_entry(const std::string& name) const;
  /// The port on all addresses of a pod.
  std::string listen_address(int port) const;

  /// Adds a manifest in the project's namespace. `body` has the keys that follow the metadata.
  void add(std::string_view api_version, std::string_view kind, std::string_view name, const json::value& body);
};

}  // namespace skerry::platform::deploy
