// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/mvcc/mvcc_store.h"

#include <algorithm>
#include <limits>
#include <memory>

#include "platform/etcd/protocol/errors.h"
#include "skerry/base/byte_order.h"
#include "skerry/base/check.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::etcd {
namespace {

// The live version before `versions` gets its next one, or null.
KeyValuePointer live_version(const std::vector<KeyValuePointer>& versions) {
  if (versions.empty() || versions.back()->is_tombstone()) return nullptr;
  return versions.back();
}

}  // namespace

Result<> MvccStore::check_revision(Revision revision) const {
  if (revision <= 0) return {};
  if (revision > revision_) return fail(errors::future_revision());
  if (revision < compact_revision_) return fail(errors::compacted());
  return {};
}

MvccStore::Index::const_iterator MvccStore::begin_of(const KeyRange& range) const {
  return index_.lower_bound(range.begin);
}

bool MvccStore::is_past(const KeyRange& range, std::string_view key) {
  switch (range.kind) {
    case KeyRange::Kind::kSingle:
      return key > range.begin;
    case KeyRange::Kind::kBounded:
      return key >= range.end;
    case KeyRange::Kind::kUnbounded:
      return false;
  }
  return true;
}

const KeyValuePointer* MvccStore::find_at(const Versions& versions, Revision revision) {
  // Most reads want the newest version.
  if (versions.back()->mod_revision <= revision) return versions.back()->is_tombstone() ? nullptr : &versions.back();
  auto after = std::upper_bound(versions.begin(), versions.end(), revision,
                                [](Revision at, const KeyValuePointer& kv) { return at < kv->mod_revision; });
  if (after == versions.begin()) return nullptr;
  const KeyValuePointer& found = *std::prev(after);
  return found->is_tombstone() ? nullptr : &found;
}

Result<MvccStore::RangeResult> MvccStore::range(const KeyRange& range, const RangeOptions& options) const {
  if (auto readable = check_revision(options.revision); !readable) return fail(std::move(readable));
  // The latest state includes the changes of an in-progress Write, which are above revision_.
  const Revision at = options.revision > 0 ? options.revision : std::numeric_limits<Revision>::max();
  RangeResult result;
  std::size_t looked_at = 0;
  for (auto it = begin_of(range); it != index_.end() && !is_past(range, it->first); ++it) {
    if (options.max_keys > 0 && looked_at++ == options.max_keys) {
      result.rest = it->first;
      break;
    }
    const KeyValuePointer* kv = find_at(it->second, at);
    if (kv == nullptr) continue;
    ++result.count;
    if (options.count_only || (options.limit > 0 && result.kvs.size() >= options.limit)) continue;
    result.kvs.push_back(*kv);
  }
  return result;
}

KeyValuePointer MvccStore::get(std::string_view key) const {
  auto it = index_.find(key);
  return it == index_.end() ? nullptr : live_version(it->second);
}

void MvccStore::append_version(Versions& versions, KeyValuePointer kv) {
  if (KeyValuePointer previous = live_version(versions)) {
    live_size_bytes_ -= previous->size_bytes();
    --live_keys_;
  }
  size_bytes_ += kv->size_bytes();
  if (!kv->is_tombstone()) {
    live_size_bytes_ += kv->size_bytes();
    ++live_keys_;
  }
  versions.push_back(std::move(kv));
}

std::vector<Event> MvccStore::history(Revision from, std::size_t max_events) const {
  SKERRY_CHECK(from >= compact_revision_, "cannot read compacted history");
  const auto revision_of = [](const Change& change) { return change.event.kv->mod_revision; };
  auto next = std::ranges::lower_bound(history_, from, {}, revision_of);
  std::vector<Event> events;
  while (next != history_.end()) {
    const Revision revision = revision_of(*next);
    const auto end =
        std::find_if(next, history_.end(), [&](const Change& change) { return revision_of(change) != revision; });
    if (!events.empty() && events.size() + static_cast<std::size_t>(end - next) > max_events) break;
    for (; next != end; ++next) events.push_back(next->event);
  }
  for (Event& event : events) {
    if (event.kv->mod_revision > compact_revision_) break;
    event.previous = nullptr;
  }
  return events;
}

// ---- compaction

Result<> MvccStore::compact(Revision revision) {
  if (revision <= compact_revision_) return fail(errors::compacted());
  if (revision > revision_) return fail(errors::future_revision());
  compact_revision_ = revision;
  return {};
}

