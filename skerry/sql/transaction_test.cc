// SPDX-License-Identifier: Apache-2.0
#include <csignal>
#include <filesystem>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/sql/database.h"
#include "skerry/sql/testing/helpers.h"

namespace skerry::sql {
namespace {

using std::chrono::milliseconds;

class TransactionTest : public SqlTest {};

Task<int> count_rows(Database& db) {
  const auto count = co_await db.one<int>("select count(*) from t");
  co_return *count;
}

Task<> insert_row(Transaction& tx, std::string key) {
  co_await tx.execute("insert into t values (?, 1)", std::move(key));
}

TEST_F(TransactionTest, commits_on_success_and_returns_body_value) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const auto seen = co_await db.transaction([](Transaction& tx) -> Task<int> {
      co_await insert_row(tx, "a");
      co_await insert_row(tx, "b");
      const auto inside = co_await tx.one<int>("select count(*) from t");
      co_return *inside;
    });
    EXPECT_EQ(seen, 2);
    co_await expect_equal(count_rows(db), 2);
  }));
}

TEST_F(TransactionTest, readers_do_not_see_uncommitted_writes) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.transaction([&](Transaction& tx) -> Task<> {
      co_await insert_row(tx, "a");
      co_await expect_equal(count_rows(db), 0);
    });
    co_await expect_equal(count_rows(db), 1);
  }));
}

TEST_F(TransactionTest, rolls_back_when_the_body_fails) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const auto failed = co_await db
                            .transaction([](Transaction& tx) -> Task<int> {
                              co_await insert_row(tx, "a");
                              co_return Error::not_found("no such thing");
                            })
                            .result();
    EXPECT_EQ(failed.error(), Error::not_found("no such thing"));
    co_await expect_equal(count_rows(db), 0);
    co_await db.execute("insert into t values ('after', 1)");
    co_await expect_equal(count_rows(db), 1);
  }));
}

TEST_F(TransactionTest, rolls_back_when_the_body_panics) {
  expect_ran(with_table([](Database& db) -> Task<> {
    std::string caught;
    try {
      co_await db.transaction([](Transaction& tx) -> Task<> {
        co_await insert_row(tx, "a");
        throw std::logic_error("a bug");
      });
    } catch (const std::logic_error& error) {
      caught = error.what();
    }
    EXPECT_EQ(caught, "a bug");
    co_await expect_equal(count_rows(db), 0);
    co_await db.execute("insert into t values ('after', 1)");
  }));
}

TEST_F(TransactionTest, rolls_back_when_it_is_cancelled_in_the_body) {
  expect_ran(with_table([](Database& db) -> Task<> {
    Event never;
    auto endless = db.transaction([&](Transaction& tx) -> Task<> {
      co_await insert_row(tx, "a");
      co_await never.wait();
    });
    const auto cancelled = co_await with_timeout(milliseconds(20), std::move(endless)).result();
    EXPECT_EQ(cancelled.error().code(), Code::kDeadlineExceeded);
    co_await expect_equal(count_rows(db), 0);
    co_await db.execute("insert into t values ('after', 1)");
    co_await expect_equal(count_rows(db), 1);
  }));
}

TEST_F(TransactionTest, never_runs_if_cancelled_while_queued) {
  expect_ran(with_table([](Database& db) -> Task<> {
    Event first_may_end;
    bool second_ran = false;
    co_await with_scope([&](Scope& scope) -> Task<> {
      Event first_runs;
      scope.go([&]() -> Task<> {
        co_await db.transaction([&](Transaction& tx) -> Task<> {
          co_await insert_row(tx, "first");
          first_runs.set();
          co_await first_may_end.wait();
        });
      });
      co_await first_runs.wait();
      auto second = db.transaction([&](Transaction& tx) -> Task<> {
        second_ran = true;
        co_await insert_row(tx, "second");
      });
      const auto waited = co_await with_timeout(milliseconds(20), std::move(second)).result();
      EXPECT_EQ(waited.error().code(), Code::kDeadlineExceeded);
      first_may_end.set();
    });
    EXPECT_FALSE(second_ran);
    co_await expect_equal(count_rows(db), 1);
  }));
}

TEST_F(TransactionTest, rolls_back_only_failed_statement_if_body_continues) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.transaction([](Transaction& tx) -> Task<> {
      co_await insert_row(tx, "a");
      const auto again = co_await tx.execute("insert into t values ('b', 1), ('a', 1)").result();
      EXPECT_EQ(again.error().code(), Code::kAlreadyExists);
      co_await insert_row(tx, "c");
    });
    co_await expect_equal(db.query<std::string>("select k from t order by k"), (std::vector<std::string>{"a", "c"}));
  }));
}

