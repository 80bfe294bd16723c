// SPDX-License-Identifier: Apache-2.0
//
// GuestLog passes a service's log lines to the logger of the program around it.
#pragma once

#include <functional>
#include <string_view>
#include <utility>

#include "skerry/telemetry/log.h"

namespace skerry::internal {

class GuestLog final : public telemetry::LogSink {
 public:
  explicit GuestLog(std::function<void(telemetry::LogLevel, std::string_view)> log) : log_(std::move(log)) {}

  void write(std::string_view line) override {
    // Every line begins with its time and its level.
    constexpr std::string_view kKey = R"("level":")";
    const std::string_view rest = line.substr(line.find(kKey) + kKey.size());
    log_(telemetry::parse_log_level(rest.substr(0, rest.find('"'))).value_or(telemetry::LogLevel::kInfo), line);
  }

 private:
  const std::function<void(telemetry::LogLevel, std::string_view)> log_;
};

}  // namespace skerry::internal
