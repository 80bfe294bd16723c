// SPDX-License-Identifier: Apache-2.0
#include "platform/release/rollout.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "platform/dashboard/api_group.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"

namespace skerry::platform::release {
namespace {

constexpr std::chrono::milliseconds kInstanceCheckInterval{25};
constexpr std::chrono::milliseconds kMeasureInterval{500};
constexpr std::chrono::seconds kScrapeTimeout{5};
constexpr double kMinRequestsDue = 20;
// What a program without --describe prints for --migrate-only if it has a database, but no migrations of its own.
constexpr std::string_view kNoMigrations = "the service has no migrations";

std::string figures_text(const Figures& figures) {
  return fmt::format("{} handled, {} failed, p95 {:.0f} ms", figures.count, figures.errors, figures.p95_ms);
}

std::vector<std::string> last_of(std::vector<std::string> lines) {
  const std::size_t kept = std::min(lines.size(), LastLines::kMaxLines);
  lines.erase(lines.begin(), lines.end() - static_cast<std::ptrdiff_t>(kept));
  return lines;
}

}  // namespace

Task<> save_ledger(const RolloutContext* context, Ledger ledger) {
  return blocking([data = context->data, ledger = std::move(ledger)] { return write_ledger(data, ledger); });
}

Rollout::Rollout(RolloutContext& context, SupervisedService& service, Ledger& ledger, ProgramVersion target,
                 ReleaseRequest request)
    : context_(context),
      service_(service),
      ledger_(ledger),
      origin_(service.version()),
      target_(std::move(target)),
      request_(std::move(request)) {}

void Rollout::abort(std::string reason) {
  abort_reason_ = std::move(reason);
  aborted_.set();
}

Task<> Rollout::wait_for_abort() {
  co_await aborted_.wait();
  status().was_aborted = true;
  co_await Error(Code::kAborted, abort_reason_);
}

void Rollout::note(const std::string& text, Tone tone) {
  status().notes.push_back({dashboard::format_time(system_now()), text});
  context_.terminal->note_change({"release", ledger_.status.service}, ledger_.status.service, text, tone);
}

Task<> Rollout::run() {
  Result<> outcome = co_await race(try_out(), wait_for_abort()).result();
  if (outcome) outcome = co_await promote().result();
  if (!outcome) co_await roll_back(outcome.error().message());
}

Task<> Rollout::try_out() {
  if (request_.migrates) co_await migrate();
  status().phase = Phase::kStarting;
  const bool is_in_place = is_released_in_place(service_.entry());
  if (is_in_place) {
    const bool registers = service_.plan().registers_itself || service_.plan().health_check;
    std::string trouble;
    if (registers) trouble = co_await registry_trouble(context_.supervisor.registry(), ledger_.status.service);
    if (!trouble.empty())
      co_await Error::unavailable("{}, so a new instance could not register; try again later", trouble);
    const bool is_by_default = service_.entry().restart_order.empty() && !has_fixed_port(service_.entry());
    note(fmt::format("stopping release {} before release {} starts{}", origin_.number, target_.number,
                     is_by_default ? "; to shift the requests in steps, set restart_order: start_first" : ""));
  } else if (service_.plan().registers_itself || request_.step_duration.count() == 0) {
    note(fmt::format("starting release {} beside release {}", target_.number, origin_.number));
  } else {
    note(fmt::format("starting release {} beside release {}; without a sidecar, only crashes and health checks count",
                     target_.number, origin_.number));
  }
  // A service that slept has been woken.
  co_await watch_until([this] { return !service_.entry().scale || !service_.is_starting(); });
  for (const std::uint32_t percent : request_.steps) {
    if (percent < 100 && !is_in_place) co_await take_share(percent);
  }
  co_await take_over();
  if (status().new_version.count >= request_.min_requests) co_return;
  co_await Error::failed_precondition("it has handled {} requests or events, but {} were asked for",
                                      status().new_version.count, request_.min_requests);
}

Task<> Rollout::migrate() {
  note(fmt::format("running the migrations of release {}", target_.number));
  const SideRunResult ran = co_await context_.side_runs.run(with_version(service_.plan(), target_).instance.program,
                                                            "--migrate-only", ledger_.status.service + "-migration");
  if (ran.exit.clean() || ran.has_printed(kNoMigrations)) co_return;
  status().last_lines = last_of(ran.lines);
  co_await Error::failed_precondition("its migrations {}", ran.exit.to_string());
}

Task<> Rollout::take_share(std::uint32_t percent) {
  const LaunchPlan& plan = service_.plan();
  if (!shift_ && (plan.registers_itself || plan.health_check)) {
    shift_.emplace(context_.supervisor.registry(), ledger_.status.service, plan.traits.weight,
                   [this](ShiftRecord record) { return save_shift(std::move(record)); });
    Result<> begun = co_await shift_->begin().result();
    if (!begun) co_await std::move(begun).error().annotate("cannot shift the requests in the registry");
    co_await steer();
  }
  const std::uint32_t wanted = std::max((service_.desired() * percent + 99) / 100, 1U);
  service_.try_version(target_, wanted);
  co_await watch_until([this, wanted] { return count(target_, true) >= wanted; });
  status().phase = Phase::kShifting;
  status().percent = percent;
  co_await steer();
  note(fmt::format("release {} gets {}% of the requests", target_.number, percent));
  co_await hold();
}

Task<> Rollout::take_over() {
  co_await stop_steering();
  service_.switch_version(target_);
  co_await watch_until([this] {
    return count(target_, false) == service_.instances().size() && count(target_, true) >= service_.desired();
  });
  status().phase = Phase::kShifting;
  status().percent = 100;
  note(fmt::format("release {} gets all requests and events, and release {} has stopped", target_.number,
                   origin_.number));
  co_await hold();
}

Task<> Rollout::hold() {
  if (request_.step_duration.count() == 0) co_return;
  const auto end = steady_now() + request_.step_duration;
  co_await measure();
  const double old_before = old_requests_;
  co_await watch_until([end] { return steady_now() >= end; });
  co_await measure();
  // Callers turn to the old version if they cannot reach the new one, so no request fails until the old one has gone.
  const double due = (old_requests_ - old_before) * status().percent / 100;
  if (status().percent < 100 && new_requests_ == 0 && due >= kMinRequestsDue)
    co_await Error::aborted("no request has reached it, although about {:.0f} should have", due);
  if (!unreadable_.empty()) co_await Error::unavailable("its metrics cannot be read: {}", unreadable_);
  if (!service_.plan().registers_itself) co_return;
  // No change, so it stays out of the timeline.
  const std::string text =
      fmt::format("new: {}; old: {}", figures_text(status().new_version), figures_text(status().old_version));
  status().notes.push_back({dashboard::format_time(system_now()), text});
  context_.terminal->note(ledger_.status.service, text);
}

Task<> Rollout::promote() {
  const bool is_untested =
      status().new_version.count == 0 && service_.plan().registers_itself && request_.step_duration.count() > 0;
  Ledger promoted = ledger_;
  promoted.conclude("");
  const std::string text = fmt::format("release {} is current{}", target_.number,
                                       is_untested ? "; it has handled nothing, so only crashes were checked" : "");
  promoted.status.rollout->notes.push_back({dashboard::format_time(system_now()), text});
  // Otherwise the next start would return to the old version unannounced.
  Result<> saved = co_await save_ledger(&context_, promoted).result();
  if (!saved) co_await std::move(saved).error().annotate("cannot record the release");
  ledger_ = std::move(promoted);
  context_.terminal->note_change({"release", ledger_.status.service}, ledger_.status.service, text);
}

Task<> Rollout::roll_back(std::string reason) {
  status().phase = Phase::kRollingBack;
  status().reason = reason;
  status().percent = 0;
  note(fmt::format("rolling back release {}: {}", target_.number, reason), Tone::kError);
  service_.switch_version(origin_);
  const auto is_stuck = [this](const auto& instance) {
    return instance->version == origin_.number && !instance->is_retiring() && instance->has_failed_to_start() &&
           !instance->is_progressing();
  };
  const auto is_in_gap = [this] {
    return is_released_in_place(service_.entry()) && service_.desired() > 0 && service_.is_starting();
  };
  while ((count(target_, false) > 0 || is_in_gap()) && !std::ranges::any_of(service_.instances(), is_stuck))
    co_await sleep(kInstanceCheckInterval);
  // The manager repeats what fails here.
  (void)co_await stop_steering().result();
  if (count(target_, true) > 0) {
    note(fmt::format("release {} does not start, so release {} goes on serving", origin_.number, target_.number),
         Tone::kError);
  } else if (count(origin_, true) == 0 && std::ranges::any_of(service_.instances(), is_stuck)) {
    note(fmt::format("release {} stays current, but has not started again; see skerry ctl ps", origin_.number),
         Tone::kError);
  } else {
    note(fmt::format("release {} stays current", origin_.number));
  }
  Ledger concluded = ledger_;
  concluded.conclude(reason);
  // The stored ledger has the same current release, so the next start comes to the same conclusion.
  const Result<> saved = co_await save_ledger(&context_, concluded).result();
  if (!saved) context_.terminal->say("warning: cannot record the rollback: " + saved.error().message());
  ledger_ = std::move(concluded);
}

Task<> Rollout::watch_until(std::function<bool()> is_done) {
  for (auto due = steady_now();; co_await sleep(kInstanceCheckInterval)) {
    if (steady_now() >= due) {
      co_await measure();
      co_await steer();
      due = steady_now() + kMeasureInterval;
    }
    co_await check_instances();
    if (is_done()) co_return;
  }
}

Result<> Rollout::check_instances() {
  if (service_.is_stopped()) return fail(Error::aborted("the service was stopped"));
  for (const auto& instance : service_.instances()) {
    if (instance->version != target_.number || instance->is_retiring()) continue;
    if (instance->is_serving() && instance->registered_as() != ledger_.status.service) {
      return fail(Error::aborted("it registers as {}; is it another service's program?", instance->registered_as()));
    }
    const bool has_exited = !instance->exit_cause().empty();
    const bool is_late = instance->has_failed_to_start() && !instance->is_progressing();
    if (!has_exited && !is_late && !instance->is_unhealthy() && !instance->process().has_finished()) continue;
    const ProcessStatus seen = instance->status(true);
    const std::vector<ExitStatus> exits = service_.status(true).exits;
    const auto exit = std::ranges::find(exits, seen.name, &ExitStatus::instance);
    status().last_lines = has_exited && exit != exits.end() ? exit->last_lines : seen.last_lines;
    return fail(Error::aborted("{}: {}", seen.name, has_exited ? instance->exit_cause() : seen.reason));
  }
  return {};
}

Task<> Rollout::measure() {
  if (request_.step_duration.count() == 0) co_return;
  unreadable_.clear();
  const SupervisedService::Instances instances = service_.instances();
  for (const auto& instance : instances) {
    if (!instance->is_serving() || instance->admin_address().empty()) continue;
    const std::string id = *instance->process().id().get();
    const bool is_new = instance->version == target_.number;
    const Result<std::string> text =
        co_await context_.supervisor.prober().read(instance->admin_address(), "/metrics", kScrapeTimeout).result();
    Result<Operations> read = text ? Result<Operations>() : fail(text.error());
    if (text) read = co_await blocking([&text] { return read_operations(*text); }).result();
    if (!read && is_new && instance->is_serving()) unreadable_ = read.error().message();
    if (!read) continue;
    Readings& readings = readings_[id];
    readings.is_new = is_new;
    if (!has_measured_) readings.first = *read;
    readings.latest = *std::move(read);
  }
  has_measured_ = true;
  Evidence evidence;
  for (const auto& [id, readings] : readings_) {
    add_operations(readings.is_new ? evidence.new_version : evidence.old_version, readings.latest);
    if (readings.is_new) continue;
    add_operations(evidence.old_version, readings.first, -1);
    add_operations(evidence.earlier, readings.first);
  }
  old_requests_ = all_requests(evidence.old_version).count;
  new_requests_ = all_requests(evidence.new_version).count;
  status().old_version = figures_of(is_released_in_place(service_.entry()) ? evidence.earlier : evidence.old_version);
  status().new_version = figures_of(evidence.new_version);
  const std::optional<std::string> found = find_regression(evidence, request_.tolerances);
  if (found) co_await Error(Code::kAborted, *found);
}

Task<> Rollout::steer() {
  if (!shift_) co_return;
  std::map<std::string, bool> is_new;
  for (const auto& instance : service_.instances()) {
    if (instance->is_serving()) is_new[*instance->process().id().get()] = instance->version == target_.number;
  }
  Result<> set = co_await shift_->set(status().percent, std::move(is_new)).result();
  if (!set) co_await std::move(set).error().annotate("cannot shift the requests in the registry");
}

Task<> Rollout::save_shift(ShiftRecord record) {
  ledger_.shift = std::move(record);
  return save_ledger(&context_, ledger_);
}

Task<> Rollout::stop_steering() {
  shift_.reset();
  if (!ledger_.shift) co_return;
  Result<> undone =
      co_await undo_shift(context_.supervisor.registry(), ledger_.status.service, *ledger_.shift).result();
  if (!undone) co_await std::move(undone).error().annotate("cannot restore the weights in the registry");
  ledger_.shift.reset();
}

std::uint32_t Rollout::count(const ProgramVersion& version, bool only_serving) const {
  return static_cast<std::uint32_t>(std::ranges::count_if(service_.instances(), [&](const auto& instance) {
    return instance->version == version.number && (!only_serving || instance->is_serving());
  }));
}

}  // namespace skerry::platform::release
