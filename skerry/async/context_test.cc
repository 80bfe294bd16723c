// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/context.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/channel.h"
#include "skerry/async/go.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::run_on;

/// Installs a name as the current task's trace value.
class Name final : internal::ContextValue {
 public:
  explicit Name(std::string name) : ContextValue(internal::ValueKind::kTrace, &name_), name_(std::move(name)) {
    enter();
  }
  using ContextValue::leave;

 private:
  std::shared_ptr<const void> share() const override { return std::make_shared<const std::string>(name_); }
  const std::string name_;
};

std::string current_name() {
  const void* name = internal::current_values().find(internal::ValueKind::kTrace);
  return name != nullptr ? *static_cast<const std::string*>(name) : "none";
}

Task<std::string> name_seen_inside() {
  co_await yield();
  co_return current_name();
}

TEST(Context, is_empty_outside_tasks) {
  EXPECT_EQ(current_name(), "none");
  EXPECT_FALSE(time_left().has_value());
  EXPECT_FALSE(is_cancelled());
  EXPECT_TRUE(Context::capture().values().empty());
  EXPECT_EQ(Context::capture().deadline(), internal::kNoDeadline);
}

TEST(Context, values_reach_awaited_tasks_children_on_any_worker_and_go) {
  Result<> result = run_on(2, []() -> Task<> {
    EXPECT_EQ(current_name(), "none");
    const Name request("request");
    std::string awaited = co_await name_seen_inside();
    EXPECT_EQ(awaited, "request");
    std::string child;
    std::string far_child;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { child = co_await name_seen_inside(); });
      scope.go_on(Runtime::current().worker(1), [&]() -> Task<> { far_child = co_await name_seen_inside(); });
      co_return;
    });
    EXPECT_EQ(child, "request");
    EXPECT_EQ(far_child, "request");
    Channel<std::string> detached(1);
    go([](Channel<std::string> out) -> Task<> { co_await out.send(current_name()); }, detached);
    std::optional<std::string> seen = co_await detached.receive();
    EXPECT_EQ(seen, "request");
  });
  EXPECT_TRUE(result);
}

TEST(Context, child_value_does_not_affect_parent) {
  Result<> result = run_on(1, []() -> Task<> {
    const Name parent("parent");
    co_await with_scope([](Scope& scope) -> Task<> {
      scope.go([]() -> Task<> {
        const Name child("child");
        co_await yield();
        EXPECT_EQ(current_name(), "child");
      });
      co_await yield();
      EXPECT_EQ(current_name(), "parent");
    });
    EXPECT_EQ(current_name(), "parent");
  });
  EXPECT_TRUE(result);
}

TEST(Context, value_is_removed_with_its_frame_on_return_error_and_panic) {
  auto guarded = [](int how) -> Task<int> {
    const Name inner("inner");
    if (how == 1) co_await Error::aborted("no");
    if (how == 2) throw Panic("bug");
    co_return 0;
  };
  Result<> result = run_on(1, [&]() -> Task<> {
    const Name outer("outer");
    int panics = 0;
    for (int how = 0; how < 3; ++how) {
      try {
        (void)co_await guarded(how).result();
      } catch (const Panic&) {
        ++panics;
      }
      EXPECT_EQ(current_name(), "outer");
    }
    EXPECT_EQ(panics, 1);
  });
  EXPECT_TRUE(result);
}

TEST(Context, out_of_order_removal_keeps_inner_values) {
  Result<> result = run_on(1, []() -> Task<> {
    const Name outer("outer");
    Name middle("middle");
    {
      const Name inner("inner");
      middle.leave();
      EXPECT_EQ(current_name(), "inner");
    }
    EXPECT_EQ(current_name(), "outer");
    co_return;
  });
  EXPECT_TRUE(result);
}

TEST(Context, captures_are_immutable_snapshots) {
  Result<> result = run_on(1, []() -> Task<> {
    const auto name_in = [](const Context& context) {
      return *static_cast<const std::string*>(context.values().find(internal::ValueKind::kTrace));
    };
    const Name outer("outer");
    std::optional<Name> inner("inner");
    const Context before = Context::capture();
    inner.reset();
    inner.emplace("other");
    const Context after = Context::capture();
    EXPECT_EQ(name_in(before), "inner");
    EXPECT_EQ(name_in(after), "other");
    co_return;
  });
  EXPECT_TRUE(result);
}

