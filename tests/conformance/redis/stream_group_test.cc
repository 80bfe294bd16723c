// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/stream_group.h"

#include <set>

#include "tests/conformance/redis/fixture.h"

#include "skerry/async/race.h"
#include "skerry/async/sync.h"

namespace skerry::redis {
namespace {

class RedisStreamGroup : public ServerFixture {
 protected:
  using Attempts = std::multiset<std::string>;

  /// Records "ITEM ATTEMPT", and does what the item says.
  Task<> bill(StreamEntry entry) {
    const std::string item = entry.field("item").value();
    seen.insert(fmt::format("{} {}", item, entry.attempt));
    if (item == "hangs") co_await gate.wait();
    if (item == "panics") panic("a bug");
    if (item == "invalid") co_await Error::invalid_argument("no such item");
    if (item == "flaky" && entry.attempt == 1) co_await Error::unavailable("down");
  }
  Task<> consume(bool resp3 = true) {
    return consume_stream(Client::make({.url = server.url(), .timeout = kPatience, .resp3 = resp3}).value(), options,
                          [this](StreamEntry entry) { return bill(std::move(entry)); });
  }
  std::string add(const std::string& item) { return server.cli({"XADD", "orders", "*", "item", item}); }
  Task<> until_seen(std::size_t count) {
    return eventually([this, count] { return seen.size() >= count; });
  }
  Task<> until_settled(std::size_t count) {
    co_await until_seen(count);
    co_await eventually([&] { return server.cli({"XPENDING", "orders", "billing"}).starts_with('0'); },
                        {.poll_interval = 20ms});
  }
  std::string dead_letters() { return server.cli({"XRANGE", "orders:billing:dead", "-", "+"}); }

  StreamGroupOptions options{
      .stream = "orders", .group = "billing", .attempts = 2, .retry_delay = 0ms, .claim_timeout = 1h};
  Attempts seen;
  Event gate;
};

TEST_F(RedisStreamGroup, runs_the_sample_of_the_guide) {
  run([&]() -> Task<> {
    const Client client = client_for(server.url());
    co_await race(until_settled(1), with_scope([&](Scope&) -> Task<> {
                    co_await client.call("XADD", "orders", "*", "item", "book");
                    const redis::StreamGroupOptions billing{.stream = "orders", .group = "billing"};
                    co_await redis::consume_stream(client, billing,
                                                   [&](redis::StreamEntry entry) { return bill(std::move(entry)); });
                  }));
  });
}

TEST_F(RedisStreamGroup, members_share_entries_within_their_concurrency_and_a_stop_costs_no_attempt) {
  for (int i = 0; i < 6; ++i) add("hangs");
  options.concurrency = 2;
  run([&]() -> Task<> {
    co_await race(consume(), consume(/*resp3=*/false), until_seen(4));
    EXPECT_TRUE(server.cli({"XPENDING", "orders", "billing"}).starts_with('4'));
    gate.set();
    co_await race(consume(/*resp3=*/false), until_settled(10));
    EXPECT_EQ(seen.count("hangs 1"), 10U);
  });
}

TEST_F(RedisStreamGroup, poisonous_entries_become_dead_letters_and_block_no_other) {
  for (const char* item : {"hangs", "panics", "invalid", "flaky", "good"}) add(item);
  options.attempt_timeout = 20ms;
  run([&] { return race(consume(), until_settled(8)); });
  EXPECT_EQ(seen,
            (Attempts{"hangs 1", "hangs 2", "panics 1", "panics 2", "invalid 1", "flaky 1", "flaky 2", "good 1"}));
  for (const char* text : {"item\nhangs", "DEADLINE_EXCEEDED", "a bug", "no such item"})
    EXPECT_CONTAINS(dead_letters(), text);
  EXPECT_CONTAINS(observed.metrics().text(), "outcome=\"dead\"} 3\n");
}

TEST_F(RedisStreamGroup, claims_the_entries_of_a_dead_member_and_forgets_it) {
  add("good");
  const std::string fatal = add("fatal"), trimmed = add("trimmed");
  server.cli({"XGROUP", "CREATE", "orders", "billing", "0"});
  server.cli({"XREADGROUP", "GROUP", "billing", "gone", "STREAMS", "orders", ">"});
  server.cli({"XCLAIM", "orders", "billing", "gone", "0", fatal});
  server.cli({"XDEL", "orders", trimmed});
  options.attempt_timeout = 100ms;
  options.claim_timeout = 200ms;
  const auto is_forgotten = [&] { return !server.cli({"XINFO", "CONSUMERS", "orders", "billing"}).contains("gone"); };
  run([&]() -> Task<> {
    co_await race(consume(), with_scope([&](Scope&) -> Task<> {
                    co_await until_reported(server, {"XLEN", "orders:billing:dead"}, "2");
                    co_await eventually(is_forgotten, {.poll_interval = 20ms});
                  }));
  });
  EXPECT_EQ(seen, Attempts{"good 2"});
  EXPECT_CONTAINS(dead_letters(), fatal + "\nskerry-error\nABORTED");
  EXPECT_CONTAINS(dead_letters(), trimmed + "\nskerry-error\nDATA_LOSS");
}

TEST_F(RedisStreamGroup, an_entry_stays_pending_during_its_retry_delay_or_if_the_dead_letters_are_full) {
  for (const char* item : {"flaky", "invalid", "invalid", "good"}) add(item);
  options.max_dead_letters = 1;
  options.retry_delay = 30min;
  run([&] { return race(consume(), until_seen(4)); });
  add("next");
  run([&] { return race(consume(), until_seen(5)); });
  EXPECT_FALSE(seen.contains("flaky 2"));
  EXPECT_EQ(server.cli({"XLEN", "orders:billing:dead"}), "1");
  EXPECT_TRUE(server.cli({"XPENDING", "orders", "billing"}).starts_with('2'));
}

TEST_F(RedisStreamGroup, continues_after_the_server_has_lost_the_group) {
  run([&]() -> Task<> {
    co_await race(consume(), with_scope([&](Scope&) -> Task<> {
                    add("first");
                    co_await until_settled(1);
                    server.restart();
                    add("second");
                    co_await until_settled(2);
                    server.cli({"DEL", "orders"});
                    add("third");
                    co_await until_settled(3);
                  }));
  });
}

TEST_F(RedisStreamGroup, a_group_for_new_entries_skips_none_when_it_is_created_again) {
  options.start_after = "$";
  add("old");
  run([&]() -> Task<> {
    co_await race(consume(), with_scope([&](Scope&) -> Task<> {
                    co_await until_reported(server, {"XINFO", "GROUPS", "orders"}, "billing");
                    server.cli({"XGROUP", "DESTROY", "orders", "billing"});
                    add("first");
                    co_await until_settled(1);
                    server.restart();
                    add("second");
                    co_await until_settled(2);
                  }));
  });
  EXPECT_EQ(seen, (Attempts{"first 1", "second 1"}));
}

TEST_F(RedisStreamGroup, fails_for_what_waiting_cannot_cure) {
  server.cli({"SET", "orders", "text"});
  run([&]() -> Task<> {
    EXPECT_CONTAINS(co_await outcome_of(consume()), "WRONGTYPE");
    options.attempt_timeout = options.claim_timeout;
    EXPECT_CONTAINS(co_await outcome_of(consume()), "less than claim_timeout");
  });
}

}  // namespace
}  // namespace skerry::redis
