// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/telemetry_settings.h"

#include "platform/settings/setting_node.h"

namespace skerry::platform::collector {

Result<> TelemetrySettings::validate() const {
  // The OTLP server buffers 512 MiB for all senders together.
  if (max_export_size && (max_export_size->value < (1U << 20U) || max_export_size->value > (256U << 20U))) {
    return fail(invalid_field("max_export_size", "expected 1MiB to 256MiB"));
  }
  if (max_concurrent_exports.value_or(1) > 0) return {};
  return fail(invalid_field("max_concurrent_exports", "expected at least 1"));
}

Result<TelemetrySettings> read_telemetry_settings(const boost::json::value& section,
                                                  const std::filesystem::path& folder) {
  return read_described<TelemetrySettings>(section, "telemetry", folder);
}

}  // namespace skerry::platform::collector
