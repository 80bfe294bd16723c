// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/profiles/profile_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "skerry/profile/internal/pprof.h"

namespace skerry::platform::collector {
namespace {

bool is_selected(const ProfileSelection& selection, const ProfileLabels& labels) {
  return (selection.instance.empty() || labels.instance == selection.instance) &&
         (selection.version.empty() || labels.version == selection.version);
}

// What a first pass over the labels finds.
struct ProfileCensus {
  void add(const ProfileLabels& labels) {
    ++count;
    first = std::min(first, labels.time - labels.interval);
    last = std::max(last, labels.time);
    ProfileLabels& latest = latest_of_instance[labels.instance];
    if (labels.time >= latest.time) latest = labels;
  }
  bool is_last_of_running_instance(const ProfileLabels& labels) const {
    const auto found = latest_of_instance.find(labels.instance);
    return found != latest_of_instance.end() && labels.time == found->second.time &&
           last - labels.time <= labels.interval * 3 / 2;
  }

  std::size_t count = 0;
  std::int64_t first = INT64_MAX;
  std::int64_t last = 0;
  std::map<std::string, ProfileLabels> latest_of_instance;
};

void note_choices(MergedProfiles& merged, const ProfileLabels& labels) {
  if (merged.instances.size() < kMaxProfileChoices) merged.instances.insert(labels.instance);
  if (!labels.version.empty() && merged.versions.size() < kMaxProfileChoices &&
      std::ranges::count(merged.versions, labels.version) == 0) {
    merged.versions.push_back(labels.version);
  }
}

}  // namespace

Result<MergedProfiles> merge_profiles(const ProfileStore& store, const profile::ProfileKind& kind,
                                      const ProfileSelection& selection) {
  MergedProfiles merged{.profile = profile::Profile(kind.types())};
  ProfileCensus census;
  Result<std::size_t> damaged =
      store.scan(selection.service, selection.from, selection.to, [&](const ProfileLabels& labels, std::string_view) {
        if (labels.kind != kind.name) return;
        note_choices(merged, labels);
        if (is_selected(selection, labels)) census.add(labels);
      });
  if (!damaged) return fail(std::move(damaged));
  if (census.count == 0 && *damaged == 0) return merged;

  const std::size_t wanted = kind.is_snapshot ? census.count : std::min(census.count, kMaxMergedProfiles);
  const double factor = static_cast<double>(census.count) / static_cast<double>(std::max<std::size_t>(wanted, 1));
  std::size_t seen = 0;
  std::size_t taken = 0;
  std::size_t unreadable = 0;
  const auto merge = [&](const ProfileLabels& labels, std::string_view file) {
    if (labels.kind != kind.name || !is_selected(selection, labels)) return;
    if (kind.is_snapshot && !census.is_last_of_running_instance(labels)) return;
    ++merged.count;
    if (!kind.is_snapshot) merged.profile.duration += std::chrono::milliseconds(labels.interval);
    // One from each equal part of the range. A fixed step could meet the same instance every time.
    const auto offset = static_cast<double>((taken * 0x9e3779b9U) % 1024) / 1024;
    if (seen++ < static_cast<std::size_t>((static_cast<double>(taken) + offset) * factor)) return;
    ++taken;
    if (const Result<profile::Profile> read = profile::from_pprof(file)) {
      merged.profile.merge(*read, factor);
    } else {
      ++unreadable;
    }
  };
  damaged = store.scan(selection.service, selection.from, census.count > 0 ? census.last : selection.to, merge);
  if (!damaged) return fail(std::move(damaged));

  const std::int64_t start = kind.is_snapshot || census.count == 0 ? census.last : census.first;
  merged.profile.start = std::chrono::system_clock::time_point(std::chrono::milliseconds(start));
  if (wanted < census.count) {
    merged.profile.comments.push_back(
        fmt::format("Estimated from {} of the {} profiles in this range.", wanted, census.count));
  }
  if (*damaged + unreadable > 0) {
    merged.profile.comments.emplace_back("Some stored profiles are damaged and were left out; check the disk.");
  }
  return merged;
}

profile::Profile scaled_like(const MergedProfiles& base, const MergedProfiles& compared,
                             const profile::ProfileKind& kind) {
  const auto extent = [&](const MergedProfiles& one) {
    return kind.is_snapshot ? static_cast<double>(one.count) : static_cast<double>(one.profile.duration.count());
  };
  profile::Profile scaled(kind.types());
  scaled.merge(base.profile, extent(base) > 0 && extent(compared) > 0 ? extent(compared) / extent(base) : 1);
  return scaled;
}

}  // namespace skerry::platform::collector
