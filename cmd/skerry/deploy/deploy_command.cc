// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/deploy/deploy_command.h"

#include "platform/deploy/manifests.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

int run_deploy(const platform::DeployOptions& options) {
  Result<platform::deploy::Plan> plan = platform::deploy::Plan::read(options);
  if (!plan) {
    print_to(stderr, "skerry deploy: {}\n", plan.error().message());
    return 2;
  }
  platform::deploy::add_certificates(*plan);
  platform::deploy::add_platform(*plan);
  for (const platform::ServiceEntry& service : plan->project.services) platform::deploy::add_service(*plan, service);
  if (options.knative) platform::deploy::add_knative_events(*plan);
  std::string text;
  for (const boost::json::value& manifest : plan->manifests) text += "---\n" + platform::deploy::yaml_text(manifest);
  if (!print_to(stdout, "{}", text)) return 1;
  for (const std::string& warning : plan->warnings) print_to(stderr, "warning: {}\n", warning);
  if (plan->secret_keys.empty()) return 0;
  print_to(stderr, "The manifests need this Secret. Create it in the project's directory:\n");
  print_to(stderr, "  kubectl create secret generic {} --namespace {}", options.secret, options.namespace_name);
  for (const auto& [key, option] : plan->secret_keys) print_to(stderr, " \\\n    {}", option);
  print_to(stderr, "\n");
  return 0;
}

}  // namespace skerry::cmd
