// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/watch/watch_hub.h"

#include <algorithm>
#include <span>

#include "platform/etcd/protocol/errors.h"
#include "skerry/base/check.h"
#include "skerry/base/ids.h"

namespace skerry::platform::etcd {
namespace {

using etcdserverpb::WatchCreateRequest;

KeyRange watched_range(const WatchCreateRequest& request) {
  // Only in a watch does an empty key mean the smallest key.
  const std::string_view key = request.key().empty() ? std::string_view("\0", 1) : std::string_view(request.key());
  return KeyRange::from_request(key, request.range_end());
}

}  // namespace

WatchHub::WatchHub(const MvccStore& store, WatchLimits limits) : store_(store), limits_(limits) {}
WatchHub::~WatchHub() = default;

// ---- streams

WatchHub::StreamId WatchHub::open_stream(std::function<void()> notify) {
  auto stream = std::make_unique<Stream>();
  stream->id = next_stream_++;
  stream->notify = std::move(notify);
  const StreamId id = stream->id;
  streams_.emplace(id, std::move(stream));
  return id;
}

void WatchHub::close_stream(StreamId id) {
  Stream& stream = stream_of(id);
  if (stream.next_progress) progress_times_.erase({*stream.next_progress, id});
  for (auto& [watch_id, watcher] : stream.watchers) unlink(*watcher);
  watchers_ -= stream.watchers.size();
  streams_.erase(id);
}

WatchHub::Stream& WatchHub::stream_of(StreamId id) const {
  auto it = streams_.find(id);
  SKERRY_CHECK(it != streams_.end(), "the watch stream is not open");
  return *it->second;
}

void WatchHub::enqueue(Stream& stream, WatchOutput output) {
  const bool was_empty = stream.queue.empty();
  stream.queue.push_back(std::move(output));
  if (was_empty && stream.notify) stream.notify();
}

std::size_t WatchHub::queued(StreamId id) const { return stream_of(id).queue.size(); }

std::optional<WatchOutput> WatchHub::take(StreamId id) {
  Stream& stream = stream_of(id);
  if (stream.queue.empty()) return std::nullopt;
  WatchOutput output = std::move(stream.queue.front());
  stream.queue.pop_front();
  stream.queued_bytes -= output.events_bytes;
  // Wait until the queue is half empty, so that a slow reader's watchers catch up in reasonably large steps.
  if (!stream.blocked.empty() && stream.queued_bytes <= limits_.max_queued_bytes / 2) {
    for (Watcher* watcher : stream.blocked) watcher->state = State::kUnsynced;
    unsynced_.splice(unsynced_.end(), stream.blocked);
  }
  return output;
}

// ---- watchers

std::optional<std::string> WatchHub::refusal(const Stream& stream, const WatchCreateRequest& request,
                                             const KeyRange& range) const {
  if (range.empty()) return "mvcc: watcher range is empty";
  if (request.start_revision() < 0) return errors::compacted().message();
  if (request.watch_id() != 0 && stream.watchers.contains(request.watch_id()))
    return "mvcc: duplicate watch ID provided on the WatchStream";
  if (stream.watchers.size() >= limits_.max_watchers_per_stream) return "etcdserver: too many requests";
  return std::nullopt;
}

void WatchHub::refuse(StreamId stream, std::string reason) {
  enqueue(
      stream_of(stream),
      {.header_revision = store_.revision(), .created = true, .canceled = true, .cancel_reason = std::move(reason)});
}

void WatchHub::create(StreamId stream_id, const WatchCreateRequest& request, Time now) {
  Stream& stream = stream_of(stream_id);
  KeyRange range = watched_range(request);
  const Revision current = store_.revision();
  if (auto reason = refusal(stream, request, range)) return refuse(stream_id, *std::move(reason));
  auto owned = std::make_unique<Watcher>();
  Watcher& watcher = *owned;
  watcher.id = request.watch_id();
  if (watcher.id == 0) {
    while (stream.watchers.contains(stream.next_id)) ++stream.next_id;
    watcher.id = stream.next_id++;
  }
  watcher.stream = &stream;
  watcher.range = std::move(range);
  watcher.next_revision = request.start_revision() == 0 ? current + 1 : request.start_revision();
  watcher.first_progress = request.start_revision();
  watcher.wants_previous = request.prev_kv();
  watcher.wants_progress = request.progress_notify();
  watcher.may_fragment = request.fragment();
  for (const int filter : request.filters()) {
    if (filter == WatchCreateRequest::NOPUT) watcher.wants_puts = false;
    if (filter == WatchCreateRequest::NODELETE) watcher.wants_deletes = false;
  }
  stream.watchers.emplace(watcher.id, std::move(owned));
  ++watchers_;
  enqueue(stream, {.watch_id = watcher.id, .header_revision = current, .created = true});
  if (watcher.wants_progress && !stream.next_progress) schedule_progress(stream, now);
  if (watcher.next_revision > current) {
    make_synced(watcher);
  } else {
    make_unsynced(watcher);
  }
}

void WatchHub::cancel(StreamId stream_id, WatchId id) {
  Stream& stream = stream_of(stream_id);
  auto it = stream.watchers.find(id);
  if (it == stream.watchers.end()) return;
  remove(*it->second);
  enqueue(stream, {.watch_id = id, .header_revision = store_.revision(), .canceled = true});
}

void WatchHub::remove(Watcher& watcher) {
  unlink(watcher);
  --watchers_;
  watcher.stream->watchers.erase(watcher.id);
}

void WatchHub::unlink(Watcher& watcher) {
  switch (watcher.state) {
    case State::kSynced:
      return synced_.erase(watcher);
    case State::kUnsynced:
      unsynced_.erase(watcher.place);
      return;
    case State::kBlocked:
      watcher.stream->blocked.erase(watcher.place);
      return;
  }
}

void WatchHub::make_synced(Watcher& watcher) {
  watcher.state = State::kSynced;
  synced_.insert(watcher);
}

void WatchHub::make_unsynced(Watcher& watcher) {
  watcher.state = State::kUnsynced;
  watcher.place = unsynced_.insert(unsynced_.end(), &watcher);
}

void WatchHub::make_blocked(Watcher& watcher, Revision next_revision) {
  watcher.state = State::kBlocked;
  watcher.next_revision = next_revision;
  watcher.place = watcher.stream->blocked.insert(watcher.stream->blocked.end(), &watcher);
}

// ---- events

WatchHub::Batch WatchHub::make_batch(std::shared_ptr<const std::vector<Event>> events) {
  Batch batch{.events = std::move(events), .encoded = std::make_shared<EncodedEvents>()};
  for (const Event& event : *batch.events) {
    batch.bytes += event_bytes(event, false);
    batch.bytes_with_previous += event_bytes(event, true);
  }
  return batch;
}

void WatchHub::publish(std::span<const Event> events) {
  if (events.empty() || synced_.size() == 0) return;
  SKERRY_CHECK(events.back().kv->mod_revision == store_.revision(),
               "published events must end at the store's current revision");
  // Publish as many whole revisions at a time as fit in one response.
  std::size_t begin = 0;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const bool is_new_revision = i > begin && events[i].kv->mod_revision != events[i - 1].kv->mod_revision;
    if (is_new_revision && bytes >= limits_.max_response_bytes) {
      publish_together(events.subspan(begin, i - begin));
      begin = i;
      bytes = 0;
    }
    bytes += event_bytes(events[i], true);
  }
  publish_together(events.subspan(begin));
}