TEST(Context, blocking_call_sees_task_values) {
  Result<> result = run_on(1, []() -> Task<> {
    const Name name("task");
    std::string seen = co_await blocking([] {
      const Name inner("call");
      return current_name();
    });
    EXPECT_EQ(seen, "call");
    seen = co_await blocking([] { return current_name(); });
    EXPECT_EQ(seen, "task");
  });
  EXPECT_TRUE(result);
}

TEST(Context, the_deadline_reaches_children_but_not_go) {
  Result<> result = run_on(2, []() -> Task<> {
    auto body = [](Channel<bool> detached) -> Task<> {
      EXPECT_TRUE(time_left().has_value());
      EXPECT_LE(*time_left(), 1h);
      EXPECT_GT(*time_left(), 59min);
      co_await with_scope([](Scope& scope) -> Task<> {
        scope.go_on(Runtime::current().worker(1), []() -> Task<> {
          EXPECT_TRUE(time_left().has_value());
          co_return;
        });
        co_return;
      });
      go([](Channel<bool> out) -> Task<> { co_await out.send(time_left().has_value()); }, detached);
    };
    Channel<bool> detached(1);
    co_await with_timeout(1h, body(detached));
    std::optional<bool> seen = co_await detached.receive();
    EXPECT_EQ(seen, false);
    EXPECT_FALSE(time_left().has_value()) << "the deadline ends with its task";
  });
  EXPECT_TRUE(result);
}

TEST(Context, detached_task_survives_cancellation_of_its_spawner) {
  Result<> result = run_on(1, []() -> Task<> {
    Channel<int> gate(1);
    Channel<int> channel(1);
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        go(
            [](Channel<int> in, Channel<int> out) -> Task<> {
              const std::optional<int> passed = co_await in.receive();
              co_await out.send(passed.value_or(0));
            },
            gate, channel);
        co_await sleep(24h);
      });
      co_await async_test::until_waiting("sleep", 1);
      scope.cancel();
    }).result();
    co_await gate.send(1);
    std::optional<int> value = co_await channel.receive();
    EXPECT_EQ(value, 1);
  });
  EXPECT_TRUE(result);
}

TEST(Context, with_context_carries_values_and_the_earlier_deadline) {
  Result<> result = run_on(2, []() -> Task<> {
    auto capture = []() -> Task<Context> {
      const Name captured("captured");
      co_return Context::capture();
    };
    auto look = []() -> Task<std::string> {
      EXPECT_TRUE(time_left().has_value());
      EXPECT_LE(*time_left(), 1h);
      co_return current_name();
    };
    Context context = co_await with_timeout(1h, capture());
    EXPECT_EQ(current_name(), "none");
    std::string seen = co_await with_context(context, look());
    EXPECT_EQ(seen, "captured");
    seen = co_await with_timeout(24h, with_context(context, look()));
    EXPECT_EQ(seen, "captured");
    seen = co_await with_timeout(1min, with_context(context, look()));
    EXPECT_EQ(seen, "captured");
    EXPECT_EQ(current_name(), "none");
    EXPECT_FALSE(time_left().has_value());
  });
  EXPECT_TRUE(result);
}

TEST(Context, with_context_ends_the_task_when_the_captured_deadline_passes) {
  Result<> result = run_on(1, []() -> Task<> {
    auto capture = []() -> Task<Context> { co_return Context::capture(); };
    Context context = co_await with_timeout(3ms, capture());
    Result<> ended = co_await with_context(context, []() -> Task<> { co_await sleep(24h); }()).result();
    EXPECT_EQ(ended.error().code(), Code::kDeadlineExceeded);
  });
  EXPECT_TRUE(result);
}

TEST(Context, with_context_inherits_caller_cancellation) {
  bool went_on = false;
  Result<> result = run_on(1, [&]() -> Task<> {
    Context context = Context::capture();
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        (void)co_await with_context(context, []() -> Task<> { co_await sleep(24h); }()).result();
        went_on = true;
      });
      co_await async_test::until_waiting("sleep", 1);
      scope.cancel();
    }).result();
  });
  EXPECT_TRUE(result);
  EXPECT_FALSE(went_on);
}

}  // namespace
}  // namespace skerry
