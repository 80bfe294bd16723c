// SPDX-License-Identifier: Apache-2.0
//
// Reads the values of rule files and of Alertmanager's API, whose spellings Prometheus defines. An unset value reads as
// the fallback.
#pragma once

#include <chrono>

#include "platform/collector/metrics/series_storage.h"
#include "platform/settings/settings_document.h"

namespace skerry::platform::collector::alerts {

double read_number(const SettingValue& field);
std::chrono::milliseconds read_duration(const SettingValue& field, std::chrono::milliseconds fallback = {});
/// RFC 3339 or Unix seconds. Times before 1970, such as Go's zero time, count as unset.
Timestamp read_time(const SettingValue& field, Timestamp fallback = 0);
Labels read_labels(const SettingValue& field);

}  // namespace skerry::platform::collector::alerts
