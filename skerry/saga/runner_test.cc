// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/runner.h"

#include <algorithm>

#include "skerry/async/race.h"
#include "skerry/saga/testing/runner.h"

// Outside the namespace skerry, whose structs may lack any member.
namespace stored_saga {
struct Charge {
  std::string card;
  std::int64_t deposit;
};
BOOST_DESCRIBE_STRUCT(Charge, (), (card, deposit))
}  // namespace stored_saga

namespace skerry::saga {
namespace {

using std::chrono::milliseconds;
using Strings = std::vector<std::string>;

class RunnerCalls : public RunnerTest {};
class RunnerCommands : public RunnerTest {};

struct OtherData {
  int number = 0;
};
BOOST_DESCRIBE_STRUCT(OtherData, (), (number))

Strings sorted(Strings strings) {
  std::ranges::sort(strings);
  return strings;
}

TEST_F(RunnerCalls, runs_every_step_once_and_reports_outcome_in_transaction) {
  Shop shop;
  run_with(call_definition(shop), [&](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await until(db, runner, "o1", State::kCompleted);
    EXPECT_EQ(sorted(shop.calls()), (Strings{"o1/charge", "o1/logistics", "o1/points", "o1/reserve"}));
    EXPECT_EQ(shop.calls()[0], "o1/reserve");
    EXPECT_EQ(shop.calls()[1], "o1/charge");
    const auto told = co_await ends(db);
    EXPECT_EQ(told, Strings{"o1 completed "});
  });
}

TEST_F(RunnerCalls, data_with_a_renamed_member_is_stuck_unchanged_and_an_update_keeps_unknown_members) {
  using stored_saga::Charge;
  Definition<Charge> definition("charge", 1);
  definition.step("take")
      .run([](Call<Charge>& call) -> Task<> {
        EXPECT_EQ(call.data.deposit, 7);
        call.update([](Charge& charge) { charge.card = "used"; });
        co_return;
      })
      .retry(kFastRetry);
  run([&]() -> Task<> {
    const auto db = co_await open();
    Runner runner(*db);
    co_await runner.create_tables();
    co_await runner.add(definition);
    const Charge charge{"c", 7};
    const std::string renamed = R"({"card":"c","cents":7})", newer = R"({"card":"c","fee":[1],"deposit":7})";
    for (const char* id : {"renamed", "newer"})
      co_await db->transaction([&](sql::Transaction& tx) { return runner.start(tx, "charge", id, charge); });
    co_await db->execute("update skerry_saga set data = ? where id = 'renamed'", renamed);
    co_await db->execute("update skerry_saga set data = ? where id = 'newer'", newer);
    const auto both_rest = [&]() -> Task<> {  // tidy: allow(capture) outlives the race
      co_await until(*db, runner, "renamed", State::kStuck);
      co_await until(*db, runner, "newer", State::kCompleted);
    };
    co_await race(runner.run(), both_rest());
    const Strings stored = co_await db->query<std::string>("select data from skerry_saga order by id");
    EXPECT_EQ(stored, (Strings{R"({"card":"used","deposit":7,"fee":[1]})", renamed}));
  });
}

TEST_F(RunnerCalls, a_refusal_compensates_in_reverse) {
  Shop shop;
  shop.answer("o1/charge", {fail(Error::failed_precondition("card declined"))});
  run_with(call_definition(shop), [&](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await until(db, runner, "o1", State::kCancelled);
    EXPECT_EQ(shop.calls(), (Strings{"o1/reserve", "o1/charge", "o1/reserve/compensate"}));
    const auto told = co_await ends(db);
    EXPECT_EQ(told, Strings{"o1 cancelled card declined"});
  });
}

TEST_F(RunnerCalls, retries_failures_and_panics_with_same_key) {
  Shop shop;
  shop.answer("o1/reserve", {fail(Error::unavailable("down")), fail(Error::unavailable("down"))});
  Definition<Order> definition = call_definition(shop);
  std::atomic<int> attempts = 0;
  definition.step("panics")
      .run([&](Call<Order>& call) -> Task<> {
        EXPECT_EQ(call.attempt, ++attempts);
        if (call.attempt < 3) throw std::logic_error("a bug");
        co_return;
      })
      .retry(kFastRetry);
  run_with(definition, [&](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await until(db, runner, "o1", State::kCompleted);
    EXPECT_EQ(shop.count("o1/reserve"), 3);
    EXPECT_EQ(attempts, 3);
  });
}

TEST_F(RunnerCalls, compensates_permanently_failed_step) {
  Shop shop;
  shop.answer("o1/charge", {3, fail(Error::unavailable("down"))});
  run_with(call_definition(shop), [&](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await until(db, runner, "o1", State::kCancelled);
    EXPECT_EQ(shop.count("o1/charge"), 3);
    EXPECT_EQ(shop.count("o1/charge/compensate"), 1);
    EXPECT_EQ(shop.calls().back(), "o1/reserve/compensate");
  });
}

TEST_F(RunnerCalls, timed_out_call_is_cancelled_and_counts_as_failure) {
  Event never;
  std::atomic<int> begun = 0;
  Definition<Order> definition("order", 1);
  definition.step("hang")
      .run([&](Call<Order>&) -> Task<> {
        ++begun;
        co_await never.wait();
      })
      .timeout(milliseconds(5))
      .retry(kFastRetry);
  run_with(definition, [&](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await until(db, runner, "o1", State::kCancelled);
    EXPECT_EQ(begun, 3);
  });
}

TEST_F(RunnerCalls, update_saga_data_even_when_concurrent) {
  Definition<Order> definition("order", 1);
  for (const char* step : {"first", "second", "third"}) {
    definition.beside(step).run([](Call<Order>& call) -> Task<> {
      call.update([step = call.key](Order& order) { order.cents += 1; });
      co_return;
    });
  }
  definition.step("last").run([](Call<Order>& call) -> Task<> {
    EXPECT_EQ(call.data.cents, 123);
    call.update([](Order& order) { order.tracking = "T1"; });
    co_return;
  });
  definition.on_end([](sql::Transaction& tx, Ended<Order> ended) -> Task<> {
    co_await tx.execute("insert into ends (id, state, reason, tracking) values (?, '', '', ?)", ended.saga,
                        ended.data.tracking);
  });
  run_with(definition, [&](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await until(db, runner, "o1", State::kCompleted);
    const auto tracking = co_await db.one<std::string>("select tracking from ends");
    EXPECT_EQ(tracking, "T1");
  });
}

TEST_F(RunnerCalls, an_update_that_cannot_be_stored_fails_the_attempt) {
  std::atomic<int> last_attempt = 0;
  Definition<Order> definition("order", 1);
  definition.step("spoil")
      .run([&](Call<Order>& call) -> Task<> {
        last_attempt = call.attempt;
        EXPECT_EQ(call.data.tracking, "");
        call.update([valid = call.attempt == 3](Order& order) { order.tracking = valid ? "T3" : "\xff"; });
        co_return;
      })
      .retry(kFastRetry);
  std::optional<std::string> stored;
  run_with(definition, [&](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await until(db, runner, "o1", State::kCompleted);
    const auto data = co_await db.one<std::string>("select data from skerry_saga");
    const Order order = co_await parse_json<Order>(data.value_or(""));
    stored = order.tracking;
  });
  EXPECT_EQ(last_attempt, 3);
  EXPECT_EQ(stored, "T3");
}

TEST_F(RunnerCalls, runs_hundreds_of_sagas_concurrently_up_to_limit) {
  Shop shop;
  std::atomic<int> active = 0;
  std::atomic<int> most = 0;
  Definition<Order> definition = call_definition(shop);
  definition.step("count").run([&](Call<Order>&) -> Task<> {
    const int now = ++active;
    most = std::max(most.load(), now);
    co_await yield();
    --active;
  });
  run_with(definition,
           [&](sql::Database& db, Runner& runner) -> Task<> {
             co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
               for (int i = 0; i < 200; ++i) co_await runner.start(tx, "order", fmt::format("o{}", i), Order());
             });
             for (int i = 0; i < 200; ++i) co_await until(db, runner, fmt::format("o{}", i), State::kCompleted);
             EXPECT_EQ(shop.calls().size(), 800U);
           },
           {.max_active = 16});
  EXPECT_LE(most, 16);
}