void WatchHub::publish_together(std::span<const Event> events) {
  const Revision first = events.front().kv->mod_revision;
  const Revision last = events.back().kv->mod_revision;
  std::vector<Index::Group*> groups;
  for (const Event& event : events) {
    synced_.visit(event.kv->key, [&](Index::Group& group) {
      if (!group.batch) {
        group.batch = std::make_shared<std::vector<Event>>();
        groups.push_back(&group);
      }
      group.batch->push_back(event);
    });
  }
  for (Index::Group* group : groups) {
    const Batch batch = make_batch(std::exchange(group->batch, nullptr));
    // Iterate backwards, because a watcher that cannot take the batch leaves the group. The group is destroyed with its
    // last member and must not be accessed afterwards.
    for (std::size_t i = group->members.size(); i-- > 0;) deliver(*group->members[i], batch, first, last);
  }
}

void WatchHub::deliver(Watcher& watcher, const Batch& whole, Revision first, Revision last) {
  if (watcher.next_revision > last) return;
  Batch batch = whole;
  if (!watcher.wants_puts || !watcher.wants_deletes || watcher.next_revision > first) {
    auto wanted = std::make_shared<std::vector<Event>>();
    std::ranges::copy_if(*whole.events, std::back_inserter(*wanted), [&](const Event& event) {
      const bool is_wanted = event.is_delete() ? watcher.wants_deletes : watcher.wants_puts;
      return is_wanted && event.kv->mod_revision >= watcher.next_revision;
    });
    if (wanted->empty()) return;
    batch = make_batch(std::move(wanted));
  }
  Stream& stream = *watcher.stream;
  const std::size_t bytes = batch.bytes_for(watcher);
  if (stream.queued_bytes > 0 && stream.queued_bytes + bytes > limits_.max_queued_bytes) {
    unlink(watcher);
    make_blocked(watcher, std::max(first, watcher.next_revision));
    return;
  }
  stream.queued_bytes += bytes;
  enqueue_events(watcher, std::move(batch), last);
}

