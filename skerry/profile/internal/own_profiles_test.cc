// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/internal/own_profiles.h"

#include <gtest/gtest.h>
#include <link.h>
#include <poll.h>
#include <re2/re2.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <numeric>
#include <thread>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/request_label.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/base/unique_fd.h"
#include "skerry/profile/sampling/cpu_sampler.h"
#include "skerry/profile/testing/made_up.h"

namespace skerry::profile {
namespace {

using namespace std::chrono_literals;

constexpr double kMebibyte = 1024 * 1024;

std::chrono::nanoseconds thread_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

// The kernel looks at CPU timers only at its ticks. Reading the thread's clock lets it switch threads between two
// ticks, so on a busy machine a thread that does that often may never run at one.
void burn(std::chrono::nanoseconds time) {
  const auto end = thread_time() + time;
  for (auto left = time; left > 0ns; left = end - thread_time()) {
    for (const auto until = std::chrono::steady_clock::now() + left; std::chrono::steady_clock::now() < until;) {
      for (std::atomic<int> i = 0; i < 10'000; ++i) continue;
    }
  }
}

// The sum of the stacks that match.
double amount_in(const Profile& profile, const std::string& pattern, std::size_t column = 1) {
  double sum = 0;
  for (const auto& [stack, amount] : fixtures::stacks_of(profile, column)) {
    if (RE2::PartialMatch(stack, pattern)) sum += amount;
  }
  return sum;
}

std::string listed(const Profile& profile) { return ::testing::PrintToString(fixtures::stacks_of(profile)); }

template <class Work>
Profile cpu_profile_during(Work work) {
  Runtime runtime({.workers = 1});
  return *runtime.run([&]() -> Task<Profile> {
    // Starts a thread of the pool.
    co_await blocking([] {});
    std::shared_ptr<CpuSampler> sampler = co_await start_cpu_profile(kMaxCpuRate);
    co_await work();
    co_return co_await finish_cpu_profile(sampler, 0s);
  });
}

template <class Work>
Profile heap_after(Work work) {
  Runtime runtime({.workers = 1});
  return *runtime.run([&]() -> Task<Profile> {
    co_await work();
    co_return co_await heap_profile();
  });
}

Task<> price_cart() {
  // After this, no awaiter is on the thread's stack in any build.
  co_await sleep(1ms);
  burn(200ms);
}
Task<> check_out() { co_await price_cart(); }
Task<> check_out_in_child() {
  co_await with_scope([](Scope& scope) -> Task<> {
    scope.go([] { return price_cart(); });
    co_await sleep(20ms);
  });
}
Task<> check_out_on_pool() {
  co_await blocking([] { burn(200ms); });
}
Task<> serve_order(Task<> handler) {
  const std::string route = "/orders/{id}";
  const internal::RequestLabel label("POST", &route);
  co_await std::move(handler);
}

TEST(CpuProfile, has_the_function_its_awaiters_and_the_route) {
  const Profile profile = cpu_profile_during([] { return serve_order(check_out()); });
  const double found =
      amount_in(profile, R"(^POST /orders/\{id\}\|.*::serve_order;[^;]*::check_out;[^;]*::price_cart;[^;]*::burn)");
  EXPECT_NEAR(found, 200e6, 40e6) << listed(profile);
}

TEST(CpuProfile, follows_a_child_to_the_owner_of_its_scope) {
  const Profile profile = cpu_profile_during([] { return serve_order(check_out_in_child()); });
  const double found =
      amount_in(profile, R"(^POST .*::serve_order;[^;]*::check_out_in_child;skerry::with_scope;[^;]*::price_cart;)");
  EXPECT_NEAR(found, 200e6, 40e6) << listed(profile);
}

TEST(CpuProfile, follows_a_blocking_call_to_the_task_that_waits) {
  const Profile profile = cpu_profile_during([] { return serve_order(check_out_on_pool()); });
  const double found =
      amount_in(profile, R"(^POST .*::serve_order;[^;]*::check_out_on_pool;skerry::blocking;.*::burn)");
  EXPECT_NEAR(found, 200e6, 40e6) << listed(profile);
  EXPECT_EQ(amount_in(profile, "run_thread.*::burn"), 0) << listed(profile);
}

TEST(CpuProfile, reports_the_time_of_a_thread_that_blocks_signals) {
  const Profile profile = cpu_profile_during([] {
    return blocking([] {
      std::jthread([] {
        sigset_t all;
        ::sigfillset(&all);
        ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
        burn(200ms);
      }).join();
    });
  });
  EXPECT_GT(amount_in(profile, "block signals"), 150e6) << listed(profile);
}

TEST(CpuProfile, survives_signals_in_the_allocator_the_unwinder_and_the_loader) {
  const auto churn = [] {
    for (const auto end = thread_time() + 300ms; thread_time() < end;) {
      try {
        throw std::runtime_error(std::string(300'000, 'x'));
      } catch (const std::runtime_error&) {
        ::dl_iterate_phdr([](dl_phdr_info*, std::size_t, void*) { return 0; }, nullptr);
      }
    }
  };
  std::atomic<bool> is_sampled{false};
  const auto wait_and_churn = [&] {
    is_sampled.wait(false);
    churn();
  };
  std::array threads{std::jthread(wait_and_churn), std::jthread(wait_and_churn)};
  const Profile profile = cpu_profile_during([&] {
    is_sampled = true;
    is_sampled.notify_all();
    return blocking([&] { std::ranges::for_each(threads, &std::jthread::join); });
  });
  EXPECT_GT(amount_in(profile, "TestBody"), 400e6) << listed(profile);
}

TEST(CpuProfile, does_not_interrupt_a_thread_that_waits) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  const UniqueFd in(ends[0]);
  UniqueFd out(ends[1]);
  int ready = 0;
  // poll() is never restarted.
  std::jthread waiter([&] {
    pollfd wanted{.fd = in.get(), .events = POLLIN, .revents = 0};
    ready = ::poll(&wanted, 1, -1);
  });
  (void)cpu_profile_during(price_cart);
  out = UniqueFd();
  waiter.join();
  EXPECT_EQ(ready, 1);
}

TEST(CpuProfile, several_run_at_once_up_to_the_limit) {
  std::vector<std::shared_ptr<CpuSampler>> samplers;
  for (std::size_t i = 0; i < kMaxCpuSamplers; ++i) samplers.push_back(*start_cpu_profile(100));
  EXPECT_EQ(start_cpu_profile(100).error().code(), Code::kResourceExhausted);
  burn(200ms);
  std::vector<double> sums;
  for (const std::shared_ptr<CpuSampler>& sampler : samplers) {
    double& sum = sums.emplace_back();
    for (const RawSample& sample : sampler->finish()) sum += sample.values[1];
  }
#if defined(SKERRY_SANITIZED)
  // ThreadSanitizer keeps one pending SIGPROF, so of the timers that expire at one tick, only one gets its sample.
  EXPECT_LT(std::ranges::max(sums), 250e6);
  EXPECT_GT(std::accumulate(sums.begin(), sums.end(), 0.0), 150e6);
#else
  for (const double sum : sums) EXPECT_NEAR(sum, 200e6, 50e6);
#endif
  EXPECT_TRUE(start_cpu_profile(100));
}

TEST(CpuProfile, leaves_another_profiler_alone) {
  struct sigaction own{};
  own.sa_handler = [](int) {};
  struct sigaction before{};
  ::sigaction(SIGPROF, &own, &before);
  EXPECT_EQ(start_cpu_profile(100).error().code(), Code::kFailedPrecondition);
  struct sigaction after{};
  ::sigaction(SIGPROF, &before, &after);
  EXPECT_EQ(after.sa_handler, own.sa_handler);
}

using Block = std::unique_ptr<void, void (*)(void*)>;

Task<> keep_blocks(std::vector<Block>* kept, std::size_t count, std::size_t bytes) {
  co_await sleep(1ms);
  kept->reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    kept->emplace_back(std::malloc(bytes), [](void* memory) { std::free(memory); });
}

TEST(HeapProfile, estimates_small_objects_in_use_and_forgets_freed_ones) {
  std::vector<Block> kept;
  const std::string stack = R"(^POST /orders.*::serve_order;[^;]*::keep_blocks$)";
  // With about 90 samples, half the truth is nearly five standard deviations.
  const Profile full = heap_after([&] { return serve_order(keep_blocks(&kept, 48 * 1024, 1024)); });
  EXPECT_NEAR(amount_in(full, stack, 3), 48 * kMebibyte, 28 * kMebibyte) << listed(full);
  EXPECT_NEAR(amount_in(full, stack, 2), 48 * 1024, 28 * 1024);
  std::jthread([&] { kept = std::vector<Block>(); }).join();
  const Profile empty = heap_after([]() -> Task<> { co_return; });
  EXPECT_EQ(amount_in(empty, stack, 3), 0);
  EXPECT_EQ(amount_in(empty, stack, 1), amount_in(full, stack, 1));
}

void allocate_fast(std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    void* volatile memory = std::malloc(16 * 1024);
    std::free(memory);
  }
}

TEST(HeapProfile, stays_right_when_it_samples_less_often) {
  const Profile profile = heap_after([] { return blocking([] { allocate_fast(64 * 1024); }); });
  EXPECT_NEAR(amount_in(profile, "allocate_fast$"), 1024 * kMebibyte, 768 * kMebibyte);
  EXPECT_EQ(amount_in(profile, "allocate_fast$", 3), 0);
}

void* grow_block(void* memory) { return std::realloc(memory, std::size_t{64} << 20); }

TEST(HeapProfile, moves_memory_to_the_code_that_reallocates_it) {
  void* memory = nullptr;
  const Profile profile = heap_after([&] { return blocking([&] { memory = grow_block(std::calloc(32, 1 << 20)); }); });
  std::free(memory);
  EXPECT_NEAR(amount_in(profile, "grow_block$", 3), 64 * kMebibyte, kMebibyte);
  EXPECT_NEAR(amount_in(profile, "skerry::blocking;.*TestBody", 3), 64 * kMebibyte, kMebibyte);
}

#if !defined(SKERRY_SANITIZED)
// The allocation happens in the standard library's shared object.
void fill_text(std::string& text) { text.assign(std::size_t{32} << 20, 'x'); }

TEST(HeapProfile, starts_a_stack_at_the_user_of_a_container) {
  std::string text;
  const Profile profile = heap_after([&] { return blocking([&] { fill_text(text); }); });
  EXPECT_NEAR(amount_in(profile, "::fill_text$", 3), 32 * kMebibyte, kMebibyte) << listed(profile);
  EXPECT_EQ(profile.comments, std::vector<std::string>());
}

TEST(OperatorNew, calls_the_handler_and_then_throws) {
  static int calls = 0;
  std::set_new_handler([] {
    if (++calls == 2) std::set_new_handler(nullptr);
  });
  const volatile std::size_t too_much = SIZE_MAX / 2;
  EXPECT_THROW(::operator delete(::operator new(too_much)), std::bad_alloc);
  EXPECT_EQ(calls, 2);
  EXPECT_EQ(::operator new[](too_much, std::nothrow), nullptr);
  void* aligned = ::operator new(10, std::align_val_t(4096));
  EXPECT_EQ(reinterpret_cast<std::uintptr_t>(aligned) % 4096, 0);
  ::operator delete(aligned, std::align_val_t(4096));
}
#endif

}  // namespace
}  // namespace skerry::profile