TEST_F(RunnerCalls, rollback_discards_new_saga) {
  Shop shop;
  run_with(call_definition(shop), [&](sql::Database& db, Runner& runner) -> Task<> {
    const auto failed = co_await db
                            .transaction([&](sql::Transaction& tx) -> Task<> {
                              co_await runner.start(tx, "order", "o1", Order());
                              co_await Error::aborted("no");
                            })
                            .result();
    EXPECT_FALSE(failed);
    co_await start(db, runner, "o2");
    co_await until(db, runner, "o2", State::kCompleted);
    const auto state = co_await runner.state(db, "o1");
    EXPECT_EQ(state, std::nullopt);
    EXPECT_EQ(shop.count("o1/reserve"), 0);
  });
}

TEST_F(RunnerCommands, are_sent_in_transaction_and_reply_advances_saga) {
  run_with(command_definition(), [](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    auto keys = co_await sent(db, 1);
    EXPECT_EQ(keys, Strings{"o1/reserve"});
    auto applied = co_await reply(db, runner, "o1/reserve", Reply::done());
    EXPECT_EQ(applied, ReplyResult::kApplied);
    applied = co_await reply(db, runner, "o1/reserve", Reply::done());
    EXPECT_EQ(applied, ReplyResult::kIgnored);
    applied = co_await reply(db, runner, "o1/charge", Reply::done());
    EXPECT_EQ(applied, ReplyResult::kApplied);
    const auto state = co_await runner.state(db, "o1");
    EXPECT_EQ(state, State::kCompleted);
    keys = co_await sent(db, 2);
    EXPECT_EQ(keys, (Strings{"o1/reserve", "o1/charge"}));
  });
}

