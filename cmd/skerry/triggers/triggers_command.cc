// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/triggers/triggers_command.h"

#include <utility>

#include "cmd/skerry/service_command.h"

#include "platform/project/project_file.h"
#include "platform/sidecar/sidecar.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/service/service.h"

namespace skerry::cmd {
namespace {

constexpr std::string_view kTriggersUsage = "Usage: skerry triggers FILE [OPTIONS]";

}  // namespace

int run_triggers_command(std::vector<std::string> arguments) {
  events::internal::TriggerOptions options;
  if (asks_for_help(arguments)) {
    print_to(stdout, "{}\n\n", kTriggersUsage);
    arguments = {"--help"};
  } else if (arguments.empty() || arguments.front().starts_with('-')) {
    return refuse_usage("triggers", fmt::format("the project file is missing\n{}", kTriggersUsage));
  } else {
    const std::string file = arguments.front();
    arguments.erase(arguments.begin());
    Result<platform::ProjectFile> project = platform::read_project_file(file, platform::ProjectUse::kTriggers);
    if (!project) return refuse_usage("triggers", project.error().message());
    if (project->triggers.empty()) return refuse_usage("triggers", file + " has no triggers");
    options.triggers = std::move(project->triggers);
  }
  Service app("triggers", process_embedding("triggers", std::move(arguments)));
  if (!options.triggers.empty() && app.kafka().empty()) {
    return refuse_usage("triggers", "an event broker is required; set --kafka HOST:PORT");
  }
  options.kafka = platform::kafka_connection_of(app);
  options.client = app.http_client().options();
  app.background("triggers", [&options] { return events::internal::run_triggers(options); });
  return app.run();
}

}  // namespace skerry::cmd