TEST_F(TransactionTest, a_body_without_statements_touches_nothing) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const auto before = db.stats();
    co_await expect_equal(db.transaction([](Transaction&) -> Task<int> { co_return 7; }), 7);
    EXPECT_EQ(db.stats().commits, before.commits);
  }));
}

TEST_F(TransactionTest, is_shared_by_child_tasks) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.transaction([](Transaction& tx) -> Task<> {
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (int i = 0; i < 20; ++i) {
          scope.go_on(Runtime::current().worker(static_cast<std::size_t>(i) % 2),
                      [&tx, i]() -> Task<> { co_await insert_row(tx, fmt::format("k{}", i)); });
        }
        co_return;
      });
    });
    co_await expect_equal(count_rows(db), 20);
  }));
}

TEST_F(TransactionTest, execute_each_runs_a_statement_for_every_list) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.transaction([](Transaction& tx) -> Task<> {
      co_await expect_equal(tx.execute_each("insert into t values (?, ?)", {values("a", 1), values("b", 2)}), 2);
    });
    co_await expect_equal(db.query<int>("select v from t order by k"), (std::vector<int>{1, 2}));
  }));
}

TEST_F(TransactionTest, a_hundred_buyers_of_the_last_ten_get_exactly_ten) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("insert into t values ('pear', 10)");
    std::atomic<int> sold{0};
    std::atomic<int> refused{0};
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 100; ++i) {
        scope.go_on(Runtime::current().worker(i % 2), [&]() -> Task<> {
          const auto bought = co_await db.execute("update t set v = v - 1 where k = 'pear'").result();
          bought ? ++sold : ++refused;
        });
      }
      co_return;
    });
    EXPECT_EQ(sold, 10);
    EXPECT_EQ(refused, 90);
    co_await expect_equal(db.one<int>("select v from t"), 0);
  }));
}

TEST_F(TransactionTest, transactions_that_queue_share_commits) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const auto before = db.stats();
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 200; ++i) {
        scope.go([&, i]() -> Task<> { co_await db.execute("insert into t values (?, 1)", fmt::format("k{}", i)); });
      }
      co_return;
    });
    co_await expect_equal(count_rows(db), 200);
    const auto after = db.stats();
    EXPECT_EQ(after.transactions - before.transactions, 200U);
    EXPECT_LE(after.commits - before.commits, 20U);
    EXPECT_GE(after.commits - before.commits, 200U / 64U);
  }));
}

TEST_F(TransactionTest, failure_in_group_commit_does_not_affect_others) {
  expect_ran(with_table([](Database& db) -> Task<> {
    std::atomic<int> failed{0};
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 100; ++i) {
        scope.go([&, i]() -> Task<> {
          const auto done = co_await db
                                .transaction([i](Transaction& tx) -> Task<> {
                                  co_await insert_row(tx, fmt::format("k{}", i));
                                  if (i % 3 == 0) co_await Error::aborted("not this one");
                                })
                                .result();
          if (!done) ++failed;
        });
      }
      co_return;
    });
    EXPECT_EQ(failed, 34);
    co_await expect_equal(count_rows(db), 66);
  }));
}

TEST_F(TransactionTest, deferred_foreign_key_violation_fails_only_its_transaction) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("create table child (k text references t (k) deferrable initially deferred)");
    std::atomic<int> failed{0};
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 30; ++i) {
        scope.go([&, i]() -> Task<> {
          const auto done = co_await db
                                .transaction([i](Transaction& tx) -> Task<> {
                                  const std::string key = fmt::format("k{}", i);
                                  co_await tx.execute("insert into child values (?)", key);
                                  if (i % 2 == 0) co_await insert_row(tx, key);
                                })
                                .result();
          if (done) co_return;
          EXPECT_EQ(done.error().code(), Code::kFailedPrecondition);
          ++failed;
        });
      }
      co_return;
    });
    EXPECT_EQ(failed, 15);
    co_await expect_equal(db.one<int>("select count(*) from child"), 15);
  }));
}

