// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/spare_workers.h"

#include <algorithm>

#include "skerry/async/go.h"
#include "skerry/async/scope.h"

namespace skerry::internal {
namespace {

// Tasks that have begun go first, but one that only yields must not keep its worker from the queue for ever. A long
// turn counts for half of these.
constexpr int kMaxTurnsWaited = 8;
// A handler that waits for a query would continue only after the next one has computed, and keep
// its locks for as long. So a worker spends a small part of its time on waiting for it.
constexpr int kWorkPerPatience = 16;
constexpr std::chrono::milliseconds kMinPatience{1};
constexpr std::chrono::milliseconds kMaxPatience{50};
constexpr int kMaxDropping = 4;

}  // namespace

struct SpareWorkers::Job final : Wait {
  Job(SpareWorkers& workers, Lane& in, std::function<Task<>()> task)
      : Wait("a spare worker"), owner(workers), lane(in), make(std::move(task)) {}

  bool await_ready() const noexcept { return false; }
  template <class P>
  void await_suspend(std::coroutine_handle<P> frame) {
    const std::lock_guard lock(owner.mutex_);
    scope.fiber().begin_wait(this, &frame.promise());
    if (Spare* idle = owner.turns_.empty() ? owner.find_idle() : nullptr) return start(this, *idle);
    if (lane.empty()) owner.turns_.push_back(&lane);
    place = lane.insert(lane.end(), this);
    owner.call_for_help();
  }
  void await_resume() const noexcept {}
  bool cancel() noexcept override {
    const std::lock_guard lock(owner.mutex_);
    if (spare != nullptr) return false;
    lane.erase(place);
    if (lane.empty()) std::erase(owner.turns_, &lane);
    return scope.fiber().try_claim();
  }

  SpareWorkers& owner;
  Lane& lane;
  const std::function<Task<>()> make;
  ScopeState scope;
  Lane::iterator place;
  Spare* spare = nullptr;
};

/// Wakes the caller when the child's fiber is destroyed, and so has left the scope. It holds no lock then: on busy
/// cores, the caller's thread takes the CPU from this one at once.
struct SpareWorkers::JobEnd : ChildEnd<void> {
  struct Wake {
    void operator()(Job* ended) const {
      Spare& spare = *ended->spare;
      {
        const std::lock_guard lock(ended->owner.mutex_);
        spare.settle();
        if (--spare.jobs == 0 && spare.scheduled) {
          spare.worker->cancel(spare);
          spare.worker->at_end_of_turn(spare);
        }
      }
      Fiber& caller = ended->scope.fiber();
      if (caller.try_claim()) caller.wake();
    }
  };
  std::unique_ptr<Job, Wake> job;
};

SpareWorkers::SpareWorkers(std::span<const std::unique_ptr<Worker>> workers) : spares_(workers.size()) {
  const auto look = [](auto* base) {
    auto& spare = *static_cast<Spare*>(base);
    spare.owner->look_for_job(spare);
  };
  for (std::size_t i = 0; i < workers.size(); ++i) {
    spares_[i].run = look;
    spares_[i].expired = look;
    spares_[i].owner = this;
    spares_[i].worker = workers[i].get();
  }
}

Task<> SpareWorkers::run(Lane* lane, std::function<Task<>()> make) {
  co_await EndIfCancelled();
  Job job(*this, *lane, std::move(make));
  co_await job;
  job.scope.leave();
  job.scope.rethrow_panic();
  if (!job.scope.error()) co_return;
  co_await EndIfCancelled();
  co_await std::move(*job.scope.error());
}

Task<> SpareWorkers::run_job(Job* job) {
  current_values().continue_from(job->scope.fiber().values);
  return job->make();
}

void SpareWorkers::start(Job* job, Spare& spare) {
  job->spare = &spare;
  ++spare.jobs;
  spare.turns_waited = 0;
  JobEnd end;
  end.job.reset(job);
  spawn_on(*spare.worker, &job->scope, job->scope.fiber().name(), std::move(end), run_job, job);
}

void SpareWorkers::Spare::settle() {
  const Deadline turn = std::max(worker->turn_time(), settled_at);
  if (is_patient) patience -= std::min(patience, turn - settled_at);
  settled_at = steady_now();
  const auto earned = (settled_at - turn) / kWorkPerPatience;
  if (earned < kMinPatience) return;
  turns_waited = std::min(turns_waited + kMaxTurnsWaited / 2, kMaxTurnsWaited);
  patience = std::min<std::chrono::nanoseconds>(patience + earned, kMaxPatience);
}

bool SpareWorkers::Spare::waits_for_jobs() const { return jobs > 0 && patience >= kMinPatience; }

SpareWorkers::Spare* SpareWorkers::find_idle() {
  Spare* best = nullptr;
  for (Spare& spare : spares_) {
    const bool is_idle = spare.worker->is_sleeping() || spare.worker->live_fibers() == 0;
    if (spare.is_looking || !is_idle) continue;
    if (spare.jobs == 0) return &spare;
    if (!spare.waits_for_jobs() && (best == nullptr || spare.jobs < best->jobs)) best = &spare;
  }
  return best;
}

void SpareWorkers::call_for_help() {
  const auto call = [](Spare& spare) {
    if (!std::exchange(spare.is_looking, true)) spare.worker->post(spare);
  };
  if (Spare* idle = find_idle()) return call(*idle);
  for (Spare& spare : spares_) call(spare);
}

void SpareWorkers::look_for_job(Spare& spare) {
  Worker& worker = *spare.worker;
  const std::lock_guard lock(mutex_);
  spare.settle();
  spare.is_patient = false;
  spare.is_looking = !turns_.empty();
  if (!spare.is_looking) return;
  if (spare.waits_for_jobs() && spare.turns_waited++ < kMaxTurnsWaited) {
    spare.is_patient = true;
    worker.schedule(spare, spare.settled_at + spare.patience);
    return call_for_help();
  }
  worker.at_end_of_turn(spare);
  if (worker.has_ready_work() && spare.turns_waited++ < kMaxTurnsWaited) return call_for_help();
  Lane* lane = turns_.front();
  turns_.pop_front();
  start(lane->front(), spare);
  lane->pop_front();
  if (!lane->empty()) turns_.push_back(lane);
}

void SpareWorkers::drop(std::shared_ptr<const void> value) {
  const std::lock_guard lock(mutex_);
  if (dropping_ == kMaxDropping) return;
  ++dropping_;
  const Spare* idle = find_idle();
  go_on(
      *(idle != nullptr ? idle->worker : spares_.back().worker), "free a value",
      [this](std::shared_ptr<const void> last) -> Task<> {
        last.reset();
        --dropping_;
        co_return;
      },
      std::move(value));
}

std::size_t SpareWorkers::queued() const {
  const std::lock_guard lock(mutex_);
  std::size_t count = 0;
  for (const Lane* lane : turns_) count += lane->size();
  return count;
}

}  // namespace skerry::internal
