// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/notify/silences.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "platform/collector/alerts/alert.h"
#include "platform/collector/alerts/notify/alert_matchers.h"
#include "platform/collector/alerts/prometheus_values.h"
#include "platform/collector/storage/damage.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/base/ids.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::collector::alerts {
namespace {

// Clients check that an ID has the form of a UUID.
std::string new_silence_id() {
  const std::string digits = random_id();
  return fmt::format("{}-{}-4{}-8{}-{}", digits.substr(0, 8), digits.substr(8, 4), digits.substr(13, 3),
                     digits.substr(17, 3), digits.substr(20));
}

Result<> check_silence(const Silence& silence, Timestamp now) {
  if (std::ranges::all_of(silence.matchers, [](const Matcher& matcher) {
        return matcher.matches("") && matcher.type() != Matcher::Type::kNotEqual &&
               matcher.type() != Matcher::Type::kNotRegex;
      })) {
    return fail(Error::invalid_argument("at least one matcher must not match the empty string"));
  }
  if (silence.ends_at <= silence.starts_at) return fail(Error::invalid_argument("endsAt must be after startsAt"));
  if (silence.ends_at <= now) return fail(Error::invalid_argument("endsAt must be in the future"));
  return {};
}

void end_silence(Silence& silence, Timestamp now) {
  if (silence.ends_at <= now) return;
  silence.starts_at = std::min(silence.starts_at, now);
  silence.ends_at = now;
  // A merge must prefer the end, even if the host that made the silence has a faster clock.
  silence.updated_at = std::max(now, silence.updated_at + 1);
}

std::string silences_text(const Silences& silences, Timestamp now) {
  JsonWriter json;
  json.begin_array();
  for (const Silence& silence : silences) write_silence(json, silence, now);
  return std::move(json.end_array()).text();
}

}  // namespace

std::string_view Silence::state(Timestamp now) const {
  if (now >= ends_at) return "expired";
  return now < starts_at ? "pending" : "active";
}

Silence read_silence(const SettingValue& field) {
  using Type = Matcher::Type;
  Silence silence{.id = field["id"].text(),
                  .starts_at = read_time(field["startsAt"]),
                  .ends_at = read_time(field["endsAt"]),
                  .updated_at = read_time(field["updatedAt"]),
                  .created_by = field["createdBy"].text(),
                  .comment = field["comment"].text()};
  if (silence.ends_at == 0) field["endsAt"].refuse("this field is required");
  for (const SettingValue& entry : field["matchers"].elements()) {
    const bool equal = entry["isEqual"].flag(true);
    const Type plain = equal ? Type::kEqual : Type::kNotEqual;
    const Type type = entry["isRegex"].flag(false) ? (equal ? Type::kRegex : Type::kNotRegex) : plain;
    auto matcher = entry.take(Matcher::make(type, entry["name"].required_text(), entry["value"].text()));
    if (matcher) silence.matchers.push_back(*std::move(matcher));
  }
  return silence;
}

void write_silence(JsonWriter& json, const Silence& silence, Timestamp now) {
  using Type = Matcher::Type;
  json.begin_object().key("id").value(silence.id).key("matchers").begin_array();
  for (const Matcher& matcher : silence.matchers) {
    json.begin_object().key("name").value(matcher.name()).key("value").value(matcher.value());
    json.key("isRegex").value(matcher.type() == Type::kRegex || matcher.type() == Type::kNotRegex);
    json.key("isEqual").value(matcher.type() == Type::kEqual || matcher.type() == Type::kRegex).end_object();
  }
  json.end_array().key("startsAt").value(rfc3339(silence.starts_at)).key("endsAt").value(rfc3339(silence.ends_at));
  json.key("updatedAt").value(rfc3339(silence.updated_at));
  json.key("createdBy").value(silence.created_by).key("comment").value(silence.comment);
  json.key("status").begin_object().key("state").value(silence.state(now)).end_object().end_object();
}

std::vector<std::string> silenced_by(const Silences& silences, const Labels& labels, Timestamp now) {
  std::vector<std::string> ids;
  for (const Silence& silence : silences) {
    if (silence.starts_at <= now && now < silence.ends_at && matches_all(silence.matchers, labels)) {
      ids.push_back(silence.id);
    }
  }
  return ids;
}

Result<std::unique_ptr<SilenceStore>> SilenceStore::open(StateFile file) {
  const Result<std::string> text = file.read();
  if (!text && !is_unreadable_file(text.error())) return fail(text.error());
  const Result<SettingsDocument> document =
      text ? SettingsDocument::from_json(text->empty() ? "[]" : *text, kMaxStateFileBytes) : fail(text.error());
  Silences silences;
  if (document) {
    for (const SettingValue& field : document->root().elements()) silences.push_back(read_silence(field));
  }
  if (const Result<> valid = document ? document->check() : fail(document.error()); !valid) {
    const Result<std::string> aside = file.set_aside();
    if (!aside) return fail(Error(aside.error()).annotate("cannot set aside the unreadable file of silences"));
    log::error("cannot read the silences, so their alerts are notified; add them again",
               {{"moved_to", *aside}, {"error", valid.error().message()}});
    silences.clear();
  }
  return std::make_unique<SilenceStore>(std::move(file), std::move(silences));
}

