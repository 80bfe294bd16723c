// SPDX-License-Identifier: Apache-2.0
#include "platform/sidecar/option_checks.h"

#include <optional>

#include "skerry/base/json.h"
#include "skerry/process/internal/option_parsing.h"
#include "skerry/service/service_options.h"

namespace skerry::platform {

Result<ServiceAddresses> check_service_variables(const std::string& service, const ReadEnvironment& environment) {
  const char* const arguments[] = {"service", "--advertise=host:0"};
  std::optional<CommandLineAnswer> answer;
  const Result<ServiceOptions> options = read_service_options(service, 2, arguments, environment, answer);
  if (!options) return fail(options.error());
  if (!parse_drain_delay(environment("SKERRY_DRAIN_TIMEOUT").value_or("0"))) {
    return fail(invalid_field("SKERRY_DRAIN_TIMEOUT", "expected a duration such as 30s"));
  }
  return ServiceAddresses{.listen = options->listen, .admin = options->admin};
}

}  // namespace skerry::platform
