// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/task.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/blocking.h"
#include "skerry/async/panic.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;

/// Logs its name on destruction, so tests can check the order in which frames are destroyed.
struct Witness {
  std::vector<std::string>* log;
  std::string name;
  Witness(std::vector<std::string>* to, std::string what) : log(to), name(std::move(what)) {}
  Witness(Witness&& other) noexcept : log(std::exchange(other.log, nullptr)), name(std::move(other.name)) {}
  Witness(const Witness&) = delete;
  ~Witness() {
    if (log != nullptr) log->push_back(name);
  }
};

template <class F>
auto run_task(F f) {
  Runtime runtime({.workers = 1});
  return runtime.run(std::move(f));
}

Task<int> give(int value) { co_return value; }
Task<int> refuse(std::string text) { co_return Error::not_found("{}", text); }
Result<int> parse(bool good) {
  if (!good) return skerry::fail(Error::invalid_argument("not a number"));
  return 7;
}

TEST(Task, returns_the_value_or_the_error_of_a_result) {
  using Owned = std::unique_ptr<int>;
  EXPECT_EQ(*run_task([]() -> Task<Owned> { co_return Result<Owned>(std::make_unique<int>(7)); }).value(), 7);
  EXPECT_EQ(run_task([]() -> Task<int> { co_return parse(false); }), parse(false));
  Result<std::string> kept = "text";
  EXPECT_EQ(run_task([&]() -> Task<std::string> { co_return kept; }).value(), "text");
  EXPECT_EQ(kept.value(), "text");
}

TEST(Task, returns_as_a_value_whatever_constructs_one) {
  using Maybe = std::optional<int>;
  EXPECT_FALSE(run_task([]() -> Task<Maybe> { co_return {}; }).value());
  EXPECT_FALSE(run_task([]() -> Task<Maybe> { co_return std::nullopt; }).value());
}

TEST(Task, does_not_take_the_success_of_a_result_for_its_bool) {
  EXPECT_FALSE(run_task([]() -> Task<bool> { co_return Result<bool>(false); }).value());
  EXPECT_FALSE(run_task([]() -> Task<bool> { co_return Result<bool>(fail(Error::internal("no"))); }).has_value());
}

TEST(Task, returns_awaited_value) {
  auto sum = [](int a, int b) -> Task<int> {
    int left = co_await give(a);
    int right = co_await give(b);
    co_return left + right;
  };
  EXPECT_EQ(*run_task([&] { return sum(2, 3); }), 5);
}

TEST(Task, passes_the_error_of_a_child_on_to_its_own_caller) {
  bool reached = false;
  Result<int> result = run_task([&]() -> Task<int> {
    int value = co_await refuse("gone");
    reached = true;
    co_return value;
  });
  EXPECT_FALSE(reached);
  EXPECT_EQ(result.error(), Error::not_found("gone"));
}

TEST(Task, propagates_error_of_awaited_result) {
  Result<int> good = run_task([]() -> Task<int> { co_return co_await parse(true); });
  Result<int> bad = run_task([]() -> Task<int> { co_return co_await parse(false); });
  EXPECT_EQ(*good, 7);
  EXPECT_EQ(bad.error().code(), Code::kInvalidArgument);
}

TEST(Task, awaiting_an_error_ends_a_task_without_value) {
  Result<> result = run_task([]() -> Task<> { co_await Error::aborted("no"); });
  EXPECT_EQ(result.error(), Error::aborted("no"));
}

TEST(Task, result_exposes_the_error) {
  Result<std::string> seen = run_task([]() -> Task<std::string> {
    Result<int> result = co_await refuse("gone").result();
    co_return result ? "value" : result.error().message();
  });
  EXPECT_EQ(*seen, "gone");
}

TEST(Task, destroys_frames_innermost_first_before_awaiter_resumes) {
  std::vector<std::string> log;
  auto inner = [](std::vector<std::string>* to) -> Task<> {
    Witness witness(to, "inner");
    co_await Error::internal("broken");
  };
  auto middle = [](auto innermost, std::vector<std::string>* to) -> Task<> {
    Witness witness(to, "middle");
    co_await innermost(to);
    to->push_back("not reached");
  };
  (void)run_task([&]() -> Task<> {
    Witness witness(&log, "receiver");
    Result<> result = co_await middle(inner, &log).result();
    log.push_back("looked");
  });
  EXPECT_EQ(log, (std::vector<std::string>{"inner", "middle", "looked", "receiver"}));
}

TEST(Task, destroys_frames_of_stored_task_before_delivering_error) {
  std::vector<std::string> log;
  auto failing = [](Witness) -> Task<> { co_await Error::internal("broken"); };
  (void)run_task([&]() -> Task<> {
    Task<> task = failing(Witness(&log, "parameter"));
    Result<> result = co_await task.result();
    log.push_back("looked");
  });
  EXPECT_EQ(log, (std::vector<std::string>{"parameter", "looked"}));
}

