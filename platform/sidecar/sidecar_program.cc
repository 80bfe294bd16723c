// SPDX-License-Identifier: Apache-2.0
#include "platform/sidecar/sidecar_program.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "platform/gateway/delivery_path.h"
#include "platform/project/project_file.h"
#include "platform/sidecar/caller_headers.h"
#include "platform/supervisor/command_port.h"
#include "platform/supervisor/direct_calls.h"
#include "skerry/async/blocking.h"
#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/discovery/internal/probes.h"
#include "skerry/discovery/internal/repeated_check.h"
#include "skerry/http/http_error.h"
#include "skerry/http/limit.h"
#include "skerry/process/internal/start_progress.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

constexpr const char* kProgramHost = "127.0.0.1";
constexpr auto kFirstProbeDelay = 2ms;
constexpr auto kMaxProbeDelay = 100ms;
// A dying program's connections close shortly before its exit can be observed.
constexpr auto kExitNoticeTimeout = 200ms;
// A process that has left the group may keep the output open.
constexpr auto kLastOutputTimeout = 1s;

http::ClientOptions program_client_options(const SidecarSettings& settings) {
  http::ClientOptions options;
  options.first_byte_timeout = settings.request_timeout;
  // Below the keep-alive timeouts of common servers, so that a request rarely meets a closing connection.
  options.idle_timeout = 1s;
  options.backoff = {.first = kFirstProbeDelay, .max = kMaxProbeDelay};
  return options;
}

}  // namespace

SidecarProgram::SidecarProgram(const SidecarSettings& settings, telemetry::Telemetry& telemetry, Live<bool> healthy)
    : settings_(settings),
      healthy_(std::move(healthy)),
      relay_(program_client_options(settings), telemetry, telemetry::SpanKind::kServer),
      slots_(settings.max_concurrent_requests) {}

Task<> SidecarProgram::start(Environment environment) {
  Result<CommandPort> port = choose_command_port(settings_.port);
  if (!port) co_await Error(port.error()).annotate("--port");
  address_ = {.host = kProgramHost, .port = port->number};
  port_claim_ = std::move(port->claim);
  environment["PORT"] = std::to_string(address_.port);
  environment["HOST"] = address_.host;
  const std::vector<std::string>& command = settings_.command;
  ProcessOptions options{.program = co_await find_executable(command.front(), this_environment(), "."),
                         .arguments = {command.begin() + 1, command.end()},
                         .environment = std::move(environment)};
  insert_port(options.arguments, address_.port);
  std::unique_ptr<Process> process = co_await Process::start(options);
  co_await process->started();
  process_ = std::move(process);
  go_named("program", [this] { return accompany(); });

  std::string last_failure = "no response";
  Result<> started;
  for (auto since = steady_now();; since = progressing_until_) {
    const auto deadline = since + settings_.start_timeout;
    started = co_await with_deadline(deadline, race(probe_until_healthy(&last_failure), exited_.wait())).result();
    if (started || progressing_until_ <= since) break;
  }
  if (exit_) co_await Error::failed_precondition("{} {} before it became healthy", command.front(), exit_->to_string());
  if (!started) {
    co_await Error::deadline_exceeded(
        "{} did not become healthy within {} ms ({}); it must listen on the port in PORT, or see --port, "
        "--health-check and --start-timeout",
        command.front(), settings_.start_timeout.count(), last_failure);
  }
  co_await check_listener();
  healthy_.set(true);
}

Task<> SidecarProgram::check_listener() {
  const auto look = [port = address_.port] { return listens_on_all_addresses(port); };
  const Result<bool> is_open = co_await blocking(look).result();
  if (!is_open) log::warning("the program may listen on all addresses", {{"error", is_open.error().message()}});
  if (!is_open.value_or(false)) co_return;
  const std::string problem = fmt::format("the program {}", kOpenPortProblem);
  if (settings_.loopback_only) co_await Error(Code::kFailedPrecondition, problem);
  log::warning(problem);
}

Task<> SidecarProgram::accompany() {
  const Defer end([this] { ended_.set(); });
  Event output_ended;
  (void)co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> {
      co_await copy_output();
      output_ended.set();
    });
    exit_ = co_await process_->wait();
    set_problem(exit_->to_string());
    exited_.set();
    co_await process_->wait_for_group();
    (void)co_await with_timeout(kLastOutputTimeout, output_ended.wait()).result();
    scope.cancel();
  }).result();
}

Task<> SidecarProgram::copy_output() {
  while (std::optional<std::string> line = co_await process_->read_line()) {
    if (line->contains(internal::kStartProgressMark))
      progressing_until_ = steady_now() + internal::kStartProgressLifetime;
    // A slow reader then holds up the program, as it would without a sidecar, and not the requests.
    co_await blocking([text = *std::move(line)] { print_to(stdout, "{}\n", text); });
  }
}

Task<> SidecarProgram::probe() {
  discovery::HealthCheck check = settings_.health_check;
  // The relay reaches the program in plain text.
  check.tls = false;
  const discovery::ProbeClients clients{.http1 = &relay_.http1(), .http2 = &relay_.http2(), .user_agent = {}};
  return discovery::with_probe_timeout(check, discovery::probe_instance(clients, check, address_));
}

