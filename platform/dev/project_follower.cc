// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/project_follower.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "platform/backup/stores_file.h"
#include "platform/check/project_check.h"
#include "platform/dev/platform.h"
#include "platform/supervisor/listing.h"
#include "platform/supervisor/on_worker.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/config/yaml.h"

namespace skerry::platform {
namespace {

// A change counts once two polls agree, so that its writer can finish.
constexpr std::chrono::milliseconds kProjectPollInterval{500};
// What a refused version lacks may arrive later: a program, a secret, the registry.
constexpr std::chrono::seconds kRefusedRetryInterval{5};
constexpr const char* kUpdateObjectives = "update the objectives";

std::vector<std::string> followed_files(const DevSettings& settings) {
  std::vector<std::string> files = settings.project.source.files;
  const std::filesystem::path folder = std::filesystem::path(settings.project_file).parent_path();
  for (const ServiceEntry& service : settings.project.services) {
    for (const EnvFile& file : service.env_files) files.push_back((folder / file.path).string());
  }
  return files;
}

// Blocks.
SourceFiles stamps_of(const std::vector<std::string>& files) {
  SourceFiles stamps;
  for (const std::string& file : files) stamps[file] = stamp_of(file).value_or(FileStamp());
  return stamps;
}

// `fetch-secrets >web.env` empties the file long before it writes it.
Result<> check_none_emptied(const SourceFiles& before, const SourceFiles& now) {
  for (const auto& [path, stamp] : now) {
    const bool is_empty = stamp != FileStamp() && stamp[1] == 0;
    if (!is_empty || !before.contains(path) || before.at(path)[1] == 0) continue;
    return fail(
        Error::failed_precondition("{} has become empty; run skerry ctl apply if that is meant", path.string()));
  }
  return {};
}

// The sections as written. `platform` lacks the URLs that only services use.
boost::json::object comparable_sections(const ProjectFile& project) {
  boost::json::value document = config::parse_yaml_as_strings(project.text).value_or(nullptr);
  boost::json::object& sections = document.is_object() ? document.get_object() : document.emplace_object();
  if (!sections["platform"].is_object()) sections["platform"].emplace_object();
  for (const char* key : {"database", "redis"}) sections["platform"].get_object().erase(key);
  for (const char* key : {"services", "telemetry", "triggers", "backup"}) sections.emplace(key, nullptr);
  return sections;
}

// The running system hides that the next start, as after a reboot, would fail.
template <class T>
Result<T> needed_to_start(Result<T> outcome, bool has_fallback = false) {
  if (outcome || has_fallback || outcome.error().message().contains("; restart skerry")) return outcome;
  return fail(Error::make(outcome.error().code(), "{}; until this is corrected, skerry cannot start again",
                          outcome.error().message()));
}

// Blocks.
Result<DevSettings> read_next_version(const DevSettings& applied, bool has_fallback) {
  std::error_code ignored;
  const auto is_pipe = [&](const ProjectLayer& layer) { return std::filesystem::is_other(layer.path, ignored); };
  if (has_piped_secrets(applied) || std::ranges::any_of(applied.project.source.layers, is_pipe)) {
    return fail(Error::failed_precondition(
        "the project or a secret comes from a pipe, which can be read only once; restart skerry"));
  }
  return needed_to_start(combine_settings(read_checked_project(applied.project_file, {.flags = &applied.options}),
                                          applied.options, applied.inherited),
                         has_fallback);
}

// Fails if the services cannot be applied without the rest.
Result<std::vector<std::string>> parts_that_need_a_restart(const ProjectFile& first, const ProjectFile& applied,
                                                           const ProjectFile& next) {
  const boost::json::object before = comparable_sections(first);
  const boost::json::object after = comparable_sections(next);
  if (after.at("services").is_null() && !applied.services.empty()) {
    return fail(
        Error::failed_precondition("the services section is missing; write services: [] to remove all services"));
  }
  if (before.at("platform") != after.at("platform")) {
    return fail(Error::failed_precondition("the platform section has changed; restart skerry, or undo that change"));
  }
  std::vector<std::string> parts{"telemetry", "triggers", "backup"};
  std::erase_if(parts, [&](const std::string& key) { return before.at(key) == after.at(key); });
  return parts;
}

// A file that was cut off may still be valid. Empty if `next` admits no further caller without saying so.
std::string lost_policy(const ProjectFile& applied, const ProjectFile& next) {
  if (!applied.mtls || !next.mtls || applied.mtls->policies.empty()) return {};
  const std::vector<Policy>& before = applied.mtls->policies;
  const std::vector<Policy>& after = next.mtls->policies;
  if (after.empty()) {
    const bool is_meant = comparable_sections(next)["policies"].is_array();
    return is_meant ? "" : "the policies are missing; write policies: [] to admit every caller";
  }
  for (const ServiceEntry& service : next.services) {
    if (applied.mtls->caller_rules(service.own_name()).empty() || !next.mtls->caller_rules(service.own_name()).empty())
      continue;
    return fmt::format("{0} has lost its last policy; write {{from: \"*\", to: {0}}} to admit every caller",
                       service.own_name());
  }
  if (after.size() > before.size() || std::ranges::count(before, after.back()) > 0) return {};
  const Policy& old = before[after.size() - 1];
  Policy restored = after.back();
  if (restored.methods.empty()) restored.methods = old.methods;
  if (restored.path_prefix.empty() && old.path_prefix != "/") restored.path_prefix = old.path_prefix;
  return restored == old ? "the last policy has lost a condition; list its methods, or write path_prefix: /" : "";
}

bool changes_objectives(const ProjectFile& applied, const ProjectFile& next) {
  const std::vector<collector::MonitoredService>& before = applied.telemetry.alerts.services;
  const auto figures = [](const collector::Slo& slo) {
    return std::tie(slo.availability, slo.latency, slo.latency_target);
  };
  return std::ranges::any_of(next.telemetry.alerts.services, [&](const collector::MonitoredService& service) {
    const auto old = std::ranges::find(before, service.name, &collector::MonitoredService::name);
    return old != before.end() && figures(old->slo) != figures(service.slo);
  });
}

// An error has a line for each mistake.
std::string on_one_line(std::string text) {
  for (std::size_t at = 0; (at = text.find('\n', at)) != std::string::npos;) text.replace(at, 1, "; ");
  return text;
}

std::string descriptions_of(const std::vector<ServiceChange>& changes) {
  std::string all;
  for (const ServiceChange& change : changes) all.append(all.empty() ? "" : "; ").append(change.description);
  return all;
}

}  // namespace

ProjectFollower::ProjectFollower(Supervisor& supervisor, release::ReleaseManager& releases, DataGuard& data,
                                 std::shared_ptr<Terminal> terminal, Prepare prepare)
    : supervisor_(supervisor),
      releases_(releases),
      data_(data),
      worker_(*Worker::current()),
      terminal_(std::move(terminal)),
      prepare_(std::move(prepare)),
      first_(supervisor.settings()),
      files_(followed_files(*first_)),
      taken_(stamps_of(files_)),
      has_fallen_back_(!first_->stands_in_because.empty()) {
  if (has_fallen_back_) report(fail(Error::failed_precondition("{}", first_->stands_in_because)), false);
}

void ProjectFollower::add_routes(http::Routes& routes) {
  routes.get("/api/project/changes", [this](http::Request) { return answer(false); });
  routes.post("/api/project/apply", [this](http::Request) { return answer(true); });
}

Task<std::vector<dashboard::Problem>> ProjectFollower::problems() {
  std::vector<dashboard::Problem> found = *problems_.get();
  if (const auto error = last_good_error_.get(); !error->empty())
    found.push_back(
        {.id = "project/last-good", .title = "The last good version of the project is of no use", .cause = *error});
  co_return found;
}

Task<http::Response> ProjectFollower::answer(bool applies) {
  Result<ProjectChanges> outcome;
  co_await on_worker<void>(&worker_, [&] {
    if (applies) failed_version_.clear();
    return take(applies ? Taking::kWhole : Taking::kDryRun, &outcome);
  });
  if (!outcome) co_await Error::failed_precondition("the services are unchanged: {}", outcome.error().message());
  http::Response response = http::json(to_json(*outcome));
  if (!applies) co_return std::move(response);
  const std::string done = outcome->changes.empty() ? "no change" : descriptions_of(outcome->changes);
  co_return dashboard::describe_change(std::move(response), "applied the project file: " + done);
}

Task<> ProjectFollower::run(Platform* platform) {
  platform_ = platform;
  const Defer ended([this] { platform_ = nullptr; });
  const Taking unasked = first_->options.is_production ? Taking::kDryRun : Taking::kGatewayAlone;
  SourceFiles seen = taken_;
  for (auto taken_at = steady_now();;) {
    co_await skerry::internal::pause_between_rounds(kProjectPollInterval);
    (void)co_await judge_version();
    const Result<SourceFiles> now = co_await stamps().result();
    if (!now || std::exchange(seen, *now) != *now) continue;
    if (seen == taken_ && (!is_unapplied_ || steady_now() - taken_at < kRefusedRetryInterval)) continue;
    if (Result<> whole = check_none_emptied(taken_, seen); !whole) {
      report(fail(std::move(whole)), false);
      continue;
    }
    taken_ = seen;
    taken_at = steady_now();
    Result<ProjectChanges> outcome;
    co_await take(first_->options.apply == "auto" ? Taking::kWhole : unasked, &outcome);
  }
}

Task<ProjectChanges> ProjectFollower::preview() {
  Result<ProjectChanges> outcome;
  co_await take(Taking::kDryRun, &outcome);
  // An upgrade applies them itself.
  if (outcome)
    std::erase_if(outcome->changes, [](const ServiceChange& one) { return one.description == kUpdateObjectives; });
  co_return co_await std::move(outcome);
}

Task<bool> ProjectFollower::judge_version() {
  const Mutex::Guard guard = co_await examining_.lock();
  if (platform_ == nullptr || supervisor_.is_frozen()) co_return false;
  const Result<std::optional<std::string>> outage = co_await last_good_.look().result();
  Result<> done;
  if (!outage) done = fail(Error(outage.error()).annotate("cannot keep the project as the last good version"));
  if (outage && *outage) done = co_await return_to_last_good(**outage).result();
  const std::string error = done ? "" : on_one_line(done.error().message());
  if (error != *last_good_error_.get()) {
    if (!done) terminal_->say("warning: " + error);
    last_good_error_.set(error);
  }
  co_return done && outage->has_value();
}

Task<std::string> ProjectFollower::apply_last_good(std::string outage) {
  const std::shared_ptr<const DevSettings> applied = supervisor_.settings();
  std::string failed = co_await blocking([&] { return version_text_of(*applied); });
  const DevSettings former = co_await last_good_.settings(outage);
  (void)co_await blocking([&] { return parts_that_need_a_restart(first_->project, former.project, former.project); });
  ProjectChanges found{.changes = supervisor_.changes_for(former)};
  co_await carry_out(&former, &found, true);
  co_return failed;
}

Task<> ProjectFollower::return_to_last_good(std::string outage) {
  Result<std::string> failed = co_await apply_last_good(outage).result();
  if (!failed) co_await Error(failed.error()).annotate("cannot return to the last good version of the project");
  failed_version_ = *std::move(failed);
  outage_ = outage + "; correct the project, or run skerry ctl apply to try it again";
  has_fallen_back_ = true;
  terminal_->note_change({"restart"}, {}, "returned to the last good version of the project");
  report(fail(Error::failed_precondition("{}", outage_)), false);
}

Task<SourceFiles> ProjectFollower::stamps() const {
  return blocking([files = files_] { return stamps_of(files); });
}

Task<> ProjectFollower::take(Taking taking, Result<ProjectChanges>* outcome) {
  const Mutex::Guard guard = co_await examining_.lock();
  if (platform_ == nullptr) co_await Error::unavailable("the platform is starting or stopping; try again later");
  *outcome = co_await examine(&taking).result();
  const bool applies = taking == Taking::kWhole;
  // A dry run must not start or end the retries of a version that applies by itself.
  if (applies || first_->options.apply != "auto") report(*outcome, applies);
}

Task<ProjectChanges> ProjectFollower::examine(Taking* taking) {
  const std::shared_ptr<const DevSettings> applied = supervisor_.settings();
  const SourceFiles before = co_await stamps();
  const DevSettings next = co_await blocking([&] { return read_next_version(*applied, last_good_.exists()); });
  const SourceFiles after = co_await stamps();
  if (before != after) co_await Error::unavailable("a file is still being written");
  // This version may yet be refused.
  files_ = followed_files(next);
  std::ranges::move(followed_files(*applied), std::back_inserter(files_));
  if (!failed_version_.empty()) {
    const std::string version = co_await blocking([&] { return version_text_of(next); });
    if (version == failed_version_) co_await Error(Code::kFailedPrecondition, outage_);
  }
  ProjectChanges found{.changes = supervisor_.changes_for(next), .warnings = next.project.warnings};
  found.needs_restart =
      co_await blocking([&] { return parts_that_need_a_restart(first_->project, applied->project, next.project); });
  const std::string loss = co_await blocking([&] { return lost_policy(applied->project, next.project); });
  if (!loss.empty()) co_await Error(Code::kFailedPrecondition, loss);
  if (*taking == Taking::kGatewayAlone && found.changes.empty() && next.project.gateway != applied->project.gateway)
    *taking = Taking::kWhole;
  const bool applies = *taking == Taking::kWhole;
  co_await carry_out(&next, &found, applies);
  if (changes_objectives(applied->project, next.project))
    found.changes.push_back({"", ChangeAction::kAdjust, kUpdateObjectives});
  if (!applies) co_return std::move(found);
  // The next look repeats a failed attempt, and reports it.
  (void)co_await last_good_.follow().result();
  has_fallen_back_ = false;
  failed_version_.clear();
  taken_ = after;
  files_ = followed_files(next);
  for (const std::string& warning : found.warnings) {
    if (std::ranges::count(applied->project.warnings, warning) == 0) terminal_->say("warning: " + warning);
  }
  co_return std::move(found);
}

Task<> ProjectFollower::carry_out(const DevSettings* next, ProjectChanges* found, bool applies) {
  const std::shared_ptr<const DevSettings> applied = supervisor_.settings();
  if (applies) co_await prepare_(next);
  std::map<std::string, LaunchPlan> plans = co_await blocking([&] {
    const bool has_fallback = last_good_.exists() && has_same_access(applied->project, next->project);
    return needed_to_start(supervisor_.plans_for(*next), has_fallback);
  });
  Result<DataGuard::Checked> verdict = co_await data_.check(next).result();
  DataGuard::Checked checked = co_await needed_to_start(std::move(verdict));
  if (!applies) co_return co_await with_gateway(next, found, {});
  co_await check_registry(found->changes);
  co_await blocking([next] { return backup::write_stores(*next); });
  const Defer settled([this] { supervisor_.forget_expected(); });
  co_await supervisor_.expect(next);
  Result<> taken =
      co_await with_gateway(next, found, [&] { return supervisor_.apply(*next, std::move(plans)); }).result();
  // Backups must go on describing the services that run.
  if (!taken) co_await blocking([&applied] { return backup::write_stores(*applied); });
  co_await std::move(taken);
  if (platform_ != nullptr) platform_->monitor(next->project.telemetry.alerts.services);
  co_await releases_.follow(checked.programs.moved);
  co_await data_.record(std::move(checked));
}

Task<> ProjectFollower::with_gateway(const DevSettings* next, ProjectChanges* found, std::function<Result<>()> commit) {
  if (platform_ == nullptr) co_await Error::unavailable("the platform is stopping");
  const bool is_changed = next->project.gateway != supervisor_.settings()->project.gateway;
  Result<> committed;
  const std::string keys = co_await platform_->offer_to_gateway(next->project.gateway, [&] {
    if (commit) committed = commit();
    return commit && committed;
  });
  co_await std::move(committed);
  if (keys.empty()) {
    if (is_changed) found->changes.push_back({"", ChangeAction::kAdjust, "reload the gateway"});
  } else if (commit || !found->changes.empty()) {
    co_await Error::failed_precondition("the gateway's {} changed; restart skerry, or undo that change", keys);
  } else {
    // An upgrade, which begins with a dry run, applies such keys.
    found->needs_restart.emplace_back("gateway");
  }
}

// During an outage, nothing would take the place of an instance that stops.
Task<> ProjectFollower::check_registry(std::vector<ServiceChange> changes) {
  const auto replaced = std::ranges::find_if(changes, [](const ServiceChange& change) {
    return change.action == ChangeAction::kReplace || change.action == ChangeAction::kRecreate;
  });
  if (replaced == changes.end()) co_return;
  const std::string trouble = co_await registry_trouble(supervisor_.registry(), replaced->service);
  if (!trouble.empty()) co_await Error::unavailable("{}, so new instances could not register", trouble);
}

void ProjectFollower::report(const Result<ProjectChanges>& outcome, bool applies) {
  std::vector<dashboard::Problem> found;
  if (!outcome) {
    found.push_back({.id = "project/refused",
                     .severity = has_fallen_back_ ? dashboard::Severity::kError : dashboard::Severity::kWarning,
                     .title = has_fallen_back_
                                  ? "The last good version of the project serves, because the current one fails"
                                  : "The services keep the previous version of the project file",
                     .cause = on_one_line(outcome.error().message())});
  } else if (!applies && !outcome->changes.empty()) {
    found.push_back({.id = "project/pending",
                     .title = "The project file has changes that are not applied",
                     .cause = "run skerry ctl apply to " + descriptions_of(outcome->changes)});
  }
  is_unapplied_ = !found.empty();
  if (outcome && !outcome->needs_restart.empty()) {
    found.push_back({.id = "project/restart",
                     .title = "The project file has changes that need a restart of skerry",
                     .cause = fmt::format("{}", fmt::join(outcome->needs_restart, ", "))});
  }
  for (const dashboard::Problem& problem : found) {
    if (std::ranges::count(*problems_.get(), problem.cause, &dashboard::Problem::cause) > 0) continue;
    terminal_->say(fmt::format("warning: {}: {}", problem.title, problem.cause));
  }
  problems_.set(std::move(found));
}

}  // namespace skerry::platform
