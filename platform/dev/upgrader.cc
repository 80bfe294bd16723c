// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/upgrader.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <algorithm>
#include <limits>
#include <sstream>
#include <utility>

#include "platform/backup/files.h"
#include "platform/project/supervision.h"
#include "platform/supervisor/on_worker.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/version.h"
#include "skerry/net/internal/offered_listeners.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::seconds kStandInStartTimeout{30};
constexpr std::chrono::seconds kRestartCheckInterval{1};

// Unlike /proc/self/exe, this still has the links that an installation may point elsewhere.
std::string path_as_started() {
  std::error_code ignored;
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes the pointer as a number
  return std::filesystem::absolute(reinterpret_cast<const char*>(::getauxval(AT_EXECFN)), ignored);
}

std::vector<std::string> own_arguments() {
  std::vector<std::string> arguments;
  std::istringstream line(read_status_file("/proc/self/cmdline"));
  line.ignore(std::numeric_limits<std::streamsize>::max(), '\0');
  for (std::string word; std::getline(line, word, '\0');) arguments.push_back(word);
  return arguments;
}

UpgradeStatus first_status(const std::optional<Handover>& handover) {
  if (!handover) return {.version = std::string(kVersion), .program = path_as_started()};
  return {UpgradePhase::kTakingOver, std::string(kVersion), handover->program, handover->failure};
}

// The new version takes the other instances to be what the project file says.
void mark_outdated(std::vector<HandedService>& services, const std::vector<ServiceChange>& changes) {
  for (HandedService& service : services) {
    const auto change = std::ranges::find(changes, service.name, &ServiceChange::service);
    if (change == changes.end() || change->action == ChangeAction::kAdjust) continue;
    for (HandedInstance& instance : service.instances) instance.is_outdated = true;
  }
}

Task<> follow_for_ever(StandIn* stand_in) {
  co_await stand_in->follow();
  Event never;
  co_await never.wait();
}

}  // namespace

Upgrader::Upgrader(Supervisor& supervisor, ProjectFollower& follower, std::shared_ptr<Terminal> terminal,
                   std::optional<Handover> handover)
    : supervisor_(supervisor),
      follower_(follower),
      worker_(*Worker::current()),
      terminal_(std::move(terminal)),
      handover_(std::move(handover)),
      status_(first_status(handover_)) {}

void Upgrader::enter(UpgradePhase phase, std::string failure) {
  UpgradeStatus next = *status_.get();
  next.phase = phase;
  next.failure = std::move(failure);
  if (phase == UpgradePhase::kDone) terminal_->note_change({"release"}, {}, "upgraded to skerry " + next.version);
  if (phase == UpgradePhase::kWaiting) terminal_->say("warning: the upgrade waits: " + next.failure);
  if (phase == UpgradePhase::kFailed)
    terminal_->say(fmt::format("the upgrade failed, so skerry {} goes on: {}", next.version, next.failure),
                   Tone::kError);
  status_.set(std::move(next));
}

void Upgrader::add_routes(http::Routes& routes) {
  routes.get("/api/project/upgrade",
             [this](http::Request) -> Task<http::Response> { co_return http::json(to_json(*status_.get())); });
  routes.post("/api/project/upgrade", [this](http::Request) -> Task<http::Response> {
    const UpgradeStatus status = co_await on_worker<UpgradeStatus>(&worker_, [this] { return begin(); });
    co_return dashboard::describe_change(http::json(to_json(status)), "began an upgrade to " + status.program);
  });
}

Task<std::vector<dashboard::Problem>> Upgrader::problems() {
  std::vector<dashboard::Problem> found;
  const auto status = status_.get();
  if (status->phase == UpgradePhase::kFailed)
    found.push_back({.id = "upgrade/failed", .title = "The upgrade of skerry has failed", .cause = status->failure});
  if (status->phase == UpgradePhase::kWaiting) {
    found.push_back({.id = "upgrade/waiting",
                     .severity = dashboard::Severity::kError,
                     .title = "The upgrade of skerry waits, and so do the triggers",
                     .cause = status->failure});
  }
  co_return std::move(found);
}

// What fails here would keep either version from starting.
Task<ProjectChanges> Upgrader::check_can_restart() {
  co_await blocking([data = supervisor_.settings()->data] { return backup::check_space(data, 0); });
  if (platform_ != nullptr) co_await platform_->check_gateway_documents();
  co_return co_await follower_.preview();
}

Task<UpgradeStatus> Upgrader::begin() {
  const auto refuse = [](std::string_view reason) {
    return Error::failed_precondition("skerry is unchanged: {}", reason);
  };
  if (supervisor_.settings()->watch) co_return refuse("with --watch, restart it instead");
  if (supervisor_.settings()->options.listen.starts_with(net::kUnixPrefix))
    co_return refuse("a Unix domain socket cannot be handed over; restart it instead");
  const Result<ProjectChanges> pending = co_await check_can_restart().result();
  if (!pending) co_return refuse(pending.error().message());
  if (!pending->changes.empty())
    co_return refuse(fmt::format("run skerry ctl apply first, to {}", pending->changes.front().description));
  if (started_ == nullptr || !started_->is_set()) co_return refuse("the platform is starting or stopping");
  if (supervisor_.is_frozen()) co_return refuse("another upgrade is under way");
  if (const Result<> ready = supervisor_.check_can_hand_over(); !ready) co_return refuse(ready.error().message());
  supervisor_.set_frozen(true);
  enter(UpgradePhase::kPreparing);
  requested_.set();
  co_return *status_.get();
}

