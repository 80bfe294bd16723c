// SPDX-License-Identifier: Apache-2.0
#include "platform/project/kubernetes_entry.h"

#include <algorithm>

#include "platform/project/name_pairs.h"
#include "platform/project/service_entry.h"
#include "platform/settings/fields.h"

namespace skerry::platform {
namespace {

constexpr std::uint32_t kMaxGatewayInstances = 1000;
constexpr std::uint64_t kMinRequestedBytes = 1024 * 1024;
constexpr double kMaxRequestedCpus = 4096;

void declare_pod_variables(Fields& fields, std::string_view text) {
  const SettingValue env = fields.custom<TextsByName, TextList>("env", text).with(References::kVerbatim);
  for (const auto& [name, value] : read_name_pairs(env)) {
    if (value.is_list() || value.is_mapping()) value.refuse("expected a text");
  }
}

void declare_dns_names(Fields& fields, std::string_view key, std::vector<std::string>& names, std::string_view text) {
  fields.add(key, names, text);
  for (const std::string& name : names) {
    if (!name.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos)
      continue;
    fields.refuse(key, "expected names of a-z, 0-9, - and .; write several as [a, b]");
  }
}

// `service` is null for a pod of the platform.
void check_pod(const SettingValue& written, const PodEntry& pod, const ServiceEntry* service) {
  for (const char* key : {"limits", "env"}) {
    if (service != nullptr && written[key].is_written()) written[key].refuse("set it in the service's own entry");
  }
  if (pod.migration_job && (service == nullptr || service->program.empty())) {
    written["migration_job"].refuse("applies only to a program; for a command, add a service with `once: true`");
  }
  if (pod.volume && (service == nullptr || service->once || !service->release_of.empty()))
    written["volume"].refuse("applies only to a service without `once` and `release_of`");
  const ResourceLimits& limits = service != nullptr ? service->limits : pod.limits;
  if ((limits.cpus > 0 && pod.requests.cpus > limits.cpus) ||
      (limits.memory.value > 0 && pod.requests.memory.value_or(ByteSize()).value > limits.memory.value)) {
    written["requests"].refuse("expected at most the pod's limits");
  }
}

}  // namespace

void ResourceRequests::declare(Fields& fields) {
  fields.add("memory", memory, "The memory. Defaults to the limit, or else to 64MiB.");
  if (memory && memory->value < kMinRequestedBytes) fields.refuse("memory", "expected at least 1MiB, with a unit");
  fields.add("cpus", cpus, "The processor time, in cores. Defaults to 0.1, or to a lower limit.");
  if (cpus && (*cpus < 0 || *cpus > kMaxRequestedCpus))
    fields.refuse("cpus", "expected a number of cores, such as 0.5");
}

void PodEntry::declare(Fields& fields) {
  fields.add("requests", requests, "What a node reserves for each pod.");
  fields.add("limits", limits, "What a pod of the platform may use. A service has its own `limits`.");
  declare_pod_variables(fields, "Variables for a pod of the platform, which override the shared ones.");
  fields.add("node_selector", node_selector, "The labels that the pod's node must have.");
  fields.add("service_account_annotations", service_account_annotations, "Annotations, such as for a cloud identity.");
  fields.add("read_only_root", read_only_root, "Whether the pod can write only to its volumes and `/tmp`.");
  fields.add(
      "migration_job", migration_job,
      "Whether a Job migrates the program's database before its pods start, with six retries and no time limit.");
  fields.add("volume", volume,
             "Whether the service keeps files in a persistent volume at `/data`, which limits it to one pod. A program "
             "with SQLite and each slot always have one. Other services can write only to `/tmp`.");
}

void DashboardEntry::declare(Fields& fields) {
  declare_dns_names(
      fields, "allowed_hosts", allowed_hosts,
      "The host names under which an ingress serves it. Add the ingress's namespace to `trusted_namespaces`.");
  fields.add("collector", collector, "With `platform.otlp`: the URL of the query port of that Skerry collector.");
  if (!collector.empty() && !collector.starts_with("http://") && !collector.starts_with("https://")) {
    fields.refuse("collector", "expected a URL such as http://collector.monitoring.svc:16686");
  }
}

void KubernetesEntry::declare(Fields& fields) {
  fields.add("ipv6", ipv6, "Whether the pods listen on IPv6 as well as on IPv4.");
  declare_pod_variables(fields, "Credentials and other variables for the platform's pods and the services.");
  fields.add("service_accounts", service_accounts, "Whether each workload has an account of its own.");
  declare_dns_names(fields, "image_pull_secrets", image_pull_secrets, "The Secrets with logins for image registries.");
  fields.add("network_policies", network_policies, "Whether only the gateway accepts connections from other pods.");
  declare_dns_names(
      fields, "trusted_namespaces", trusted_namespaces,
      "The namespaces that may connect to every pod. Those of KEDA and Knative are added if the project uses them.");
  fields.add("gateway_instances", gateway_instances, "The number of gateway pods.");
  if (gateway_instances < 1 || gateway_instances > kMaxGatewayInstances) {
    fields.refuse("gateway_instances", fmt::format("expected 1 to {}", kMaxGatewayInstances));
  }
  fields.add("dashboard", dashboard, "The dashboard's pod; `false` leaves it out.");
  fields.add("pods", pods, "Settings by the name of a service, or of a platform pod such as `skerry-gateway`.");
  for (const auto& [name, pod] : pods) {
    if (service_accounts || pod.service_account_annotations.empty()) continue;
    fields.refuse("service_accounts", "expected true, since " + name + " has service_account_annotations");
  }
}

KubernetesEntry read_kubernetes(const SettingValue& section, const std::vector<ServiceEntry>& services) {
  std::optional<KubernetesEntry> entry = KubernetesEntry();
  if (section.is_set()) read_setting(section, entry);
  if (!entry || (section.is_written() && !section.is_set())) {
    section.refuse("expected a mapping, such as {network_policies: false}; remove the key for the defaults");
    return {};
  }
  if (entry->pods.empty()) return *std::move(entry);
  std::vector<std::string_view> names{"skerry-gateway",   "skerry-etcd",      "skerry-kafka",
                                      "skerry-collector", "skerry-dashboard", "skerry-triggers"};
  for (const ServiceEntry& service : services) names.emplace_back(service.name);
  section["pods"].expect_keys(names);
  for (const auto& [name, pod] : entry->pods) {
    const auto service = std::ranges::find(services, name, &ServiceEntry::name);
    const SettingValue written = section["pods"][name];
    if (written.is_sound()) check_pod(written, pod, service != services.end() ? &*service : nullptr);
  }
  return *std::move(entry);
}

}  // namespace skerry::platform
