// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/monitored_instance.h"

#include <algorithm>
#include <utility>

#include "platform/dashboard/api_group.h"
#include "platform/project/sidecar_settings.h"
#include "platform/scaling/autoscaler.h"
#include "platform/supervisor/dead_instance.h"
#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/open_ports.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/utf8.h"
#include "skerry/discovery/internal/repeated_check.h"
#include "skerry/process/internal/start_progress.h"

namespace skerry::platform {
namespace {

using dashboard::format_time;

// From SIGTERM to SIGKILL, for a process that has no requests left.
constexpr std::chrono::seconds kInstanceStopGrace{15};
constexpr std::chrono::milliseconds kDirectCallPollInterval{50};
constexpr std::chrono::milliseconds kMinHangPollInterval{250};
constexpr int kHangPollsPerTimeout = 50;
constexpr int kMaxStartPatience = 32;
// The time for callers to notice that an entry has left the registry.
constexpr std::chrono::milliseconds kWithdrawalDelay{100};
constexpr std::chrono::milliseconds kDrainPollInterval{5};
constexpr std::chrono::seconds kStartProgressInterval{5};
// A process that registers under another name than its service's is found this late.
constexpr std::chrono::milliseconds kOtherNamesInterval{200};
constexpr std::chrono::seconds kRegistryTroubleInterval{1};
// Nothing announces that a port has opened. The pause between probes is a share of the time since the start, so the
// first success is late by at most that share.
constexpr int kStartProbeShare = 20;
constexpr std::chrono::milliseconds kMinStartProbeInterval{1};
constexpr std::chrono::milliseconds kMaxStartProbeInterval{250};
// The same goes for ports on all addresses, which most programs open as they start.
constexpr int kOpenPortLookShare = 4;
constexpr std::chrono::milliseconds kMinOpenPortLookInterval{100};
constexpr std::chrono::seconds kMaxOpenPortLookInterval{30};
constexpr std::uint32_t kReadyProbeIntervalMs = 2'000;
constexpr std::size_t kMaxQuotedErrorBytes = 160;
constexpr std::chrono::seconds kMetricsReadTimeout{2};
constexpr int kCrashLoopExits = 3;
// After a crash loop, a process must last this long to count as recovered.
constexpr std::chrono::seconds kRecoveryTime{10};

InstanceOptions numbered_instance(const LaunchPlan& plan, const MonitoringOptions& monitoring) {
  InstanceOptions options = plan.instance;
  options.label = fmt::format("{}-{}", options.service, monitoring.number);
  if (plan.registers_itself) {
    options.program.environment["SKERRY_DRAIN_TIMEOUT"] = fmt::format("{}ms", monitoring.drain_timeout().count());
  }
  return options;
}

// Such as `, after "error: no database"`, or empty. A shell, like most Unix programs, begins an error with its own
// name.
std::string last_error_in(const std::vector<std::string>& lines, const std::vector<std::string>& command) {
  const auto is_error = [&command](const std::string& line) {
    return tone_of(line) == Tone::kError || (!command.empty() && line.starts_with(command.front() + ": "));
  };
  const auto found = std::find_if(lines.rbegin(), lines.rend(), is_error);
  if (found == lines.rend()) return {};
  std::string quoted;
  append_valid_utf8(quoted, found->substr(0, std::min(found->find('\n'), kMaxQuotedErrorBytes)));
  return fmt::format(", after \"{}\"", quoted);
}

bool is_suspended(pid_t pid) { return std::string_view("Tt").contains(kernel_state_of(pid)); }

std::string own_port_problem() {
  return fmt::format("{}, or allow that with env: {{HOST: 0.0.0.0}}", kOpenPortProblem);
}

std::string further_port_problem(std::uint16_t port) {
  return fmt::format(
      "listens on all addresses at port {0}; make it listen on the address in HOST, or allow that port with env: "
      "{{{1}: {0}}}",
      port, kOpenPortsVariable);
}

// An upgrade does not end a process that serves, and a migration that is cut off may leave half of its work.
Task<> watch_open_ports(const LaunchPlan* plan, SupervisedInstance* process, Terminal* terminal, bool is_adopted) {
  const bool is_once = plan->instance.runs_once;
  const bool ends_it = plan->instance.open_port == OpenPort::kRefused && !is_adopted && !is_once;
  const std::uint16_t own_port = process->port();
  OpenPortFinder finder(plan->entry, {process->pid(), plan->entry.sidecar.has_value()}, own_port);
  for (const auto start = steady_now();;) {
    co_await sleep(std::clamp<std::chrono::nanoseconds>((steady_now() - start) / kOpenPortLookShare,
                                                        kMinOpenPortLookInterval, kMaxOpenPortLookInterval));
    // accept_listener() tells of a kernel that lists no sockets.
    const Result<std::set<std::uint16_t>> found = co_await blocking([&finder] { return finder.look(); }).result();
    if (!found) continue;
    for (const std::uint16_t port : *found) {
      const std::string problem = port == own_port ? own_port_problem() : further_port_problem(port);
      if (ends_it) {
        process->kill("was killed because it " + problem);
        co_return;
      }
      if (port == own_port) continue;
      const char* consequence = is_once ? "" : "; skerry run refuses to start it";
      terminal->note(process->options().label, fmt::format("warning: it {}{}", problem, consequence), Tone::kWarning);
    }
  }
}

}  // namespace

MonitoredInstance::MonitoredInstance(SupervisorContext& context, LaunchPlan plan, MonitoringOptions options)
    : context_(context),
      plan_(std::move(plan)),
      options_(std::move(options)),
      process_(numbered_instance(plan_, options_), context.terminal,
               {.while_running = [this] { return watch_process(); },
                .on_exit = [this](const std::string& cause) { record_exit(cause); },
                .before_start = context.before_start,
                .claim = context.claim}),
      listing_(context, [] {}),
      launched_at_(steady_now()),
      step_since_(system_now()) {}

Task<> MonitoredInstance::run() {
  co_await with_scope([this](Scope& scope) -> Task<> {
    scope.go([this] { return process_.run(); });
    if (!plan_.instance.runs_once) scope.go([this] { return race(report_slow_start(), retiring_.wait()); });
    co_await retiring_.wait();
    const std::chrono::milliseconds limit = options_.drain_timeout();
    co_await drain(limit);
    // A program that registers itself finishes its requests after SIGTERM.
    const bool drains_itself = plan_.registers_itself && step_ >= Step::kProving && !is_unresponsive();
    const auto needed = limit + options_.supervision.sidecar_stop_timeout + kTimeAfterDrain;
    co_await process_.stop(
        std::max<std::chrono::milliseconds>(kInstanceStopGrace, drains_itself ? needed : kInstanceStopGrace));
  });
  has_ended_ = true;
  options_.on_change();
}

void MonitoredInstance::retire() {
  retiring_.set();
  listing_.set_wanted(false);
}

void MonitoredInstance::adopt(const HandedInstance& handed) {
  process_.adopt(handed);
  is_outdated = handed.is_outdated;
  has_served_ = handed.has_served;
  is_adopted_ = handed.process.has_value();
  if (is_adopted_) return;
  exit_cause_ = handed.failure;
  crashing_since_ = system_now();
  has_timed_out_ = !handed.failure.empty();
  started_.set();
}

std::optional<HandedInstance> MonitoredInstance::hand_over() const {
  HandedInstance handed{.number = number(),
                        .version = version,
                        .is_outdated = is_outdated,
                        .has_served = has_served_,
                        .id = *process_.id().get(),
                        .port = process_.port()};
  if (process_.current() != nullptr) handed.process = process_.current()->hand_over();
  if (is_retiring() || (!handed.process && !process_.has_finished())) return std::nullopt;
  if (process_.has_finished() && !process_.has_succeeded()) handed.failure = exit_cause_;
  return handed;
}

// Many programs exit at once on SIGTERM.
Task<> MonitoredInstance::drain(std::chrono::milliseconds limit) {
  if (step_ != Step::kRunning) co_return;
  if (!plan_.registers_itself) {
    if (!plan_.health_check) co_return;
    (void)co_await with_timeout(kInstanceStopGrace, listing_.withdrawn()).result();
    co_await sleep(kWithdrawalDelay);
  }
  const std::string& label = process_.options().label;
  const auto withdrawn = steady_now();
  // A program with one thread fails its probes while it serves a long request. A suspended one serves nothing.
  for (bool is_first = true; step_ == Step::kRunning && !is_suspended(process_.pid()); is_first = false) {
    const bool is_at_gateway = options_.gate != nullptr && options_.gate->has_requests_from_before(withdrawn);
    if (!is_at_gateway && !co_await has_direct_call(may_carry_a_call)) co_return;
    if (steady_now() - withdrawn >= limit) {
      context_.terminal->note(
          label,
          fmt::format("still has requests after {}; stopping it anyway (see drain_timeout)", seconds_text(limit)),
          Tone::kWarning);
      co_return;
    }
    if (is_first) context_.terminal->note(label, "waiting up to " + seconds_text(limit) + " for its requests");
    co_await sleep(is_at_gateway ? kDrainPollInterval : kDirectCallPollInterval);
  }
}

Task<bool> MonitoredInstance::has_direct_call(CallTest is_call) {
  if (plan_.registers_itself || !plan_.health_check || !can_list_connections_) co_return false;
  RelayedCalls relayed;
  if (options_.activator != nullptr) relayed = options_.activator->relayed_calls();
  const auto list = [port = process_.port(), relayed = std::move(relayed)] { return connections_to(port, relayed); };
  const Result<std::vector<CallerConnection>> connections = co_await blocking(list).result();
  if (!connections) {
    can_list_connections_ = false;
    context_.terminal->note(
        process_.options().label,
        fmt::format("warning: {}, so a stop may cut calls that bypass the gateway; give the service a sidecar",
                    connections.error().message()),
        Tone::kWarning);
    co_return false;
  }
  const CallRules rules{.is_http2 = !plan_.speaks_http1,
                        .has_fixed_port = plan_.instance.port != 0,
                        .longest_call = options_.drain_timeout()};
  co_return std::ranges::any_of(*connections, [&](const CallerConnection& one) { return is_call(one, rules); });
}

Task<> MonitoredInstance::watch_process() {
  launched_at_ = steady_now();
  step_since_ = system_now();
  probe_.reset();
  probe_failure_.reset();
  if (!is_adopted_) served_.emplace();
  registered_as_ = plan_.instance.service;
  const Defer exited([this] {
    if (plan_.registers_itself) withdraw_ended_process();
    step_ = Step::kNotRunning;
    is_adopted_ = false;
    listing_.set_wanted(false);
    options_.on_change();
  });
  co_await with_scope([this](Scope& scope) -> Task<> {
    if (options_.supervision.unresponsive_timeout.count() > 0) scope.go([this] { return restart_when_hung(); });
    if (!plan_.entry.command.empty() && plan_.instance.open_port != OpenPort::kAllowed)
      scope.go([this] { return watch_open_ports(&plan_, &process_, context_.terminal.get(), is_adopted_); });
    co_await watch_health();
  });
}

void MonitoredInstance::withdraw_ended_process() {
  const std::optional<discovery::Instance> entry = find_registration(registered_as_);
  if (!entry && step_ == Step::kRegistering) return;
  context_.run_in_background([context = &context_, address = entry ? entry->address : address_, entry] {
    return withdraw_dead_instance(context, address, entry);
  });
}

Task<> MonitoredInstance::watch_health() {
  if (plan_.registers_itself) {
    co_await watch_own_registration();
  } else if (plan_.health_check) {
    co_await register_and_watch();
  } else if (plan_.instance.runs_once) {
    step_ = Step::kRunning;
  } else {
    co_await stay_healthy({}, "");
    mark_ready();
  }
  Event never;
  co_await never.wait();
}

bool MonitoredInstance::is_unresponsive() const {
  return probe_failure_ && probe_failure_->code() != Code::kFailedPrecondition;
}

// A process that answers, if only that it is not ready, is not hung: restarting it would not bring its database back.
Task<> MonitoredInstance::restart_when_hung() {
  const std::chrono::milliseconds timeout = options_.supervision.unresponsive_timeout;
  const std::chrono::milliseconds interval = std::max(kMinHangPollInterval, timeout / kHangPollsPerTimeout);
  for (answered_at_ = launched_at_; !is_retiring(); co_await sleep(interval)) {
    if (kernel_state_of(process_.pid()) == 't') answered_at_ = steady_now();
    const bool is_silent = steady_now() - answered_at_ >= timeout;
    const bool is_stuck =
        step_ != Step::kRunning && time_without_progress() >= start_patience_ * (options_.start_timeout + timeout);
    if (!is_silent || !(is_stuck || is_unresponsive())) continue;
    const auto waited =
        is_stuck ? start_patience_ * (options_.start_timeout + timeout) - options_.start_timeout : timeout;
    process_.kill(
        fmt::format("was killed after {} without a response (see unresponsive_timeout)", seconds_text(waited)));
    // It may have been migrating in silence, and would never finish within the same time.
    if (is_stuck) start_patience_ = std::min(2 * start_patience_, kMaxStartPatience);
    co_return;
  }
}

Task<> MonitoredInstance::watch_own_registration() {
  co_await wait_until_reachable();
  const discovery::HealthCheck check = plan_.health_check.value_or(
      discovery::HealthCheck{.kind = discovery::CheckKind::kHttp, .interval_ms = kReadyProbeIntervalMs});
  const std::string target = plan_.health_check ? address_ : admin_address_;
  if (!target.empty()) co_await wait_until_healthy(check, target);
  // Its predecessor must stay until the callers, too, know that it is ready.
  while (find_registration(registered_as_).value_or(discovery::Instance()).metadata.contains(internal::kNotReadyKey)) {
    co_await sleep(kMaxStartProbeInterval);
    if (!target.empty()) co_await wait_until_healthy(check, target);
  }
  co_await stay_healthy(check, target);
  mark_ready();
  co_await warn_of_open_admin_listener();
  if (!target.empty()) co_await keep_probing(check, target);
}

Task<> MonitoredInstance::warn_of_open_admin_listener() {
  const std::string given = variable_in(plan_.instance.program.environment, internal::kServiceTokenVariable);
  if (admin_address_.empty() || internal::service_token_in(given).empty()) co_return;
  const Result<bool> is_open = co_await context_.prober.admits_changes(admin_address_, kMetricsReadTimeout).result();
  if (!is_open.value_or(false)) co_return;
  context_.terminal->note(
      process_.options().label,
      "warning: its admin listener accepts changes without the service token; rebuild it with Skerry 0.3 or later",
      Tone::kWarning);
}

Task<bool> MonitoredInstance::accept_listener() {
  if (plan_.instance.open_port == OpenPort::kAllowed) co_return true;
  const auto look = [port = process_.port()] { return listens_on_all_addresses(port); };
  const Result<bool> is_open = co_await blocking(look).result();
  if (!is_open && is_open.error().code() == Code::kCancelled) co_await Error(is_open.error());
  if (is_open && !*is_open) co_return true;
  const std::string problem =
      is_open ? own_port_problem() : "may listen on all addresses: " + is_open.error().message();
  // An upgrade does not end a process that serves.
  if (is_open && plan_.instance.open_port == OpenPort::kRefused && !is_adopted_) {
    process_.kill("was killed because it " + problem);
    co_return false;
  }
  const char* consequence = is_open ? "; skerry run refuses to start it" : "";
  context_.terminal->note(process_.options().label, fmt::format("warning: it {}{}", problem, consequence),
                          Tone::kWarning);
  co_return true;
}

Task<> MonitoredInstance::register_and_watch() {
  address_ = net::HostPort{context_.ip, process_.port()}.to_string();
  co_await wait_until_healthy(*plan_.health_check, address_);
  if (!co_await accept_listener()) co_return;
  co_await stay_healthy(*plan_.health_check, address_);
  const discovery::InstanceTraits& traits = plan_.traits;
  const discovery::Instance entry{.id = *process_.id().get(),
                                  .service = plan_.instance.service,
                                  .address = address_,
                                  .admin_address = {},
                                  .version = traits.version,
                                  .started_at = {},
                                  .metadata = traits.metadata,
                                  .weight = traits.weight,
                                  .zone = traits.zone,
                                  .tags = traits.tags,
                                  .check = traits.check};
  listing_.set_wanted(!is_retiring());
  co_await with_scope([this, &entry](Scope& scope) -> Task<> {
    scope.go([this, &entry] { return listing_.run(entry); });
    co_await wait_until_reachable();
    mark_ready();
    co_await keep_probing(*plan_.health_check, address_);
  });
}

std::optional<discovery::Instance> MonitoredInstance::find_registration(const std::string& service) const {
  const auto id = process_.id().get();
  const auto endpoints = context_.directory->endpoints(service).get();
  for (const auto& endpoint : endpoints->all()) {
    if (endpoint->instance().id == *id) return endpoint->instance();
  }
  return std::nullopt;
}

Task<> MonitoredInstance::wait_until_reachable() {
  step_ = Step::kRegistering;
  const Defer over([this] { registry_trouble_.clear(); });
  if (options_.activator == nullptr) co_return co_await wait_for_registration();
  co_await race(wait_for_registration(), wait_for_way_around_registry());
}

// During an outage, callers of a sleeping service keep calling its activator, which only needs the instance's address.
// A program that registers itself tells that to nobody but the registry.
Task<> MonitoredInstance::wait_for_way_around_registry() {
  for (;;) {
    co_await sleep(kRegistryTroubleInterval);
    const std::string trouble = co_await registry_trouble(context_.directory->registry(), registered_as_);
    if (std::exchange(registry_trouble_, trouble) != trouble) {
      if (!trouble.empty())
        context_.terminal->note(process_.options().label, "cannot register: " + trouble, Tone::kWarning);
      options_.on_change();
    }
    if (trouble != kRegistryIsDown || plan_.registers_itself) continue;
    const auto known = context_.directory->endpoints(registered_as_).get();
    if (known->size() == 1 && known->all().front()->instance().metadata.contains(kActivatorMetadata)) co_return;
  }
}

Task<> MonitoredInstance::wait_for_registration() {
  Live<discovery::Endpoints>::Watcher watcher = context_.directory->endpoints(registered_as_).watch();
  std::optional<discovery::Instance> found = find_registration(registered_as_);
  while (!found) {
    const auto changed = co_await with_timeout(kOtherNamesInterval, watcher.changed()).result();
    found = find_registration(registered_as_);
    if (changed) continue;
    for (const std::string& other : context_.directory->services()) {
      if (!found) found = find_registration(other);
    }
  }
  registered_as_ = found->service;
  address_ = found->address;
  if (plan_.registers_itself) admin_address_ = found->admin_address;
}

Task<> MonitoredInstance::probe(discovery::HealthCheck check, std::string address) {
  const std::string what = Prober::describe(check, address);
  Result<> probed = co_await context_.prober.probe(std::move(check), std::move(address)).result();
  probe_ = {probed.has_value(),
            probed ? what + " passed" : readable_line(what + " failed: " + probed.error().message()),
            format_time(system_now())};
  if (probed || probed.error().code() == Code::kFailedPrecondition) answered_at_ = steady_now();
  co_await std::move(probed);
}

Task<> MonitoredInstance::wait_until_healthy(discovery::HealthCheck check, std::string address) {
  step_ = Step::kProbing;
  // An HTTP client backs off after a refused connection, so the port is tried on its own first.
  discovery::HealthCheck next = check;
  if (!plan_.registers_itself) next.kind = discovery::CheckKind::kTcp;
  for (;;) {
    const Result<> probed = co_await probe(next, address).result();
    if (probed && std::exchange(next.kind, check.kind) == check.kind) co_return;
    if (probed) continue;
    co_await sleep(std::clamp<std::chrono::nanoseconds>((steady_now() - launched_at_) / kStartProbeShare,
                                                        kMinStartProbeInterval, kMaxStartProbeInterval));
  }
}

// Servers such as gunicorn listen before they load the application, and exit a moment later if that fails.
Task<> MonitoredInstance::stay_healthy(discovery::HealthCheck check, std::string address) {
  const auto is_needed = [this] {
    return options_.has_predecessor && options_.has_predecessor() && !process_.was_ready();
  };
  for (auto since = steady_now(); is_needed() && steady_now() - since < options_.supervision.min_healthy_time;) {
    step_ = Step::kProving;
    co_await sleep(kMaxStartProbeInterval);
    if (address.empty()) continue;
    const Result<> probed = co_await probe(check, address).result();
    if (!probed) since = steady_now();
  }
}

Task<> MonitoredInstance::keep_probing(discovery::HealthCheck check, std::string address) {
  discovery::CheckTally tally;
  for (bool has_passed = true;;) {
    co_await skerry::internal::pause_between_rounds(std::chrono::milliseconds(check.interval_ms));
    if (is_retiring()) co_return;
    const Result<> probed = co_await probe(check, address).result();
    passes_suspended_ = probed && check.kind == discovery::CheckKind::kTcp && is_suspended(process_.pid());
    if (std::exchange(has_passed, probed.has_value()) && !probed) failing_since_ = system_now();
    const bool was_failing = probe_failure_.has_value();
    if (!tally.decides(!was_failing, probed.has_value(), {check.failures})) continue;
    probe_failure_.reset();
    if (!probed) probe_failure_ = probed.error();
    if (was_failing == probe_failure_.has_value() || is_retiring()) continue;
    context_.terminal->note(process_.options().label, probed ? "healthy again" : "unhealthy: " + probe_->result,
                            probed ? Tone::kPlain : Tone::kError);
    listing_.set_wanted(probed.has_value());
    options_.on_change();
  }
}

void MonitoredInstance::mark_ready() {
  has_served_ = !address_.empty();
  start_patience_ = 1;
  step_ = Step::kRunning;
  step_since_ = system_now();
  const std::string& label = process_.options().label;
  if (!process_.was_ready()) {
    if (registered_as_ != plan_.instance.service) {
      context_.terminal->say(
          fmt::format("warning: {0} registered as {1}, so routes and calls to {2} do not reach it; use the same name "
                      "in the project file and in the program",
                      label, registered_as_, plan_.instance.service));
    }
    context_.terminal->note(label, "ready");
  }
  process_.mark_ready();
  started_.set();
  options_.on_change();
}

// A sidecar ends a silent start before restart_when_hung() does. Its key start_timeout wins over the variable.
void MonitoredInstance::extend_sidecar_start(const std::vector<std::string>& last_lines) {
  const auto tells_of_timeout = [](const std::string& line) { return line.contains("did not become healthy within"); };
  if (std::ranges::none_of(last_lines, tells_of_timeout)) return;
  constexpr const char* kVariable = "SKERRY_SIDECAR_START_TIMEOUT";
  const auto doubled = std::chrono::duration_cast<std::chrono::milliseconds>(2 * process_.last_run());
  const auto longest = kMaxStartPatience * SidecarSettings().start_timeout;
  if (process_.last_run() >= longest) return;
  start_patience_ = std::min(2 * start_patience_, kMaxStartPatience);
  process_.set_variable(kVariable, fmt::format("{}ms", std::min(doubled, longest).count()));
}

void MonitoredInstance::record_exit(const std::string& cause) {
  if (process_.has_succeeded()) {
    step_since_ = system_now();
    started_.set();
    return options_.on_change();
  }
  if (process_.last_run() >= process_.options().restart.healthy) crashes_ = 0;
  if (crashes_++ == 0) crashing_since_ = system_now();
  const std::vector<std::string> lines = process_.output().readable();
  exit_cause_ = cause + last_error_in(lines, plan_.entry.command);
  if (plan_.entry.sidecar) extend_sidecar_start(lines);
  if (process_.failure() && !started_.is_set()) {
    context_.terminal->say(process_.failure()->message(), Tone::kError);
    started_.set();
  }
  options_.on_exit({format_time(system_now()), process_.options().label, cause, lines, process_.output().crash()});
  options_.on_change();
}

std::string_view MonitoredInstance::awaited_step() const {
  if (step_ == Step::kProving) return "stay healthy for its min_healthy_time";
  if (plan_.instance.runs_once) return "start";
  if (step_ != Step::kProbing) return "register";
  return plan_.registers_itself ? "report ready" : "pass its health check";
}

Task<> MonitoredInstance::report_slow_start() {
  const std::string& label = process_.options().label;
  const auto deadline = steady_now() + options_.start_timeout;
  for (bool is_first = true;; is_first = false) {
    const auto next = std::min(deadline, steady_now() + kStartProgressInterval);
    const Result<> started = co_await with_deadline(next, started_.wait()).result();
    if (started) co_return;
    if (next == deadline) break;
    context_.terminal->say(
        fmt::format("waiting for {} to {}{}", label, awaited_step(), is_first ? ". " + process_.last_lines() : ""));
  }
  context_.terminal->say(
      fmt::format("{} did not {} within {:g} s. {}", label, awaited_step(),
                  std::chrono::duration<double>(options_.start_timeout).count(), process_.last_lines()),
      Tone::kError);
  has_timed_out_ = true;
  options_.on_change();
}

bool MonitoredInstance::is_serving() const {
  return step_ == Step::kRunning && !probe_failure_ && !is_retiring() && !plan_.instance.runs_once;
}

bool MonitoredInstance::has_failed_to_start() const {
  return !process_.was_ready() && (has_timed_out_ || process_.failure());
}

bool MonitoredInstance::hangs_at_start() const {
  return !process_.was_ready() && step_ != Step::kNotRunning && time_without_progress() >= 2 * options_.start_timeout;
}

bool MonitoredInstance::is_progressing() const {
  return (step_ == Step::kRegistering || step_ == Step::kProbing) && steady_now() < process_.progressing_until();
}

std::chrono::nanoseconds MonitoredInstance::time_without_progress() const {
  return steady_now() - std::max(launched_at_, process_.progressing_until());
}

Task<ServedRequests> MonitoredInstance::take_served_requests() {
  if (!is_serving()) co_return ServedRequests();
  if (admin_address_.empty()) {
    const bool has_call = co_await has_direct_call(carries_a_call);
    co_return ServedRequests{.is_any_in_flight = has_call};
  }
  const Result<std::string> metrics =
      co_await context_.prober.read(admin_address_, "/metrics", kMetricsReadTimeout).result();
  // It may be too busy to answer. If it hangs, its probes will say so.
  if (!metrics) co_return ServedRequests{.is_any_in_flight = true};
  const ServedRequests now = read_served_requests(*metrics);
  const ServedRequests before = std::exchange(served_, now).value_or(now);
  co_return ServedRequests{std::max(now.count - before.count, 0.0), std::max(now.seconds - before.seconds, 0.0),
                           now.is_any_in_flight};
}

std::optional<MeteredInstance> MonitoredInstance::metered() const {
  if (step_ == Step::kNotRunning || process_.pid() == 0) return std::nullopt;
  const InstanceOptions& options = process_.options();
  MeteredInstance metered{.page = {registered_as_, *process_.id().get(), plan_.traits.version}, .pid = process_.pid()};
  const std::optional<discovery::Instance> entry = find_registration(registered_as_);
  if (entry) metered.page.version = entry->version;
  // A command may start a program that uses the library, and registers itself.
  const bool is_scraped = entry && !entry->admin_address.empty() && entry->admin_address != context_.admin_address;
  if (plan_.registers_itself || is_scraped) metered.kind = MeteredInstance::Kind::kProgram;
  if (plan_.entry.sidecar) metered.kind = MeteredInstance::Kind::kSidecar;
  metered.max_memory_bytes = options.limits.memory.value;
  if (metered.max_memory_bytes != 0 && options.controllers.memory)
    metered.memory_controller = *options.controllers.memory;
  return metered;
}

ProcessStatus MonitoredInstance::status(bool with_lines) const {
  ProcessStatus status{.name = process_.options().label, .id = *process_.id().get(), .since = format_time(step_since_)};
  if (step_ != Step::kNotRunning) {
    status.pid = process_.pid();
    status.probe = probe_;
  }
  if (with_lines) status.last_lines = process_.output().readable();
  describe(status);
  return status;
}

void MonitoredInstance::describe(ProcessStatus& status) const {
  const auto age = steady_now() - launched_at_;
  const bool is_launching = step_ != Step::kNotRunning && step_ != Step::kRunning;
  // The earlier crashes of one that serves must not make its restart look failed.
  const bool has_recovered = step_ == Step::kRunning && (age >= kRecoveryTime || is_outdated);
  const std::string obstacle = probe_ && !probe_->passed ? probe_->result : registry_trouble_;
  std::string cause = obstacle.empty() ? "" : ": " + obstacle;
  if (is_progressing()) cause = ": it is still working on its start; see its log";
  if (is_retiring()) {
    status.state = RunState::kStopping;
  } else if (process_.has_succeeded()) {
    status.state = has_served_ ? RunState::kStopped : RunState::kCompleted;
    status.reason = has_served_ ? "exited with code 0, and is not restarted (see restart)" : "exited with code 0";
  } else if (process_.has_finished()) {
    status.state = RunState::kFailed;
    status.reason = exit_cause_;
    status.since = format_time(crashing_since_);
  } else if (is_launching && !is_progressing() &&
             (age >= options_.start_timeout || (has_timed_out_ && crashes_ == 0))) {
    status.state = RunState::kStuck;
    status.reason = fmt::format("did not {} within {:g} s{}", awaited_step(),
                                std::chrono::duration<double>(options_.start_timeout).count(), cause);
  } else if ((crashes_ >= kCrashLoopExits && !has_recovered) || process_.failure()) {
    status.state = RunState::kCrashLoop;
    status.reason = fmt::format("{} ({} {} in a row)", exit_cause_, crashes_, crashes_ == 1 ? "failure" : "failures");
    status.since = format_time(crashing_since_);
  } else if (step_ == Step::kRunning) {
    describe_running(status);
  } else if (crashes_ > 0) {
    status.state = RunState::kRestarting;
    status.reason = exit_cause_;
    status.since = format_time(crashing_since_);
  } else {
    status.state = RunState::kStarting;
    status.reason = fmt::format("has yet to {}{}", awaited_step(), cause);
  }
}

void MonitoredInstance::describe_running(ProcessStatus& status) const {
  status.state = plan_.instance.runs_once ? RunState::kRunning : RunState::kReady;
  if (probe_failure_) {
    status.state = is_unresponsive() ? RunState::kUnresponsive : RunState::kUnready;
    status.reason = is_suspended(process_.pid()) ? std::string(kSuspendedReason) : probe_->result;
    status.since = format_time(failing_since_);
  } else if (passes_suspended_ && is_suspended(process_.pid())) {
    status.state = RunState::kUnresponsive;
    status.reason = kSuspendedReason;
    status.since.clear();
  } else if (plan_.registers_itself && !find_registration(registered_as_)) {
    status.state = RunState::kUnready;
    status.reason = "is running, but has disappeared from the registry";
    status.since.clear();
  }
}

}  // namespace skerry::platform
