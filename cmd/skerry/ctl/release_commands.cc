// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/release_commands.h"

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include <csignal>
#include <cstdio>

#include "cmd/skerry/ctl/console_commands.h"
#include "cmd/skerry/ctl/conventions.h"
#include "cmd/skerry/ctl/text_table.h"

#include "platform/control/change_note.h"
#include "platform/control/host_receiver.h"
#include "platform/control/project_client.h"
#include "platform/hosting/stop_signals.h"
#include "platform/release/release_status.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/quantity.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

constexpr const char* kReleaseNotes = R"(
The exit code is 0 if the new version stays, and 1 if it is refused or rolled back. The release goes on if
you close the terminal, but not if skerry run stops. It needs write access to the data directory, and is
refused under --watch.

Verdicts:
- A difference counts only when chance cannot explain it. A step that ends with a suspicion lasts up to four
  times as long. With --step-duration 0s, nothing is compared. A request counts when it has ended.
- For 4xx, the tolerance is ten points if the old version was measured at another time. Jobs are never too
  slow.
- It is also rolled back if a route has vanished, if it gets none of its requests, or if it leaves a busy
  topic or queue untouched for 20 s. Failures that began before the release do not count.
- A command is judged by the gateway's responses for each route, and with a sidecar also by other services'
  calls.

Gates:
- The smoke test runs once, before the first new instance gets requests. It has the service's environment
  and SKERRY_GATEWAY. Its own requests are not judged.
- Each of up to ten conditions is a comparison without bool, which holds if any series passes within one
  more step. No data counts as false. $version is the new instances' version label, such as r2.
- A manual release waits up to 24 hours after the last step in which both versions run.

Programs and folders:
- The first release saves the running program as release 1. The project file's program must still exist. You
  may move it, but replacing it has no effect. To stop using releases, stop skerry run, remove
  releases/SERVICE from the data directory, and confirm that at the next start.
- Only a program gets the step for migrations, and only if it runs beside the old version. A script gets it
  if its help lists --migrate-only.
- One file replaces a command's first word, but not a launcher of another name, such as /usr/bin/node.
- A folder becomes the working directory, with all of its files, including .git and .env. It is refused if
  it has more than 200,000 entries, a socket, a pipe, a device, or a relative link that leads out of it.
  Releases share equal files. Release 1 is the project's own working directory, which is not copied.
- The copy is read-only, except for root. Files that a program writes there are a problem, and are never
  deleted.

Settings:
- They win over the project file, are inherited by later releases, and take at most 128 KiB. ${file:PATH} is
  read whenever a process starts, ${NAME} is a variable of skerry run, and $${ is a literal ${.
- Only the project file may set PORT, libpq's variables, OTEL_EXPORTER_*, and SKERRY_* other than
  SKERRY_CONFIG_*, SKERRY_LOG_* and SKERRY_WORKERS.

Over ssh:
- The login must ask no questions, and both ends need the same version of skerry. Files are named on this
  machine, and ${file:PATH} on the server.
- Nothing changes if a host does not answer, is busy, or has missed a release that this one does not make up
  for.
- The first host runs all steps, and each further one is watched for one step. If one fails, the others
  return to the old version, unless they have had the new one for 24 hours.
- A broken connection is made again three times. After that, run the command again: it skips the hosts that
  are done.)";
constexpr const char* kRollbackNotes = R"(
It skips the steps, and undoes no migration. The last five replaced and the last five rolled back releases
are kept.
- If the old version waits 10 s for a lock on its database, the new one is stopped first. If the old version
  does not start, the new one stays, and the exit code is 1.
- It waits for a registry that is down. On a full disk, it is recorded once there is room; until then, a
  restart of skerry run undoes it.
- With --ssh, it takes back the version on trial, or else the newest, on the hosts that have it. Each host
  numbers its own releases, so --to needs a single host.)";
