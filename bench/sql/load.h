// SPDX-License-Identifier: Apache-2.0
//
// The work and the report that the C++ clients share; go/main.go has the same. Usage: CLIENT URL WORKLOAD SECONDS
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <string>
#include <vector>

namespace skerry::bench {

using Clock = std::chrono::steady_clock;

/// Each caller has one connection and updates only its own row.
inline constexpr int kCallers = 16;
inline constexpr int kKeys = 9'900;
inline constexpr std::chrono::milliseconds kWarmUp{500};

inline constexpr const char* kSelectOne = "select id, name, stock from products where id = $1";
inline constexpr const char* kSelectMany = "select id, name, stock from products where id >= $1 order by id limit 100";
/// Without a LIMIT, skerry/sql takes the rows from libpq one at a time, to enforce max_rows.
inline constexpr const char* kSelectRange = "select id, name, stock from products where id >= $1 and id < $1 + 100";
inline constexpr const char* kUpdate = "update products set stock = $1 where id = $2";

struct Product {
  std::int64_t id = 0;
  std::string name;
  int stock = 0;
};

/// One timed run. Callers may record concurrently.
class Run {
 public:
  explicit Run(Clock::duration duration) : end_(started_ + duration) {}

  bool is_over(Clock::time_point now) const { return now >= end_; }
  /// Records an operation that has just ended, and returns the time.
  Clock::time_point record(int caller, Clock::time_point begun) {
    const auto now = Clock::now();
    latencies_[caller].push_back(std::chrono::duration<double, std::micro>(now - begun).count());
    return now;
  }

  void print() const {
    const double processor = static_cast<double>(std::clock() - processor_started_) / CLOCKS_PER_SEC;
    const double elapsed = std::chrono::duration<double>(Clock::now() - started_).count();
    std::vector<double> all;
    for (const auto& some : latencies_) all.insert(all.end(), some.begin(), some.end());
    std::ranges::sort(all);
    const auto count = static_cast<double>(all.size());
    std::printf("per_cpu=%f per_second=%f p99=%f\n", count / processor, count / elapsed, all.at(all.size() * 99 / 100));
  }

 private:
  const std::clock_t processor_started_ = std::clock();
  const Clock::time_point started_ = Clock::now();
  const Clock::time_point end_;
  std::array<std::vector<double>, kCallers> latencies_;
};

}  // namespace skerry::bench
