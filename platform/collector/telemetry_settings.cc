// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/telemetry_settings.h"

#include "platform/collector/settings/setting_node.h"

namespace skerry::platform::collector {

Result<> TelemetrySettings::validate() const {
  if (max_concurrent_exports.value_or(1) > 0) return {};
  return fail(invalid_field("max_concurrent_exports", "expected at least 1"));
}

Result<TelemetrySettings> read_telemetry_settings(const boost::json::value& section,
                                                  const std::filesystem::path& folder) {
  return read_described<TelemetrySettings>(section, "telemetry", folder);
}

}  // namespace skerry::platform::collector
