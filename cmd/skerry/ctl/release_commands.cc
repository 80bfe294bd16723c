// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/release_commands.h"

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include <csignal>
#include <cstdio>

#include "cmd/skerry/ctl/console_commands.h"
#include "cmd/skerry/ctl/conventions.h"
#include "cmd/skerry/ctl/text_table.h"

#include "platform/dev/upgrade_status.h"
#include "platform/release/release_status.h"
#include "platform/release/stored_folder.h"
#include "skerry/async/blocking.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/quantity.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/http/uri.h"

namespace skerry::cmd {
namespace {

using platform::release::Phase;
using platform::release::ServiceReleases;

constexpr const char* kUpgradePath = "/api/project/upgrade";
constexpr std::chrono::milliseconds kProgressPollInterval{100};
// The dashboard restarts during an upgrade.
constexpr std::chrono::seconds kMaxUpgradeSilence{30};
constexpr std::size_t kShownChecksumDigits = 12;

std::string releases_path(const std::string& service, std::string_view last) {
  return fmt::format("/api/project/services/{}/{}", http::percent_encode(service), last);
}

template <class Duration>
void add_duration(CLI::App& command, const char* name, Duration& value, const char* what, const char* usual) {
  const auto take = [&value](const std::string& text) {
    const std::optional<std::chrono::milliseconds> parsed = parse_flag_duration(text, std::chrono::hours(24));
    if (parsed) value = *parsed;
    return parsed ? std::string() : std::string("expected a duration with a unit, up to 24h, such as 30s");
  };
  command.add_option(name)->description(what)->type_name("DURATION")->default_str(usual)->check(take, "", "");
}

std::string releases_table(const std::vector<ServiceReleases>& services) {
  TextTable table({"SERVICE", "RELEASE", "STATE", "TIME", "BY", "SHA-256", "SOURCE", "REASON"});
  for (const ServiceReleases& service : services) {
    for (const platform::release::Release& one : service.releases) {
      std::string state = to_json(one.state);
      std::erase(state, '"');
      table.add({service.service, std::to_string(one.number), state, one.time, one.actor,
                 one.sha256.substr(0, kShownChecksumDigits), one.source, one.reason});
    }
  }
  return table.empty() ? "nothing has been released; see skerry ctl release --help\n" : table.text();
}

std::string upgrade_progress(const platform::UpgradeStatus& status) {
  const platform::UpgradePhase phase = status.phase;
  if (phase == platform::UpgradePhase::kWaiting) return "waiting until this is corrected: " + status.failure;
  if (phase == platform::UpgradePhase::kPreparing) return "starting a stand-in for the gateway";
  if (phase == platform::UpgradePhase::kHandingOver) return "the old gateway finishes its requests";
  return "the platform has restarted, and the stand-in finishes its requests";
}

}  // namespace

ReleaseCommands::ReleaseCommands(CLI::App& app) {
  CLI::App& ctl = *app.get_subcommand("ctl");
  add_release(ctl);
  CLI::App* back = add(ctl, "rollback", "Return a service to its previous release, or abort the release under way");
  back->add_option("SERVICE", service_, "A service of the project file")->required()->check(refuse_empty_name, "", "");
  back->add_option("--to", rollback_.to, "The number of another release that is kept");
  back->add_flag("--no-wait", no_wait_, "Do not wait for the outcome");
  CLI::App* on = add(ctl, "promote", "Let a release go on that was started with --manual and waits");
  on->add_option("SERVICE", service_, "A service of the project file")->required()->check(refuse_empty_name, "", "");
  on->add_flag("--no-wait", no_wait_, "Do not wait for the outcome");
  add(ctl, "releases", "List the versions that have been released, newest first")
      ->add_option("SERVICE", service_, "Only those of this service");
  add(ctl, "upgrade", "Replace the running skerry with the file at its path, while requests and services go on");
}

CLI::App* ReleaseCommands::add(CLI::App& ctl, const char* name, const char* what) {
  CLI::App* command = ctl.add_subcommand(name, what);
  add_dashboard_options(*command, arguments_);
  command->add_flag("--json", arguments_.json, "Print JSON");
  command->preparse_callback([this, name](std::size_t) { command_ = name; });
  return command;
}

void ReleaseCommands::add_release(CLI::App& ctl) {
  CLI::App& command =
      *add(ctl, "release", "Start a new version beside the old one, shift the requests, and keep the better one");
  command.add_option("SERVICE", service_, "A service of the project file")
      ->required()
      ->check(refuse_empty_name, "", "");
  command
      .add_option("PROGRAM", program_,
                  "The new executable or folder, which is copied; without it, only settings change")
      ->check(refuse_empty_name, "", "");
  add_settings(command);
  command.add_option("--steps", request_.steps, "The new version's percentages of the requests; 100 always follows")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->default_str("10,50");
  add_duration(command, "--step-duration", request_.step_duration, "How long each step is watched", "30s");
  platform::release::Tolerances& tolerances = request_.tolerances;
  command
      .add_option("--max-error-increase", tolerances.max_error_increase,
                  "Percentage points by which it may fail more often than the old version")
      ->capture_default_str();
  command.add_option("--max-4xx-increase", tolerances.max_refusal_increase, "The same for responses with a 4xx status")
      ->default_str("2");
  command
      .add_option("--max-slowdown", tolerances.max_slowdown, "Factor by which it may be slower than the old version")
      ->capture_default_str();
  add_duration(command, "--fast-enough", tolerances.fast_enough, "A duration that never counts as slow", "50ms");
  command
      .add_option("--min-requests", request_.min_requests, "Roll back unless it has handled so many requests or events")
      ->capture_default_str();
  command.add_flag_callback(
      "--no-migrate", [this] { request_.migrates = false; }, "Do not run the program with --migrate-only first");
  add_gates(command);
  command.add_flag("--no-wait", no_wait_, "Do not wait for the outcome");
}

void ReleaseCommands::add_settings(CLI::App& command) {
  const auto add_list = [&command](const char* name, const char* type, std::vector<std::string>& list,
                                   const char* what) {
    command.add_option(name, list, what)->type_name(type)->allow_extra_args(false);
  };
  add_list("--env", "NAME=VALUE", settings_.assignments, "A variable of this and later releases; may use ${file:PATH}");
  add_list("--env-file", "FILE", settings_.files, "A file of such variables; --env overrides it");
  add_list("--unset", "NAME", settings_.unset, "Drop a variable of the current release");
  add_list("--not-secret", "NAME", settings_.not_secret, "Store this variable although it looks like a secret");
}

void ReleaseCommands::add_gates(CLI::App& command) {
  using Texts = std::vector<std::string>;
  const auto add_list = [&command](const char* name, const char* type, std::optional<Texts>& list, const char* what) {
    command.add_option_function<Texts>(
               name, [&list](const Texts& given) { list = given; }, what)
        ->type_name(type)
        ->allow_extra_args(false);
  };
  add_list("--ignore", "NAME", request_.ignored, "A route, topic or queue that it drops or changes on purpose");
  command.add_option("--smoke-test", smoke_test_, "An executable that must exit with 0; it gets SKERRY_RELEASE_URL")
      ->type_name("FILE");
  add_duration(command, "--smoke-timeout", request_.smoke_timeout, "How long the smoke test may take", "1m");
  add_list("--require", "PROMQL", request_.conditions, "A comparison that must hold after each step; may use $version");
  command.add_flag_callback(
      "--manual", [this] { request_.is_manual = true; }, "Wait for skerry ctl promote before the old version stops");
}

void ReleaseCommands::show_progress(const std::string& line) const {
  if (!arguments_.json && print_to(stdout, "{}\n", line)) (void)std::fflush(stdout);
}

Task<> ReleaseCommands::release(std::string* output) const {
  if (program_.empty() && settings_.empty())
    co_await Error::invalid_argument(
        "name a program or a folder, or change a setting with --env, --env-file or --unset");
  const auto change = co_await blocking([this] { return platform::release::read_settings(settings_); });
  // Without a platform, nothing is to be left in the directory.
  (void)co_await call_dashboard(arguments_, "GET", releases_path(service_, "releases"));
  const std::filesystem::path data = co_await data_directory_of(arguments_);
  platform::release::ReleaseRequest request = request_;
  std::error_code ignored;
  if (!program_.empty()) request.source = std::filesystem::absolute(program_, ignored).lexically_normal();
  std::string json;
  {
    platform::release::StagedFolder folder;
    const Defer unstage([&] {
      for (const std::string& name : {request.staged, request.smoke_test.value_or(""), request.settings.value_or("")}) {
        if (!name.empty()) std::filesystem::remove_all(data / name, ignored);
      }
    });
    if (std::filesystem::is_directory(program_, ignored)) {
      folder = co_await blocking([&] { return platform::release::stage_folder(program_, data, service_); });
      request.staged = folder.name;
    } else if (!program_.empty()) {
      request.staged = co_await blocking([&] { return platform::release::stage_program(program_, data); });
    }
    if (!settings_.empty())
      request.settings = co_await blocking([&] { return platform::release::stage_settings(change, data); });
    if (smoke_test_)
      request.smoke_test = co_await blocking([&] { return platform::release::stage_program(*smoke_test_, data); });
    co_await request.validate();
    json = co_await call_dashboard(arguments_, "POST", releases_path(service_, "releases"), to_json(request));
  }
  co_await follow(std::move(json), output);
}

// For `rollback` and `promote`, which sends an empty object.
Task<> ReleaseCommands::decide(std::string* output) const {
  std::string json = co_await call_dashboard(arguments_, "POST", releases_path(service_, command_), to_json(rollback_));
  co_await follow(std::move(json), output);
}

Task<> ReleaseCommands::follow(std::string json, std::string* output) const {
  const ServiceReleases first = co_await parse_json<ServiceReleases>(json);
  if (!first.rollout) co_await Error::failed_precondition("the response is not that of skerry; check --dashboard");
  platform::release::RolloutStatus rollout = *first.rollout;
  // An abort or a promotion has nothing to do with what came before it.
  std::size_t shown = command_ == "release" ? 0 : rollout.notes.size();
  for (;; co_await sleep(kProgressPollInterval)) {
    for (; shown < rollout.notes.size(); ++shown) show_progress(rollout.notes[shown].text);
    if (no_wait_ || rollout.has_ended()) break;
    Result<std::string> next = co_await call_dashboard(arguments_, "GET", releases_path(service_, "releases")).result();
    if (!next) co_await Error(next.error()).annotate("the outcome is unknown; see skerry ctl releases");
    json = *std::move(next);
    const ServiceReleases now = co_await parse_json<ServiceReleases>(json);
    if (!now.rollout || now.rollout->id != rollout.id)
      co_await Error::aborted("another release has followed this one; see skerry ctl releases {}", service_);
    rollout = *now.rollout;
  }
  if (arguments_.json) *output = json + "\n";
  if (no_wait_ && !arguments_.json) *output = fmt::format("see skerry ctl releases {} for the outcome\n", service_);
  const bool is_as_asked = rollout.phase != Phase::kRolledBack || (command_ == "rollback" && rollout.was_aborted);
  if (is_as_asked && !rollout.rollback_failure) co_return;
  if (!rollout.last_lines.empty()) show_progress("Its last lines:");
  for (const std::string& line : rollout.last_lines) show_progress("    " + line);
  co_await Error::aborted("release {} of {} {} rolled back: {}{}", rollout.to, service_,
                          rollout.phase == Phase::kRolledBack ? "was" : "could not be", rollout.reason,
                          rollout.rollback_failure ? "; " + *rollout.rollback_failure : "");
}

Task<> ReleaseCommands::list(std::string* output) const {
  const std::string path = service_.empty() ? "/api/project/releases" : releases_path(service_, "releases");
  const std::string json = co_await call_dashboard(arguments_, "GET", path);
  platform::release::AllReleases all;
  if (service_.empty()) {
    all = co_await parse_json<platform::release::AllReleases>(json);
  } else {
    all.services.push_back(co_await parse_json<ServiceReleases>(json));
  }
  *output = arguments_.json ? json + "\n" : releases_table(all.services);
  for (const ServiceReleases& one : all.services) {
    for (const platform::release::Release& kept : one.releases) {
      if (!arguments_.json && kept.variables && kept.state == platform::release::ReleaseState::kCurrent)
        *output += fmt::format("{}: release {} sets {}\n", one.service, kept.number, fmt::join(*kept.variables, ", "));
    }
    if (arguments_.json || !one.rollout || one.rollout->notes.empty()) continue;
    if (one.rollout->has_ended() && !one.rollout->unverified && !one.rollout->rollback_failure) continue;
    *output += fmt::format("{}: {}\n", one.service, one.rollout->notes.back().text);
  }
}

Task<> ReleaseCommands::upgrade(std::string* output) const {
  using platform::UpgradePhase;
  Result<std::string> json = co_await call_dashboard(arguments_, "POST", kUpgradePath, "{}").result();
  if (!json && json.error().code() == Code::kNotFound && dashboard_of(arguments_, arguments_.dashboard))
    co_await Error::failed_precondition("the running skerry is too old to hand over; stop it and start the new one");
  platform::UpgradeStatus status = co_await parse_json<platform::UpgradeStatus>(co_await std::move(json));
  const std::string before = status.version;
  auto heard_at = steady_now();
  for (UpgradePhase shown = UpgradePhase::kNone; status.phase != UpgradePhase::kDone;) {
    if (status.phase == UpgradePhase::kFailed)
      co_await Error::failed_precondition("skerry {} goes on running: {}", status.version, status.failure);
    if (status.phase == UpgradePhase::kNone) co_await Error::aborted("skerry has been restarted; see its log");
    if (std::exchange(shown, status.phase) != status.phase) show_progress(upgrade_progress(status));
    co_await sleep(kProgressPollInterval);
    json = co_await call_dashboard(arguments_, "GET", kUpgradePath).result();
    if (!json && steady_now() - heard_at < kMaxUpgradeSilence) continue;
    if (!json) co_await Error(json.error()).annotate("skerry has not come back; see its log");
    heard_at = steady_now();
    status = co_await parse_json<platform::UpgradeStatus>(*json);
  }
  *output = arguments_.json ? to_json(status) + "\n" : fmt::format("upgraded from {} to {}\n", before, status.version);
}

std::optional<int> ReleaseCommands::run() const {
  if (command_.empty()) return std::nullopt;
  std::signal(SIGPIPE, SIG_IGN);
  Runtime runtime({.workers = 1});
  std::string output;
  const Result<> outcome = runtime.run([&] {
    if (command_ == "release") return release(&output);
    if (command_ == "rollback" || command_ == "promote") return decide(&output);
    return command_ == "upgrade" ? upgrade(&output) : list(&output);
  });
  return finish_ctl(command_, outcome, output);
}

}  // namespace skerry::cmd
