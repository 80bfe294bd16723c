// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/dev_process.h"

#include <csignal>
#include <cstring>

#include "platform/check/project_check.h"
#include "platform/dev/dev_session.h"
#include "platform/dev/last_good.h"
#include "platform/dev/stand_in.h"
#include "platform/hosting/stop_signals.h"
#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/port_credentials.h"
#include "skerry/async/internal/freed_memory.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/base/internal/old_glibc.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {

int run_dev(DevOptions options) {
  const std::string_view command = options.is_production ? "run" : "dev";
  const Result<std::optional<Handover>> received = receive_handover();
  if (!received) {
    print_to(stderr, "skerry {}: {}\n", command, received.error().message());
    return 1;
  }
  const std::optional<Handover>& handover = *received;
  if (handover) {
    options.controllers = {handover->memory.controller(), handover->cpu.controller()};
  } else if (options.uses_cgroups) {
    constexpr std::size_t kMaxMembershipBytes = 64 * 1024;
    const Result<std::string> membership = read_file("/proc/self/cgroup", kMaxMembershipBytes);
    options.controllers = take_over_control_groups(membership.value_or(""), "/sys/fs/cgroup");
  }
  ServerSignals signals;
  // If the parent left SIGCHLD ignored, the kernel would discard the exit status of every service.
  std::signal(SIGCHLD, SIG_DFL);
  std::signal(SIGPIPE, SIG_IGN);
  auto terminal = std::make_shared<Terminal>(options.output == "json" ? OutputFormat::kJson : OutputFormat::kText);
  Result<DevSettings> settings =
      combine_settings(read_checked_project(options.project_file, {.flags = &options}), options, this_environment());
  if (!handover) settings = or_last_good(std::move(settings), options, this_environment());
  if (settings && handover && handover->has_routes && settings->project.gateway.is_null())
    settings = fail(Error::invalid_argument("{}: the gateway section is missing", options.project_file));
  settings = with_service_token(std::move(settings),
                                handover ? std::optional(handover->service_token.value_or("")) : std::nullopt);
  if (!settings) {
    if (handover) return_to_previous_program(*handover, settings.error());
    print_to(stderr, "skerry {}: {}\n", command, settings.error().message());
    return 2;
  }
  PlatformTelemetry own_telemetry;
  const auto show_report = [weak = std::weak_ptr(terminal)](const std::string& text) {
    if (const auto open = weak.lock()) open->say(trim_end(text, "\n"), Tone::kWarning);
  };
  Runtime runtime(
      {.workers = handover ? handover->workers : 0, .stall_threshold = kStallThreshold, .on_report = show_report});
  Result<> outcome = runtime.run([&]() -> Task<> {
    if (handover && handover->is_for_stand_in) {
      Event stopping;
      co_return co_await race(signals.watch([&stopping](int) { stopping.set(); }),
                              serve_as_stand_in(*std::move(settings), *handover, terminal, &own_telemetry, &stopping));
    }
    DevSession session(*std::move(settings), terminal, own_telemetry, handover);
    const auto stop = [&](int signal) {
      terminal->say(fmt::format("stopping ({}){}", skerry::internal::signal_description(signal),
                                options.is_production ? "" : "; press Ctrl-C to exit immediately"));
      session.request_stop();
    };
    co_await race(signals.watch(stop), skerry::internal::keep_returning_freed_memory(), session.run());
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

}  // namespace skerry::platform
