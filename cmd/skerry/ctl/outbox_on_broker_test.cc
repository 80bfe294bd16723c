// SPDX-License-Identifier: Apache-2.0
//
// The order in which the outbox's relay writes to the platform's broker.
#include "cmd/skerry/ctl/testing/events_on_broker.h"

namespace skerry::cmd::events_on_broker_test {

Task<> publish_notes(Bus& publisher, sql::Database& database, std::string key, Texts notes) {
  co_await database.transaction([&](sql::Transaction& tx) -> Task<> {
    for (const std::string& note : notes)
      co_await publisher.outbox().publish(tx, Noted{note}, key, {.topic = "orders"});
  });
}

TEST_F(EventsOnBroker, a_relay_that_takes_over_knows_of_added_partitions) {
  properties_ = {{"topic.metadata.refresh.interval.ms", "3600000"}};
  run([this]() -> Task<> {
    const auto database = co_await databases_.open("payment");
    const auto publisher = co_await bus("payment", database.get());
    co_await beside(
        [&] { return publisher->run(); },
        [&]() -> Task<> {
          for (const std::int32_t partition : {0, 1}) {
            if (partition == 1) co_await admin_->add_partitions("orders", 2);
            co_await publish_notes(*publisher, *database, key_of_partition(1), Texts(1, "x"));
            co_await until([&] {
              return database->exactly_one<bool>(
                  "select not exists (select 1 from skerry_outbox) and count(owner) = 0 from skerry_outbox_lease");
            });
            EXPECT_EQ((co_await admin_->watermarks({"orders", partition})).end, 1);
          }
        });
  });
}

TEST_F(EventsOnBroker, no_event_overtakes_one_that_is_refused_in_the_middle_of_a_run) {
  properties_ = {{"batch.num.messages", "5"}};
  run(
      [this]() -> Task<> {
        const auto database = co_await databases_.open("payment");
        const auto publisher = co_await bus("payment", database.get());
        Texts notes(90, "x");
        notes[42] = std::string(30'000, 'x');
        co_await publish_notes(*publisher, *database, "k", notes);
        co_await beside([&] { return publisher->run(); },
                        [this] { return until([this] { return log_->count("outbox discard") > 0; }); });
        EXPECT_EQ(log_->count("cannot send a key's records together"), 1);
        EXPECT_EQ(log_->count("experimental"), 0);
        EXPECT_EQ((co_await keys_in("orders")).size(), 42U);
      },
      "20000");
}

}  // namespace skerry::cmd::events_on_broker_test