Task<> Upgrader::run(Platform* platform, Event* started, Event* stop) {
  platform_ = platform;
  started_ = started;
  const Defer over([this] {
    started_ = nullptr;
    ended_.set();
  });
  Result<> served = co_await race(serve(), stop->wait()).result();
  co_await stop_stand_in();
  co_await std::move(served);
}

Task<> Upgrader::ended() {
  if (started_ != nullptr) co_await ended_.wait();
}

Task<> Upgrader::serve() {
  if (status_.get()->phase == UpgradePhase::kTakingOver) co_await take_over();
  for (;;) {
    co_await requested_.wait();
    requested_.reset();
    terminal_->say("upgrading to " + status_.get()->program);
    co_await supervisor_.wait_until_at_rest();
    const Result<> started = co_await start_stand_in().result();
    if (started) co_return co_await hand_over();
    stand_in_.reset();
    supervisor_.set_frozen(false);
    enter(UpgradePhase::kFailed,
          fmt::format("{} cannot run the project: {}", status_.get()->program, started.error().message()));
  }
}

Handover Upgrader::describe_platform(const std::vector<UniqueFd>& listeners) const {
  const std::shared_ptr<const DevSettings> settings = supervisor_.settings();
  Handover handover{.program = status_.get()->program,
                    .arguments = own_arguments(),
                    .workers = static_cast<std::uint32_t>(Runtime::current().worker_count()),
                    .endpoints = platform_->endpoints(),
                    .gateway_listen = platform_->gateway_address().to_string(),
                    .has_routes = !platform_->gateway_routes().empty(),
                    .memory = HandedController::of(settings->options.controllers.memory),
                    .cpu = HandedController::of(settings->options.controllers.cpu)};
  handover.service_token = settings->options.service_token;
  for (const UniqueFd& listener : listeners) handover.listeners.push_back(listener.get());
  return handover;
}

Task<> Upgrader::start_stand_in() {
  const std::vector<UniqueFd> listeners =
      co_await blocking([ports = platform_->gateway_ports()] { return copy_listeners(ports); });
  Handover handover = describe_platform(listeners);
  handover.is_for_stand_in = true;
  stand_in_ = std::make_unique<StandIn>(co_await start_with_handover(handover), terminal_);
  Result<> serves = co_await with_timeout(kStandInStartTimeout, stand_in_->wait_until_serving()).result();
  if (!serves && serves.error().code() == Code::kDeadlineExceeded)
    co_await Error::unavailable("it has not learnt the routes and their instances within 30 s; check the registry");
  co_await std::move(serves);
}

Task<> Upgrader::leave_to_stand_in() {
  co_await platform_->hand_over_gateway(supervisor_.gateway_drain_timeout());
  for (;; co_await sleep(kRestartCheckInterval)) {
    const Result<ProjectChanges> checked = co_await check_can_restart().result();
    if (checked) break;
    if (status_.get()->failure != checked.error().message()) enter(UpgradePhase::kWaiting, checked.error().message());
  }
  co_await platform_->stop();
}

// Nothing is unwound, because the supervisor would end the processes and withdraw their entries.
Task<> Upgrader::hand_over() {
  enter(UpgradePhase::kHandingOver);
  const UniqueFd own_program(::open("/proc/self/exe", O_RDONLY | O_CLOEXEC));
  const std::vector<UniqueFd> listeners = co_await blocking([] { return copy_listeners(); });
  co_await race(leave_to_stand_in(), follow_for_ever(stand_in_.get()));
  const Result<ProjectChanges> pending = co_await follower_.preview().result();
  Handover handover = describe_platform(listeners);
  handover.previous_program = own_program.get();
  handover.stand_in = stand_in_->process().hand_over();
  handover.services = supervisor_.hand_over();
  if (pending) mark_outdated(handover.services, pending->changes);
  terminal_->flush();
  co_await exec_with_handover(handover);
}

void Upgrader::give_back(const Error& failure) {
  if (!handover_) return;
  terminal_->flush();
  return_to_previous_program(*handover_, failure);
}

void Upgrader::adopt() {
  if (!handover_) return;
  supervisor_.adopt(handover_->services);
  supervisor_.set_frozen(true);
  if (handover_->stand_in) stand_in_ = std::make_unique<StandIn>(Process::adopt(*handover_->stand_in), terminal_);
  // Whoever needs one of these has a copy.
  for (const int inherited : handover_->descriptors()) ::close(inherited);
  handover_.reset();
}

Task<> Upgrader::take_over() {
  // If the stand-in is gone, an uninformed gateway is better than none.
  if (stand_in_ != nullptr) co_await race(platform_->wait_until_informed(), stand_in_->follow());
  co_await platform_->open_gateway_port();
  net::offer_listeners({});
  co_await stop_stand_in();
  net::set_listeners_shared(false);
  supervisor_.set_frozen(false);
  std::string failure = status_.get()->failure;
  const UpgradePhase outcome = failure.empty() ? UpgradePhase::kDone : UpgradePhase::kFailed;
  enter(outcome, std::move(failure));
}

Task<> Upgrader::stop_stand_in() {
  if (stand_in_ == nullptr) co_return;
  co_await stand_in_->stop(platform_->drain_timeout() + 2 * kTimeAfterDrain);
  stand_in_.reset();
}

}  // namespace skerry::platform