Task<> SidecarProgram::probe_until_healthy(std::string* last_failure) {
  const auto began = steady_now();
  for (;;) {
    const Result<> probed = co_await probe().result();
    if (probed) co_return;
    *last_failure = probed.error().message();
    // Adds at most a tenth to the time that the program takes to start.
    co_await sleep(std::clamp<std::chrono::nanoseconds>((steady_now() - began) / 10, kFirstProbeDelay, kMaxProbeDelay));
  }
}

Task<> SidecarProgram::watch() {
  co_await race(probe_forever(), exited_.wait());
  log::write(exit_->clean() ? telemetry::LogLevel::kInfo : telemetry::LogLevel::kError, "the program has ended",
             {{"exit", exit_->to_string()}});
}

Task<> SidecarProgram::probe_forever() {
  const discovery::HealthCheck& check = settings_.health_check;
  bool was_healthy = true;
  auto last_success = steady_now();
  const auto ask = [this] {
    reap_orphans();
    return probe();
  };
  const discovery::RepeatedCheck repeated{
      .rounds = {.interval = std::chrono::milliseconds(check.interval_ms), .pauses_first = true},
      .thresholds = {check.failures}};
  co_await discovery::check_repeatedly(repeated, ask, [&](Result<> probed) -> Task<> {
    if (exit_) co_return;
    const bool has_changed = std::exchange(was_healthy, probed.has_value()) != probed.has_value();
    if (probed) {
      if (has_changed) log::info("the program is healthy again");
      last_success = steady_now();
      co_return set_problem("");
    }
    const std::string& reason = probed.error().message();
    if (has_changed) log::warning("the program is unhealthy", {{"reason", reason}});
    set_problem("fails its health check: " + reason);
    // The time at a breakpoint does not count.
    if (kernel_state_of(process_->pid()) == 't') last_success = steady_now();
    if (settings_.unhealthy_timeout > 0ms && steady_now() - last_success >= settings_.unhealthy_timeout) {
      co_await Error::unavailable("unhealthy for {} ms (--unhealthy-timeout): {}", settings_.unhealthy_timeout.count(),
                                  reason);
    }
  });
}

void SidecarProgram::set_problem(std::string problem) {
  if (*problem_.get() == problem) return;
  healthy_.set(problem.empty());
  problem_.set(std::move(problem));
}

Task<> SidecarProgram::stop() {
  if (process_ == nullptr) co_return;
  is_stopping_ = !exit_;
  process_->signal(SIGTERM);
  const Result<> ended = co_await with_timeout(settings_.stop_timeout, ended_.wait()).result();
  if (ended) co_return;
  log::warning("the program did not stop in time; killing it", {{"stop_timeout_ms", settings_.stop_timeout.count()}});
  process_->signal(SIGKILL);
  co_await ended_.wait();
}

std::optional<int> SidecarProgram::exit_code() const {
  constexpr int kSignalBase = 128;
  if (!exit_) return std::nullopt;
  const int code = exit_->signal != 0 ? kSignalBase + exit_->signal : exit_->code;
  // A JVM and a shell report the signal as their exit code.
  if (is_stopping_ && code == kSignalBase + SIGTERM) return std::nullopt;
  return code;
}

Task<http::Response> SidecarProgram::handle(http::Request request) {
  return relay_.observe(std::move(request), settings_.service,
                        [this](http::Request observed) { return forward(std::move(observed)); });
}

Task<http::Response> SidecarProgram::forward(http::Request request) {
  for (const events::internal::Trigger& subscription : settings_.subscriptions) {
    if (gateway::may_pass_for_event(request, subscription.url.path))
      co_return http::http_error(404, "no route for {} {}", request.method, request.path());
  }
  if (const auto problem = problem_.get(); !problem->empty()) {
    co_return retry_after(1s, Error::unavailable("the program of {} {}", settings_.service, *problem));
  }
  if (!slots_.try_acquire()) {
    co_return retry_after(
        1s, http::limit_error("max_concurrent_requests", 503, "{} requests are already waiting for {}; retry later",
                              settings_.max_concurrent_requests, settings_.service));
  }
  const Defer free_slot([this] { slots_.release(); });
  if (remove_untrusted_auth_headers(request, settings_.auth_headers_from) && !has_logged_auth_headers_.exchange(true)) {
    log::warning("removing x-skerry-auth-* headers from a caller that --auth-headers-from does not list",
                 {{"caller", request.connection->tls->peer->uris.front()}});
  }
  request.scheme = "http";
  if (request.authority.empty()) request.authority = address_.to_string();
  // The sidecar and the program are one service, so the hop between them has no span.
  const SwitchTelemetry untraced(telemetry::Telemetry::none());
  Result<http::Response> response = co_await relay_.send(std::move(request), address_).result();
  if (response) co_return *std::move(response);
  co_return co_await explain(std::move(response).error());
}

Task<http::Response> SidecarProgram::explain(Error error) {
  // The request's own fault, such as a body that is too large.
  if (!error.detail(http::kStatusDetail).empty()) co_return error;
  if (error.code() == Code::kDeadlineExceeded) {
    co_return Error::deadline_exceeded("the program of {} did not respond in time", settings_.service);
  }
  (void)co_await with_timeout(kExitNoticeTimeout, exited_.wait()).result();
  const std::string problem = exited_.is_set() ? *problem_.get() : "did not respond";
  const int status = http::is_retry_safe(error) ? 503 : 502;
  co_return http::with_status(
      Error::unavailable("the program of {} {}", settings_.service, problem).caused_by(std::move(error)), status);
}

}  // namespace skerry::platform