constexpr const char* kUpgradeNotes = R"(
If the new version cannot run the project or open the data, the old one goes on, and the exit code is 1. If
neither can start, a second process keeps serving the gateway until you correct the cause.
- It is refused during a release, on a nearly full disk, while changes of services, platform or gateway are
  not applied, and if the gateway listens on a Unix domain socket.
- Downloads, WebSockets and event streams that outlast the routes' deadlines are cut. The gateway forgets
  its cache, the counts of its limits, and its switches. Clients of the registry and the broker must
  reconnect.
- Sleeping services are woken first. A sidecar keeps the old version until its service restarts. What
  services print meanwhile may be missing from the log search.
- It is not tested under systemd or with control groups.)";

using platform::release::ServiceReleases;

// As in the systemd unit of the manual.
constexpr const char* kServerDataDirectory = "/var/lib/skerry";
constexpr std::size_t kShownChecksumDigits = 12;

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
  add_outcome_options(*back);
  back->footer(kRollbackNotes);
  CLI::App* on = add(ctl, "promote", "Let a release go on that was started with --manual and waits");
  on->add_option("SERVICE", service_, "A service of the project file")->required()->check(refuse_empty_name, "", "");
  add_outcome_options(*on);
  CLI::App* listing = add(ctl, "releases", "List the versions that have been released, newest first");
  add_ssh_options(*listing)->needs(listing->add_option("SERVICE", service_, "Only those of this service"));
  add(ctl, "upgrade", "Replace the running skerry with the file at its path, while requests and services go on")
      ->footer(kUpgradeNotes);
  add(ctl, "receive", "Carry out what --ssh sends; it is the only command that such a key needs");
}

CLI::App* ReleaseCommands::add(CLI::App& ctl, const char* name, const char* what) {
  CLI::App* command = ctl.add_subcommand(name, what);
  add_dashboard_options(*command, arguments_);
  command->add_flag("--json", arguments_.json, "Print JSON");
  command->preparse_callback([this, name, command](std::size_t) {
    command_ = name;
    parsed_ = command;
  });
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
  command.footer(kReleaseNotes);
  add_outcome_options(command);
}

void ReleaseCommands::add_outcome_options(CLI::App& command) {
  CLI::Option* no_wait = command.add_flag("--no-wait", no_wait_, "Do not wait for the outcome");
  add_ssh_options(command)->excludes(no_wait);
}