TEST_F(RunnerCommands, a_reply_changes_the_data_when_it_is_applied) {
  run_with(command_definition(), [](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await reply(db, runner, "o1/reserve", Reply::done());
    for (int i = 0; i < 2; ++i) {
      co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
        co_await runner.reply<Order>(tx, "o1/charge", Reply::done(), [](Order& order) { order.tracking += "T"; });
      });
    }
    const auto tracking = co_await db.one<std::string>("select tracking from ends");
    EXPECT_EQ(tracking, "T");
  });
}

TEST_F(RunnerCommands, are_resent_without_reply_then_compensated) {
  Definition<Order> definition = command_definition();
  definition.step("points")
      .run([](sql::Transaction& tx, Call<Order>& call) -> Task<> {
        co_await tx.execute("insert into sent (\"key\") values (?)", call.key);
      })
      .compensate([](sql::Transaction& tx, Call<Order>& call) -> Task<> {
        EXPECT_EQ(call.step_key, "o1/points");
        EXPECT_EQ(call.reason, "no answer within 5 ms");
        co_await tx.execute("insert into sent (\"key\") values (?)", call.key);
      })
      .timeout(milliseconds(5))
      .retry({.max_attempts = 2, .first_delay = milliseconds(1), .max_delay = milliseconds(1)});
  run_with(definition, [](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await reply(db, runner, "o1/reserve", Reply::done());
    co_await reply(db, runner, "o1/charge", Reply::done());
    auto keys = co_await sent(db, 5);
    keys.resize(5);
    EXPECT_EQ(keys, (Strings{"o1/reserve", "o1/charge", "o1/points", "o1/points", "o1/points/compensate"}));
  });
}

TEST_F(RunnerCommands, a_late_success_is_compensated_even_when_the_saga_has_ended) {
  run_with(command_definition(), [](sql::Database& db, Runner& runner) -> Task<> {
    co_await start(db, runner, "o1");
    co_await reply(db, runner, "o1/reserve", Reply::refused("no stock"));
    co_await reply(db, runner, "o1/reserve", Reply::done());
    const auto keys = co_await sent(db, 2);
    EXPECT_EQ(keys, (Strings{"o1/reserve", "o1/reserve/compensate"}));
    co_await reply(db, runner, "o1/reserve/compensate", Reply::done());
    const auto told = co_await ends(db);
    EXPECT_EQ(told, Strings{"o1 cancelled no stock"}) << "the end is told once";
  });
}

