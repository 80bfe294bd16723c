// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/memory_storage.h"

#include <algorithm>

#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"

namespace skerry::queue::internal {
namespace {

constexpr std::size_t kMaxMemoryTasks = 1'000'000;
constexpr std::chrono::milliseconds kClockPollInterval{10};

void change_lanes(MemoryLanes& lanes, const std::function<void()>& change) {
  const std::lock_guard lock(lanes.mutex);
  change();
  ++lanes.changes;
  for (Event* subscriber : lanes.subscribers) subscriber->set();
}

class MemoryLease final : public Lease {
 public:
  /// Requires the mutex. `held` counts the subscription's leases in this lane.
  MemoryLease(MemoryLanes& lanes, Lane from, MemoryLanes::Stored stored, std::uint32_t& held)
      : lanes_(lanes), held_(held), original_(stored.task) {
    lane = from;
    task = std::move(stored.task);
    interrupted = stored.interrupted;
    ++held_;
    ++lanes_.leased;
  }
  ~MemoryLease() override {
    change_lanes(lanes_, [this] {
      --held_;
      --lanes_.leased;
      if (succeeded) lanes_.handled.push_back(std::move(task.body));
      if (!finished_) lanes_.waiting[lane.suffix].push_front({std::move(original_), true});
    });
  }

  bool is_held() const override { return !finished_; }
  Task<> finish() override {
    finished_ = true;
    co_return;
  }

 private:
  MemoryLanes& lanes_;
  std::uint32_t& held_;
  Envelope original_;
  bool finished_ = false;
};

class MemorySubscription final : public Subscription {
 public:
  MemorySubscription(MemoryLanes& lanes, std::uint32_t concurrency) : lanes_(lanes), concurrency_(concurrency) {}

  Task<> deliver(Start start) override {
    Event changed;
    change_lanes(lanes_, [&] { lanes_.subscribers.insert(&changed); });
    const Defer leave([&] { change_lanes(lanes_, [&] { lanes_.subscribers.erase(&changed); }); });
    for (;;) {
      changed.reset();
      for (const Lane lane : kConsumedLanes) {
        while (std::unique_ptr<Lease> lease = take(lane)) start(std::move(lease));
      }
      (void)co_await with_timeout(kClockPollInterval, changed.wait()).result();
    }
  }
  Task<> stop_delivery(Start) override { co_return; }
  Task<> release() override { co_return; }

 private:
  std::unique_ptr<Lease> take(Lane lane) {
    const std::lock_guard lock(lanes_.mutex);
    std::list<MemoryLanes::Stored>& waiting = lanes_.waiting[lane.suffix];
    std::uint32_t& held = held_[lane.suffix];
    if (held == lane_capacity(lane, concurrency_)) return nullptr;
    const auto due = std::ranges::find_if(
        waiting, [now = current_time()](const MemoryLanes::Stored& stored) { return stored.task.due <= now; });
    if (due == waiting.end()) return nullptr;
    auto lease = std::make_unique<MemoryLease>(lanes_, lane, std::move(*due), held);
    waiting.erase(due);
    return lease;
  }

  MemoryLanes& lanes_;
  const std::uint32_t concurrency_;
  std::map<std::string_view, std::uint32_t> held_;
};

class MemoryStorage final : public Storage {
 public:
  MemoryStorage(const std::string& name, MemoryLanes& lanes) : Storage(name), lanes_(lanes) {}

  std::string_view system() const override { return "memory"; }
  bool spans_machines() const override { return false; }
  std::unique_ptr<Subscription> subscribe(const WorkOptions& options) override {
    return std::make_unique<MemorySubscription>(lanes_, options.concurrency);
  }

  Task<> add(Envelope task) override {
    co_await record_push(task);
    co_await Storage::add(std::move(task));
  }

  Task<> put(Lane lane, Envelope task) override {
    change_lanes(lanes_, [&] { lanes_.waiting[lane.suffix].push_back({std::move(task)}); });
    co_return;
  }

  Task<> sweep_dead(std::size_t limit, Visitor visit) override {
    const Mutex::Guard guard = co_await lanes_.sweeping.lock();
    std::list<MemoryLanes::Stored> dead;
    change_lanes(lanes_, [&] { dead.swap(lanes_.waiting[kDeadLane.suffix]); });
    const Defer put_back([&] {
      const std::lock_guard lock(lanes_.mutex);
      std::list<MemoryLanes::Stored>& newer = lanes_.waiting[kDeadLane.suffix];
      newer.splice(newer.begin(), dead);
    });
    for (auto next = dead.begin(); next != dead.end() && limit > 0; --limit) {
      const Verdict verdict = co_await visit(next->task);
      next = verdict.remove ? dead.erase(next) : std::next(next);
      if (verdict.last) break;
    }
  }

 private:
  Result<> record_push(const Envelope& task) {
    const std::lock_guard lock(lanes_.mutex);
    if (lanes_.pushed.size() == kMaxMemoryTasks) {
      return fail(
          Error::resource_exhausted("a queue in memory takes {} tasks: set --amqp or --kafka", kMaxMemoryTasks));
    }
    lanes_.pushed.push_back(task.body);
    return {};
  }

  MemoryLanes& lanes_;
};

}  // namespace

std::unique_ptr<Storage> make_memory_storage(const std::string& name, MemoryLanes& lanes) {
  return std::make_unique<MemoryStorage>(name, lanes);
}

}  // namespace skerry::queue::internal
