// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/deploy/deploy_command.h"

#include "platform/deploy/env_secrets.h"
#include "platform/deploy/helm_chart.h"
#include "platform/deploy/manifests.h"
#include "platform/deploy/secret_references.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

int run_deploy(const platform::DeployOptions& options) {
  Result<platform::deploy::Plan> plan = platform::deploy::plan_manifests(options);
  Result<> done = plan ? Result<>() : fail(plan.error());
  if (done && options.env_secrets) done = platform::deploy::plan_env_secrets(*plan);
  if (done && !options.chart.empty()) done = platform::deploy::write_chart(options);
  if (!done) {
    print_to(stderr, "skerry deploy: {}\n", done.error().message());
    return 2;
  }
  std::string text;
  for (const boost::json::value& manifest : plan->manifests) text += "---\n" + platform::deploy::yaml_text(manifest);
  if (!print_to(stdout, "{}", options.chart.empty() ? text : "wrote the chart " + options.chart + "\n")) return 1;
  if (options.env_secrets) return 0;
  for (const std::string& warning : plan->warnings) print_to(stderr, "warning: {}\n", warning);
  print_to(stderr, "{}", platform::deploy::secret_instructions(*plan));
  return 0;
}

}  // namespace skerry::cmd
