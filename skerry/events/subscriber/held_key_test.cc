// SPDX-License-Identifier: Apache-2.0
//
// Tests for the order of a held key through redrives.
#include <gtest/gtest.h>

#include <set>

#include "skerry/events/dead_letters/letter_format.h"
#include "skerry/events/testing/bench.h"

namespace skerry::events::held_key_test {

using testing::Bench;
using testing::StringValue;
using Texts = std::vector<std::string>;

class SubscriberHeldKeyTest : public testing::EventsTest {
 protected:
  /// Publishes the texts under one key, and lets them die: "1" fails until it leaves `failing_`.
  Task<> hold(Bench& bench, Texts texts) {
    bench.options.after_dead_letter = AfterDeadLetter::kHoldKey;
    bench.on<StringValue>([this](StringValue message, EventContext context, sql::Transaction& tx) -> Task<> {
      if (failing_.contains(message.value())) co_await Error::invalid_argument("not yet");
      co_await testing::see(message, context, tx);
    });
    for (const std::string& text : texts) bench.publish(text, "a", {.id = text});
    co_await catch_up(bench);
  }
  static Task<> catch_up(Bench& bench) {
    return bench.with_member([&bench] { return bench.until_all_committed(); });
  }
  static void redrive(Bench& bench, std::size_t letter, bool with_rest = false) {
    kafka::Record record = redriven(*exhume(bench.buried.at(letter)));
    if (with_rest) internal::redrive_rest(record);
    bench.instruct(std::move(record));
  }
  /// Waits until the group is idle and the key has this many holds.
  static Task<> expect(Bench& bench, int holds, Texts texts) {
    co_await bench.with_member([&] {
      return testing::eventually([&]() -> Task<bool> {
        if (!bench.kafka.all_committed()) co_return false;
        const auto count = co_await bench.database.one<int>("select count(*) from skerry_held_keys");
        co_return count == holds;
      });
    });
    const Texts seen = co_await testing::all_seen(bench.database);
    EXPECT_EQ(seen, texts);
  }

  std::set<std::string> failing_{"1"};
};

TEST_F(SubscriberHeldKeyTest, a_redrive_before_the_repair_lets_no_held_event_pass) {
  run([this](Bench& bench) -> Task<> {
    co_await hold(bench, {"1", "2", "3"});
    for (std::size_t letter = 0; letter < 3; ++letter) redrive(bench, letter, letter == 2);
    co_await expect(bench, 3, {});
    failing_.clear();
    for (std::size_t letter = 3; letter < 6; ++letter) redrive(bench, letter);
    co_await expect(bench, 0, {"1", "2", "3"});
  });
}

TEST_F(SubscriberHeldKeyTest, letters_that_are_redriven_out_of_order_are_handled_in_order) {
  run([this](Bench& bench) -> Task<> {
    co_await hold(bench, {"1", "2", "3"});
    failing_.clear();
    redrive(bench, 1);
    co_await expect(bench, 3, {});
    redrive(bench, 0);
    redrive(bench, 2);
    redrive(bench, 3, true);
    co_await expect(bench, 0, {"1", "2", "3"});
  });
}

TEST_F(SubscriberHeldKeyTest, redriving_all_takes_along_what_died_meanwhile_and_resolves_its_letters) {
  for (const bool retry_queue : {false, true}) {
    failing_ = {"1"};
    const auto body = [this, retry_queue](Bench& bench) -> Task<> {  // tidy: allow(capture) outlives run()
      bench.options.retry_queue = retry_queue;
      co_await hold(bench, {"1", "2", "3", "4"});
      failing_.clear();
      redrive(bench, 0);
      redrive(bench, 1, true);
      co_await bench.with_member([&]() -> Task<> {
        co_await testing::eventually([&] { return bench.count("handled") >= 2; });
        bench.publish("5", "a");
        co_await bench.until_all_committed();
      });
      co_await expect(bench, 0, {"1", "2", "3", "4", "5"});
      EXPECT_EQ(bench.buried.size(), 6U);
      for (std::size_t letter = 2; letter < 4; ++letter) {
        EXPECT_EQ(*internal::resolved_event(bench.buried.at(letter + 2)),
                  internal::event_name(exhume(bench.buried.at(letter))->record));
      }
    };
    run(body, fmt::format("queue-{}.db", retry_queue));
  }
}

TEST_F(SubscriberHeldKeyTest, what_is_taken_along_stops_at_the_next_failure) {
  run([this](Bench& bench) -> Task<> {
    co_await hold(bench, {"1", "2", "3"});
    failing_ = {"2"};
    redrive(bench, 0, true);
    co_await bench.with_member([&]() -> Task<> {
      co_await testing::eventually([&] { return bench.count("handled") == 1; });
      bench.publish("4", "a");
      co_await bench.until_all_committed();
    });
    co_await expect(bench, 3, {"1"});
    EXPECT_EQ(exhume(bench.buried.at(3))->death.reason, DeadReason::kPermanent);
  });
}

TEST_F(SubscriberHeldKeyTest, the_redrive_of_a_duplicate_releases_its_hold) {
  run([this](Bench& bench) -> Task<> {
    co_await hold(bench, {"1", "2", "2"});
    failing_.clear();
    for (std::size_t letter = 0; letter < 3; ++letter) redrive(bench, letter);
    co_await expect(bench, 0, {"1", "2"});
  });
}

TEST_F(SubscriberHeldKeyTest, holds_without_a_turn_keep_their_order_beside_those_with_one) {
  run([this](Bench& bench) -> Task<> {
    co_await hold(bench, {"1", "2", "3", "4"});
    co_await bench.database.execute("delete from skerry_held_events where \"offset\" in (0, 2)");
    for (std::size_t letter = 0; letter < 4; ++letter) redrive(bench, letter, letter == 3);
    co_await expect(bench, 4, {});
    failing_.clear();
    for (std::size_t letter = 4; letter < 8; ++letter) redrive(bench, letter);
    co_await expect(bench, 0, {"1", "2", "3", "4"});
  });
}

TEST_F(SubscriberHeldKeyTest, a_turn_whose_hold_is_gone_blocks_nothing_and_is_pruned) {
  run([this](Bench& bench) -> Task<> {
    co_await hold(bench, {"1", "2", "3"});
    co_await bench.database.execute("delete from skerry_held_keys where \"offset\" = 0");
    redrive(bench, 1);
    co_await expect(bench, 1, {"2"});
    co_await internal::HeldKeys::prune(bench.database);
    const auto left = co_await bench.database.query<int>("select \"offset\" from skerry_held_events");
    EXPECT_EQ(left, std::vector<int>{2});
  });
}

}  // namespace skerry::events::held_key_test
