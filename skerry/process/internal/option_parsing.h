// SPDX-License-Identifier: Apache-2.0
//
// Parses the options that services and platform servers share: --drain-delay and --log-format.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/process/options.h"
#include "skerry/telemetry/log.h"

namespace skerry {

inline constexpr std::chrono::minutes kMaxDrainDelay{60};

/// Reads "500ms", "2.5s", "1m" or "0". INVALID_ARGUMENT that names the option.
Result<std::chrono::milliseconds> parse_drain_delay(std::string_view text);
/// Reads "json" or "ecs". INVALID_ARGUMENT that names the option.
Result<LogFormat> parse_log_format(std::string_view text);
/// A sink for LogOptions::sink that writes this format to standard output or standard error.
std::unique_ptr<telemetry::LogSink> make_log_sink(LogFormat format, telemetry::LogTarget target);

}  // namespace skerry
