// SPDX-License-Identifier: Apache-2.0
//
// Prints benchmark results and writes them to build/bench/NAME.json: a list of objects with name, unit, ours, peer,
// peer_name and ratio. A ratio above 1 is better than the peer, whatever the unit.
//
//   int main(int argc, char** argv) { return skerry::bench::run_benchmark("http", argc, argv, &measure_all); }
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace skerry::bench {

struct Measurement {
  std::string name;
  std::string unit;
  /// The values of all repetitions, as many of the peer as of ours.
  std::vector<double> ours;
  std::vector<double> peer;
  std::string peer_name;
  bool lower_is_better = false;
};

double median(std::vector<double> values);
/// The median of what each repetition gives: machines are faster at one time than at another, by half as much again,
/// and ours and the peer were measured one soon after the other.
double ratio(const Measurement& measurement);

/// Prints the table and writes build/bench/NAME.json below the working directory.
void report(const std::string& name, const std::vector<Measurement>& measurements);

/// Measures each thing for so many seconds, so many times.
using Measure = std::function<std::vector<Measurement>(int seconds, int repetitions)>;

/// The main() of "bench_NAME [SECONDS_EACH [REPETITIONS]]": measures and reports. Gives its exit code.
int run_benchmark(const std::string& name, int argc, char** argv, const Measure& measure);

}  // namespace skerry::bench
