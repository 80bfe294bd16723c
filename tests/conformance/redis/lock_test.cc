// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/lock.h"

#include <atomic>

#include "tests/conformance/redis/fixture.h"
#include "tests/support/fault_proxy.h"

#include "skerry/async/race.h"
#include "skerry/async/recover.h"
#include "skerry/async/sync.h"

namespace skerry::redis {
namespace {

class RedisLock : public ServerFixture {
 protected:
  Task<> write_report(std::int64_t token) {
    EXPECT_EQ(++holders, 1);
    EXPECT_GT(token, last_token.exchange(token));
    co_await sleep(1ms);
    --holders;
  }
  Task<std::string> try_lock(Client client, std::chrono::milliseconds wait = 0ms) {
    return outcome_of(with_lock(std::move(client), "report", [this](std::int64_t token) { return write_report(token); },
                                {.wait_timeout = wait}));
  }

  std::atomic<int> holders = 0;
  std::atomic<std::int64_t> last_token = 0;
  Event never;
};

TEST_F(RedisLock, has_one_holder_at_a_time_and_its_tokens_rise_even_after_a_restart) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    co_await concurrently(20, [&](int) -> Task<> {
      co_await redis::with_lock(client, "report", [&](std::int64_t token) { return write_report(token); });
    });
    server.restart();
    EXPECT_EQ(co_await try_lock(client, kPatience), "ok");
    last_token += 60'000'000;  // as if the server's clock had stepped back
    co_await client.call("HSET", "lock:report", "token", last_token.load());
    EXPECT_EQ(co_await try_lock(client), "ok");
  });
}

TEST_F(RedisLock, is_renewed_beyond_its_first_lease) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    co_await with_lock(client, "report",
                       [&](std::int64_t) -> Task<> { EXPECT_CONTAINS(co_await try_lock(client, 4s), "is busy"); },
                       {.lease_timeout = 3s});
  });
}

TEST_F(RedisLock, is_renewed_while_redis_is_out_of_memory) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    co_await with_lock(client, "report",
                       [&](std::int64_t) -> Task<> {
                         co_await client.call("CONFIG", "SET", "maxmemory", 1);
                         EXPECT_CONTAINS(co_await try_lock(client, 4s), "is busy");
                       },
                       {.lease_timeout = 3s});
  });
}

TEST_F(RedisLock, is_renewed_for_work_that_outlasts_its_cancellation) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    Event begun;
    std::string rival;
    const auto work = [&](std::int64_t) {
      begun.set();
      return shielded(kPatience, with_scope([&](Scope&) -> Task<> { rival = co_await try_lock(client, 4s); }));
    };
    co_await race(with_lock(client, "report", work, {.lease_timeout = 3s}), begun.wait());
    EXPECT_CONTAINS(rival, "is busy");
    EXPECT_EQ(co_await try_lock(client), "ok");
  });
}

TEST_F(RedisLock, is_released_after_an_error_a_panic_and_a_cancellation) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    const auto fails = [](std::int64_t) -> Task<> { co_await Error::not_found("no data"); };
    EXPECT_CONTAINS(co_await outcome_of(with_lock(client, "report", fails, {.lease_timeout = 0s})), "lease_timeout");
    EXPECT_CONTAINS(co_await outcome_of(with_lock(client, "report", fails)), "no data");
    EXPECT_EQ(co_await try_lock(client), "ok");
    const auto ended = co_await recovered(with_lock(client, "report", [](std::int64_t) -> Task<> { panic("a bug"); }));
    EXPECT_FALSE(ended.has_value());
    EXPECT_EQ(co_await try_lock(client), "ok");
    co_await race(with_lock(client, "report", [&](std::int64_t) -> Task<> { co_await never.wait(); }),
                  until_reported(server, {"HKEYS", "lock:report"}, "owner"));
    EXPECT_EQ(co_await try_lock(client), "ok");
  });
}

TEST_F(RedisLock, a_loss_fails_the_work_and_leaves_the_next_holder_alone) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    for (const bool hangs : {true, false}) {
      co_await client.call("DEL", "lock:report");
      const Result<> held = co_await with_lock(client, "report",
                                               [&](std::int64_t) -> Task<> {
                                                 co_await client.call("HSET", "lock:report", "owner", "next");
                                                 if (hangs) co_await never.wait();
                                               },
                                               {.lease_timeout = 1s})
                                .result();
      EXPECT_TRUE(!held && held.error().detail("lock") == "lost");
      EXPECT_EQ(server.cli({"HGET", "lock:report", "owner"}), "next");
    }
  });
}

TEST_F(RedisLock, a_holder_that_is_cut_off_is_cancelled_and_its_lock_expires) {
  conformance::FaultProxy proxy(server.port());
  run([&]() -> Task<> {
    const Client client = client_for(fmt::format("redis://127.0.0.1:{}", proxy.port()));
    const std::string outcome = co_await outcome_of(with_lock(client, "report",
                                                              [&](std::int64_t token) -> Task<> {
                                                                last_token = token;
                                                                proxy.stall();
                                                                co_await never.wait();
                                                              },
                                                              {.lease_timeout = 500ms}));
    EXPECT_CONTAINS(outcome, "is lost: it was not renewed");
    EXPECT_EQ(co_await try_lock(client_for(server.url()), kPatience), "ok");
    proxy.resume();
  });
}

TEST_F(RedisLock, a_lost_reply_does_not_lock_the_caller_out) {
  conformance::FaultProxy proxy(server.port());
  run([&]() -> Task<> {
    const Client client = client_for(fmt::format("redis://127.0.0.1:{}", proxy.port()));
    EXPECT_EQ(co_await try_lock(client), "ok");
    proxy.drop_reply_to("take");
    EXPECT_EQ(co_await try_lock(client, 20s), "ok");
    EXPECT_EQ(proxy.accepted_connections(), 2U);
  });
}

}  // namespace
}  // namespace skerry::redis
