// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/stand_in.h"

#include <csignal>
#include <utility>

#include "platform/dev/platform_options.h"
#include "platform/project/triggers.h"
#include "platform/supervisor/launch_plan.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"

namespace skerry::platform {
namespace {

// Other versions of skerry look for this text.
constexpr std::string_view kStandInServes = "standing in for the gateway";
constexpr std::string_view kStandInLabel = "stand-in";

Task<> stand_in_until(Platform* platform, Terminal* terminal, Event* stop) {
  co_await race(platform->wait_until_informed(), stop->wait());
  if (stop->is_set()) co_return;
  co_await platform->open_gateway_port();
  terminal->say(kStandInServes);
  co_await stop->wait();
  co_await platform->hand_over_gateway(platform->drain_timeout());
}

}  // namespace

Task<> serve_as_stand_in(DevSettings settings, Handover handover, std::shared_ptr<Terminal> terminal,
                         PlatformTelemetry* own_telemetry, Event* stop) {
  PlatformOptions options = platform_options_of(settings, terminal, own_telemetry, &handover);
  gateway::SupervisedServices supervised{.delivery_paths = delivery_paths_of(settings.project.triggers)};
  for (const ServiceEntry& service : settings.project.services) {
    if (speaks_http1(service)) supervised.http1.insert(service.name);
  }
  options.gateway_settings.set(std::move(supervised));
  if (settings.project.mtls) options.service_tls = co_await platform_identity(settings.data);
  const std::unique_ptr<Platform> platform = co_await Platform::start(std::move(options));
  Result<> served = co_await with_scope([&](Scope& scope) -> Task<> {
                      scope.go([&] { return platform->run(); });
                      co_await stand_in_until(platform.get(), terminal.get(), stop);
                      co_await platform->stop();
                    }).result();
  if (!served) co_await platform->stop();
  co_await std::move(served);
}

Task<> StandIn::wait_until_serving() {
  co_await process_->started();
  std::string last_words;
  while (std::optional<std::string> line = co_await process_->read_line()) {
    terminal_->show(kStandInLabel, *line);
    if (line->contains(kStandInServes)) co_return;
    last_words = ": " + readable_line(*line);
  }
  const ProcessExit exit = co_await process_->wait();
  co_await Error::failed_precondition("it {}{}", exit.to_string(), last_words);
}

Task<> StandIn::follow() {
  while (std::optional<std::string> line = co_await process_->read_line()) terminal_->show(kStandInLabel, *line);
  const ProcessExit exit = co_await process_->wait();
  if (!exit.clean()) terminal_->note(kStandInLabel, exit.to_string(), Tone::kError);
}

Task<> StandIn::stop(std::chrono::milliseconds limit) {
  if (!std::exchange(is_stopping_, true)) process_->signal(SIGTERM);
  const Result<> ended = co_await with_timeout(limit, follow()).result();
  if (!ended) terminal_->note(kStandInLabel, "did not stop in time; killing it", Tone::kWarning);
}

}  // namespace skerry::platform
