// SPDX-License-Identifier: Apache-2.0
//
// Runs load against Skerry's HTTP server and its peers in turn, each on one CPU. The generators are http1_load.cc,
// http2_load.cc, wrk for TLS and h2load for open-loop load. All functions throw std::runtime_error if a request fails.
//
//   const Contender ours{"", &server, "http://127.0.0.1:.../ok"};
//   const Contender peer{"nginx", &nginx, "http://127.0.0.1:.../ok"};
//   compare_rates({.load = {.name = "OK", .connections = 64}, .ours = {ours}, .peers = {peer}}, seconds, repetitions);
#pragma once

#include <string>
#include <vector>

#include "bench/support/process.h"
#include "bench/support/report.h"

namespace skerry::bench {

inline constexpr int kServerProcessor = 0;
inline constexpr int kLoadProcessor = 1;

struct Load {
  std::string name;
  int connections;
  /// Requests at once on a connection; 0: HTTP/1.1, one after the other.
  int streams = 0;
  /// A file of JSON to POST, over HTTP/1.1; "-": GET.
  std::string json_file = "-";
  /// Each request on a connection of its own, over TLS.
  bool closes = false;
};

struct Contender {
  /// Of a peer; of ours what sets it apart, such as "tracing off", or nothing.
  std::string name;
  const Server* server;
  std::string url;
  /// If set, wrk makes the load with these arguments before the URL, such as a script.
  std::vector<std::string> wrk_options = {};
};

struct Contest {
  Load load;
  std::vector<Contender> ours;
  std::vector<Contender> peers;
};

/// For each pair of ours and a peer: requests per second, and per second of processor time that the server used. The
/// two say the same unless the load, on its one processor, is used up before the server is.
std::vector<Measurement> compare_rates(const Contest& contest, int seconds, int repetitions);

/// The time in which 99 of 100 requests are answered, while requests begin at 70 % of the highest rate that the first
/// peer reaches under this load.
std::vector<Measurement> compare_latencies(const Contest& contest, int seconds, int repetitions);

}  // namespace skerry::bench
