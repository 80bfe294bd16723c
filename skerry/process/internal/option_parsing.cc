// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/internal/option_parsing.h"

#include <utility>

#include "skerry/base/internal/quantity.h"
#include "skerry/telemetry/internal/ecs_log.h"

namespace skerry {

Result<std::chrono::milliseconds> parse_drain_delay(std::string_view text) {
  const auto delay = parse_flag_duration(text, kMaxDrainDelay);
  // The largest unit of this flag is the minute.
  if (delay && !text.ends_with('h')) return *delay;
  return fail(Error::invalid_argument("--drain-delay: expected a duration such as 500ms or 5s, at most {}m",
                                      kMaxDrainDelay.count()));
}

Result<LogFormat> parse_log_format(std::string_view text) {
  if (text == "json") return LogFormat::kJson;
  if (text == "ecs") return LogFormat::kEcs;
  return fail(Error::invalid_argument("--log-format: expected json or ecs"));
}

std::unique_ptr<telemetry::LogSink> make_log_sink(LogFormat format, telemetry::LogTarget target) {
  std::unique_ptr<telemetry::LogSink> stream = telemetry::make_stream_sink(target);
  if (format == LogFormat::kEcs && stream != nullptr) return telemetry::make_ecs_sink(std::move(stream));
  return stream;
}

}  // namespace skerry
