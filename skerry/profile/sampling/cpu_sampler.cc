// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/sampling/cpu_sampler.h"

#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <ctime>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "skerry/async/internal/code_modules.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/number.h"

namespace skerry::profile {
namespace {

// A timer's signal names its slot. It may arrive after its sampler has gone.
struct SamplerSlot {
  std::atomic<StackTable*> table{nullptr};
  std::atomic<int> running_handlers{0};
};
constinit std::array<SamplerSlot, kMaxCpuSamplers> sampler_slots;

constexpr bool kSignalsComeLate = __has_feature(thread_sanitizer);

// Without optimisation, a deep stack can take longer than a period, and the thread would do nothing but sample itself.
// So it rests for this many times as long as a sample took, and its next sample stands for the periods in between.
// The quicker of the last two samples counts, so that one stall, as for a page fault, leaves no long gap.
constexpr int kRestPerSample = 9;
struct SamplingPace {
  std::chrono::nanoseconds rests_until{0};
  std::chrono::nanoseconds last_cost{0};
  int missed_periods = 0;
};
constinit thread_local std::array<SamplingPace, kMaxCpuSamplers> sampling_paces;

std::chrono::nanoseconds time_of(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

void on_profiling_signal(int, siginfo_t* info, void* context) {
  const auto index = static_cast<std::size_t>(info->si_value.sival_int);
  if (info->si_code != SI_TIMER || index >= kMaxCpuSamplers) return;
  SamplingPace& pace = sampling_paces[index];
  // One signal stands for all periods that ended during a long system call.
  pace.missed_periods += 1 + info->si_overrun;
  const std::chrono::nanoseconds start = time_of(CLOCK_THREAD_CPUTIME_ID);
  if (start < pace.rests_until) return;
  const int periods = std::exchange(pace.missed_periods, 0);
  const int error = errno;
  // ThreadSanitizer calls a handler later, when the interrupted frames may be gone.
  ucontext_t here;
  if (kSignalsComeLate) {
    ::getcontext(&here);
    context = &here;
  }
  SamplerSlot& slot = sampler_slots[index];
  ++slot.running_handlers;
  if (StackTable* table = slot.table.load())
    table->find_or_add(StackSample(*static_cast<const ucontext_t*>(context))).counters[0] += periods;
  --slot.running_handlers;
  const std::chrono::nanoseconds end = time_of(CLOCK_THREAD_CPUTIME_ID);
  const std::chrono::nanoseconds cost = end - start;
  pace.rests_until = end + std::min(cost, std::exchange(pace.last_cost, cost)) * kRestPerSample;
  errno = error;
}

// The handler stays, because the default action for a late signal would end the process.
Result<> handle_profiling_signal() {
  struct sigaction action{};
  ::sigaction(SIGPROF, nullptr, &action);
  if (action.sa_sigaction == on_profiling_signal) return {};
  if (action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN) {
    return fail(Error::failed_precondition("another profiler in this program handles SIGPROF; use that one"));
  }
  action = {};
  action.sa_sigaction = on_profiling_signal;
  action.sa_flags = SA_SIGINFO | SA_RESTART | SA_ONSTACK;
  ::sigaction(SIGPROF, &action, nullptr);
  return {};
}

timespec timespec_of(std::chrono::nanoseconds time) {
  return {time.count() / std::nano::den, time.count() % std::nano::den};
}

// Returns -1 and sets errno on failure. Uses system calls, because an older glibc has the functions in librt.
int start_thread_timer(pid_t thread, std::size_t slot, std::chrono::nanoseconds period) {
  // The kernel's name for a thread's processor time, as pthread_getcpuclockid(3) computes it.
  const auto clock = static_cast<clockid_t>((~static_cast<unsigned>(thread) << 3U) | 6U);
  sigevent event{};
  event.sigev_notify = SIGEV_THREAD_ID;
  event.sigev_signo = SIGPROF;
  event.sigev_value.sival_int = static_cast<int>(slot);
  event._sigev_un._tid = thread;
  int timer = -1;
  if (::syscall(SYS_timer_create, clock, &event, &timer) != 0) return -1;
  // With a random start, a thread that uses less than one period has its fair chance of a sample.
  const std::chrono::nanoseconds first(1 + random_below(static_cast<std::uint64_t>(period.count())));
  const itimerspec times{.it_interval = timespec_of(period), .it_value = timespec_of(first)};
  ::syscall(SYS_timer_settime, timer, 0, &times, nullptr);
  return timer;
}

}  // namespace

CpuSampler::CpuSampler(std::chrono::nanoseconds period)
    : period_(period), process_time_(time_of(CLOCK_PROCESS_CPUTIME_ID)) {}

CpuSampler::~CpuSampler() { stop(); }

Result<std::unique_ptr<CpuSampler>> CpuSampler::start(std::chrono::nanoseconds period) {
  if (Result<> handled = handle_profiling_signal(); !handled) return fail(std::move(handled));
  std::unique_ptr<CpuSampler> sampler(new CpuSampler(period));
  for (std::size_t i = 0; i < kMaxCpuSamplers; ++i) {
    StackTable* none = nullptr;
    if (!sampler_slots[i].table.compare_exchange_strong(none, &sampler->table_)) continue;
    sampler->slot_ = i;
    if (Result<> followed = sampler->follow_threads(); !followed) return fail(std::move(followed));
    return sampler;
  }
  return fail(Error::resource_exhausted("{} CPU profiles are being taken; wait until one has ended", kMaxCpuSamplers));
}

Result<> CpuSampler::follow_threads() {
  internal::find_code_modules();
  std::set<pid_t> threads;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc/self/task", error), end; !error && at != end;
       at.increment(error)) {
    if (const auto thread = parse_number<pid_t>(at->path().filename().native())) threads.insert(*thread);
  }
  if (error) return fail(Error::failed_precondition("cannot list the threads in /proc/self/task: {}", error.message()));
  std::erase_if(timers_, [&](const auto& entry) {
    const bool has_ended = !threads.contains(entry.first);
    if (has_ended) ::syscall(SYS_timer_delete, entry.second);
    return has_ended;
  });
  for (const pid_t thread : threads) {
    if (timers_.contains(thread)) continue;
    if (const int timer = start_thread_timer(thread, slot_, period_); timer >= 0) {
      timers_[thread] = timer;
    } else if (errno != EINVAL) {  // otherwise the thread has just ended
      return fail(Error::failed_precondition("cannot create a thread's timer: {}; check `ulimit -i`",
                                             std::generic_category().message(errno)));
    }
  }
  return {};
}

void CpuSampler::stop() {
  if (slot_ == kMaxCpuSamplers) return;
  for (const auto& [thread, timer] : timers_) ::syscall(SYS_timer_delete, timer);
  SamplerSlot& slot = sampler_slots[std::exchange(slot_, kMaxCpuSamplers)];
  slot.table = nullptr;
  while (slot.running_handlers != 0) ::sched_yield();
  process_time_ = time_of(CLOCK_PROCESS_CPUTIME_ID) - process_time_;
}

std::vector<RawSample> CpuSampler::finish() {
  stop();
  std::vector<RawSample> samples;
  table_.for_each([&](const StackTable::Stack& stack) {
    const auto count = static_cast<double>(stack.counters[0].load());
    if (count > 0) samples.push_back({stack.code, stack.route, {count, count * static_cast<double>(period_.count())}});
  });
  return samples;
}

}  // namespace skerry::profile
