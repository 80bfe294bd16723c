// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/on_demand.h"

#include <gtest/gtest.h>

#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

struct CountedConnection {
  Event& closed;
  Task<> close() {
    closed.set();
    co_return;
  }
};

class OnDemandTest : public ::testing::Test {
 protected:
  OnDemand<CountedConnection> make(std::chrono::nanoseconds idle_timeout) {
    return OnDemand<CountedConnection>([this] { return open(); }, idle_timeout);
  }
  static void run(std::function<Task<>()> body) {
    const Result<> ended = Runtime({.workers = 1}).run([&] { return with_timeout(60s, body()); });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }

  int opened_ = 0;
  bool refuses_ = false;
  Event closed_;

 private:
  Task<std::shared_ptr<CountedConnection>> open() {
    if (refuses_) co_return Error::unavailable("refused");
    ++opened_;
    co_return std::make_shared<CountedConnection>(CountedConnection{closed_});
  }
};

TEST_F(OnDemandTest, closes_only_after_the_last_user_has_left_and_opens_again) {
  run([this]() -> Task<> {
    OnDemand<CountedConnection> connection = make(1ms);
    EXPECT_EQ(opened_, 0);
    std::shared_ptr<CountedConnection> held = co_await connection.get();
    co_await sleep(20ms);
    EXPECT_FALSE(closed_.is_set());
    held.reset();
    co_await closed_.wait();
    held = co_await connection.get();
    EXPECT_EQ(opened_, 2);
    co_await connection.stop();
  });
}

TEST_F(OnDemandTest, retries_a_failed_open_and_closes_at_stop) {
  run([this]() -> Task<> {
    OnDemand<CountedConnection> connection = make(1h);
    refuses_ = true;
    const auto refused = co_await connection.get().result();
    EXPECT_FALSE(refused);
    refuses_ = false;
    (void)co_await connection.get();
    (void)co_await connection.get();
    EXPECT_EQ(opened_, 1);
    co_await connection.stop();
    EXPECT_TRUE(closed_.is_set());
    const auto late = co_await connection.get().result();
    EXPECT_FALSE(late);
  });
}

}  // namespace
}  // namespace skerry::platform
