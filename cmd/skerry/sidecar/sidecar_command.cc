// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/sidecar/sidecar_command.h"

#include <algorithm>
#include <utility>

#include "cmd/skerry/service_command.h"

#include "platform/sidecar/sidecar.h"
#include "platform/sidecar/sidecar_flags.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/service/internal/embedding.h"
#include "skerry/service/service.h"

namespace skerry::cmd {
namespace {

constexpr std::string_view kSidecarUsage = "Usage: skerry sidecar --service NAME [OPTIONS] -- PROGRAM [ARGUMENTS...]";

constexpr std::string_view kSidecarExitCodes =
    "The sidecar exits with its program, and with that exit code or 128 plus the signal; after a shutdown, with 0.\n"
    "It exits with 1 if the program cannot be run or exceeds a timeout, and with 2 for invalid options.";

// The Service needs its name before it parses the other flags.
std::string take_service_name(std::vector<std::string>& arguments) {
  constexpr std::string_view kFlag = "--service";
  std::string name = process_variable("SKERRY_SIDECAR_SERVICE").value_or("");
  for (auto at = arguments.begin(); at != arguments.end();) {
    if (*at == kFlag && at + 1 != arguments.end()) {
      name = at[1];
      at = arguments.erase(at, at + 2);
    } else if (at->starts_with("--service=")) {
      name = at->substr(kFlag.size() + 1);
      at = arguments.erase(at);
    } else {
      ++at;
    }
  }
  return name;
}

}  // namespace

int run_sidecar(std::vector<std::string> arguments) {
  platform::SidecarSettings settings;
  const auto separator = std::ranges::find(arguments, "--");
  if (separator != arguments.end()) settings.command.assign(separator + 1, arguments.end());
  arguments.erase(separator, arguments.end());
  settings.service = take_service_name(arguments);
  if (asks_for_help(arguments)) {
    print_to(stdout, "{}\n\n{}\n\n", kSidecarUsage, kSidecarExitCodes);
    settings.service = "sidecar";
  } else if (settings.service.empty() || settings.command.empty()) {
    return refuse_usage("sidecar", fmt::format("the service or the program is missing\n{}", kSidecarUsage));
  }
  if (Result<> valid = discovery::check_name("--service", settings.service); !valid) {
    return refuse_usage("sidecar", valid.error().message());
  }

  platform::SidecarProgram* program = nullptr;
  skerry::internal::Embedding embedding = process_embedding("sidecar", std::move(arguments));
  embedding.proxy = [&program](http::Request request) { return program->handle(std::move(request)); };
  embedding.check_text = platform::check_config_document;
  embedding.environment.erase("SKERRY_SERVICE_CONFIG");
  // One worker relays far more than one program can answer. The check lets callers avoid an unhealthy program.
  embedding.environment.insert({{"SKERRY_WORKERS", "1"}, {"SKERRY_CHECK", "http"}});
  Service app(settings.service, std::move(embedding));
  if (Result<> read = platform::read_sidecar_flags(app, settings); !read)
    return refuse_usage("sidecar", read.error().message());
  if (!settings.subscriptions.empty() && app.kafka().empty()) {
    return refuse_usage("sidecar", "--subscribe needs an event broker; set --kafka HOST:PORT");
  }
  platform::Sidecar sidecar(app, settings);
  program = &sidecar.program();
  const int own_code = app.run();
  const int program_code = program->exit_code().value_or(0);
  return program_code != 0 ? program_code : own_code;
}

}  // namespace skerry::cmd
