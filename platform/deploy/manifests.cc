// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/manifests.h"

#include <algorithm>

#include "platform/deploy/job_wait.h"

namespace skerry::platform::deploy {

Result<Plan> plan_manifests(const DeployOptions& options) {
  Result<Plan> plan = Plan::read(options);
  if (!plan) return plan;
  add_certificates(*plan);
  add_platform(*plan);
  add_services(*plan);
  if (options.knative) add_knative_events(*plan);
  // kubectl applies them in order, and no pod should start without its permissions or its protection.
  const auto others = std::ssize(plan->manifests);
  add_access_rules(*plan);
  std::ranges::rotate(plan->manifests, plan->manifests.begin() + others);
  if (!plan->job_readers.empty())
    plan->add("v1", "ConfigMap", kCurrentJobs, from_pattern("{data: $0}", mapping_of(plan->jobs)));
  for (const auto& [name, pod] : plan->kubernetes.pods) {
    if (plan->workloads.contains(name)) continue;
    plan->warnings.insert("kubernetes.pods." + name + " has no effect, because the project has no such pod");
  }
  return plan;
}

}  // namespace skerry::platform::deploy
