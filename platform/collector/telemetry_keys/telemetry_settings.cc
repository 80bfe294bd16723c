// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/telemetry_settings.h"

#include "platform/settings/fields.h"

namespace skerry::platform::collector {

void TelemetrySettings::declare(Fields& fields) {
  fields.add("metrics", metrics, "What the series store keeps, and what is scraped.");
  fields.add("queries", queries, "The limits of queries.");
  fields.add("logs", logs, "What the log store keeps, and where else the lines go.");
  fields.add("traces", traces, "What the trace store keeps.");
  fields.add("profiles", profiles, "Continuous profiles of processor time and memory.");
  fields.add("analysis", analysis, "What the collector derives from spans.");
  fields.add("alerts", alerts, "Rules, routes and receivers of alerts.");
  fields.add("min_free_space", min_free_space,
             "While the disk has less free space, no store grows. New data then replaces old data. A nearly empty "
             "store may still grow to 32MiB.");
  fields.add("evict_when_full", evict_when_full,
             "Deletes old metrics and logs on a full disk, and an idle service's logs at `max_services`. Otherwise new "
             "data is refused. Traces always make room. A store gives up at most half of its data, and stops sooner if "
             "other programs take the space.");
  fields.add("max_concurrent_exports", max_concurrent_exports,
             "The most OTLP exports that are stored at once. Defaults to 32. Further ones get 503 or `UNAVAILABLE`, "
             "which senders retry.");
  fields.add("max_export_size", max_export_size,
             "The largest OTLP export, after decompression. From 1MiB to 256MiB; defaults to 16MiB. Decoded, it may "
             "take 12.5 times as much.");
  // The OTLP server buffers 512 MiB for all senders together.
  if (max_export_size && (max_export_size->value < (1U << 20U) || max_export_size->value > (256U << 20U))) {
    fields.refuse("max_export_size", "expected 1MiB to 256MiB");
  }
  if (max_concurrent_exports == 0U) fields.refuse("max_concurrent_exports", "expected at least 1");
}

Result<TelemetrySettings> read_telemetry_settings(const boost::json::value& section,
                                                  const std::filesystem::path& folder) {
  const SettingsDocument document(section);
  TelemetrySettings settings;
  read_setting(document.root("telemetry", {.folder = folder, .references = References::kExpanded}), settings);
  if (Result<> valid = document.check(); !valid) return fail(std::move(valid));
  return settings;
}

}  // namespace skerry::platform::collector
