// SPDX-License-Identifier: Apache-2.0
#include "platform/release/rollout.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "platform/backup/inventory.h"
#include "platform/dashboard/api_group.h"
#include "platform/release/gates.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/discovery/internal/activator_metadata.h"

namespace skerry::platform::release {
namespace {

constexpr std::chrono::milliseconds kInstanceCheckInterval{25};
constexpr std::chrono::milliseconds kMeasureInterval{500};
constexpr std::chrono::milliseconds kMaxBaselineDuration{5'000};
constexpr std::chrono::seconds kConditionInterval{1};
constexpr std::chrono::hours kMaxWaitForApproval{24};
constexpr std::chrono::seconds kMaxWaitForDatabase{10};
// What a service logs meanwhile.
constexpr std::string_view kStillMigrating = "still migrating the database";
constexpr std::size_t kMaxNamedOperations = 5;
constexpr std::size_t kMaxDoubts = 5;
constexpr std::chrono::seconds kListingTimeout{2};
constexpr int kMaxExtraSteps = 3;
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

bool has_succeeded(const Outcomes& outcomes) { return outcomes.count > outcomes.errors + outcomes.refusals; }

// Empty if the new version has done some work well.
std::string why_unverified(const Evidence& evidence) {
  if (std::ranges::any_of(evidence.new_version, [](const auto& one) { return has_succeeded(one.second); })) return {};
  if (figures_of(evidence.new_version).count > 0) return "nothing that it has handled has succeeded";
  return "it has handled nothing, so only crashes and health checks count";
}

// What has worked with the old version since the release began, and has not come to the new one.
std::vector<std::string> untried_operations(Evidence evidence) {
  add_operations(evidence.old_version, evidence.recent);
  std::vector<std::string> names;
  for (const auto& [name, outcomes] : evidence.old_version) {
    if (has_succeeded(outcomes) && outcomes_of(evidence.new_version, name).count <= 0) names.push_back(name);
  }
  if (names.size() <= kMaxNamedOperations) return names;
  names[kMaxNamedOperations] = fmt::format("and {} more", names.size() - kMaxNamedOperations);
  names.resize(kMaxNamedOperations + 1);
  return names;
}

// What may tie a command to the project's working directory, which a released folder replaces. Blocks.
std::vector<std::string> doubts_about_leaving(const DevSettings& settings, const ServiceEntry& service,
                                              const std::string& source) {
  std::vector<std::string> doubts;
  if (service.command.empty()) return doubts;
  const backup::ServiceStorage storage = backup::storage_of(settings, service);
  const std::string folder = backup::resolved(storage.working_directory / ".");
  if (!source.empty() && backup::resolved(std::filesystem::path(source) / ".") == folder)
    doubts.push_back(
        fmt::format("{} is also where the old version runs, so a rollback to it undoes no edit; keep that folder, and "
                    "build in another",
                    folder));
  if (std::ranges::any_of(service.command, [&folder](const std::string& word) { return word.contains(folder); }))
    doubts.push_back(
        fmt::format("the command names {}, which is not the release; use a relative path for code", folder));
  backup::Sources kept{.data = backup::resolved(settings.data)};
  for (const std::string& path : {storage.data.string(), storage.database}) {
    if (!path.empty()) kept.elsewhere.insert(backup::resolved(storage.working_directory / path));
  }
  backup::Stores searched;
  searched.working_directories.insert(folder);
  for (const backup::Path& database : backup::find_forgotten(kept, searched)) {
    doubts.push_back(
        fmt::format("the database {} stays behind; if the service writes to it, roll back and move it to "
                    "$SKERRY_DATA",
                    database.string()));
  }
  doubts.resize(std::min(doubts.size(), kMaxDoubts));
  return doubts;
}

}  // namespace

Task<> save_ledger(RolloutContext* context, Ledger ledger) {
  const Mutex::Guard in_turn = co_await context->saving.lock();
  co_await blocking([&] { return write_ledger(context->data, ledger); });
}

Rollout::Rollout(RolloutContext& context, SupervisedService& service, Ledger& ledger, ProgramVersion target,
                 ReleaseRequest request)
    : context_(context),
      service_(service),
      ledger_(ledger),
      origin_(service.version()),
      target_(std::move(target)),
      request_(std::move(request)),
      observer_(context, service, target_.number, request_) {}

void Rollout::abort(std::string reason) {
  abort_reason_ = std::move(reason);
  aborted_.set();
}

Result<> Rollout::approve(const std::string& actor) {
  if (!status().awaits_promotion) {
    return fail(Error::failed_precondition("release {} does not wait for a promotion{}; see skerry ctl releases",
                                           target_.number, request_.is_manual.value_or(false) ? " now" : ""));
  }
  status().awaits_promotion.reset();
  note(fmt::format("{} has promoted release {}", actor, target_.number));
  return {};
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

Task<> Rollout::describe_target() {
  if (target_.is_folder) {
    note(fmt::format("release {} runs in {}", target_.number, target_.path));
    const auto settings = context_.supervisor.settings();
    const ServiceEntry entry = service_.entry();
    if (!origin_.is_folder) {
      const std::vector<std::string> doubts =
          co_await blocking([&] { return doubts_about_leaving(*settings, entry, request_.source); });
      for (const std::string& doubt : doubts) note("warning: " + doubt, Tone::kWarning);
    }
  } else if (!request_.staged.empty() && !service_.entry().command.empty()) {
    note(fmt::format("release {} replaces {} in the command", target_.number, target_.replaces));
  }
  std::vector<std::string> names;
  for (const auto& [name, value] : target_.variables)
    names.push_back(name + (service_.entry().env.contains(name) ? " (in place of the project file's)" : ""));
  if (!names.empty()) note(fmt::format("release {} sets {}", target_.number, fmt::join(names, ", ")));
}

Task<> Rollout::try_out() {
  if (!is_return()) co_await describe_target();
  if (compares()) co_await take_baseline();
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
  } else {
    note(fmt::format("starting release {} beside release {}", target_.number, origin_.number));
  }
  // A service that slept has been woken.
  co_await watch_until([this] { return !service_.entry().scale || !service_.is_starting(); });
  bool has_shared = false;
  for (const std::uint32_t percent : request_.steps) {
    if (percent == 100 || is_in_place) continue;
    co_await take_share(percent);
    has_shared = true;
  }
  if (has_shared) co_await wait_for_approval();
  co_await take_over();
  if (!has_shared) co_await wait_for_approval();
  if (status().new_version.count >= request_.min_requests) co_return;
  co_await Error::failed_precondition("it has handled {} requests or events, but {} were asked for",
                                      status().new_version.count, request_.min_requests);
}

Task<> Rollout::take_baseline() {
  co_await observe();
  observer_.begin_step(false);
  co_await sleep(std::min(request_.step_duration, kMaxBaselineDuration));
  co_await observe();
  observer_.end_baseline();
}

Task<> Rollout::migrate() {
  has_migrated_ = true;
  note(fmt::format("running the migrations of release {}", target_.number));
  const InstanceOptions options = with_version(service_.plan(), target_).instance;
  const ProcessOptions program = co_await blocking([&options] { return options.expanded_program(); });
  const SideRunResult ran =
      co_await context_.side_runs.run(program, "--migrate-only", ledger_.status.service + "-migration");
  if (ran.exit.clean() || ran.has_printed(kNoMigrations)) co_return;
  status().last_lines = last_of(ran.lines);
  co_await Error::failed_precondition("its migrations {}", ran.exit.to_string());
}

Task<> Rollout::test_smoke() {
  if (!request_.smoke_test || has_passed_smoke_test_) co_return;
  note(fmt::format("running the smoke test of release {}", target_.number));
  std::string address;
  for (const auto& instance : service_.instances()) {
    if (instance->version == target_.number && instance->is_serving()) address = instance->address();
  }
  const std::chrono::milliseconds timeout = request_.smoke_timeout.value_or(kDefaultSmokeTimeout);
  Result<SideRunResult> ran =
      co_await run_smoke_test(&context_, with_version(service_.plan(), target_), address, timeout).result();
  co_await check_instances();
  if (!ran && ran.error().code() == Code::kDeadlineExceeded)
    co_await Error::aborted("its smoke test did not end within {} ms; see --smoke-timeout", timeout.count());
  if (!ran) co_await Error(ran.error()).annotate("its smoke test cannot run");
  if (!ran->exit.clean()) {
    status().last_lines = last_of(ran->lines);
    co_await Error::aborted("its smoke test {}", ran->exit.to_string());
  }
  has_passed_smoke_test_ = true;
  // The test may have provoked errors on purpose.
  co_await observe();
  observer_.discard_new();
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
  co_await steer();
  co_await test_smoke();
  status().phase = Phase::kShifting;
  status().percent = percent;
  co_await steer();
  if (percent == 0) co_return;
  co_await observe();
  observer_.begin_step(true);
  note(fmt::format("release {} gets {}% of the requests", target_.number, percent));
  co_await hold();
}

Task<> Rollout::take_over() {
  if (request_.smoke_test && !has_passed_smoke_test_ && !is_released_in_place(service_.entry())) co_await take_share(0);
  co_await observe();
  observer_.begin_step(false);
  co_await stop_steering();
  service_.switch_version(target_);
  co_await watch_until([this] {
    return count(target_, false) == service_.instances().size() && count(target_, true) >= service_.desired();
  });
  co_await test_smoke();
  status().phase = Phase::kShifting;
  status().percent = 100;
  const bool is_alone = context_.supervisor.settings()->options.host_address.empty();
  note(fmt::format("release {} gets all requests and events{}, and release {} has stopped", target_.number,
                   is_alone ? "" : " of this host", origin_.number));
  if (compares()) {
    co_await race(observer_.watch_silence(), hold());
  } else {
    co_await hold();
  }
}

Task<> Rollout::hold() {
  if (!compares()) co_return co_await check_conditions();
  const auto end = steady_now() + request_.step_duration;
  co_await watch_until([end] { return steady_now() >= end; });
  if (observer_.is_undecided()) {
    note(fmt::format("waiting for release {} to take up the work of release {}", target_.number, origin_.number));
    co_await watch_until([this] { return !observer_.is_undecided(); });
  }
  co_await measure();
  co_await settle_suspicion();
  // Callers turn to the old version if they cannot reach the new one, so no request fails until the old one has gone.
  const Evidence seen = evidence();
  const double due = all_requests(seen.old_in_step.value_or(Operations())).count * status().percent / 100;
  if (all_requests(seen.new_version).count == 0 && due >= kMinRequestsDue)
    co_await Error::aborted("no request has reached it, although about {:.0f} should have", due);
  if (!observer_.unreadable().empty())
    co_await Error::unavailable("its metrics cannot be read: {}", observer_.unreadable());
  // No change, so it stays out of the timeline.
  const std::string text =
      fmt::format("new: {}; old: {}", figures_text(status().new_version), figures_text(status().old_version));
  status().notes.push_back({dashboard::format_time(system_now()), text});
  context_.terminal->note(ledger_.status.service, text);
  co_await check_conditions();
}

// Little traffic must not let a bad version pass.
Task<> Rollout::settle_suspicion() {
  for (int extra = 0;; ++extra) {
    const std::optional<std::string> doubt =
        co_await blocking([this, seen = evidence()] { return find_suspicion(seen, request_.tolerances); });
    if (!doubt) co_return;
    if (extra == kMaxExtraSteps) {
      note(fmt::format("warning: {}, but that may be chance", *doubt), Tone::kWarning);
      co_return;
    }
    if (extra == 0) note("watching longer, because " + *doubt);
    co_await watch_until([end = steady_now() + request_.step_duration] { return steady_now() >= end; });
  }
}

// The collector learns of a new instance late, so a condition gets the time of one more step.
Task<> Rollout::check_conditions() {
  const auto end = steady_now() + request_.step_duration;
  const std::string version = with_version(service_.plan(), target_).traits.version;
  for (const std::string& condition : request_.conditions.value_or(std::vector<std::string>())) {
    for (;;) {
      Result<bool> holds = co_await condition_holds(&context_, condition, version).result();
      if (holds.value_or(false)) break;
      if (steady_now() >= end && holds)
        co_await Error::aborted("the condition {} is false, or has no data; try it with skerry ctl query", condition);
      if (steady_now() >= end) co_await std::move(holds).error().annotate("cannot check the condition " + condition);
      co_await watch_until([next = steady_now() + kConditionInterval] { return steady_now() >= next; });
    }
  }
}

Task<> Rollout::wait_for_approval() {
  if (!request_.is_manual.value_or(false)) co_return;
  status().awaits_promotion = true;
  const Defer ended([this] { status().awaits_promotion.reset(); });
  note(fmt::format("release {0} waits at {1}% for skerry ctl promote {2}, or skerry ctl rollback {2}", target_.number,
                   status().percent, ledger_.status.service));
  const auto end = steady_now() + kMaxWaitForApproval;
  co_await watch_until([this, end] { return !status().awaits_promotion || steady_now() >= end; });
  if (status().awaits_promotion)
    co_await Error::aborted("nobody has promoted it within {} hours", kMaxWaitForApproval.count());
  co_await check_conditions();
}

// Another skerry may share the registry without being a host of this system.
Task<> Rollout::name_foreign_instances() {
  if (is_return() || !context_.supervisor.settings()->options.host_address.empty()) co_return;
  const auto listed =
      co_await with_timeout(kListingTimeout, context_.supervisor.registry()->list(ledger_.status.service)).result();
  if (!listed) co_return;
  std::vector<std::string> foreign;
  for (const discovery::Instance& instance : listed->instances) {
    if (!own_ids_.contains(instance.id) && !instance.metadata.contains(kActivatorMetadata) && !instance.status.lost)
      foreign.push_back(instance.id);
  }
  if (!foreign.empty())
    note(fmt::format("warning: another supervisor runs {}, which this release leaves unchanged",
                     fmt::join(foreign, ", ")),
         Tone::kWarning);
}

Task<> Rollout::promote() {
  co_await name_foreign_instances();
  Ledger promoted = ledger_;
  promoted.conclude("");
  std::string text = fmt::format("release {} is current", target_.number);
  if (const DevOptions options = context_.supervisor.settings()->options; !options.host_address.empty())
    text += fmt::format(" on {} (the other hosts are unchanged)", options.host_name);
  const std::string doubt = compares() ? why_unverified(evidence()) : "nothing was compared";
  if (!doubt.empty() && !has_passed_smoke_test_ && !is_return()) {
    promoted.status.rollout->unverified = doubt;
    text += ", but unverified: " + doubt;
  } else if (const std::vector<std::string> untried = untried_operations(evidence()); !untried.empty()) {
    text += fmt::format("; it has not been tried with {}", fmt::join(untried, ", "));
  }
  promoted.status.rollout->notes.push_back({dashboard::format_time(system_now()), text});
  // Otherwise the next start would return to the old version unannounced. But a full disk must not keep a bad release.
  Result<> saved = co_await save_ledger(&context_, promoted).result();
  if (!saved && !is_return()) co_await Error(saved.error()).annotate("cannot record the release");
  ledger_ = std::move(promoted);
  context_.terminal->note_change({"release", ledger_.status.service}, ledger_.status.service, text);
  is_unsaved_ = !saved;
  if (saved) co_return;
  note(fmt::format("warning: {}; until skerry can record the rollback, a restart of skerry returns to release {}",
                   saved.error().message(), origin_.number),
       Tone::kWarning);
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
  const auto start = steady_now();
  while ((count(target_, false) > 0 || is_in_gap()) && !std::ranges::any_of(service_.instances(), is_stuck)) {
    if (steady_now() - start >= kMaxWaitForDatabase) free_database();
    co_await sleep(kInstanceCheckInterval);
  }
  // The manager repeats what fails here.
  (void)co_await stop_steering().result();
  std::optional<std::string> failure;
  const bool keeps_target = count(target_, true) > 0 && count(origin_, true) == 0;
  if (count(target_, true) > 0) {
    failure = fmt::format("release {} does not start, so release {} goes on serving{}", origin_.number, target_.number,
                          keeps_target ? " and is current" : " beside it");
    if (keeps_target) service_.switch_version(target_);
  } else if (count(origin_, true) == 0 && std::ranges::any_of(service_.instances(), is_stuck)) {
    failure = fmt::format("release {} stays current, but has not started again; see skerry ctl ps", origin_.number);
  } else if (const std::optional<std::string> damage = co_await find_lasting_damage()) {
    failure =
        fmt::format("release {} stays current, but is broken too: {}; {}", origin_.number, *damage, advice_on_damage());
  }
  note(failure.value_or(fmt::format("release {} stays current", origin_.number)),
       failure ? Tone::kError : Tone::kPlain);
  Ledger concluded = ledger_;
  concluded.conclude(keeps_target ? "" : reason);
  concluded.status.rollout->reason = reason;
  concluded.status.rollout->rollback_failure = failure;
  const Result<> saved = co_await save_ledger(&context_, concluded).result();
  is_unsaved_ = !saved;
  if (!saved) context_.terminal->say("warning: cannot record the rollback: " + saved.error().message());
  ledger_ = std::move(concluded);
}

// The old version has nothing left to migrate, so it waits for a lock, as that of a transaction that hangs.
void Rollout::free_database() {
  const auto is_locked_out = [this](const auto& instance) {
    if (instance->version != origin_.number || !instance->is_progressing()) return false;
    const std::vector<std::string> lines = instance->status(true).last_lines;
    return !lines.empty() && lines.back().contains(kStillMigrating);
  };
  if (count(target_, true) == 0 || !std::ranges::any_of(service_.instances(), is_locked_out)) return;
  note(fmt::format("release {} waits for the database, so release {} stops first", origin_.number, target_.number),
       Tone::kWarning);
  for (const auto& instance : service_.instances()) {
    if (instance->version == target_.number) instance->retire();
  }
  service_.switch_version(origin_);
}

// A version that is released in place migrates when it starts, and only now does the old one meet the result.
Task<std::optional<std::string>> Rollout::find_lasting_damage() {
  const bool may_have_migrated = has_migrated_ || is_released_in_place(service_.entry());
  if (!may_have_migrated || is_damage_shared_ || status().was_aborted || figures_of(evidence().recent).count == 0)
    co_return std::nullopt;
  co_await observe();
  observer_.discard_old();
  std::optional<std::string> damage;
  for (const auto end = steady_now() + std::min(request_.step_duration, kMaxBaselineDuration);
       !damage && steady_now() < end;) {
    co_await sleep(kMeasureInterval);
    co_await observe();
    damage = find_damage(evidence(), request_.tolerances);
  }
  co_return damage;
}

std::string Rollout::advice_on_damage() const {
  if (!has_migrated_) return "look for a cause that they share, such as a migration at the start or another service";
  return "a rollback undoes no migration, so release one that repairs the database, or restore a backup";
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
    own_ids_.insert(*instance->process().id().get());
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

Task<> Rollout::observe() {
  if (compares()) co_await observer_.read();
}

Evidence Rollout::evidence() const {
  Evidence seen = observer_.evidence();
  seen.has_migrated = has_migrated_;
  return seen;
}

Task<> Rollout::measure() {
  if (!compares()) co_return;
  co_await observer_.read();
  const Evidence seen = evidence();
  status().old_version = figures_of(is_released_in_place(service_.entry()) ? seen.earlier : seen.old_version);
  status().new_version = figures_of(seen.new_version);
  const auto [found, damage] = co_await blocking(
      [&] { return std::pair(find_regression(seen, request_.tolerances), find_damage(seen, request_.tolerances)); });
  const char* since = has_migrated_ ? "since the migrations" : "since the release began";
  if (found && found->is_shared) {
    is_damage_shared_ = true;
    co_await Error::aborted("both versions are broken {}: {}; {}", since, found->text, advice_on_damage());
  }
  if (found) co_await Error(Code::kAborted, found->text);
  // If only the old version suffers, the way out is forward.
  if (damage && !std::exchange(has_reported_damage_, true))
    note(fmt::format("release {} is broken {}: {}", origin_.number, since, *damage), Tone::kWarning);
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
