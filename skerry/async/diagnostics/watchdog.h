// SPDX-License-Identifier: Apache-2.0
//
// Watchdog is a thread that checks busy workers a few dozen times per second for stalls and deadlocks. When a task
// holds its worker for too long, the watchdog samples that thread's stack with SIGURG, which is otherwise unused and is
// ignored if it arrives late. The watchdog sleeps while all workers do. It costs each worker one counter, and the first
// worker to wake up rearms its timer.
//
// A task holds its worker while the thread uses the CPU or is blocked. Time spent waiting for a CPU, or with the
// process stopped, does not count.
#pragma once

#include <sys/types.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "skerry/async/diagnostics/code_place.h"
#include "skerry/base/unique_fd.h"

namespace skerry {
class Runtime;
class Worker;
}  // namespace skerry

namespace skerry::internal {

struct Inspected;

/// What a worker's thread tells of itself, written in its signal handler.
struct StackSample {
  enum class State { kNone, kAsked, kWriting, kWritten };
  std::atomic<State> state{State::kNone};
  /// The step of the worker that is asked about.
  std::uint64_t step = 0;
  /// False when the worker was not in that step any more, or in none of a task.
  bool found = false;
  std::uint64_t task = 0;
  std::array<char, 64> task_name;
  const void* spawned_at = nullptr;
  std::array<const void*, kMaxStackFrames> stack;
  std::size_t stack_size = 0;
};

class Watchdog {
 public:
  /// Stalls are counted all, and reported no more often than this.
  static constexpr std::chrono::seconds kReportInterval{1};
  /// A worker that is held this much longer without answering the signal is reported without the task's name.
  static constexpr std::chrono::seconds kSampleTimeout{1};
  /// How long nothing must have happened before a deadlock is looked for.
  static constexpr std::chrono::milliseconds kQuietTime{200};

  explicit Watchdog(Runtime& runtime);
  ~Watchdog();
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  /// Begins to look, unless the options say that there is nothing to look for.
  void start();
  /// From its return on the watchdog leaves the workers alone. Any thread; does not wait for the thread to end.
  void stop();
  /// Waits for the thread's end.
  void join();

  /// On the worker's thread, before its first task.
  void attach_thread(const Worker& worker);
  /// In the signal handler of the worker's thread.
  void answer_signal(const Worker& worker, const void* context);

  /// On a worker that has just woken up, and says so by Worker::is_sleeping. The fence, and the one of rest(), order
  /// "awake, but does the watchdog rest?" against "resting, but do all workers still sleep?".
  void work_begins() {
    std::atomic_thread_fence(std::memory_order_seq_cst);
    if (resting_.load(std::memory_order_relaxed)) end_rest();
  }

  std::uint64_t stalls() const { return stalls_.load(std::memory_order_relaxed); }

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  struct Watched {
    std::uint64_t step = 0;
    /// The thread's CPU time at the last look; zero if the worker was sleeping.
    std::chrono::nanoseconds cpu_time{};
    std::chrono::steady_clock::duration held{};
    bool asked = false;
    bool counted = false;
  };
  /// Shared with a worker's thread.
  struct WorkerThread {
    /// 0 while the worker has no thread.
    std::atomic<pid_t> id{0};
    clockid_t cpu_clock{};
    StackSample sample;
  };

  void run();
  /// Sets the timer for the next look.
  void look_in(std::chrono::nanoseconds time);
  /// Leaves it to the workers to call for the next look.
  void rest();
  void end_rest();
  bool all_sleep() const;
  /// Looks at every worker, and for a deadlock after a time in which nothing happened. True when there is nothing more
  /// to see until a worker wakes up.
  bool look();
  /// True when the worker has done nothing since the last look and sleeps.
  bool look_at(Worker& worker, Watched& watched, std::chrono::steady_clock::duration passed);
  /// Signals the worker. A later look finds the answer: a thread that waits for a CPU or for the disk answers late, but
  /// before its task continues.
  void ask_for_sample(const Worker& worker, std::uint64_t step);
  /// `sample` is null if the worker has not answered.
  void report_stall(const Worker& worker, Watched& watched, const StackSample* sample);
  std::string stall_text(const Worker& worker, const StackSample* sample) const;
  void look_for_deadlock();
  void judge(const Inspected& found, std::uint64_t steps);
  std::uint64_t all_steps() const;

  Runtime& runtime_;
  const std::chrono::milliseconds period_;
  std::thread thread_;
  std::mutex mutex_;
  bool stopping_ = false;
  UniqueFd timer_;
  std::atomic<bool> resting_{false};
  std::atomic<std::uint64_t> stalls_{0};
  std::vector<WorkerThread> threads_;
  // From here on of the thread alone.
  std::vector<Watched> watched_;
  TimePoint last_look_{};
  std::chrono::steady_clock::duration quiet_{};
  bool looked_for_deadlock_ = false;
  // When the last report was.
  TimePoint reported_{};
};

}  // namespace skerry::internal
