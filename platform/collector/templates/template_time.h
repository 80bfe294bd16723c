// SPDX-License-Identifier: Apache-2.0
//
// Times and durations in templates, with the layouts and methods of Go's time package.
#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "platform/collector/templates/template_value.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// Go's durations are 64 bits of nanoseconds.
inline constexpr double kMaxGoSeconds = 9.2e9;
/// The start of the year 1, which stands for "not set".
inline constexpr TemplateTime kGoZeroTime{-62'135'596'800};

TemplateTime template_time(std::chrono::nanoseconds since_1970);
/// The layout shows how to write Monday, 2 January 2006, 15:04:05 at -0700. Zones other than UTC have no names.
std::string go_time_text(const TemplateTime& time, std::string_view layout = "2006-01-02 15:04:05.999999999 -0700 MST");
/// Such as "1h2m5.5s".
std::string go_duration_text(std::chrono::nanoseconds duration);
/// Blocks when it first sees a zone.
Result<TemplateValue> time_in_zone(TemplateTime time, const std::string& zone);
/// Empty unless `value` is a time or a duration that has this method.
std::optional<Result<TemplateValue>> call_time_method(const TemplateValue& value, std::string_view name,
                                                      std::span<const TemplateValue> arguments);

}  // namespace skerry::platform::collector
