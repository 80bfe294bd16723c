// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/inbox.h"

#include <gtest/gtest.h>

#include "skerry/events/bus/pruning.h"
#include "skerry/events/testing/bench.h"

namespace skerry::events {
namespace {

using testing::Bench;

class InboxTest : public testing::EventsTest {
 protected:
  static Task<bool> claim(Bench& bench, const std::string& group, const std::string& source, const std::string& id) {
    return bench.database.transaction(
        [&bench, group, source, id](sql::Transaction& tx) { return bench.store.inbox.claim(tx, group, source, id); });
  }
};

TEST_F(InboxTest, first_claim_wins) {
  run([](Bench& bench) -> Task<> {
    const bool first = co_await claim(bench, "payment", "order", "e-1");
    const bool second = co_await claim(bench, "payment", "order", "e-1");
    EXPECT_TRUE(first);
    EXPECT_FALSE(second);
  });
}

TEST_F(InboxTest, identifies_events_by_group_source_and_id) {
  run([](Bench& bench) -> Task<> {
    co_await claim(bench, "payment", "order", "e-1");
    const bool other_group = co_await claim(bench, "points", "order", "e-1");
    const bool other_source = co_await claim(bench, "payment", "shop", "e-1");
    const bool other_id = co_await claim(bench, "payment", "order", "e-2");
    EXPECT_TRUE(other_group && other_source && other_id);
  });
}

TEST_F(InboxTest, rolls_back_claim_when_transaction_fails) {
  run([](Bench& bench) -> Task<> {
    const Result<> failed = co_await bench.database
                                .transaction([&bench](sql::Transaction& tx) -> Task<> {
                                  const bool first = co_await bench.store.inbox.claim(tx, "payment", "order", "e-1");
                                  EXPECT_TRUE(first);
                                  co_await Error::internal("no");
                                })
                                .result();
    EXPECT_FALSE(failed.has_value());
    const bool handled = co_await Inbox::was_handled(bench.database, "payment", "order", "e-1");
    EXPECT_FALSE(handled);
    const bool again = co_await claim(bench, "payment", "order", "e-1");
    EXPECT_TRUE(again);
  });
}

TEST_F(InboxTest, prunes_only_entries_older_than_window) {
  run([](Bench& bench) -> Task<> {
    co_await claim(bench, "payment", "order", "old");
    co_await bench.database.execute("update skerry_inbox set handled_at = 1000 where id = 'old'");
    co_await claim(bench, "payment", "order", "new");
    const auto pruned = co_await bench.store.inbox.prune(std::chrono::system_clock::now() - std::chrono::hours(1));
    EXPECT_EQ(pruned, 1);
    const bool old_known = co_await Inbox::was_handled(bench.database, "payment", "order", "old");
    const bool new_known = co_await Inbox::was_handled(bench.database, "payment", "order", "new");
    EXPECT_FALSE(old_known);
    EXPECT_TRUE(new_known);
  });
}

TEST_F(InboxTest, ids_outlast_a_long_stop_until_events_have_been_handled_for_a_day) {
  run([](Bench& bench) -> Task<> {
    const BusOptions options{.database = &bench.database};
    const std::function<Task<bool>(std::chrono::milliseconds)> let_pass(
        [&](std::chrono::milliseconds time) -> Task<bool> {
          co_await bench.database.execute("update skerry_inbox set handled_at = handled_at - ?", time.count());
          co_await internal::prune_some(&options);
          co_return co_await Inbox::was_handled(bench.database, "payment", "order", "old");
        });
    co_await claim(bench, "payment", "order", "old");
    const bool after_stop = co_await let_pass(std::chrono::days(30));
    co_await claim(bench, "payment", "order", "new");
    const bool while_catching_up = co_await let_pass(std::chrono::hours(23));
    const bool later = co_await let_pass(std::chrono::hours(2));
    EXPECT_TRUE(after_stop);
    EXPECT_TRUE(while_catching_up);
    EXPECT_FALSE(later);
  });
}

TEST_F(InboxTest, ids_that_differ_only_in_case_a_trailing_space_or_their_last_byte_stay_different) {
  run([](Bench& bench) -> Task<> {
    const std::string start(kMaxAttributeBytes - 1, 'x');
    const std::vector<std::string> ids{"abc", "ABC", "abc ", "ábc", start + "1", start + "2"};
    for (const bool is_new : {true, false}) {
      for (const std::string& id : ids) {
        const bool claimed = co_await claim(bench, "payment", start, id);
        EXPECT_EQ(claimed, is_new) << id;
      }
    }
  });
}

}  // namespace
}  // namespace skerry::events
