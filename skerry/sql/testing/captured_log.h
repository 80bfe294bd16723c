// SPDX-License-Identifier: Apache-2.0
//
// Collects the log of the tasks that attach telemetry(). It must outlive their databases.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/telemetry/telemetry.h"

namespace skerry::sql {

class CapturedLog {
 public:
  telemetry::Telemetry& telemetry() { return telemetry_; }

  /// Returns the lines that were written since the last call.
  std::string take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(text_, {});
  }

 private:
  struct Sink final : telemetry::LogSink {
    explicit Sink(CapturedLog& owner) : log(owner) {}
    void write(std::string_view line) override {
      const std::lock_guard lock(log.mutex_);
      log.text_ += line;
    }
    CapturedLog& log;
  };

  telemetry::TelemetryOptions options() {
    telemetry::TelemetryOptions logged;
    logged.log.sink = std::make_unique<Sink>(*this);
    return logged;
  }

  std::mutex mutex_;
  std::string text_;
  telemetry::Telemetry telemetry_{options()};
};

}  // namespace skerry::sql
