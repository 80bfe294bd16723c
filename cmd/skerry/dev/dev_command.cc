// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/dev/dev_command.h"

#include <CLI/CLI.hpp>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>

#include "platform/check/project_check.h"
#include "platform/dev/dev_session.h"
#include "platform/dev/last_good.h"
#include "platform/dev/stand_in.h"
#include "platform/hosting/stop_signals.h"
#include "platform/settings/setting_types.h"
#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/port_credentials.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/base/internal/old_glibc.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/internal/small_file.h"
#include "skerry/telemetry/telemetry.h"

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

int run_dev(platform::DevOptions options) {
  const std::string_view command = options.is_production ? "run" : "dev";
  const Result<std::optional<platform::Handover>> received = platform::receive_handover();
  if (!received) {
    print_to(stderr, "skerry {}: {}\n", command, received.error().message());
    return 1;
  }
  const std::optional<platform::Handover>& handover = *received;
  if (handover) {
    options.controllers = {handover->memory.controller(), handover->cpu.controller()};
  } else if (options.uses_cgroups) {
    constexpr std::size_t kMaxMembershipBytes = 64 * 1024;
    const Result<std::string> membership = config::internal::read_small_file("/proc/self/cgroup", kMaxMembershipBytes);
    options.controllers = platform::take_over_control_groups(membership.value_or(""), "/sys/fs/cgroup");
  }
  platform::ServerSignals signals;
  // If the parent left SIGCHLD ignored, the kernel would discard the exit status of every service.
  std::signal(SIGCHLD, SIG_DFL);
  std::signal(SIGPIPE, SIG_IGN);
  auto terminal = std::make_shared<platform::Terminal>(options.output == "json" ? platform::OutputFormat::kJson
                                                                                : platform::OutputFormat::kText);
  Result<platform::DevSettings> settings = platform::combine_settings(
      platform::read_checked_project(options.project_file, {.flags = &options}), options, platform::this_environment());
  if (!handover) settings = platform::or_last_good(std::move(settings), options, platform::this_environment());
  if (settings && handover && handover->has_routes && settings->project.gateway.is_null())
    settings = fail(Error::invalid_argument("{}: the gateway section is missing", options.project_file));
  settings = platform::with_service_token(
      std::move(settings), handover ? std::optional(handover->service_token.value_or("")) : std::nullopt);
  if (!settings) {
    if (handover) platform::return_to_previous_program(*handover, settings.error());
    print_to(stderr, "skerry {}: {}\n", command, settings.error().message());
    return 2;
  }
  platform::PlatformTelemetry own_telemetry;
  const auto show_report = [weak = std::weak_ptr(terminal)](const std::string& text) {
    if (const auto open = weak.lock()) open->say(trim_end(text, "\n"), platform::Tone::kWarning);
  };
  Runtime runtime(
      {.workers = handover ? handover->workers : 0, .stall_threshold = kStallThreshold, .on_report = show_report});
  Result<> outcome = runtime.run([&]() -> Task<> {
    if (handover && handover->is_for_stand_in) {
      Event stopping;
      co_return co_await race(
          signals.watch([&stopping](int) { stopping.set(); }),
          platform::serve_as_stand_in(*std::move(settings), *handover, terminal, &own_telemetry, &stopping));
    }
    platform::DevSession session(*std::move(settings), terminal, own_telemetry, handover);
    const auto stop = [&](int signal) {
      terminal->say(fmt::format("stopping ({}){}", skerry::internal::signal_description(signal),
                                options.is_production ? "" : "; press Ctrl-C to exit immediately"));
      session.request_stop();
    };
    co_await race(signals.watch(stop), session.run());
  });
  own_telemetry = {};  // its loggers hold the terminal
  if (outcome) {
    terminal->say("stopped");
    return 0;
  }
  terminal.reset();  // flushes queued output
  print_to(stderr, "skerry {}: {}\n", command, outcome.error().message());
  return 1;
}

}  // namespace skerry::cmd