CLI::Option* ReleaseCommands::add_ssh_options(CLI::App& command) {
  CLI::Option* ssh =
      command
          .add_option("--ssh", ssh_.hosts, "Do it on these servers in turn, where --data defaults to /var/lib/skerry")
          ->type_name("HOST,...")
          ->delimiter(',')
          ->allow_extra_args(false)
          ->check(refuse_empty_name, "", "")
          ->excludes("--dashboard");
  command.add_option("--ssh-command", ssh_.command, "How to run ssh, such as 'ssh -i KEY'")->needs(ssh);
  command.add_option("--remote-skerry", ssh_.skerry, "How to run skerry there, such as 'sudo -n skerry'")->needs(ssh);
  return ssh;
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

Task<platform::NewVersion> ReleaseCommands::new_version(platform::release::ReleaseRequest* request) const {
  if (program_.empty() && settings_.empty())
    co_await Error::invalid_argument(
        "name a program or a folder, or change a setting with --env, --env-file or --unset");
  std::error_code ignored;
  if (!program_.empty()) request->source = std::filesystem::absolute(program_, ignored).lexically_normal();
  platform::NewVersion version{.program = program_, .smoke_test = smoke_test_};
  version.settings = co_await blocking([this] { return platform::release::read_settings(settings_); });
  co_return std::move(version);
}

Task<> ReleaseCommands::change(std::string* output) const {
  using enum platform::ReleaseClient::Following;
  const platform::ReleaseClient client{arguments_, service_, [this](const std::string& line) { show_progress(line); }};
  std::string json;
  if (command_ == "release") {
    platform::release::ReleaseRequest request = request_;
    platform::NewVersion version = co_await new_version(&request);
    json = co_await client.release(std::move(request), std::move(version));
  } else {
    json = co_await client.decide(command_, rollback_);
  }
  const auto what = command_ == "release" ? kRelease : command_ == "rollback" ? kRollback : kPromotion;
  Result<> outcome = co_await client.follow(&json, what, !no_wait_).result();
  if (arguments_.json && !json.empty()) *output = json + "\n";
  if (no_wait_ && !arguments_.json) *output = fmt::format("see skerry ctl releases {} for the outcome\n", service_);
  co_await std::move(outcome);
}

Task<> ReleaseCommands::change_fleet(platform::release::Fleet* fleet) const {
  if (ssh_.hosts.empty()) co_await Error::invalid_argument("--ssh: must not be empty");
  if (command_ == "rollback") co_return co_await fleet->roll_back(rollback_);
  if (command_ == "releases") co_return co_await fleet->look();
  if (command_ == "promote") co_return co_await fleet->promote();
  platform::release::ReleaseRequest request = request_;
  platform::NewVersion version = co_await new_version(&request);
  co_await fleet->release(std::move(request), version.program, version.smoke_test.value_or(""), version.settings);
}

Task<> ReleaseCommands::change_over_ssh(SignalSet* signals, std::string* output) const {
  const std::string data = parsed_->count("--data") > 0 ? std::string(arguments_.data) : kServerDataDirectory;
  platform::release::Fleet fleet(ssh_, {.service = service_, .data = data, .actor = platform::ctl_actor()},
                                 [this](const std::string& line) { show_progress(line); });
  const char* advice = "what has begun on a host goes on; run the same command again to finish";
  Result<> outcome = co_await race(change_fleet(&fleet), platform::fail_on_signal(signals, advice)).result();
  for (const std::string& warning : fleet.warnings()) print_to(stderr, "warning: {}\n", warning);
  const std::vector<platform::release::FleetHost> states = fleet.states();
  for (const platform::release::FleetHost& host : states) {
    show_progress(fmt::format("{} {}", host.ssh, host.state));
    if (command_ == "releases" && host.details) show_progress(releases_table({{service_, host.details->releases}}));
  }
  if (arguments_.json) *output = to_json(states) + "\n";
  co_await std::move(outcome);
}

Task<> ReleaseCommands::list(std::string* output) const {
  const platform::ReleaseClient client{arguments_, service_, nullptr};
  Task<std::string> asking =
      service_.empty() ? platform::call_dashboard(arguments_, "GET", "/api/project/releases") : client.get();
  const std::string json = co_await std::move(asking);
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
  const platform::Upgrade done = co_await platform::upgrade_platform(
      arguments_, [this](const platform::UpgradeStatus& status) { show_progress(upgrade_progress(status)); });
  *output = arguments_.json ? to_json(done.status) + "\n"
                            : fmt::format("upgraded from {} to {}\n", done.former_version, done.status.version);
}

std::optional<int> ReleaseCommands::run() const {
  if (command_.empty()) return std::nullopt;
  std::signal(SIGPIPE, SIG_IGN);
  std::string output;
  if (parsed_->get_option_no_throw("--ssh") != nullptr && parsed_->count("--ssh") > 0) {
    // If the parent left SIGCHLD ignored, the kernel would discard the exit status of ssh.
    std::signal(SIGCHLD, SIG_DFL);
    SignalSet signals = platform::stop_signals();
    const Result<> outcome = Runtime({.workers = 1}).run([&] { return change_over_ssh(&signals, &output); });
    return finish_ctl(command_, outcome, output);
  }
  const Result<> outcome = Runtime({.workers = 1}).run([&] {
    if (command_ == "receive") return platform::receive_host_command(arguments_, parsed_->count("--data") > 0);
    if (command_ == "releases") return list(&output);
    return command_ == "upgrade" ? upgrade(&output) : change(&output);
  });
  return finish_ctl(command_, outcome, output);
}

}  // namespace skerry::cmd