// Queues 40 inserts, and `spoil` after every eighth. Every insert must succeed, and every `spoil` fail with `code`.
Task<> expect_no_spoiled_inserts(Database& db, bool in_bodies, Code code, std::function<Task<>()> spoil) {
  const int before = co_await count_rows(db);
  co_await with_scope([&](Scope& scope) -> Task<> {
    // Holds the writer until the others have been started.
    co_await db.transaction([&](Transaction&) -> Task<> {
      for (int i = 0; i < 40; ++i) {
        scope.go([&, key = std::to_string(before + i)]() -> Task<> {
          if (in_bodies) co_return co_await db.transaction([&](Transaction& tx) { return insert_row(tx, key); });
          co_await db.execute("insert into t values (?, 1)", key);
        });
        if (i % 8 != 7) continue;
        scope.go([&]() -> Task<> {
          const Result<> spoiled = co_await spoil().result();
          EXPECT_EQ(spoiled ? "no error" : code_name(spoiled.error().code()), code_name(code));
        });
      }
      co_await yield();
    });
  });
  co_await expect_equal(count_rows(db), before + 40);
}

TEST_F(TransactionTest, a_schema_that_rolls_back_fails_only_the_rejected_statement) {
  for (const char* schema :
       {"create table u (x); create trigger r before insert on u begin select raise(rollback, 'no'); end",
        "create table u (x not null on conflict rollback)", "create temp table u (x not null on conflict rollback)"}) {
    std::filesystem::remove(path());
    expect_ran(with_table([this, schema](Database& db) -> Task<> {
      const auto other = co_await Database::open({.path = path()});
      Database& author = std::string_view(schema).contains("temp") ? db : *other;
      co_await author.transaction([&](Transaction& tx) { return tx.script(schema); });
      co_await expect_no_spoiled_inserts(db, true, Code::kFailedPrecondition,
                                         [&]() -> Task<> { co_await db.execute("insert into u values (null)"); });
    }));
  }
}

TEST_F(TransactionTest, or_rollback_undoes_only_its_own_transaction) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("create table u (rollback_reason default 'rollback')");
    const DatabaseStats before = db.stats();
    co_await expect_no_spoiled_inserts(db, true, Code::kUnavailable, [&] {
      return db.transaction([](Transaction& tx) -> Task<> {
        co_await insert_row(tx, "undone");
        const auto rejected = co_await tx.execute("insert or rollback into t values ('undone', 1)").result();
        EXPECT_EQ(rejected.error().code(), Code::kAlreadyExists);
      });
    });
    co_await expect_no_spoiled_inserts(db, true, Code::kFailedPrecondition, [&] {
      return db.transaction([](Transaction& tx) { return tx.script("select 1; UPDATE OR ROLLBACK t set v = -1"); });
    });
    EXPECT_LT(db.stats().commits - before.commits, 40U);
  }));
}

TEST_F(TransactionTest, a_write_that_does_not_fit_fails_no_other_statement) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await db.execute("pragma max_page_count = 20");
    co_await expect_no_spoiled_inserts(db, false, Code::kResourceExhausted, [&]() -> Task<> {
      co_await db.execute("insert into t values (?, 1)", std::string(200'000, 'x'));
    });
  }));
}

TEST_F(TransactionTest, pragmas_for_foreign_keys_end_with_their_transaction) {
  expect_ran(with_table([](Database& db) -> Task<> {
    co_await expect_no_spoiled_inserts(db, true, Code::kAborted, [&] {
      return db.transaction([](Transaction& tx) -> Task<> {
        co_await expect_equal(tx.one<bool>("pragma foreign_keys"), true);
        co_await expect_equal(tx.one<bool>("pragma defer_foreign_keys"), false);
        co_await tx.script("pragma foreign_keys = off; pragma defer_foreign_keys = on");
        co_await expect_equal(tx.one<bool>("pragma foreign_keys"), false);
        co_await Error::aborted("not this one");
      });
    });
  }));
}

TEST_F(TransactionTest, full_database_returns_resource_exhausted_without_partial_writes) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const auto filled = co_await db
                            .transaction([](Transaction& tx) -> Task<> {
                              co_await insert_row(tx, "a");
                              co_await tx.query("pragma max_page_count = 20");
                              for (int i = 0; i < 1'000; ++i) co_await insert_row(tx, fmt::format("{:01000}", i));
                            })
                            .result();
    EXPECT_EQ(filled.error().code(), Code::kResourceExhausted);
    co_await expect_equal(count_rows(db), 0);
    co_await db.execute("insert into t values ('after', 1)");
    co_await expect_equal(count_rows(db), 1);
  }));
}

TEST_F(TransactionTest, after_the_disk_was_full_no_transaction_fails_with_another) {
  expect_ran(with_table([](Database& db) -> Task<> {
    const char* too_large = "insert into t values (hex(zeroblob(1000000)), 1)";
    co_await db.execute("pragma max_page_count = 20");
    EXPECT_FALSE((co_await db.execute(too_large).result()).has_value());
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 10; ++i) {
        scope.go(
            [&db, i] { return db.transaction([i](Transaction& tx) { return insert_row(tx, std::to_string(i)); }); });
        scope.go([&]() -> Task<> { EXPECT_FALSE((co_await db.execute(too_large).result()).has_value()); });
      }
      co_return;
    });
    co_await expect_equal(count_rows(db), 10);
  }));
}

