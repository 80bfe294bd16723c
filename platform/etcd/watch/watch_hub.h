// SPDX-License-Identifier: Apache-2.0
//
// WatchHub tracks watchers and routes events to them. Pure: it takes requests, events and the time, and fills one
// output queue per stream. A stream is one Watch call, with any number of watchers.
//
// A watcher is synced once it has received everything up to the current revision. Synced watchers are looked up by
// changed key (WatcherIndex), without scanning. A watcher that starts in the past, or whose stream's queue is full, is
// unsynced: catch_up feeds it from the store's history, in bounded steps that many watchers share. A slow reader thus
// costs one bounded queue, loses no events and does not delay other readers.
//
//   WatchHub hub(store, {});
//   auto stream = hub.open_stream([] { wake_the_sender(); });
//   hub.create(stream, request, now);
//   hub.publish(write.finish());                       // with every revision
//   while (hub.catch_up_pending()) hub.catch_up();     // a step at a time
//   while (auto output = hub.take(stream)) send(*output);
//
// Guarantees (etcd API guarantees, "Watch APIs"): a watcher receives the events of its range from its start revision
// on, in order and exactly once. A revision is never split. Nothing arrives before `created` or after `canceled`.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "proto/etcd/watch.pb.h"

#include "platform/etcd/engine_options.h"
#include "platform/etcd/mvcc/key_value.h"
#include "platform/etcd/mvcc/mvcc_store.h"
#include "platform/etcd/watch/watch_output.h"
#include "platform/etcd/watch/watcher_index.h"

namespace skerry::platform::etcd {

class WatchHub {
 public:
  using StreamId = std::uint64_t;
  using Time = std::chrono::steady_clock::time_point;

  /// The store outlives the hub.
  WatchHub(const MvccStore& store, WatchLimits limits);
  ~WatchHub();
  WatchHub(const WatchHub&) = delete;
  WatchHub& operator=(const WatchHub&) = delete;

  /// `notify` is called, from within any other call, when the stream's queue becomes non-empty.
  StreamId open_stream(std::function<void()> notify);
  /// Drops the stream with its watchers and its queue. Precondition of this and of all calls with a stream: it is open.
  void close_stream(StreamId stream);

  /// Queues `created`. For an invalid request, queues `created` with `canceled`, id -1 and a reason.
  void create(StreamId stream, const etcdserverpb::WatchCreateRequest& request, Time now);
  /// Queues `created` with `canceled`, id -1 and this reason: for a request that the client may not make.
  void refuse(StreamId stream, std::string reason);
  /// Queues `canceled`. No-op for an unknown id.
  void cancel(StreamId stream, WatchId id);
  /// Queues one progress response with id -1 if all the stream's watchers are synced; otherwise a no-op.
  void request_progress(StreamId stream);

  /// Distributes the events of the revisions that the store has just finished, one or several: a watcher gets those
  /// that come together in one response, up to max_response_bytes. Must be called with every revision, whole and in
  /// order, before anything else is asked of the hub.
  void publish(std::span<const Event> events);

  /// True while any unsynced watcher can make progress.
  bool catch_up_pending() const { return !unsynced_.empty(); }
  /// One bounded step.
  void catch_up();

  /// The next thing to send on the stream; nullopt when its queue is empty.
  std::optional<WatchOutput> take(StreamId stream);

  /// The number of outputs queued on the stream.
  std::size_t queued(StreamId stream) const;

  /// Queues the progress notifications that are due, for watchers that requested them.
  void tick(Time now);
  /// When tick has something to do next, if ever.
  std::optional<Time> next_tick() const;

  /// Counts, for metrics.
  std::size_t streams() const { return streams_.size(); }
  std::size_t watchers() const { return watchers_; }
  std::size_t unsynced_watchers() const { return watchers_ - synced_.size(); }

 private:
  struct Stream;
  struct Watcher;
  using Index = WatcherIndex<Watcher>;
  using WatcherList = std::list<Watcher*>;
  struct CatchUp;

  enum class State : unsigned char {
    kSynced,    // in synced_
    kUnsynced,  // in unsynced_
    kBlocked,   // in its stream's `blocked`: unsynced, and its stream's queue is full
  };
  struct Watcher {
    WatchId id = 0;
    Stream* stream = nullptr;
    KeyRange range;
    Revision next_revision = 0;   // the first revision that was not delivered; of a synced one: or the current one + 1
    Revision first_progress = 0;  // no progress is reported until the store reaches this revision
    bool wants_puts = true;
    bool wants_deletes = true;
    bool wants_previous = false;
    bool wants_progress = false;
    bool may_fragment = false;
    bool quiet = true;  // no events since the last periodic progress
    State state = State::kUnsynced;
    Index::Slot slot;
    WatcherList::iterator place;  // in unsynced_ or blocked
  };
  struct Stream {
    StreamId id = 0;
    std::function<void()> notify;
    std::map<WatchId, std::unique_ptr<Watcher>> watchers;
    WatchId next_id = 0;
    std::deque<WatchOutput> queue;
    std::size_t queued_bytes = 0;  // of events in the queue and on their way into it
    WatcherList blocked;
    std::optional<Time> next_progress;
  };

  /// Events for one or more watchers with the same range, and their accounted size.
  struct Batch {
    std::shared_ptr<const std::vector<Event>> events;
    std::shared_ptr<EncodedEvents> encoded;
    std::size_t bytes = 0;
    std::size_t bytes_with_previous = 0;

    std::size_t bytes_for(const Watcher& watcher) const { return watcher.wants_previous ? bytes_with_previous : bytes; }
  };

  static Batch make_batch(std::shared_ptr<const std::vector<Event>> events);
  Stream& stream_of(StreamId id) const;
  std::optional<std::string> refusal(const Stream& stream, const etcdserverpb::WatchCreateRequest& request,
                                     const KeyRange& range) const;
  void enqueue(Stream& stream, WatchOutput output);
  void enqueue_events(Watcher& watcher, Batch batch, Revision revision);
  void enqueue_progress(Stream& stream, WatchId id);
  void remove(Watcher& watcher);
  void unlink(Watcher& watcher);
  void make_synced(Watcher& watcher);
  void make_unsynced(Watcher& watcher);
  void make_blocked(Watcher& watcher, Revision next_revision);
  void publish_together(std::span<const Event> events);
  void deliver(Watcher& watcher, const Batch& whole, Revision first, Revision last);
  bool is_current(const Watcher& watcher) const;
  void schedule_progress(Stream& stream, Time now);

  void cancel_compacted(Watcher& watcher);
  void catch_up_revision(CatchUp& work, Index& index, std::span<const Event> events);
  void add_pending(CatchUp& work, Watcher& watcher, const std::shared_ptr<std::vector<Event>>& batch,
                   Revision revision);
  void flush_pending(CatchUp& work, Watcher& watcher, Revision revision);

  const MvccStore& store_;
  const WatchLimits limits_;
  std::unordered_map<StreamId, std::unique_ptr<Stream>> streams_;
  StreamId next_stream_ = 1;
  std::size_t watchers_ = 0;
  Index synced_;
  WatcherList unsynced_;
  std::set<std::pair<Time, StreamId>> progress_times_;
};

}  // namespace skerry::platform::etcd
