// SPDX-License-Identifier: Apache-2.0
#include "platform/release/standing.h"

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

bool is_wanted(const std::filesystem::path& data, const Ledger& ledger, const Release& release, const Order& order) {
  const Environment variables = ledger.variables_of(release.number);
  const auto is_set = [&](const std::string& name) { return variables.contains(name); };
  const auto is_same = [&](const auto& one) { return is_set(one.first) && variables.at(one.first) == one.second; };
  return order.request && std::ranges::all_of(order.settings.set, is_same) &&
         std::ranges::none_of(order.settings.unset, is_set) &&
         (order.content.empty() || order.content == content_of(data, ledger, release));
}

}  // namespace

Result<Standing> standing_of(const std::filesystem::path& data, const ServiceReleases& releases, const Order& order) {
  Result<std::vector<Ledger>> stored = read_ledgers(data);
  if (!stored) return fail(std::move(stored));
  // The API shows no values of variables, and a full disk may lack the latest states.
  const auto own = std::ranges::find(*stored, releases.service, [](const Ledger& one) { return one.status.service; });
  Ledger ledger = own == stored->end() ? Ledger() : *own;
  ledger.status = releases;
  Standing standing{.newest = ledger.next_number() - 1, .releases = releases.releases};
  if (const Release* current = ledger.current(); current != nullptr && !releases.is_unused) {
    standing.current = current->number;
    standing.checksum = checksum_of(data, ledger, *current);
    standing.time = current->time;
    standing.is_recent = current->time > dashboard::format_time(system_now() - kRecentRelease);
    standing.has_previous = ledger.previous() != nullptr;
    standing.runs_wanted = is_wanted(data, ledger, *current, order);
    standing.has_brought_wanted =
        standing.runs_wanted && standing.has_previous && !is_wanted(data, ledger, *ledger.previous(), order);
  }
  const Release* target = releases.rollout ? ledger.find(releases.rollout->to) : nullptr;
  if (target == nullptr) return standing;
  const RolloutStatus& rollout = *releases.rollout;
  if (!rollout.has_ended()) {
    standing.on_trial = target->number;
    standing.trial_checksum = checksum_of(data, ledger, *target);
    standing.is_returning = target->state != ReleaseState::kOnTrial;
    standing.tries_wanted = !standing.is_returning && is_wanted(data, ledger, *target, order);
    standing.awaits_promotion = rollout.awaits_promotion.has_value();
  } else if (order.after && target->number > *order.after && !rollout.reason.empty() &&
             is_wanted(data, ledger, *target, order)) {
    standing.failure = fmt::format("release {} has failed: {}", target->number, rollout.reason);
  }
  return standing;
}

}  // namespace skerry::platform::release