TEST(Task, destroys_frames_inside_with_timeout_before_delivering_error) {
  std::vector<std::string> log;
  auto failing = [](Witness) -> Task<> { co_await Error::internal("broken"); };
  (void)run_task([&]() -> Task<> {
    Result<> result = co_await with_timeout(1h, failing(Witness(&log, "parameter"))).result();
    log.push_back("looked");
  });
  EXPECT_EQ(log, (std::vector<std::string>{"parameter", "looked"}));
}

TEST(Task, a_task_that_was_never_awaited_runs_nothing_and_frees_its_arguments) {
  std::vector<std::string> log;
  bool ran = false;
  {
    [[maybe_unused]] auto task = [](Witness, bool* flag) -> Task<> {
      *flag = true;
      co_return;
    }(Witness(&log, "argument"), &ran);
  }
  EXPECT_FALSE(ran);
  EXPECT_EQ(log, std::vector<std::string>{"argument"});
}

TEST(Task, panic_propagates_through_awaiters_as_exception) {
  auto bug = []() -> Task<int> {
    throw std::out_of_range("index 9");
    co_return 0;
  };
  EXPECT_THROW((void)run_task([&]() -> Task<int> { co_return co_await bug(); }), std::out_of_range);
  EXPECT_THROW((void)run_task([&]() -> Task<> { (void)co_await bug().result(); }), std::out_of_range);
}

TEST(Task, a_panic_can_be_caught_where_it_is_awaited) {
  Result<int> result = run_task([]() -> Task<int> {
    try {
      co_await []() -> Task<> {
        throw Panic("bug");
        co_return;
      }();
    } catch (const Panic&) {
      co_return 1;
    }
    co_return 0;
  });
  EXPECT_EQ(*result, 1);
}

TEST(Task, panic_after_return_replaces_and_frees_the_value) {
  struct Bomb {
    ~Bomb() noexcept(false) { throw Panic("too late"); }
  };
  std::vector<std::string> log;
  EXPECT_THROW((void)run_task([&]() -> Task<Witness> {
                 const Bomb bomb;
                 co_return Witness(&log, "value");
               }),
               Panic);
  EXPECT_EQ(log, std::vector<std::string>{"value"});
}

TEST(Task, million_child_awaits_do_not_grow_the_stack) {
  Result<std::int64_t> sum = run_task([]() -> Task<std::int64_t> {
    std::int64_t total = 0;
    for (int i = 0; i < 1'000'000; ++i) total += co_await give(1);
    co_return total;
  });
  EXPECT_EQ(*sum, 1'000'000);
}

Task<int> nested(int depth) {
  if (depth == 0) co_return Error::internal("bottom");
  co_return co_await nested(depth - 1);
}

TEST(Task, error_unwinds_100k_frames_without_growing_the_stack) {
  Result<int> result = run_task([] { return nested(100'000); });
  EXPECT_EQ(result.error().message(), "bottom");
}

TEST(Task, awaiting_twice_is_a_bug_that_is_reported) {
  EXPECT_DEATH((void)run_task([]() -> Task<> {
                 Task<int> task = give(1);
                 (void)co_await task;
                 (void)co_await task;
               }),
               "the task was already awaited or moved from");
}

using Texts = std::vector<std::string>;

Task<Texts> texts_later(std::string text) {
  co_await sleep(1ms);
  if (text.empty()) co_return Error::not_found("no text");
  co_return Texts(2, text);
}

TEST(Task, the_range_of_a_loop_may_be_awaited) {
  std::string seen;
  const Result<> ended = run_task([&]() -> Task<> {
    for (const std::string& text : co_await texts_later("a")) seen += (co_await texts_later(text)).front();
    for (const std::string& text : co_await Result<Texts>(Texts(1, "b"))) seen += text;
    for (const std::string& text : co_await blocking([] { return Texts(1, "c"); })) seen += text;
    for (const std::string& text : co_await texts_later("")) seen += text;
  });
  EXPECT_EQ(seen, "aabc");
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().message(), "no text");
}

TEST(Task, an_awaited_range_is_destroyed_once_however_the_loop_ends) {
  for (const bool good : {true, false}) {
    const auto token = std::make_shared<int>(1);
    const auto copies = [](std::shared_ptr<int> of) -> Task<std::vector<std::shared_ptr<int>>> {
      co_return std::vector(2, of);
    };
    const Result<> ended = run_task([&]() -> Task<> {
      for (const auto& copy : co_await copies(token)) *copy += co_await parse(good);
    });
    EXPECT_EQ(ended.has_value(), good);
    EXPECT_EQ(*token, good ? 15 : 1);
    EXPECT_EQ(token.use_count(), 1);
  }
}

}  // namespace
}  // namespace skerry
