// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/settings.h"

#include <boost/json/value.hpp>

#include <utility>

#include "platform/gateway/settings/reading.h"
#include "platform/gateway/stage/features.h"

namespace skerry::platform::gateway {
namespace {

std::string table_cell(std::string_view text) {
  std::string cell;
  for (const char character : text) cell.append(character == '|' ? "\\" : "").push_back(character);
  return cell;
}

/// One table for the simple keys, and one for each key that has keys of its own.
std::string reference_tables(const std::vector<SettingDescription>& rows) {
  constexpr std::string_view kHead = "| key | type | default | meaning |\n|---|---|---|---|\n";
  const auto is_inner = [&](std::size_t i) { return i < rows.size() && rows[i].path.contains('.'); };
  std::string simple(kHead);
  std::string nested;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const auto& [path, type, value, text] = rows[i];
    if (!is_inner(i) && is_inner(i + 1)) nested += fmt::format("\n### {}\n\n{}", path, kHead);
    (is_inner(i) || is_inner(i + 1) ? nested : simple) +=
        fmt::format("| `{}` | {} | {} | {} |\n", path, type, value, table_cell(text));
  }
  return simple + nested;
}

}  // namespace

Result<GatewayOptions> read_settings(const boost::json::value& section, const SettingsSource& source,
                                     GatewayOptions base) {
  if (section.is_null()) return base;
  SettingsReading reading{.source = &source};
  const boost::json::value* defaults = section.is_object() ? section.get_object().if_contains("defaults") : nullptr;
  if (defaults != nullptr && !defaults->is_null()) {
    reading.defaults = defaults->if_object();
    if (reading.defaults == nullptr) return fail(invalid_field("gateway.defaults", "expected a mapping of route keys"));
  }
  SettingValue(&reading, &section, "gateway").read(base);
  if (reading.error) return fail(*std::move(reading.error));
  return base;
}

std::vector<std::string> keys_that_need_a_restart() {
  std::vector<SettingDescription> rows;
  Fields fields(rows, "");
  Sections unused;
  for (const Feature& feature : all_features()) {
    if (feature.listener != nullptr) feature.gateway_settings(fields, unused);
  }
  std::vector<std::string> keys{
      "max_body_bytes",   "idle_timeout_ms",           "max_connections",    "max_concurrent_streams",
      "max_header_bytes", "max_request_line_bytes",    "max_buffered_bytes", "header_timeout",
      "body_timeout",     "min_body_bytes_per_second", "write_timeout",      "max_header_count",
      "registry_config"};
  for (SettingDescription& row : rows) {
    if (!row.path.contains('.')) keys.push_back(std::move(row.path));
  }
  return keys;
}

std::string settings_reference() {
  constexpr std::string_view kInRoute = "routes[].";
  std::vector<SettingDescription> rows;
  GatewayOptions options;
  Fields(rows, "").include(options);
  std::vector<SettingDescription> of_gateway;
  std::vector<SettingDescription> of_route;
  for (SettingDescription& row : rows) {
    const bool in_route = row.path.starts_with(kInRoute);
    if (in_route) row.path.erase(0, kInRoute.size());
    (in_route ? of_route : of_gateway).push_back(std::move(row));
  }
  std::string restart;
  for (const std::string& key : keys_that_need_a_restart()) restart += (restart.empty() ? "`" : ", `") + key + "`";
  return fmt::format(R"(# Gateway configuration reference

`skerry gateway reference` prints this page. [The gateway](../gateway.md) explains how the keys work together.

A duration has a unit: `250ms`, `1.5s`, `2m`, `1h`, `7d`. A size is a number of bytes, or `64KiB`, `8MiB`, `1GiB`. A
path is relative to the project file. Any value may contain `${{NAME}}` or `${{file:PATH}}`, and a secret may also be
`file:PATH`. An optional mapping accepts `true` for its defaults and `false` for none. Unknown keys are errors.

These keys change only with a restart: {}.

## Keys of `gateway`

{}
## Keys of a route

{})",
                     restart, reference_tables(of_gateway), reference_tables(of_route));
}

}  // namespace skerry::platform::gateway
