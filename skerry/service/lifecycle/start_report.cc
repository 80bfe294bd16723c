// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/start_report.h"

#include "skerry/async/sleep.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/process/internal/start_progress.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::internal {

Task<> keep_reporting_start(const char* step, std::function<std::string()> text) {
  for (std::chrono::seconds delay(1);; delay = kStartProgressLifetime / 3) {
    co_await sleep(delay);
    if (telemetry::current().logger().enabled(telemetry::LogLevel::kInfo)) {
      log::info(text(), {{kStartProgressMark, step}});
    } else {
      // The supervisor needs the line at every log level.
      print_to(stderr, "{}: {}\n", kStartProgressMark, text());
    }
  }
}

}  // namespace skerry::internal
