// SPDX-License-Identifier: Apache-2.0
//
// Compares skerry/sql with pgx and libpqxx on PostgreSQL, and with go-sql-driver/mysql on MySQL. The server has one CPU
// and the client another.
#include <fmt/core.h>

#include <array>
#include <fstream>

#include "bench/support/process.h"
#include "bench/support/report.h"

#include "skerry/sql/testing/postgres_server.h"

namespace skerry::bench {
namespace {

constexpr int kServerProcessor = 0;
constexpr int kClientProcessor = 1;

struct Workload {
  const char* argument;
  const char* name;
  std::vector<std::string> peers = {"pgx", "libpqxx"};
};

struct Figure {
  const char* label;
  const char* unit;
  bool lower_is_better = false;
};
constexpr std::array<Figure, 3> kFigures{
    {{"per_cpu=", "ops/CPU s"}, {"per_second=", "ops/s"}, {"p99=", "us p99", true}}};

std::string run_client(const std::string& client, const std::string& url, const Workload& workload, int seconds) {
  // InnoDB updates rows in place, so its table serves all runs.
  if (url.starts_with("postgres:"))
    sql::PostgresServer::psql(
        url,
        "drop table if exists products; create table products (id bigint primary key, name text, stock int); "
        "insert into products select i, 'product-' || i, i from generate_series(0, 9999) i; analyze products");
  const std::string program = client == "skerry" || client == "libpqxx" ? client : "go";
  return run(
      {fmt::format("{}/sql_bench_{}", program_folder(), program), url, workload.argument, std::to_string(seconds)},
      kClientProcessor);
}

std::vector<Measurement> compare(const std::vector<Workload>& workloads, const std::string& url, int seconds,
                                 int repetitions) {
  std::vector<Measurement> all;
  for (const Workload& workload : workloads) {
    const std::size_t first = all.size();
    for (const std::string& peer : workload.peers) {
      for (const Figure& figure : kFigures)
        all.push_back({workload.name, figure.unit, {}, {}, peer, figure.lower_is_better});
    }
    for (int i = 0; i < repetitions; ++i) {
      const std::string ours = run_client("skerry", url, workload, seconds);
      std::size_t next = first;
      for (const std::string& peer : workload.peers) {
        const std::string theirs = run_client(peer, url, workload, seconds);
        for (const Figure& figure : kFigures) {
          all[next].ours.push_back(number_behind(ours, figure.label));
          all[next++].peer.push_back(number_behind(theirs, figure.label));
        }
      }
    }
  }
  return all;
}

std::vector<Measurement> measure_postgres(int seconds, int repetitions) {
  sql::PostgresServer server("shared_buffers = 128MB\nautovacuum = off\nmax_wal_size = 1GB");
  // The backend processes inherit the affinity.
  run({"taskset", "-cp", std::to_string(kServerProcessor), std::to_string(server.process().pid())}, kServerProcessor);
  const std::string url = server.url() + "?sslmode=disable";
  const std::vector<Workload> workloads{
      {"row", "select 1 row"},
      {"rows", "select 100 rows"},
      {"range", "select 100 rows, no LIMIT"},
      {"transaction", "transaction: select, update"},
      {"batch", "batch of 10 updates", {"pgx"}},  // libpqxx cannot pipeline statements with parameters
  };
  return compare(workloads, url, seconds, repetitions);
}

std::vector<Measurement> measure_mysql(int seconds, int repetitions) {
  const disk::TemporaryDirectory folder;
  run({"python3", "-B", SKERRY_MYSQL_SERVER, "fetch"}, kServerProcessor);
  const Server server({"python3", "-B", SKERRY_MYSQL_SERVER, "serve", folder.path("url")}, kServerProcessor);
  std::string url;
  std::ifstream(folder.path("url")) >> url;
  const std::vector<std::string> peers{"go-sql-driver"};
  const std::vector<Workload> workloads{{"row", "MySQL: select 1 row", peers},
                                        {"rows", "MySQL: select 100 rows", peers},
                                        {"transaction", "MySQL: select, update", peers}};
  return compare(workloads, url + "?ssl-mode=disabled", seconds, repetitions);
}

std::vector<Measurement> measure_all(int seconds, int repetitions) {
  std::vector<Measurement> all = measure_postgres(seconds, repetitions);
  for (Measurement& one : measure_mysql(seconds, repetitions)) all.push_back(std::move(one));
  return all;
}

}  // namespace
}  // namespace skerry::bench

int main(int argc, char** argv) { return skerry::bench::run_benchmark("sql", argc, argv, &skerry::bench::measure_all); }
