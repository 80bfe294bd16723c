// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "platform/deploy/job_wait.h"
#include "platform/deploy/manifests.h"

namespace skerry::platform::deploy {
namespace {

void add_role(Plan& plan, const std::string& role, const std::string& where, const json::value& rules,
              const std::set<std::string>& accounts) {
  constexpr const char* kRbacApi = "rbac.authorization.k8s.io/v1";
  if (accounts.empty()) return;
  json::array subjects;
  for (const std::string& name : accounts) {
    subjects.push_back(
        from_pattern("{kind: ServiceAccount, name: $0, namespace: $1}", name, plan.options.namespace_name));
  }
  plan.add(kRbacApi, "Role", role, from_pattern("{metadata: {namespace: $0}, rules: $1}", where, rules));
  plan.add(kRbacApi, "RoleBinding", role,
           from_pattern(R"({metadata: {namespace: $0},
                            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: $1}, subjects: $2})",
                        where, role, subjects));
}

json::value selector_of(std::string_view label, const std::set<std::string>& values) {
  json::array listed;
  for (const std::string& value : values) listed.emplace_back(value);
  return from_pattern("{matchExpressions: [{key: $0, operator: In, values: $1}]}", label, listed);
}

// The embedded servers have no login, so there is no border between the project's own pods that a policy could keep.
// Outgoing connections stay open, since the project file does not list what a service calls.
void add_network_policies(Plan& plan) {
  constexpr const char* kNetworkApi = "networking.k8s.io/v1";
  std::set<std::string> trusted(plan.kubernetes.trusted_namespaces.begin(), plan.kubernetes.trusted_namespaces.end());
  if (std::ranges::any_of(plan.manifests, [](const json::value& one) { return one.at("kind") == "ScaledObject"; })) {
    trusted.insert("keda");
  }
  if (plan.options.knative) trusted.insert({"knative-serving", "knative-eventing", "kourier-system", "istio-system"});
  std::set<std::string> names;
  for (const auto& [name, variables] : plan.workloads) names.insert(name);
  // By name, which also finds pods without the label `part-of` while they are replaced.
  const json::value own = selector_of("app.kubernetes.io/name", names);
  const json::value others =
      from_pattern("{namespaceSelector: $0}", selector_of("kubernetes.io/metadata.name", trusted));
  plan.add(kNetworkApi, "NetworkPolicy", kGatewayName,
           from_pattern(R"({spec: {podSelector: {matchLabels: {app.kubernetes.io/name: $0}}, policyTypes: [Ingress],
                                   ingress: [{ports: [{port: $1}]}]}})",
                        kGatewayName, kServicePort));
  // kubectl leaves the pods of a removed service running, and a pod that no policy selects is open to all.
  const json::value former = selector_of("app.kubernetes.io/part-of", {"skerry"});
  for (const auto& [name, selector] : {std::pair("skerry", own), {"skerry-former", former}}) {
    plan.add(
        kNetworkApi, "NetworkPolicy", name,
        from_pattern("{spec: {podSelector: $0, policyTypes: [Ingress], ingress: [{from: [{podSelector: $1}, $2]}]}}",
                     selector, own, trusted.empty() ? json::value() : others));
  }
}

}  // namespace

void add_access_rules(Plan& plan) {
  for (const std::string& name : plan.accounts) {
    const bool reads =
        std::ranges::any_of(plan.registry_readers, [&](const auto& readers) { return readers.second.contains(name); });
    plan.add("v1", "ServiceAccount", name,
             from_pattern("{metadata: {annotations: $0}, automountServiceAccountToken: $1}",
                          mapping_of(plan.pod_entry(name).service_account_annotations), reads));
  }
  for (const auto& [watched, accounts] : plan.registry_readers) {
    add_role(plan, "skerry-discovery-" + plan.options.namespace_name, watched,
             from_pattern("[{apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}]"),
             accounts);
  }
  add_role(plan, "skerry-jobs", plan.options.namespace_name,
           from_pattern(R"([{apiGroups: [batch], resources: [jobs], verbs: [list]},
                            {apiGroups: [''], resources: [configmaps], resourceNames: [$0], verbs: [get]}])",
                        kCurrentJobs),
           plan.job_readers);
  if (plan.kubernetes.network_policies) add_network_policies(plan);
}

}  // namespace skerry::platform::deploy
