// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/dev/dev_command.h"

#include <CLI/CLI.hpp>
#include <unistd.h>

#include <array>

#include "platform/settings/setting_types.h"

namespace skerry::cmd {

platform::DevOptions production_defaults() {
  platform::DevOptions options;
  options.is_production = true;
  options.apply = "auto";
  options.output = "json";
  return options;
}

void add_host_options(CLI::App& command, platform::DevOptions& options) {
  std::array<char, 256> own_name{};
  if (::gethostname(own_name.data(), own_name.size() - 1) == 0) options.host_name = own_name.data();
  CLI::Option* address = command.add_option("--host-address", options.host_address,
                                            "Run as one of several hosts, which reach this one at this IP address");
  command.add_option("--host-name", options.host_name, "Name of this host; default: the machine's")->needs(address);
  command.add_option("--admin", options.admin, "Address for /ready and /metrics; default: port 8081 of --host-address");
  const auto set_delay = [&options](const std::string& text) {
    const Result<std::chrono::milliseconds> delay = platform::parse_duration_setting(text);
    if (delay) options.drain_delay = *delay;
    return delay ? std::string() : delay.error().message();
  };
  command.add_option("--drain-delay")
      ->description("How long to keep serving after SIGTERM while /ready fails, such as 5s")
      ->type_name("DURATION")
      ->check(set_delay, "", "");
}

}  // namespace skerry::cmd