void WatchHub::enqueue_events(Watcher& watcher, Batch batch, Revision revision) {
  watcher.quiet = false;
  enqueue(*watcher.stream, {.watch_id = watcher.id,
                            .header_revision = revision,
                            .events = std::move(batch.events),
                            .encoded = std::move(batch.encoded),
                            .events_bytes = batch.bytes_for(watcher),
                            .with_previous = watcher.wants_previous,
                            .may_fragment = watcher.may_fragment});
}

// ---- progress

bool WatchHub::is_current(const Watcher& watcher) const {
  return watcher.state == State::kSynced && watcher.first_progress <= store_.revision();
}

void WatchHub::enqueue_progress(Stream& stream, WatchId id) {
  enqueue(stream, {.watch_id = id, .header_revision = store_.revision()});
}

void WatchHub::request_progress(StreamId id) {
  Stream& stream = stream_of(id);
  if (stream.watchers.empty()) return;
  const bool all_current =
      std::ranges::all_of(stream.watchers, [&](const auto& entry) { return is_current(*entry.second); });
  if (all_current) enqueue_progress(stream, kNoWatchId);
}

void WatchHub::schedule_progress(Stream& stream, Time now) {
  const auto interval = limits_.progress_interval;
  const auto jitter = std::chrono::milliseconds(
      static_cast<std::int64_t>(random_below(static_cast<std::uint64_t>(interval.count()) / 10 + 1)));
  stream.next_progress = now + interval + jitter;
  progress_times_.emplace(*stream.next_progress, stream.id);
}

void WatchHub::tick(Time now) {
  while (!progress_times_.empty() && progress_times_.begin()->first <= now) {
    Stream& stream = stream_of(progress_times_.begin()->second);
    progress_times_.erase(progress_times_.begin());
    stream.next_progress.reset();
    bool any = false;
    for (auto& [id, watcher] : stream.watchers) {
      if (!watcher->wants_progress) continue;
      any = true;
      if (watcher->quiet && is_current(*watcher)) enqueue_progress(stream, id);
      watcher->quiet = true;
    }
    if (any) schedule_progress(stream, now);
  }
}

std::optional<WatchHub::Time> WatchHub::next_tick() const {
  if (progress_times_.empty()) return std::nullopt;
  return progress_times_.begin()->first;
}

// ---- catching up
//
// A step takes the unsynced watchers that have waited longest, reads the history once from the oldest revision that any
// of them needs, and passes each revision to the watchers whose range contains its keys. A watcher's events from one
// step are combined into few responses.

struct WatchHub::CatchUp {
  struct Pending {
    std::shared_ptr<std::vector<Event>> events;
    std::size_t bytes = 0;
    bool stopped = false;  // the stream is full: the watcher resumes at next_revision
  };
  std::unordered_map<Watcher*, Pending> watchers;
};

void WatchHub::cancel_compacted(Watcher& watcher) {
  Stream& stream = *watcher.stream;
  enqueue(stream, {.watch_id = watcher.id,
                   .header_revision = store_.revision(),
                   .canceled = true,
                   .compact_revision = store_.compact_revision()});
  remove(watcher);
}

