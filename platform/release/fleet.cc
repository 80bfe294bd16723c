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

Fleet::Fleet(const SshOptions& options, Order order, const Say& say)
    : scratch_(new_scratch_folder()), say_(say), order_(std::move(order)) {
  for (const std::string& name : options.hosts) {
    if (std::ranges::count(hosts_, name, &SshHost::name) == 0) hosts_.emplace_back(name, options, scratch_, say);
  }
}

Fleet::~Fleet() { (void)backup::remove_tree(scratch_); }

// The copy gives every host the same bytes, even if a build runs meanwhile. Blocks.
Result<> Fleet::pack(const std::filesystem::path& program, const std::filesystem::path& smoke_test) {
  if (Result<> made = backup::make_private_folder(scratch_); !made) return made;
  ReleaseRequest& request = *order_.request;
  std::error_code ignored;
  order_.is_folder = std::filesystem::is_directory(program, ignored);
  if (order_.is_folder) {
    const Result<StagedFolder> staged = stage_folder(program, scratch_, "none");
    if (!staged) return fail(staged.error());
    request.staged = staged->name;
    order_.content = folder_checksum(scratch_ / staged->name);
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
    order_.content = content->sha256;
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

Task<> Fleet::send(SshHost* host, Order order, std::vector<std::filesystem::path> files) {
  const Result<> done = co_await host->send(std::move(order), std::move(files)).result();
  errors_.erase(host->name());
  if (!done) co_await Error::aborted("{}: {}", host->name(), errors_[host->name()] = done.error().message());
}

Task<> Fleet::look_at(SshHost* host) { (void)co_await send(host, order_).result(); }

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
  order_.request = std::move(request);
  order_.settings = std::move(settings);
  co_await blocking([&] { return pack(program, smoke_test); });
  co_await look();
  std::vector<SshHost*> due;
  for (SshHost& host : hosts_) {
    const Standing& standing = *host.standing();
    if (standing.on_trial != 0 && !standing.tries_wanted) {
      co_await Error::failed_precondition(
          "no host has been changed, because another release is under way on {}; wait for it, or roll it back",
          host.name());
    }
    if (standing.tries_wanted) due.insert(due.begin(), &host);
    if (!standing.tries_wanted && !standing.runs_wanted) due.push_back(&host);
  }
  if (due.empty()) say_("this version runs already");
  bool is_canary = due.size() == hosts_.size();
  for (SshHost* host : due) {
    const Result<> done = co_await release_on(host, std::exchange(is_canary, false)).result();
    if (done) continue;
    if (!host->standing() || host->standing()->tries_wanted) {
      co_await Error::unavailable(
          "{}; a release that has begun there goes on unless its skerry has stopped; run the same command again to "
          "finish",
          done.error().message());
    }
    const Result<> returned = co_await return_others(host).result();
    co_await Error::aborted("{}{}", done.error().message(), returned ? "" : "; " + returned.error().message());
  }
  if (!due.empty()) co_await confirm_release();
  warn_of_differences();
}

// Someone else may have changed a host since its turn.
Task<> Fleet::confirm_release() {
  co_await look_at_all();
  for (const SshHost& host : hosts_) {
    if (!host.standing())
      co_await Error::unavailable("{} does not confirm the release; run the same command again", host.name());
    if (!host.standing()->runs_wanted)
      co_await Error::aborted("another release or a rollback has changed {} meanwhile; release one version again",
                              host.name());
  }
}

// After the canary, a host replaces its instances at once, and watches them for one step.
Task<> Fleet::release_on(SshHost* host, bool is_canary) {
  Order order = order_;
  order.errand = Errand::kRelease;
  order.after = host->standing()->newest;
  if (!is_canary) {
    order.request->steps.clear();
    order.request->min_requests = 0;
    order.request->is_manual.reset();
  }
  std::vector<std::filesystem::path> files = files_;
  std::ranges::copy_if(objects_, std::back_inserter(files),
                       [host](const std::filesystem::path& object) { return !host->has_object(object.filename()); });
  if (host->standing()->tries_wanted) {
    say_(host->name() + ": following the release that is under way");
  } else if (order.is_folder) {
    say_(fmt::format("{}: sending {} of {} files", host->name(), files.size() - files_.size(), objects_.size()));
  }
  return send(host, std::move(order), std::move(files));
}

Task<> Fleet::leave(SshHost* host, std::uint32_t release) {
  Order order = order_;
  order.errand = Errand::kRollback;
  order.leaves = release;
  return send(host, std::move(order));
}

Task<> Fleet::return_others(const SshHost* failed) {
  std::vector<std::string> left;
  for (SshHost& host : std::views::reverse(hosts_)) {
    const Standing standing = host.standing().value_or(Standing());
    if (&host == failed || !standing.has_brought_wanted || !standing.is_recent) continue;
    say_(host.name() + ": returning to the old version");
    if (!co_await leave(&host, standing.current).result()) left.push_back(host.name());
  }
  if (left.empty()) co_return;
  co_await Error::aborted("not all hosts have returned; run skerry ctl rollback {} --ssh {}", order_.service,
                          fmt::join(left, ","));
}

Task<> Fleet::roll_back(RollbackRequest request) {
  if (request.to && hosts_.size() > 1)
    co_await Error::invalid_argument("--to needs a single host, because each host numbers its own releases");
  order_.rollback = request;
  co_await look();
  Standing newest;
  std::optional<std::string> tried;
  for (const SshHost& host : hosts_) {
    const Standing& standing = *host.standing();
    if (standing.on_trial != 0 && !standing.is_returning) tried = standing.trial_checksum;
    if ((standing.has_previous || request.to) && standing.time > newest.time) newest = standing;
  }
  if (!tried && newest.current == 0)
    co_await Error::failed_precondition("{} has no earlier release to return to", order_.service);
  Result<> outcome;
  for (SshHost& host : hosts_) {
    const Standing standing = *host.standing();
    const bool is_trying = standing.on_trial != 0 && !standing.is_returning;
    const bool has_it = standing.checksum == tried.value_or(newest.checksum) && (standing.has_previous || request.to);
    if (!is_trying && (!has_it || (tried && !standing.is_recent))) continue;
    Result<> done = co_await leave(&host, is_trying ? standing.on_trial : standing.current).result();
    if (outcome) outcome = std::move(done);
  }
  if (!outcome)
    co_await Error::aborted("{}; run the command again for the hosts that have not returned",
                            outcome.error().message());
  warn_of_differences();
}

Task<> Fleet::promote() {
  co_await look();
  const auto waiting =
      std::ranges::find_if(hosts_, [](const SshHost& one) { return one.standing()->awaits_promotion; });
  if (waiting == hosts_.end())
    co_await Error::failed_precondition("no release of {} waits for a promotion", order_.service);
  Order order = order_;
  order.errand = Errand::kPromote;
  co_await send(&*waiting, std::move(order));
}

void Fleet::warn_of_differences() const {
  const auto differs = [this](const SshHost& one) {
    return one.standing()->checksum != hosts_.front().standing()->checksum;
  };
  if (std::ranges::any_of(hosts_, differs))
    say_("warning: the hosts run different versions; release one on all of them");
  std::set<std::string> unnamed;
  for (const SshHost& host : hosts_) unnamed.insert(host.standing()->hosts.begin(), host.standing()->hosts.end());
  for (const SshHost& host : hosts_) unnamed.erase(host.standing()->host);
  if (!unnamed.empty())
    say_(fmt::format("warning: the system also has {}, which --ssh does not name", fmt::join(unnamed, " and ")));
}

std::string Fleet::state_of(const SshHost& host) const {
  if (!host.standing())
    return "is in an unknown state" + (errors_.contains(host.name()) ? ": " + errors_.at(host.name()) : "");
  const Standing& standing = *host.standing();
  std::string text = standing.current == 0 ? "the project file's program" : fmt::format("release {}", standing.current);
  if (!standing.checksum.empty()) text += ", checksum " + standing.checksum.substr(0, kShownFleetDigits);
  if (order_.request) text = fmt::format("the {} version ({})", standing.runs_wanted ? "new" : "old", text);
  if (standing.on_trial == 0) return "runs " + text;
  return fmt::format("runs {}, and {} release {}", text, standing.is_returning ? "returns to" : "tries",
                     standing.on_trial);
}

std::vector<FleetHost> Fleet::states() const {
  std::vector<FleetHost> all;
  for (const SshHost& host : hosts_) {
    if (has_asked_) all.push_back({host.name(), state_of(host), host.standing()});
  }
  return all;
}

}  // namespace skerry::platform::release
