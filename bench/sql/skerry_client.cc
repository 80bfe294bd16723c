// SPDX-License-Identifier: Apache-2.0
//
// The workloads of bench_sql on skerry/sql, with one worker.
#include <boost/describe/class.hpp>

#include "bench/sql/load.h"

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/sql/database.h"

namespace skerry::bench {

BOOST_DESCRIBE_STRUCT(Product, (), (id, name, stock))

namespace {

Task<> operate(sql::Database& db, std::string_view workload, int caller, int key) {
  if (workload == "row") {
    co_await db.one<Product>(kSelectOne, key);
  } else if (workload == "rows" || workload == "range") {
    co_await db.query<Product>(workload == "rows" ? kSelectMany : kSelectRange, key);
  } else if (workload == "transaction") {
    co_await db.transaction([caller](sql::Transaction& tx) -> Task<> {
      const auto product = co_await tx.one<Product>(kSelectOne, caller);
      co_await tx.execute(kUpdate, product->stock + 1, caller);
    });
  } else {
    std::vector<sql::Statement> statements;
    statements.reserve(10);
    for (int i = 0; i < 10; ++i) statements.push_back({kUpdate, sql::values(key + i, caller)});
    co_await db.batch(std::move(statements));
  }
}

Task<> measure(std::string url, std::string workload, Clock::duration duration) {
  // The peers use the server's default isolation level.
  const auto db = co_await sql::Database::open(
      {.url = url, .postgres = {.max_connections = kCallers, .isolation = sql::Isolation::kReadCommitted}});
  for (const bool warm : {false, true}) {
    Run run(warm ? duration : kWarmUp);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int caller = 0; caller < kCallers; ++caller) {
        scope.go([&, caller]() -> Task<> {
          int key = 0;
          for (auto now = Clock::now(); !run.is_over(now); now = run.record(caller, now)) {
            co_await operate(*db, workload, caller, ++key % kKeys);
          }
        });
      }
      co_return;
    });
    if (warm) run.print();
  }
}

}  // namespace
}  // namespace skerry::bench

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  const auto done = skerry::Runtime({.workers = 1}).run([&] {
    return skerry::bench::measure(argv[1], argv[2], std::chrono::seconds(std::stoi(argv[3])));
  });
  if (!done) fmt::print("{}\n", done.error().to_string());
  return done ? 0 : 1;
}