TEST_F(TransactionTest, waits_for_other_connections_lock_then_returns_unavailable) {
  expect_ran(with_table([this](Database& db) -> Task<> {
    auto other = co_await Database::open({.path = path(), .busy_limit = milliseconds(30)});
    co_await db.transaction([&](Transaction& tx) -> Task<> {
      co_await insert_row(tx, "mine");
      const auto refused = co_await other->execute("insert into t values ('theirs', 1)").result();
      EXPECT_EQ(refused.error().code(), Code::kUnavailable);
      co_await expect_equal(count_rows(*other), 0);
    });
    co_await other->execute("insert into t values ('theirs', 1)");
    co_await expect_equal(count_rows(db), 2);
  }));
}

TEST_F(TransactionTest, runs_commit_callbacks_once_rows_are_visible) {
  expect_ran(with_table([](Database& db) -> Task<> {
    std::vector<std::string> calls;
    co_await db.transaction([&](Transaction& tx) -> Task<> {
      tx.on_commit([&] { calls.push_back("first"); });
      tx.on_commit([&] { calls.push_back("second"); });
      co_await tx.execute("insert into t values ('a', 1)");
      EXPECT_TRUE(calls.empty());
    });
    EXPECT_EQ(calls, (std::vector<std::string>{"first", "second"}));
  }));
}

TEST_F(TransactionTest, skips_commit_callbacks_on_rollback) {
  expect_ran(with_table([](Database& db) -> Task<> {
    bool called = false;
    const Result<> refused = co_await db
                                 .transaction([&](Transaction& tx) -> Task<> {
                                   tx.on_commit([&] { called = true; });
                                   co_await tx.execute("insert into t values ('a', 1)");
                                   co_await Error::aborted("no");
                                 })
                                 .result();
    EXPECT_FALSE(refused.has_value());
    EXPECT_FALSE(called);
  }));
}

TEST_F(TransactionTest, concurrent_processes_lose_no_writes) {
  expect_ran(with_table([](Database& db) -> Task<> { co_await db.execute("insert into t values ('sum', 0)"); }));
  const int finished = run_in_processes(3, [this] {
    const auto added = run([this]() -> Task<> {
      auto db = co_await Database::open({.path = path(), .busy_limit = milliseconds(60'000)});
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (int i = 0; i < 50; ++i) {
          scope.go([&]() -> Task<> {
            co_await db->transaction([](Transaction& tx) -> Task<> {
              const auto sum = co_await tx.one<int>("select v from t where k = 'sum'");
              co_await tx.execute("update t set v = ? where k = 'sum'", *sum + 1);
            });
          });
        }
        co_return;
      });
    });
    return added.has_value();
  });
  EXPECT_EQ(finished, 3);
  expect_ran(with_table([](Database& db) -> Task<> { co_await expect_equal(db.one<int>("select v from t"), 150); }));
}

TEST_F(TransactionTest, acknowledged_commits_survive_process_kill) {
  // The child writes each acknowledged number to the pipe until it is killed mid-work.
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  expect_ran(with_table([](Database& db) -> Task<> { co_await count_rows(db); }));
  const pid_t child = ::fork();
  if (child == 0) {
    (void)run([&]() -> Task<> {
      auto db = co_await Database::open({.path = path()});
      for (int i = 0;; ++i) {
        co_await db->execute("insert into t values (?, ?)", fmt::format("k{}", i), i);
        (void)!::write(ends[1], &i, sizeof i);
      }
    });
    ::_exit(0);
  }
  ::close(ends[1]);
  int acknowledged = -1;
  while (acknowledged < 50)
    ASSERT_EQ(::read(ends[0], &acknowledged, sizeof acknowledged), ssize_t{sizeof acknowledged});
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  while (::read(ends[0], &acknowledged, sizeof acknowledged) == sizeof acknowledged) {
  }
  ::close(ends[0]);
  expect_ran(with_table([&](Database& db) -> Task<> {
    const int kept = co_await count_rows(db);
    EXPECT_GE(kept, acknowledged + 1);
    EXPECT_LE(kept, acknowledged + 2);
    co_await expect_equal(db.one<int>("select max(v) from t"), kept - 1);
  }));
}

}  // namespace
}  // namespace skerry::sql
