// SPDX-License-Identifier: Apache-2.0
//
// A loopback server for attack tests, whose metrics show which limits were hit.
#pragma once

#include <map>
#include <string>

#include "skerry/http/testing/socket.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::http::testing {

/// Returns a counter's non-zero values, keyed by its only label.
inline std::map<std::string, double> counts_by_label(const telemetry::Metrics& metrics, std::string_view name) {
  std::map<std::string, double> found;
  for (const telemetry::MetricSnapshot& metric : metrics.snapshot()) {
    if (metric.name != name) continue;
    for (const auto& sample : metric.samples) {
      if (sample.value > 0) found[sample.label_values.at(0)] = sample.value;
    }
  }
  return found;
}

/// Returns request counts by response status, including rejected requests.
inline std::map<std::string, std::uint64_t> answers_by_status(const telemetry::Metrics& metrics) {
  std::map<std::string, std::uint64_t> found;
  for (const telemetry::MetricSnapshot& metric : metrics.snapshot()) {
    if (metric.name != "http_server_request_duration_seconds") continue;
    for (const auto& sample : metric.samples) {
      for (const std::uint64_t count : sample.bucket_counts) found[sample.label_values.at(2)] += count;
    }
  }
  return found;
}

/// A server and its metrics.
struct Attacked : Served {
  const telemetry::Metrics& metrics;

  std::map<std::string, double> counts(std::string_view name) const { return counts_by_label(metrics, name); }
  /// How often each limit was hit.
  std::map<std::string, double> limits() const { return counts("http_server_limits_total"); }
  /// Waits until the limit has been hit this many times.
  Task<> until_limit(std::string name, double times = 1) const {
    co_await eventually([&] {
      const std::map<std::string, double> all = limits();
      return all.contains(name) && all.at(name) >= times;
    });
  }
};

using Attack = std::function<Task<>(Attacked)>;

inline Task<> serve_attacked(Handler handler, ServerOptions options, Attack attack) {
  telemetry::Telemetry telemetry({.tracing = false, .log = {.target = telemetry::LogTarget::kNone}});
  const telemetry::AttachTelemetry attached(telemetry);
  co_await serve_during(std::move(handler), options,
                        [&](Served served) { return attack({served, telemetry.metrics()}); });
}

/// Runs `attack` against a server. An error or timeout fails the test.
inline void run_attacked(Handler handler, Attack attack, ServerOptions options = {}, unsigned workers = 1) {
  Runtime runtime({.workers = workers});
  const Result<> outcome = runtime.run([&] { return serve_attacked(std::move(handler), options, std::move(attack)); });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

/// Answers with the number of bytes in the request's body.
inline Task<Response> count_body(Request request) {
  const std::string body = co_await request.body.read_all(1 << 24);
  co_return text(std::to_string(body.size()));
}

}  // namespace skerry::http::testing
