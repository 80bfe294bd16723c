// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/runtime.h"

#include <fmt/core.h>
#include <pthread.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <thread>

#include "skerry/async/diagnostics/code_place.h"
#include "skerry/async/diagnostics/watchdog.h"
#include "skerry/async/go.h"
#include "skerry/async/internal/blocking_pool.h"
#include "skerry/async/internal/inspection.h"
#include "skerry/async/internal/live_view.h"
#include "skerry/async/internal/processors.h"
#include "skerry/async/internal/running_workers.h"
#include "skerry/async/internal/spare_workers.h"
#include "skerry/async/internal/worker_name.h"
#include "skerry/async/panic.h"
#include "skerry/async/sync.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/value_panic.h"

namespace skerry {
namespace {

// Adds the current task to the report of a failed check.
void describe_running_task() {
  const internal::Fiber* fiber = internal::Fiber::current();
  if (fiber == nullptr) return;
  print_to(stderr, "  in task {} \"{}\", spawned by {}\n", fiber->id(), fiber->name(),
           internal::call_place(fiber->spawned_at()).text());
}

}  // namespace

Runtime::Runtime(RuntimeOptions options) : options_(std::move(options)) {
  internal::BiasedLock::prepare();
  worker_count_ = options_.workers != 0 ? options_.workers : internal::usable_processors();
  const auto add_workers = [this](std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) workers_.push_back(std::make_unique<Worker>(*this, workers_.size()));
    return std::span(workers_).last(count);
  };
  add_workers(worker_count_);
  // A program may choose one worker so that its handlers never run at the same time.
  if (options_.spare_workers && worker_count_ > 1 && !is_simulated())
    spare_workers_ = std::make_unique<internal::SpareWorkers>(add_workers(worker_count_));
  if (options_.control_worker && !is_simulated()) control_worker_ = add_workers(1).front().get();
  blocking_pool_ =
      std::make_unique<internal::BlockingPool>(*this, options_.max_blocking_threads, options_.max_blocking_queue);
  watchdog_ = std::make_unique<internal::Watchdog>(*this);
  internal::set_check_context(describe_running_task);
}

Runtime::~Runtime() = default;

Runtime& Runtime::current() {
  if (Worker* worker = Worker::current()) return worker->runtime();
  Runtime* runtime = internal::BlockingPool::runtime_of_thread();
  SKERRY_CHECK(runtime != nullptr, "Runtime::current() called outside of a task");
  return *runtime;
}

Worker& Runtime::least_loaded() {
  return **std::ranges::min_element(std::span(workers_).first(worker_count_), {},
                                    [](const auto& worker) { return worker->live_fibers(); });
}

std::size_t Runtime::live_fibers() const {
  // Read all ended counts before all started counts. A task that spawns another elsewhere and ends between the reads is
  // then never missed, so a zero result is reliable.
  std::uint64_t ended = 0;
  for (const auto& worker : workers_) ended += worker->fibers_ended();
  std::uint64_t started = 0;
  for (const auto& worker : workers_) started += worker->fibers_started();
  return started - ended;
}

void Runtime::run_main(const std::function<void(Worker&)>& start) {
  SKERRY_CHECK(Worker::current() == nullptr, "Runtime::run() cannot be called from a task; use co_await");
  SKERRY_CHECK(!is_simulated(), "Runtime::run() cannot be called on a simulated runtime; use Simulation::run()");
  for (const auto& worker : workers_) worker->prepare();
  for (const auto& worker : workers_) internal::note_running(worker.get(), true);
  std::vector<std::thread> threads;
  for (std::size_t index = 1; index < workers_.size(); ++index) {
    threads.emplace_back([worker = workers_[index].get()] {
      ::pthread_setname_np(::pthread_self(), internal::worker_name(*worker).c_str());
      worker->run();
    });
  }
  start(*workers_[0]);
  internal::set_shown_runtime(this);
  watchdog_->start();
  workers_[0]->run();
  for (std::thread& thread : threads) thread.join();
  for (const auto& worker : workers_) internal::note_running(worker.get(), false);
  watchdog_->join();
  internal::forget_shown_runtime(this);
}

void Runtime::main_done() {
  watchdog_->stop();
  stop_since_.store(steady_now(), std::memory_order_release);
  for (const auto& worker : workers_) worker->stop();
}

Task<std::vector<TaskInfo>> Runtime::tasks() {
  // Shared with the workers, which may answer after this task was cancelled.
  struct Answer {
    Event complete;
    std::vector<TaskInfo> tasks;
  };
  const auto answer = std::make_shared<Answer>();
  internal::inspect(*this, [answer](internal::Inspected found) {
    answer->tasks = std::move(found.tasks);
    answer->complete.set();
  });
  co_await answer->complete.wait();
  co_return std::move(answer->tasks);
}

std::uint64_t Runtime::stalls() const { return watchdog_->stalls(); }

void Runtime::report(const std::string& text) const {
  if (options_.on_report) return options_.on_report(text);
  print_to(stderr, "{}{}", text, text.ends_with('\n') ? "" : "\n");
}

void Runtime::interrupt_all() {
  for (const auto& worker : workers_) worker->interrupt();
}

void Runtime::check_stop_limit() {
  if (steady_now() - stop_since_.load(std::memory_order_acquire) < options_.stop_limit) return;
  std::vector<TaskInfo> stuck;
  internal::append_tasks(*Worker::current(), stuck);
  if (stuck.empty()) return;
  print_to(stderr, "shutdown timed out: {} task(s) on this worker still running {} ms after cancellation\n{}",
           stuck.size(), options_.stop_limit.count(), tasks_text(stuck));
  std::abort();
}

namespace internal {

void detached_panic(const std::exception_ptr& panic) {
  try {
    std::rethrow_exception(panic);
  } catch (const ValuePanic& refused) {
    detached_error(Error::internal("{}", refused.what()));
  } catch (...) {
    // Bypasses on_report, whose output may not be flushed before the process exits.
    print_to(stderr, "panic in detached task {}: {}\n{}\n", Fiber::current()->name(), panic_message(panic),
             panic_origin(panic));
    std::abort();
  }
}

void detached_error(const Error& error) {
  if (error.code() == Code::kCancelled) return;
  const Fiber* fiber = Fiber::current();
  Runtime::current().report(fmt::format("detached task {} failed: {}\n  spawned by {}", fiber->name(),
                                        error.to_string(), call_place(fiber->spawned_at()).text()));
}

}  // namespace internal
}  // namespace skerry
