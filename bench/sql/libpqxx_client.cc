// SPDX-License-Identifier: Apache-2.0
//
// The workloads of bench_sql on libpqxx, with prepared statements and one thread for each connection.
#include <pqxx/pqxx>

#include <deque>
#include <thread>

#include "bench/sql/load.h"

namespace skerry::bench {
namespace {

Product to_product(const pqxx::row& row) {
  return {row[0].as<std::int64_t>(), row[1].as<std::string>(), row[2].as<int>()};
}

void operate(pqxx::connection& connection, std::string_view workload, int caller, int key) {
  if (workload == "row") {
    to_product(pqxx::nontransaction(connection).exec_prepared1("one", key));
  } else if (workload == "rows" || workload == "range") {
    const pqxx::result rows =
        pqxx::nontransaction(connection).exec_prepared(workload == "rows" ? "many" : "range", key);
    std::vector<Product> products;
    products.reserve(rows.size());
    for (const auto& row : rows) products.push_back(to_product(row));
  } else {
    pqxx::work tx(connection);
    tx.exec_prepared("update", to_product(tx.exec_prepared1("one", caller)).stock + 1, caller);
    tx.commit();
  }
}

void measure(const std::string& url, std::string_view workload, Clock::duration duration) {
  std::deque<pqxx::connection> connections;
  for (int caller = 0; caller < kCallers; ++caller) {
    pqxx::connection& connection = connections.emplace_back(url);
    connection.prepare("one", kSelectOne);
    connection.prepare("many", kSelectMany);
    connection.prepare("range", kSelectRange);
    connection.prepare("update", kUpdate);
  }
  for (const bool warm : {false, true}) {
    Run run(warm ? duration : kWarmUp);
    std::vector<std::jthread> threads;  // tidy: allow(thread) libpqxx blocks
    for (int caller = 0; caller < kCallers; ++caller) {
      threads.emplace_back([&, caller] {
        int key = 0;
        for (auto now = Clock::now(); !run.is_over(now); now = run.record(caller, now)) {
          operate(connections[caller], workload, caller, ++key % kKeys);
        }
      });
    }
    threads.clear();
    if (warm) run.print();
  }
}

}  // namespace
}  // namespace skerry::bench

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  skerry::bench::measure(argv[1], argv[2], std::chrono::seconds(std::stoi(argv[3])));
}