TEST_F(RunnerCommands, the_user_cancels_and_a_completed_saga_can_be_cancelled_too) {
  run_with(command_definition(), [](sql::Database& db, Runner& runner) -> Task<> {
    const auto cancel = [&](const char* reason) {
      return db.transaction([&, reason](sql::Transaction& tx) { return runner.cancel(tx, "o1", reason); });
    };
    co_await start(db, runner, "o1");
    co_await reply(db, runner, "o1/reserve", Reply::done());
    co_await reply(db, runner, "o1/charge", Reply::done());
    const bool cancelled = co_await cancel("sent back");
    EXPECT_TRUE(cancelled);
    const bool again = co_await cancel("again");
    EXPECT_FALSE(again);
    co_await reply(db, runner, "o1/charge/compensate", Reply::done());
    co_await reply(db, runner, "o1/reserve/compensate", Reply::done());
    const auto told = co_await ends(db);
    EXPECT_EQ(told, (Strings{"o1 completed ", "o1 cancelled sent back"}));
  });
}

TEST_F(RunnerCommands, invalid_input_returns_descriptive_errors) {
  run_with(command_definition(), [](sql::Database& db, Runner& runner) -> Task<> {
    auto result = co_await reply(db, runner, "o9/reserve", Reply::done());
    EXPECT_EQ(result, ReplyResult::kUnknown);
    co_await start(db, runner, "o1");
    result = co_await reply(db, runner, "o1/teleport", Reply::done());
    EXPECT_EQ(result, ReplyResult::kUnknown);
    const auto no_key = co_await reply(db, runner, "nonsense", Reply::done()).result();
    EXPECT_EQ(no_key.error().code(), Code::kInvalidArgument);
    const auto twice = co_await start(db, runner, "o1").result();
    EXPECT_EQ(twice.error().code(), Code::kAlreadyExists);
    const auto no_id = co_await start(db, runner, "").result();
    EXPECT_EQ(no_id.error().code(), Code::kInvalidArgument);
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      const auto unknown = co_await runner.start(tx, "refund", "r1", Order()).result();
      EXPECT_EQ(unknown.error().code(), Code::kNotFound);
      const auto other_type = co_await runner.start(tx, "order", "o2", OtherData()).result();
      EXPECT_EQ(other_type.error().code(), Code::kInternal);
      const auto nobody = co_await runner.cancel(tx, "o9", "").result();
      EXPECT_EQ(nobody.error().code(), Code::kNotFound);
    });
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      const auto too_large = co_await runner.start(tx, "order", "o3", Order{std::string(2'000'000, 'x')}).result();
      EXPECT_EQ(too_large.error().code(), Code::kInvalidArgument);
      const auto no_text = co_await runner.start(tx, "order", "o3", Order{"\xff"}).result();
      EXPECT_EQ(no_text.error().code(), Code::kInvalidArgument);
    });
    co_await reply(db, runner, "o1/reserve", Reply::refused("\xff" + std::string(5'000, 'x')));
    const auto state = co_await runner.state(db, "o1");
    EXPECT_EQ(state, State::kCancelled) << "a reason from elsewhere does no harm";
    EXPECT_EQ(runner.add(command_definition()).error().code(), Code::kAlreadyExists);
    EXPECT_EQ(runner.add(Definition<Order>("empty", 1)).error().code(), Code::kInvalidArgument);
  });
}

TEST_F(RunnerCommands, the_size_of_data_is_an_option) {
  const auto body = [](sql::Database& db, Runner& runner) -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      const Order large{std::string(2'000'000, 'x')};
      const Order larger{std::string(3'000'000, 'x')};
      co_await runner.start(tx, "order", "o1", large);
      const auto refused = co_await runner.start(tx, "order", "o2", larger).result();
      EXPECT_TRUE(refused.error().message().contains("RunnerOptions::max_data_bytes"));
    });
    for (const char* key : {"o1/reserve", "o1/charge"}) co_await reply(db, runner, key, Reply::done());
    const auto state = co_await runner.state(db, "o1");
    EXPECT_EQ(state, State::kCompleted);
  };
  run_with(command_definition(), body, {.max_data_bytes = 2 << 20});
}

}  // namespace
}  // namespace skerry::saga