std::size_t MvccStore::first_kept(const Versions& versions, Revision compacted) {
  auto after = std::upper_bound(versions.begin(), versions.end(), compacted,
                                [](Revision at, const KeyValuePointer& kv) { return at < kv->mod_revision; });
  if (after == versions.begin()) return 0;
  const auto newest = static_cast<std::size_t>(after - versions.begin()) - 1;
  // A tombstone below the compact revision is no longer needed. One at that revision is an event that a watcher
  // starting there must still receive.
  const bool gone = versions[newest]->is_tombstone() && versions[newest]->mod_revision < compacted;
  return gone ? newest + 1 : newest;
}

void MvccStore::account_dropped(const KeyValue& kv) { size_bytes_ -= kv.size_bytes(); }

// Versions older than a compacted change can no longer be read, nor can a deletion below the compact
// revision.
void MvccStore::drop_before(const Change& change) {
  Versions& versions = change.key->second;
  // Drop all of this key's compacted versions at its first change. Dropping them one by one would repeatedly shift the
  // many remaining versions of a hot key.
  std::size_t dropped = first_kept(versions, compact_revision_);
  // Later changes still reference the key, so keep its last version until the last of them is dropped.
  const bool is_last = change.event.kv->mod_revision == versions.back()->mod_revision;
  if (dropped == versions.size() && !is_last) --dropped;
  const auto kept = versions.begin() + static_cast<std::ptrdiff_t>(dropped);
  for (auto it = versions.begin(); it != kept; ++it) account_dropped(**it);
  if (kept == versions.end()) {
    index_.erase(change.key);
    return;
  }
  versions.erase(versions.begin(), kept);
  if (versions.capacity() > 4 * versions.size()) versions.shrink_to_fit();
}

bool MvccStore::compact_step(std::size_t max_changes) {
  if (!compaction_pending()) return false;
  for (std::size_t done = 0; !history_.empty() && history_.front().event.kv->mod_revision < compact_revision_; ++done) {
    if (done == max_changes) return true;
    drop_before(history_.front());
    history_.pop_front();
  }
  for (Change& change : history_) {
    if (change.event.kv->mod_revision > compact_revision_) break;
    drop_before(change);
    change.event.previous = nullptr;
  }
  pruned_through_ = compact_revision_;
  return false;
}

// ---- hash, snapshot and restore

std::optional<std::string> MvccStore::visit_versions(std::string_view from_key, Revision at, Revision compacted,
                                                     std::size_t max_keys, const VisitVersions& visit) const {
  auto it = index_.lower_bound(from_key);
  Versions seen;
  for (std::size_t keys = 0; it != index_.end(); ++it, ++keys) {
    if (keys == max_keys) return it->first;
    const Versions& versions = it->second;
    seen.clear();
    for (std::size_t i = first_kept(versions, compacted); i < versions.size() && versions[i]->mod_revision <= at; ++i)
      seen.push_back(versions[i]);
    if (!seen.empty()) visit(it->first, seen);
  }
  return std::nullopt;
}

std::optional<std::string> MvccStore::hash_step(std::string_view from_key, Revision at, Revision compacted,
                                                std::size_t max_keys, std::uint32_t& hash) const {
  std::string fields;
  return visit_versions(from_key, at, compacted, max_keys, [&](const std::string& key, const Versions& versions) {
    for (const KeyValuePointer& kv : versions) {
      fields.clear();
      append_integer(fields, std::uint64_t{key.size()});
      fields += key;
      for (auto field : {kv->create_revision, kv->mod_revision, kv->version, kv->lease})
        append_integer(fields, static_cast<std::uint64_t>(field));
      append_integer(fields, std::uint64_t{kv->value.size()});
      fields += kv->value;
      hash = crc32c(fields, hash);
    }
  });
}

Result<std::uint32_t> MvccStore::hash(Revision revision) const {
  if (auto readable = check_revision(revision); !readable) return fail(std::move(readable));
  const Revision at = revision > 0 ? revision : revision_;
  std::uint32_t hash = kHashOfNothing;
  hash_step("", at, compact_revision_, std::numeric_limits<std::size_t>::max(), hash);
  return hash;
}

Result<> MvccStore::add_restored(std::vector<KeyValue> versions) {
  if (versions.empty()) return fail(Error::data_loss("a restored key has no versions"));
  const std::string key = versions.front().key;
  if (!index_.empty() && index_.rbegin()->first >= key) return fail(Error::data_loss("restored keys are out of order"));
  Versions restored;
  restored.reserve(versions.size());
  Revision last = 0;
  for (KeyValue& kv : versions) {
    if (kv.key != key || kv.mod_revision <= last) return fail(Error::data_loss("restored versions are out of order"));
    last = kv.mod_revision;
    append_version(restored, std::make_shared<const KeyValue>(std::move(kv)));
  }
  index_.emplace_hint(index_.end(), key, std::move(restored));
  return {};
}

