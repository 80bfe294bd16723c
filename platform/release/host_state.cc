// SPDX-License-Identifier: Apache-2.0
#include "platform/release/host_state.h"

#include <algorithm>

#include "platform/backup/files.h"
#include "platform/dashboard/api_group.h"
#include "platform/release/ledger.h"
#include "platform/release/stored_folder.h"
#include "skerry/base/clock.h"

namespace skerry::platform::release {
namespace {

// A release of this age has proved itself, and does not go back because it fails on a host that catches up.
constexpr std::chrono::hours kRecentRelease{24};

std::string content_of(const std::filesystem::path& data, const Ledger& ledger, const Release& release) {
  return release.is_folder ? folder_checksum(home_of(data, ledger.status.service) / std::to_string(release.number))
                           : release.sha256;
}

std::string checksum_of(const std::filesystem::path& data, const Ledger& ledger, const Release& release) {
  if (release.is_plain()) return {};
  // Only some hosts may have saved their original.
  const std::string content = release.is_original ? "" : content_of(data, ledger, release);
  return backup::sha256_of(content + to_json(ledger.variables_of(release.number)));
}

bool is_wanted(const std::filesystem::path& data, const Ledger& ledger, const Release& release,
               const HostCommand& command) {
  const Environment variables = ledger.variables_of(release.number);
  const auto is_set = [&](const std::string& name) { return variables.contains(name); };
  const auto is_same = [&](const auto& one) { return is_set(one.first) && variables.at(one.first) == one.second; };
  return command.request && std::ranges::all_of(command.settings.set, is_same) &&
         std::ranges::none_of(command.settings.unset, is_set) &&
         (command.content.empty() || command.content == content_of(data, ledger, release));
}

}  // namespace

Result<HostState> host_state_of(const std::filesystem::path& data, const ServiceReleases& releases,
                                const HostCommand& command) {
  Result<std::vector<Ledger>> stored = read_ledgers(data);
  if (!stored) return fail(std::move(stored));
  // The API shows no values of variables, and a full disk may lack the latest states.
  const auto own = std::ranges::find(*stored, releases.service, [](const Ledger& one) { return one.status.service; });
  Ledger ledger = own == stored->end() ? Ledger() : *own;
  ledger.status = releases;
  HostState state{.newest = ledger.next_number() - 1, .releases = releases.releases};
  if (const Release* current = ledger.current(); current != nullptr && !releases.is_unused) {
    state.current = current->number;
    state.checksum = checksum_of(data, ledger, *current);
    if (!current->is_plain() && !current->is_original) state.content = content_of(data, ledger, *current);
    for (const auto& [name, value] : ledger.variables_of(current->number))
      state.variables[name] = backup::sha256_of(value);
    state.time = current->time;
    state.is_recent = current->time > dashboard::format_time(system_now() - kRecentRelease);
    state.has_previous = ledger.previous() != nullptr;
    state.runs_wanted = is_wanted(data, ledger, *current, command);
    state.has_brought_wanted =
        state.runs_wanted && state.has_previous && !is_wanted(data, ledger, *ledger.previous(), command);
  }
  const Release* target = releases.rollout ? ledger.find(releases.rollout->to) : nullptr;
  if (target == nullptr) return state;
  const RolloutStatus& rollout = *releases.rollout;
  if (!rollout.has_ended()) {
    state.on_trial = target->number;
    state.trial_checksum = checksum_of(data, ledger, *target);
    state.is_returning = target->state != ReleaseState::kOnTrial;
    state.tries_wanted = !state.is_returning && is_wanted(data, ledger, *target, command);
    state.awaits_promotion = rollout.awaits_promotion.has_value();
  } else if (command.after && target->number > *command.after && !rollout.reason.empty() &&
             is_wanted(data, ledger, *target, command)) {
    state.failure = fmt::format("release {} has failed: {}", target->number, rollout.reason);
  }
  return state;
}

}  // namespace skerry::platform::release
