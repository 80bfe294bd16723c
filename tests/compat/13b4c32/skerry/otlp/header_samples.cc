// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/otlp/connect.h"
#include "skerry/otlp/exporter.h"

namespace skerry::otlp {
namespace {

using namespace std::chrono_literals;

Task<> serve() { co_return; }

Task<> exporter_sample(telemetry::Telemetry& telemetry) {
  Result<std::unique_ptr<Transport>> transport = connect("http://127.0.0.1:4317");  // skerry/otlp/connect.h
  Exporter exporter(telemetry, *std::move(transport));
  exporter.start();
  co_await serve();
  co_await exporter.stop(2s);  // sends what is left
}

}  // namespace
}  // namespace skerry::otlp
