// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/with.h"

#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::Counted;
using async_test::run_on;
using Log = std::vector<std::string>;

/// A resource whose close suspends, logs, and finishes with the configured outcome.
struct Session {
  Log* log;
  Result<> end = {};
  bool panics = false;
  bool hangs = false;

  Task<> close() {
    log->push_back("closing");
    co_await yield();
    if (hangs) co_await Channel<int>().receive();
    if (panics) throw std::runtime_error("bug of close");
    log->push_back("closed");
    co_await end;
  }
};

const Log kClosed = {"closing", "closed"};

TEST(With, returns_body_value_after_close) {
  Log log;
  Result<> result = run_on(1, [&]() -> Task<> {
    const int value = co_await with(Session{&log}, [](Session& session) -> Task<int> {
      session.log->push_back("body");
      co_return 4;
    });
    EXPECT_EQ(value, 4);
    EXPECT_EQ(log, (Log{"body", "closing", "closed"}));
  });
  EXPECT_TRUE(result);
}

TEST(With, closes_and_returns_body_error) {
  Log log;
  auto body = [](Session&) -> Task<> { co_await Error::not_found("body"); };
  Result<> result =
      run_on(1, [&]() -> Task<> { co_await with(Session{&log, std::unexpected(Error::internal("close"))}, body); });
  EXPECT_EQ(result.error(), Error::not_found("body"));
  EXPECT_EQ(log, kClosed);
}

TEST(With, close_error_replaces_value) {
  Log log;
  auto body = [](Session&) -> Task<int> { co_return 1; };
  Result<int> result = run_on(1, [&]() -> Task<int> {
    co_return co_await with(Session{&log, std::unexpected(Error::data_loss("close"))}, body);
  });
  EXPECT_EQ(result.error(), Error::data_loss("close"));
}

TEST(With, closes_after_body_panic_which_overrides_close_panic) {
  Log log;
  auto body = [](Session&) -> Task<> {
    co_await yield();
    throw std::logic_error("bug of body");
  };
  EXPECT_THROW((void)run_on(1, [&]() -> Task<> { co_await with(Session{&log}, body); }), std::logic_error);
  EXPECT_EQ(log, kClosed);
  EXPECT_THROW((void)run_on(1, [&]() -> Task<> { co_await with(Session{.log = &log, .panics = true}, body); }),
               std::logic_error);
}

TEST(With, closes_when_body_throws_before_returning_a_task) {
  Log log;
  auto body = [](Session&) -> Task<> { throw std::logic_error("no task"); };
  EXPECT_THROW((void)run_on(1, [&]() -> Task<> { co_await with(Session{&log}, body); }), std::logic_error);
  EXPECT_EQ(log, kClosed);
}

TEST(With, a_panic_of_close_is_not_hidden_by_an_error_of_the_body) {
  Log log;
  auto body = [](Session&) -> Task<> { co_await Error::not_found("body"); };
  EXPECT_THROW((void)run_on(1, [&]() -> Task<> { co_await with(Session{.log = &log, .panics = true}, body); }),
               std::runtime_error);
}

TEST(With, completes_close_after_cancellation_and_returns_cancelled) {
  Log log;
  std::atomic<int> live = 0;
  Result<> result = run_on(1, [&]() -> Task<> {
    auto opened = with(Session{&log}, [&](Session&) -> Task<> {
      Counted counted(live);
      co_await Channel<int>().receive();
    });
    Result<> ended = co_await with_timeout(1ms, std::move(opened)).result();
    EXPECT_EQ(ended.error().code(), Code::kDeadlineExceeded);
    EXPECT_EQ(log, kClosed) << "the close waits, and is not cancelled with the body";
    EXPECT_EQ(live, 0);
  });
  EXPECT_TRUE(result);
}

TEST(With, hanging_close_is_cancelled_on_timeout) {
  Log log;
  auto body = [](Session&) -> Task<> { co_return; };
  Result<> result = run_on(1, [&]() -> Task<> { co_await with(Session{.log = &log, .hangs = true}, body, 1ms); });
  EXPECT_EQ(result.error().code(), Code::kDeadlineExceeded);
  EXPECT_EQ(log, (Log{"closing"}));
}

TEST(With, destroys_body_frame_before_close) {
  std::atomic<int> live = 0;
  int at_close = -1;
  struct Looks {
    std::atomic<int>* live;
    int* seen;
    Task<> close() {
      *seen = *live;
      co_return;
    }
  };
  Result<> result = run_on(1, [&]() -> Task<> {
    co_await with(Looks{&live, &at_close}, [&](Looks&) -> Task<> {
      Counted counted(live);
      co_await yield();
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(at_close, 0);
}

}  // namespace
}  // namespace skerry
