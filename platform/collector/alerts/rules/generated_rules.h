// SPDX-License-Identifier: Apache-2.0
//
// Writes the rules for the services of a project file: one for a service that is down, and multiwindow burn-rate rules
// for its objectives (https://sre.google/workbook/alerting-on-slos/). A further group watches the platform itself.
// The result is an ordinary Prometheus rule file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/alert_settings.h"

namespace skerry::platform::collector::alerts {

inline constexpr std::string_view kServiceDownAlert = "ServiceDown";
inline constexpr std::string_view kErrorBurnAlert = "ServiceFailing";
inline constexpr std::string_view kLatencyBurnAlert = "ServiceSlow";
inline constexpr std::string_view kMetricsAbsentAlert = "ServiceMetricsAbsent";
inline constexpr std::string_view kLongWindowLabel = "long_window";
inline constexpr std::string_view kShortWindowLabel = "short_window";

/// Precondition: the settings are valid.
std::string generate_rules(const AlertSettings& settings);
/// The same rules with a file for each group, since those of many services would exceed the size limit of a file.
std::vector<std::string> generate_rule_files(const AlertSettings& settings);

}  // namespace skerry::platform::collector::alerts
