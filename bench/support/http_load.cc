// SPDX-License-Identifier: Apache-2.0
#include "bench/support/http_load.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <fstream>
#include <stdexcept>

namespace skerry::bench {
namespace {

/// Of the peer's highest rate, in an open loop.
constexpr double kOpenLoopShare = 0.7;
constexpr long kWarmUpRequests = 5'000;

struct Outcome {
  double requests;
  double seconds;
  double per_second() const { return requests / seconds; }
};

Outcome run_wrk(const Contender& contender, const Load& load, int seconds) {
  std::vector<std::string> command{
      "wrk", "-t", "1", "-c", std::to_string(load.connections), "-d", fmt::format("{}s", seconds)};
  if (load.closes) command.insert(command.end(), {"-H", "Connection: close"});
  command.insert(command.end(), contender.wrk_options.begin(), contender.wrk_options.end());
  command.push_back(contender.url);
  const std::string output = run(command, kLoadProcessor);
  if (output.find("Non-2xx") != std::string::npos || output.find("Socket errors") != std::string::npos) {
    throw std::runtime_error("requests failed:\n" + output);
  }
  return {number_before(output, " requests in"), number_behind(output, " requests in ")};
}

Outcome run_h2load(const std::string& url, const Load& load, int seconds,
                   const std::vector<std::string>& options = {}) {
  std::vector<std::string> command{
      "h2load", "-t", "1", "-c", std::to_string(load.connections), "-D", std::to_string(seconds)};
  if (load.streams == 0) {
    command.emplace_back("--h1");
  } else {
    command.insert(command.end(), {"-m", std::to_string(load.streams)});
  }
  command.insert(command.end(), options.begin(), options.end());
  command.push_back(url);
  const std::string output = run(command, kLoadProcessor);
  // What is on its way when the time is over counts as failed, at most a request for each stream.
  const int on_their_way = load.connections * std::max(1, load.streams);
  if (number_before(output, " failed") > on_their_way || number_before(output, " 5xx") > 0) {
    throw std::runtime_error("requests failed:\n" + output);
  }
  return {number_before(output, " 2xx"), number_behind(output, "finished in ")};
}

// A number of requests, over programs of our own.
Outcome run_requests(const std::string& url, const Load& load, long requests) {
  const std::size_t port = url.rfind(':') + 1;
  const std::size_t path = url.find('/', port);
  std::vector<std::string> command{program_folder() + "/bench_http1_load", url.substr(port, path - port),
                                   std::to_string(load.connections)};
  if (load.streams > 0) {
    command.front() = program_folder() + "/bench_http2_load";
    command.push_back(std::to_string(load.streams));
  }
  command.insert(command.end(), {std::to_string(requests), load.json_file, url.substr(path)});
  const std::string output = run(command, kLoadProcessor);
  if (number_before(output, " failed") > 0) throw std::runtime_error("requests failed:\n" + output);
  const auto made = static_cast<double>(requests);
  return {made, made / number_before(output, " req/s")};
}

double open_loop_p99(const Contender& contender, const Load& load, double rate, int seconds) {
  const std::string log = std::filesystem::absolute("build/bench/h2load.log").string();
  std::filesystem::create_directories("build/bench");
  std::filesystem::remove(log);
  run_h2load(contender.url, load, seconds, {fmt::format("--rps={:.0f}", rate / load.connections), "--log-file=" + log});
  // Lines of: when it began, status, microseconds.
  std::vector<double> durations;
  std::ifstream lines(log);
  for (double begin = 0, status = 0, duration = 0; lines >> begin >> status >> duration;) durations.push_back(duration);
  if (durations.empty()) throw std::runtime_error("h2load wrote nothing to " + log);
  const auto place = durations.begin() + static_cast<std::ptrdiff_t>(durations.size() * 99 / 100);
  std::ranges::nth_element(durations, place);
  return *place;
}

std::string title(const Load& load, const Contender& ours) {
  return ours.name.empty() ? load.name : load.name + ", " + ours.name;
}

}  // namespace

std::vector<Measurement> compare_rates(const Contest& contest, int seconds, int repetitions) {
  struct Samples {
    std::vector<double> rates;
    std::vector<double> efficiencies;
  };
  const auto measure = [&](const Contender& contender, Samples& samples) {
    const bool uses_wrk = contender.url.starts_with("https") || !contender.wrk_options.empty();
    // Warms up, and says how many requests fill the time.
    const double rate = uses_wrk ? 0 : run_requests(contender.url, contest.load, kWarmUpRequests).per_second();
    const double used_before = contender.server->processor_seconds();
    const Outcome outcome = uses_wrk ? run_wrk(contender, contest.load, seconds)
                                     : run_requests(contender.url, contest.load, std::lround(rate * seconds));
    samples.rates.push_back(outcome.per_second());
    samples.efficiencies.push_back(outcome.requests / (contender.server->processor_seconds() - used_before));
  };
  std::vector<Samples> ours(contest.ours.size());
  std::vector<Samples> peers(contest.peers.size());
  for (int repetition = 0; repetition < repetitions; ++repetition) {
    for (std::size_t i = 0; i < peers.size(); ++i) measure(contest.peers[i], peers[i]);
    for (std::size_t i = 0; i < ours.size(); ++i) measure(contest.ours[i], ours[i]);
  }
  std::vector<Measurement> measurements;
  for (std::size_t i = 0; i < ours.size(); ++i) {
    const std::string name = title(contest.load, contest.ours[i]);
    for (std::size_t j = 0; j < peers.size(); ++j) {
      const std::string& peer = contest.peers[j].name;
      measurements.push_back({name, "requests/s", ours[i].rates, peers[j].rates, peer});
      measurements.push_back({name + ", per processor", "requests per processor second", ours[i].efficiencies,
                              peers[j].efficiencies, peer});
    }
  }
  return measurements;
}

std::vector<Measurement> compare_latencies(const Contest& contest, int seconds, int repetitions) {
  const Contender& peer = contest.peers.front();
  const double rate = kOpenLoopShare * run_h2load(peer.url, contest.load, seconds).per_second();
  std::vector<double> of_peer;
  std::vector<std::vector<double>> of_ours(contest.ours.size());
  for (int repetition = 0; repetition < repetitions; ++repetition) {
    of_peer.push_back(open_loop_p99(peer, contest.load, rate, seconds));
    for (std::size_t i = 0; i < contest.ours.size(); ++i) {
      of_ours[i].push_back(open_loop_p99(contest.ours[i], contest.load, rate, seconds));
    }
  }
  std::vector<Measurement> measurements;
  for (std::size_t i = 0; i < contest.ours.size(); ++i) {
    measurements.push_back({fmt::format("{}, p99 at {:.0f}/s", title(contest.load, contest.ours[i]), rate), "us",
                            of_ours[i], of_peer, peer.name, true});
  }
  return measurements;
}

}  // namespace skerry::bench
