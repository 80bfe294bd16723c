// SPDX-License-Identifier: Apache-2.0
#include "platform/release/fleet.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "platform/backup/files.h"
#include "platform/backup/saved_releases.h"
#include "platform/release/stored_folder.h"
#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"
#include "skerry/base/ids.h"

namespace skerry::platform::release {
namespace {

constexpr std::size_t kShownFleetDigits = 8;

std::filesystem::path new_scratch_folder() {
  std::error_code ignored;
  const std::filesystem::path folder = std::filesystem::temp_directory_path(ignored);
  return (folder.empty() ? "/tmp" : folder) / ("skerry-release-" + random_id());
}

}  // namespace

Fleet::Fleet(const SshOptions& options, HostCommand command, const Say& say)
    : scratch_(new_scratch_folder()), say_(say), command_(std::move(command)) {
  for (const std::string& name : options.hosts) {
    if (std::ranges::count(hosts_, name, &SshHost::name) == 0) hosts_.emplace_back(name, options, scratch_, say);
  }
}

Fleet::~Fleet() { (void)backup::remove_tree(scratch_); }

// The copy gives every host the same bytes, even if a build runs meanwhile. Blocks.
Result<> Fleet::pack(const std::filesystem::path& program, const std::filesystem::path& smoke_test) {
  if (Result<> made = backup::make_private_folder(scratch_); !made) return made;
  ReleaseRequest& request = *command_.request;
  std::error_code ignored;
  command_.is_folder = std::filesystem::is_directory(program, ignored);
  if (command_.is_folder) {
    const Result<StagedFolder> staged = stage_folder(program, scratch_, "none");
    if (!staged) return fail(staged.error());
    request.staged = staged->name;
    command_.content = folder_checksum(scratch_ / staged->name);
    files_.push_back(scratch_ / staged->name / backup::kListingFile);
    const std::filesystem::path objects = scratch_ / staged->name / backup::kObjectsFolder;
    const Result<std::vector<std::string>> names = backup::names_in(objects);
    if (!names) return fail(names.error());
    for (const std::string& name : *names) objects_.push_back(objects / name);
  } else if (!program.empty()) {
    const Result<std::string> staged = stage_program(program, scratch_);
    const Result<backup::Content> content = staged ? backup::read_content(scratch_ / *staged) : fail(staged.error());
    if (!content) return fail(content.error());
    request.staged = *staged;
    command_.content = content->sha256;
    files_.push_back(scratch_ / *staged);
  } else {
    request.settings = kStagedPrefix;
  }
  if (!smoke_test.empty()) {
    const Result<std::string> staged = stage_program(smoke_test, scratch_);
    if (!staged) return fail(staged.error());
    request.smoke_test = *staged;
    files_.push_back(scratch_ / *staged);
  }
  return request.validate();
}

Task<> Fleet::send(SshHost* host, HostCommand command, std::vector<std::filesystem::path> files) {
  const Result<> done = co_await host->send(std::move(command), std::move(files)).result();
  errors_.erase(host->name());
  if (!done) co_await Error::aborted("{}: {}", host->name(), errors_[host->name()] = done.error().message());
}

Task<> Fleet::look_at(SshHost* host) { (void)co_await send(host, command_).result(); }

Task<> Fleet::look_at_all() {
  co_await blocking([this] { return backup::make_private_folder(scratch_); });
  has_asked_ = true;
  co_await with_scope([this](Scope& scope) -> Task<> {
    for (SshHost& host : hosts_) scope.go([this, &host] { return look_at(&host); });
    co_return;
  });
}

Task<> Fleet::look() {
  co_await look_at_all();
  if (errors_.empty()) co_return;
  co_await Error::unavailable(
      "no host has been changed, because of {}: {}; run the command again when that is corrected{}",
      errors_.begin()->first, errors_.begin()->second,
      errors_.size() < hosts_.size() ? ", or leave that host out until it is back" : "");
}

Task<> Fleet::release(ReleaseRequest request, std::filesystem::path program, std::filesystem::path smoke_test,
                      SettingsChange settings) {
  command_.request = std::move(request);
  command_.settings = std::move(settings);
  co_await blocking([&] { return pack(program, smoke_test); });
  co_await look();
  std::vector<SshHost*> due;
  for (SshHost& host : hosts_) {
    const HostState& state = *host.state();
    if (state.on_trial != 0 && !state.tries_wanted) {
      co_await Error::failed_precondition(
          "no host has been changed, because another release is under way on {}; wait for it, or roll it back",
          host.name());
    }
    if (state.tries_wanted) due.insert(due.begin(), &host);
    if (!state.tries_wanted && !state.runs_wanted) due.push_back(&host);
  }
  co_await check_same_outcome();
  if (due.empty()) say_("this version runs already");
  bool is_canary = due.size() == hosts_.size();
  for (SshHost* host : due) {
    const Result<> done = co_await release_on(host, std::exchange(is_canary, false)).result();
    if (done) continue;
    if (!host->state() || host->state()->tries_wanted) {
      co_await Error::unavailable(
          "{}; a release that has begun there goes on unless its skerry has stopped; run the same command again to "
          "finish",
          done.error().message());
    }
    const Result<> returned = co_await return_others(host).result();
    const std::string return_failure = returned ? "" : "; " + returned.error().message();
    co_await Error::aborted("{}{}", done.error().message(), return_failure);
  }
  if (!due.empty()) co_await confirm_release();
  warn_of_differences();
}

// A release inherits from each host what it does not bring, and no canary would try the other hosts' mixture.
Result<> Fleet::check_same_outcome() const {
  const SshHost& first = hosts_.front();
  for (const SshHost& host : hosts_) {
    std::vector<std::pair<std::string, std::string>> different;
    std::ranges::set_symmetric_difference(first.state()->variables, host.state()->variables,
                                          std::back_inserter(different));
    std::set<std::string> missing;
    for (const auto& [name, value] : different) {
      if (!command_.settings.set.contains(name) && std::ranges::count(command_.settings.unset, name) == 0)
        missing.insert(fmt::format("--env {0}=VALUE or --unset {0}", name));
    }
    if (command_.content.empty() && first.state()->content != host.state()->content)
      missing.insert("the program or folder");
    if (missing.empty()) continue;
    return fail(Error::failed_precondition(
        "no host has been changed, because {} and {} would still run different versions; to make them equal, add {}",
        first.name(), host.name(), fmt::join(missing, ", and ")));
  }
  return {};
}

// Someone else may have changed a host since its turn.
Task<> Fleet::confirm_release() {
  co_await look_at_all();
  for (const SshHost& host : hosts_) {
    if (!host.state())
      co_await Error::unavailable("{} does not confirm the release; run the same command again", host.name());
    if (!host.state()->runs_wanted)
      co_await Error::aborted("another release or a rollback has changed {} meanwhile; release one version again",
                              host.name());
  }
}

// After the canary, a host replaces its instances at once, and watches them for one step.
Task<> Fleet::release_on(SshHost* host, bool is_canary) {
  HostCommand command = command_;
  command.action = HostAction::kRelease;
  command.after = host->state()->newest;
  // A host that has missed a variable has none to drop. One that no host has is a mistake, which the host reports.
  std::erase_if(command.settings.unset, [&](const std::string& name) {
    const auto knows = [&](const SshHost& one) {
      return one.state()->runs_wanted || one.state()->variables.contains(name);
    };
    return !host->state()->variables.contains(name) && std::ranges::any_of(hosts_, knows);
  });
  if (!is_canary) {
    command.request->steps.clear();
    command.request->min_requests = 0;
    command.request->is_manual.reset();
  }
  std::vector<std::filesystem::path> files = files_;
  std::ranges::copy_if(objects_, std::back_inserter(files),
                       [host](const std::filesystem::path& object) { return !host->has_object(object.filename()); });
  if (host->state()->tries_wanted) {
    say_(host->name() + ": following the release that is under way");
  } else if (command.is_folder) {
    say_(fmt::format("{}: sending {} of {} files", host->name(), files.size() - files_.size(), objects_.size()));
  }
  return send(host, std::move(command), std::move(files));
}

Task<> Fleet::leave(SshHost* host, std::uint32_t release) {
  HostCommand command = command_;
  command.action = HostAction::kRollback;
  command.leaves = release;
  return send(host, std::move(command));
}

Task<> Fleet::return_others(const SshHost* failed) {
  std::vector<std::string> left;
  for (SshHost& host : std::views::reverse(hosts_)) {
    const HostState state = host.state().value_or(HostState());
    if (&host == failed || !state.has_brought_wanted || !state.is_recent) continue;
    say_(host.name() + ": returning to the old version");
    if (!co_await leave(&host, state.current).result()) left.push_back(host.name());
  }
  if (left.empty()) co_return;
  co_await Error::aborted("not all hosts have returned; run skerry ctl rollback {} --ssh {}", command_.service,
                          fmt::join(left, ","));
}

Task<> Fleet::roll_back(RollbackRequest request) {
  if (request.to && hosts_.size() > 1)
    co_await Error::invalid_argument("--to needs a single host, because each host numbers its own releases");
  command_.rollback = request;
  co_await look();
  HostState newest;
  std::optional<std::string> tried;
  for (const SshHost& host : hosts_) {
    const HostState& state = *host.state();
    if (state.on_trial != 0 && !state.is_returning) tried = state.trial_checksum;
    if ((state.has_previous || request.to) && state.time > newest.time) newest = state;
  }
  if (!tried && newest.current == 0)
    co_await Error::failed_precondition("{} has no earlier release to return to", command_.service);
  Result<> outcome;
  for (SshHost& host : hosts_) {
    const HostState state = *host.state();
    const bool is_trying = state.on_trial != 0 && !state.is_returning;
    const bool has_it = state.checksum == tried.value_or(newest.checksum) && (state.has_previous || request.to);
    if (!is_trying && (!has_it || (tried && !state.is_recent))) continue;
    Result<> done = co_await leave(&host, is_trying ? state.on_trial : state.current).result();
    if (outcome) outcome = std::move(done);
  }
  if (!outcome)
    co_await Error::aborted("{}; run the command again for the hosts that have not returned",
                            outcome.error().message());
  warn_of_differences();
}

Task<> Fleet::promote() {
  co_await look();
  const auto waiting = std::ranges::find_if(hosts_, [](const SshHost& one) { return one.state()->awaits_promotion; });
  if (waiting == hosts_.end())
    co_await Error::failed_precondition("no release of {} waits for a promotion", command_.service);
  HostCommand command = command_;
  command.action = HostAction::kPromote;
  co_await send(&*waiting, std::move(command));
}

void Fleet::warn_of_differences() {
  const auto differs = [this](const SshHost& one) { return one.state()->checksum != hosts_.front().state()->checksum; };
  if (std::ranges::any_of(hosts_, differs))
    warnings_.emplace_back("the hosts run different versions; release one on all of them");
  std::set<std::string> unnamed;
  for (const SshHost& host : hosts_) unnamed.insert(host.state()->hosts.begin(), host.state()->hosts.end());
  for (const SshHost& host : hosts_) unnamed.erase(host.state()->host);
  if (!unnamed.empty())
    warnings_.push_back(fmt::format("the system also has {}, which --ssh does not name", fmt::join(unnamed, " and ")));
}

std::string Fleet::state_of(const SshHost& host) const {
  if (!host.state())
    return "is in an unknown state" + (errors_.contains(host.name()) ? ": " + errors_.at(host.name()) : "");
  const HostState& state = *host.state();
  std::string text = state.current == 0 ? "the project file's program" : fmt::format("release {}", state.current);
  if (!state.checksum.empty()) text += ", checksum " + state.checksum.substr(0, kShownFleetDigits);
  if (command_.request) text = fmt::format("the {} version ({})", state.runs_wanted ? "new" : "old", text);
  if (state.on_trial == 0) return "runs " + text;
  return fmt::format("runs {}, and {} release {}", text, state.is_returning ? "returns to" : "tries", state.on_trial);
}

std::vector<FleetHost> Fleet::states() const {
  std::vector<FleetHost> all;
  for (const SshHost& host : hosts_) {
    if (has_asked_) all.push_back({host.name(), state_of(host), host.state()});
  }
  return all;
}

}  // namespace skerry::platform::release