SilenceStore::SilenceStore(StateFile file, Silences silences)
    : file_(std::move(file)), silences_(std::make_shared<const Silences>(std::move(silences))) {}

Result<std::string> SilenceStore::put(Silence silence, Timestamp now) {
  if (Result<> valid = check_silence(silence, now); !valid) return fail(std::move(valid));
  const std::lock_guard lock(write_mutex_);
  Silences silences = *all();
  silence.updated_at = now;
  const auto old = std::ranges::find(silences, silence.id, &Silence::id);
  if (old == silences.end() && !silence.id.empty()) return fail(Error::not_found("there is no silence {}", silence.id));
  const bool in_place =
      old != silences.end() && matchers_text(old->matchers) == matchers_text(silence.matchers) && now < old->ends_at &&
      (now < old->starts_at ? now <= silence.starts_at : old->starts_at / 1000 == silence.starts_at / 1000);
  if (in_place) {
    *old = silence;
  } else {
    if (old != silences.end()) end_silence(*old, now);
    silence.id = new_silence_id();
    silence.starts_at = std::max(silence.starts_at, now);
    silences.push_back(silence);
  }
  if (Result<> stored = commit(std::move(silences), now); !stored) return fail(std::move(stored));
  return silence.id;
}

Result<> SilenceStore::expire(std::string_view id, Timestamp now) {
  const std::lock_guard lock(write_mutex_);
  Silences silences = *all();
  const auto found = std::ranges::find(silences, id, &Silence::id);
  if (found == silences.end()) return fail(Error::not_found("there is no silence {}", id));
  end_silence(*found, now);
  return commit(std::move(silences), now);
}

std::shared_ptr<const Silences> SilenceStore::all() const {
  const std::lock_guard lock(read_mutex_);
  return silences_;
}

std::string SilenceStore::text(Timestamp now) const { return silences_text(*all(), now); }

Result<> SilenceStore::merge(std::string_view text, Timestamp now) {
  const Result<SettingsDocument> document = SettingsDocument::from_json(text, kMaxStateFileBytes);
  if (!document) return fail(document.error());
  const std::lock_guard lock(write_mutex_);
  Silences silences = *all();
  std::map<std::string, std::size_t> places;
  for (std::size_t i = 0; i < silences.size(); ++i) places[silences[i].id] = i;
  bool has_changed = false;
  for (const SettingValue& field : document->root().elements()) {
    Silence given = read_silence(field);
    const auto [place, is_new] = places.emplace(given.id, silences.size());
    if (!is_new && given.updated_at <= silences[place->second].updated_at) continue;
    has_changed = true;
    (is_new ? silences.emplace_back() : silences[place->second]) = std::move(given);
  }
  if (Result<> valid = document->check(); !valid || !has_changed) return valid;
  return commit(std::move(silences), now);
}

Result<> SilenceStore::commit(Silences silences, Timestamp now) {
  const Timestamp retention = silences.size() > kMaxSilences ? 0 : std::chrono::milliseconds(kSilenceRetention).count();
  std::erase_if(silences, [&](const Silence& silence) { return silence.ends_at + retention <= now; });
  if (silences.size() > kMaxSilences) {
    return fail(Error::resource_exhausted("there are {} silences already; expire some first", kMaxSilences));
  }
  const std::string text = silences_text(silences, now);
  if (Result<> written = write(text); !written) {
    if (written.error().code() != Code::kResourceExhausted || text.size() > kMaxStateFileBytes) return written;
    has_unsaved_changes_ = true;
    log::warning(kUnsavedSilencesWarning, {{"error", written.error().message()}});
  }
  auto replacement = std::make_shared<const Silences>(std::move(silences));
  const std::lock_guard lock(read_mutex_);
  silences_.swap(replacement);
  ++revision_;
  return {};
}

Result<> SilenceStore::write(std::string_view text) {
  Result<> written = file_.write(text);
  if (written && has_unsaved_changes_.exchange(false)) log::info("the silences are saved again");
  return written;
}

Task<> SilenceStore::keep_saved() {
  for (;;) {
    co_await skerry::internal::pause_between_rounds(kSilenceSaveInterval);
    if (!has_unsaved_changes_) continue;
    // The change has logged its warning.
    (void)co_await blocking([this] {
      const std::lock_guard lock(write_mutex_);
      return write(silences_text(*all(), current_timestamp()));
    }).result();
  }
}

}  // namespace skerry::platform::collector::alerts