void WatchHub::catch_up() {
  WatcherList chosen;
  Revision from = store_.revision() + 1;
  while (!unsynced_.empty() && chosen.size() < limits_.max_watchers_per_step) {
    Watcher& watcher = *unsynced_.front();
    if (watcher.next_revision < store_.compact_revision()) {
      cancel_compacted(watcher);
      continue;
    }
    from = std::min(from, watcher.next_revision);
    chosen.splice(chosen.end(), unsynced_, unsynced_.begin());
  }
  if (chosen.empty()) return;

  const std::vector<Event> events = store_.history(from, limits_.max_events_per_step);
  const Revision last = events.empty() ? store_.revision() : events.back().kv->mod_revision;
  CatchUp work;
  Index index;
  for (Watcher* watcher : chosen) index.insert(*watcher);
  for (auto begin = events.begin(); begin != events.end();) {
    const Revision revision = begin->kv->mod_revision;
    auto end = std::find_if(begin, events.end(), [&](const Event& e) { return e.kv->mod_revision != revision; });
    catch_up_revision(work, index, {begin, end});
    begin = end;
  }
  for (Watcher* watcher : chosen) index.erase(*watcher);

  for (auto it = chosen.begin(); it != chosen.end();) {
    Watcher& watcher = **it++;
    const auto found = work.watchers.find(&watcher);
    const bool stopped = found != work.watchers.end() && found->second.stopped;
    if (!stopped) watcher.next_revision = std::max(watcher.next_revision, last + 1);
    if (found != work.watchers.end()) flush_pending(work, watcher, watcher.next_revision - 1);
    if (stopped) {
      make_blocked(watcher, watcher.next_revision);
    } else if (watcher.next_revision > store_.revision()) {
      make_synced(watcher);
    } else {
      make_unsynced(watcher);
    }
  }
}

void WatchHub::catch_up_revision(CatchUp& work, Index& index, std::span<const Event> events) {
  const Revision revision = events.front().kv->mod_revision;
  std::vector<Index::Group*> groups;
  for (const Event& event : events) {
    index.visit(event.kv->key, [&](Index::Group& group) {
      if (!group.batch) {
        group.batch = std::make_shared<std::vector<Event>>();
        groups.push_back(&group);
      }
      group.batch->push_back(event);
    });
  }
  for (Index::Group* group : groups) {
    const auto batch = std::exchange(group->batch, nullptr);
    for (Watcher* watcher : group->members) add_pending(work, *watcher, batch, revision);
  }
}

void WatchHub::add_pending(CatchUp& work, Watcher& watcher, const std::shared_ptr<std::vector<Event>>& batch,
                           Revision revision) {
  if (revision < watcher.next_revision) return;
  auto& pending = work.watchers[&watcher];
  if (pending.stopped) return;
  std::size_t bytes = 0;
  std::vector<Event> wanted;
  for (const Event& event : *batch) {
    if (event.is_delete() ? !watcher.wants_deletes : !watcher.wants_puts) continue;
    bytes += event_bytes(event, watcher.wants_previous);
    wanted.push_back(event);
  }
  if (wanted.empty()) return;
  Stream& stream = *watcher.stream;
  if (stream.queued_bytes > 0 && stream.queued_bytes + bytes > limits_.max_queued_bytes) {
    pending.stopped = true;
    watcher.next_revision = revision;
    return;
  }
  if (pending.bytes > 0 && pending.bytes + bytes > limits_.max_response_bytes)
    flush_pending(work, watcher, revision - 1);
  if (!pending.events) pending.events = std::make_shared<std::vector<Event>>();
  std::ranges::move(wanted, std::back_inserter(*pending.events));
  pending.bytes += bytes;
  stream.queued_bytes += bytes;
}

void WatchHub::flush_pending(CatchUp& work, Watcher& watcher, Revision revision) {
  auto& pending = work.watchers[&watcher];
  if (!pending.events) return;
  enqueue_events(watcher, make_batch(std::exchange(pending.events, nullptr)), revision);
  pending.bytes = 0;
}

}  // namespace skerry::platform::etcd