Result<> MvccStore::finish_restore(Revision revision, Revision compact_revision) {
  if (revision < 1 || compact_revision < 0 || compact_revision > revision)
    return fail(Error::data_loss("restored revisions are out of range"));
  // There may be millions of elements, so store the sort keys inline.
  struct Place {
    Revision revision;
    std::int32_t sub_revision;
    Index::iterator key;
    std::size_t version;
  };
  std::vector<Place> places;
  for (auto key = index_.begin(); key != index_.end(); ++key) {
    const Versions& versions = key->second;
    if (versions.back()->mod_revision > revision)
      return fail(Error::data_loss("a restored version is newer than its store"));
    for (std::size_t i = 0; i < versions.size(); ++i)
      if (versions[i]->mod_revision >= compact_revision)
        places.push_back({versions[i]->mod_revision, versions[i]->sub_revision, key, i});
  }
  const auto order = [](const Place& place) { return std::pair(place.revision, place.sub_revision); };
  std::ranges::sort(places, {}, order);
  if (std::ranges::adjacent_find(places, {}, order) != places.end())
    return fail(Error::data_loss("two restored changes have the same revision"));
  for (const Place& place : places) {
    const Versions& versions = place.key->second;
    KeyValuePointer previous;
    if (place.version > 0 && place.revision > compact_revision && !versions[place.version - 1]->is_tombstone())
      previous = versions[place.version - 1];
    history_.push_back({{versions[place.version], std::move(previous)}, place.key});
  }
  revision_ = revision;
  compact_revision_ = compact_revision;
  pruned_through_ = compact_revision;
  return {};
}

// ---- Write

MvccStore::Write::Write(MvccStore& store) : store_(store) {
  SKERRY_CHECK(!store.writing_, "another write is already in progress");
  store.writing_ = true;
}

MvccStore::Write::~Write() { SKERRY_CHECK(finished_, "a write was dropped without finish()"); }

Revision MvccStore::Write::revision() const { return store_.revision_ + (changed() ? 1 : 0); }

void MvccStore::Write::record(Index::iterator key, Event event) {
  store_.history_.push_back({event, key});
  events_.push_back(std::move(event));
}

KeyValuePointer MvccStore::Write::put(std::string_view key, std::string_view value, LeaseId lease) {
  const Revision revision = store_.revision_ + 1;
  auto it = store_.index_.lower_bound(key);
  if (it == store_.index_.end() || it->first != key) it = store_.index_.emplace_hint(it, key, Versions());
  Versions& versions = it->second;
  SKERRY_CHECK(versions.empty() || versions.back()->mod_revision < revision, "a key changed twice in a revision");
  KeyValuePointer previous = live_version(versions);
  auto kv = std::make_shared<const KeyValue>(KeyValue{
      .key = it->first,
      .value = std::string(value),
      .create_revision = previous ? previous->create_revision : revision,
      .mod_revision = revision,
      .version = previous ? previous->version + 1 : 1,
      .lease = lease,
      .sub_revision = next_sub_revision(),
  });
  store_.append_version(versions, kv);
  record(it, {std::move(kv), previous});
  return previous;
}

std::vector<KeyValuePointer> MvccStore::Write::delete_range(const KeyRange& range) {
  std::vector<KeyValuePointer> deleted;
  const Revision revision = store_.revision_ + 1;
  for (auto it = store_.index_.lower_bound(range.begin); it != store_.index_.end() && !is_past(range, it->first);
       ++it) {
    KeyValuePointer previous = live_version(it->second);
    if (!previous) continue;
    SKERRY_CHECK(previous->mod_revision < revision, "a key changed twice in a revision");
    auto tombstone = std::make_shared<const KeyValue>(
        KeyValue{.key = it->first, .mod_revision = revision, .sub_revision = next_sub_revision()});
    store_.append_version(it->second, tombstone);
    record(it, {std::move(tombstone), previous});
    deleted.push_back(std::move(previous));
  }
  return deleted;
}

std::vector<Event> MvccStore::Write::finish() {
  SKERRY_CHECK(!finished_, "finish() called twice");
  finished_ = true;
  store_.writing_ = false;
  if (changed()) ++store_.revision_;
  return std::move(events_);
}

}  // namespace skerry::platform::etcd
