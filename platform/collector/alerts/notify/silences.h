// SPDX-License-Identifier: Apache-2.0
//
// Silences mute the alerts that match them for a time. They are stored in the JSON form of Alertmanager's API.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/alerts/notify/state_file.h"
#include "platform/collector/metrics/series_storage.h"
#include "platform/settings/settings_document.h"
#include "skerry/async/task.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector::alerts {

inline constexpr std::size_t kMaxSilences = 10'000;
inline constexpr std::size_t kMaxSilenceBytes = 16 * 1024;
/// How long an expired silence stays listed.
inline constexpr std::chrono::days kSilenceRetention{5};
inline constexpr std::chrono::seconds kSilenceSaveInterval{1};
inline constexpr std::string_view kUnsavedSilencesWarning =
    "the disk is full, so changes to silences are in effect but not saved; a restart before there is room undoes them";

struct Silence {
  std::string id;
  std::vector<Matcher> matchers;
  Timestamp starts_at = 0;
  Timestamp ends_at = 0;
  Timestamp updated_at = 0;
  std::string created_by = {};
  std::string comment = {};

  /// "pending", "active" or "expired".
  std::string_view state(Timestamp now) const;
};

using Silences = std::vector<Silence>;

Silence read_silence(const SettingValue& field);
void write_silence(JsonWriter& json, const Silence& silence, Timestamp now);
/// The IDs of the active silences that match.
std::vector<std::string> silenced_by(const Silences& silences, const Labels& labels, Timestamp now);

/// Thread-safe. Changes block until they are durable. On a full disk they take effect in memory, with a warning.
class SilenceStore {
 public:
  /// Sets an unreadable file aside, logs that, and starts without silences.
  static Result<std::unique_ptr<SilenceStore>> open(StateFile file);
  SilenceStore(StateFile file, Silences silences);

  /// Adds a silence, or changes the one with its ID, and returns the ID. As in Alertmanager, a change to what a silence
  /// has already muted expires it and creates another. Fails with INVALID_ARGUMENT, NOT_FOUND or RESOURCE_EXHAUSTED.
  Result<std::string> put(Silence silence, Timestamp now);
  Result<> expire(std::string_view id, Timestamp now);
  std::shared_ptr<const Silences> all() const;

  /// Grows with each change.
  std::uint64_t revision() const { return revision_; }
  /// All silences as JSON, for merge() of another store, which keeps the later version of each.
  std::string text(Timestamp now) const;
  Result<> merge(std::string_view text, Timestamp now);

  bool has_unsaved_changes() const { return has_unsaved_changes_; }
  /// Writes such changes as soon as the disk has room. Runs until it is cancelled.
  Task<> keep_saved();

 private:
  Result<> commit(Silences silences, Timestamp now);
  Result<> write(std::string_view text);

  const StateFile file_;
  std::mutex write_mutex_;
  std::atomic<bool> has_unsaved_changes_{false};
  std::atomic<std::uint64_t> revision_{1};
  mutable std::mutex read_mutex_;
  std::shared_ptr<const Silences> silences_;
};

}  // namespace skerry::platform::collector::alerts
