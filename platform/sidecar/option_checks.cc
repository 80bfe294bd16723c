// SPDX-License-Identifier: Apache-2.0
#include "platform/sidecar/option_checks.h"

#include <cstdint>
#include <limits>
#include <optional>

#include "skerry/base/json.h"
#include "skerry/process/internal/option_parsing.h"
#include "skerry/service/internal/flags.h"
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

// The names of the options tell their types.
Result<> check_sidecar_option(const std::string& word) {
  const skerry::internal::Flag flag{.name = word.substr(0, word.find('=')), .help = {}, .variable = {}};
  if (flag.name == "--subscribe" || flag.name == "--auth-headers-from") return {};
  skerry::internal::Flags flags({word}, [](const std::string&) { return std::optional<std::string>(); });
  if (flag.name.ends_with("-timeout") || flag.name.ends_with("-time")) {
    flags.duration(flag, {});
  } else if (flag.name == "--http-proxy") {
    flags.boolean(flag, false);
  } else {
    const bool is_limit = flag.name.starts_with("--max-") || flag.name == "--call-attempts";
    flags.integer(flag, 1, is_limit ? 1 : 0, std::numeric_limits<std::uint32_t>::max());
  }
  return flags.check();
}

}  // namespace skerry::platform
