// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/internal/option_parsing.h"

#include <charconv>
#include <utility>

#include "skerry/telemetry/internal/ecs_log.h"

namespace skerry {

Result<std::chrono::milliseconds> parse_drain_delay(std::string_view text) {
  using std::chrono::milliseconds;
  if (text == "0") return milliseconds(0);
  constexpr std::pair<std::string_view, milliseconds> kUnits[] = {
      {"ms", milliseconds(1)}, {"s", std::chrono::seconds(1)}, {"m", std::chrono::minutes(1)}};
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const std::string_view suffix(end, text.data() + text.size());
  for (const auto& [name, unit] : kUnits) {
    if (error == std::errc() && suffix == name && number >= 0 && number * unit <= kMaxDrainDelay) {
      return std::chrono::round<milliseconds>(number * unit);
    }
  }
  return fail(Error::invalid_argument("--drain-delay: expected a duration such as 500ms or 5s, at most {}m, got '{}'",
                                      kMaxDrainDelay.count(), text));
}

Result<LogFormat> parse_log_format(std::string_view text) {
  if (text == "json") return LogFormat::kJson;
  if (text == "ecs") return LogFormat::kEcs;
  return fail(Error::invalid_argument("--log-format: expected json or ecs, got '{}'", text));
}

std::unique_ptr<telemetry::LogSink> make_log_sink(LogFormat format, telemetry::LogTarget target) {
  std::unique_ptr<telemetry::LogSink> stream = telemetry::make_stream_sink(target);
  if (format == LogFormat::kEcs && stream != nullptr) return telemetry::make_ecs_sink(std::move(stream));
  return stream;
}

}  // namespace skerry
