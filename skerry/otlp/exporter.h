// SPDX-License-Identifier: Apache-2.0
//
// Exporter sends a Telemetry's data to an OTLP collector in batches, with one task per signal. It never slows the
// process down: data that the collector does not accept in time is dropped and counted. The exporter's own requests are
// not instrumented.
//
//   Result<std::unique_ptr<Transport>> transport = connect("http://127.0.0.1:4317");     // skerry/otlp/connect.h
//   Exporter exporter(telemetry, *std::move(transport));
//   exporter.start();
//   co_await serve();
//   co_await exporter.stop(2s);                                                          // sends what is left
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/otlp/transport.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::otlp {

struct ExporterOptions {
  /// Whether to export log records.
  bool logs = false;
  /// How often to export metrics. 0 disables the export, since metrics are usually scraped from /metrics.
  std::chrono::milliseconds metrics_interval{0};
  /// A batch is sent when it reaches this many items or bytes (in memory), or when its oldest item reaches this age.
  std::size_t batch_items = 512;
  std::size_t batch_bytes = 2 * 1024 * 1024;
  std::chrono::milliseconds batch_delay{500};
  /// The timeout per attempt.
  std::chrono::milliseconds timeout{10'000};
  /// A batch is dropped after this many attempts. The delay between attempts doubles from `first_backoff` up to
  /// `max_backoff`, and jitter shortens each delay by up to half.
  std::size_t max_attempts = 6;
  std::chrono::milliseconds first_backoff{250};
  std::chrono::milliseconds max_backoff{8'000};
  /// If false, spans are neither recorded nor sent.
  bool spans = true;
};

namespace internal {
class ExporterCore;
}

class Exporter {
 public:
  /// `telemetry` must outlive the exporter's tasks, which end with stop() or with the runtime. The attributes in
  /// `resource` are added to the telemetry's own and replace those with the same key.
  Exporter(telemetry::Telemetry& telemetry, std::unique_ptr<Transport> transport, ExporterOptions options = {},
           const std::vector<telemetry::Attribute>& resource = {});
  ~Exporter();
  Exporter(const Exporter&) = delete;
  Exporter& operator=(const Exporter&) = delete;

  /// Opens the queues and starts exporting on the current worker. Call once, from a task.
  void start();

  /// Flushes the queues for at most `limit`, closes them, and ends the tasks. Remaining items are dropped and counted.
  /// Does nothing if start() was never called.
  Task<> stop(std::chrono::nanoseconds limit);

 private:
  std::shared_ptr<internal::ExporterCore> core_;
  bool started_ = false;
};

}  // namespace skerry::otlp
