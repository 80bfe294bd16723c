// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/settings.h"

#include <boost/json/value.hpp>

#include <utility>

#include "platform/gateway/combinations/open_routes.h"
#include "platform/gateway/combinations/protections.h"
#include "platform/gateway/combinations/unused_keys.h"
#include "platform/gateway/gateway.h"
#include "platform/gateway/route_table.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/stage/features.h"
#include "platform/settings/objection.h"

namespace skerry::platform::gateway {
namespace {

struct SettingDescription {
  /// Such as "routes[].mirror.timeout".
  std::string path;
  std::string type;
  std::string default_value;
  std::string text;
};

void add_rows(const SettingShape& shape, const std::string& path, std::vector<SettingDescription>& rows) {
  for (const SettingShape& part : shape.parts) {
    std::string below = path;
    if (shape.kind == SettingShape::Kind::kList) below += "[]";
    if (shape.kind == SettingShape::Kind::kNames) below += ".NAME";
    if (shape.kind == SettingShape::Kind::kMapping) {
      below.append(path.empty() ? "" : ".").append(part.key);
      const std::string usual = part.default_value.empty() ? "" : "`" + part.default_value + "`";
      rows.push_back({below, part.type_text(), part.is_required ? "required" : usual, part.text});
    }
    add_rows(part, below, rows);
  }
}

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

void read_section(const SettingValue& written, GatewayOptions& options) {
  const SettingValue section = written.with(&ReadingRules::guards_access, true);
  if (!section.is_set()) return;
  if (!section.is_mapping()) return read_setting(section, options);
  const SettingValue defaults = section["defaults"];
  if (defaults.is_set() && !defaults.is_mapping()) defaults.refuse("expected a mapping of route keys");
  ReadingRules rules = section.rules();
  rules.defaults = &defaults;
  rules.needs_values = true;
  if (defaults.is_written() && !defaults.is_set())
    object_to(defaults, "the key has no value; give it one or remove it");
  const SettingValue whole = section.with(std::move(rules));
  read_setting(whole, options);
  const std::vector<SettingValue> routes = entries_of(whole["routes"]);
  for (std::size_t i = 0; i < routes.size(); ++i) record_demands(routes[i], options, options.routes[i]);
  object_to_unused_keys(whole, routes);
  object_to_open_routes(whole, routes, options);
}

/// check_stages() finds these too, but not in a route with a reference.
void check_provider_names(const SettingValue& section, const SettingValue& route) {
  const SettingValue auth = route["auth"].is_written() ? route["auth"] : section["defaults"]["auth"];
  if (!auth.is_set() || (auth.is_text() && (auth.as_switch().has_value() || auth.text() == "none"))) return;
  for (const SettingValue& name : auth.is_mapping() ? auth["any_of"].elements() : std::vector{auth}) {
    if (!name.is_text() || !name.is_sound() || section["auth"][name.text()].is_written()) continue;
    name.refuse(fmt::format("unknown provider \"{}\"; define it in gateway.auth", name.text()));
  }
}

Result<> build_gateway(GatewayOptions options, std::vector<Route> routes) {
  options.routes = std::move(routes);
  options.resolver = std::make_shared<http::StaticResolver>();
  const auto made = Gateway::make(std::move(options));
  return made ? Result<>() : fail(made.error());
}

/// The settings other than routes, of a section that has been read with its references deferred. A key with a reference
/// keeps its default, except `auth`, whose names the routes need, and `cache_size`, which limits their values.
GatewayOptions options_for_dry_run(const SettingValue& section) {
  DryRun dry_run{.is_on = true};
  for (const std::string& name : section["auth"].keys()) {
    if (!section["auth"][name].is_sound()) dry_run.incomplete_providers.insert(name);
  }
  boost::json::object known;
  for (const std::string& key : section.keys()) {
    if (!section[key].is_sound()) dry_run.unknown_keys.insert(key);
    if (key == "routes" || (key != "auth" && !section[key].is_sound())) continue;
    known[key] = section[key].with(References::kVerbatim).json();
  }
  if (!section["cache_size"].is_sound()) known["cache_size"] = "1TiB";
  const SettingsDocument document(known);
  GatewayOptions options;
  read_section(document.root("gateway", section.rules()), options);
  options.settings.set(std::move(dry_run));
  return options;
}

}  // namespace

Result<GatewayOptions> read_settings(const boost::json::value& section, const SettingsSource& source,
                                     GatewayOptions base) {
  const SettingsDocument document(section);
  const ReadingRules rules{
      .folder = source.folder, .references = References::kExpanded, .remote_keys = source.remote_keys};
  read_section(document.root("gateway", rules), base);
  if (source.warnings != nullptr) {
    source.warnings->insert(source.warnings->end(), document.warnings().begin(), document.warnings().end());
  }
  if (Result<> valid = document.check(); !valid) return fail(std::move(valid));
  return base;
}

void check_section(const SettingValue& section) {
  GatewayOptions options;
  read_section(section, options);
  if (options.routes.empty()) return;
  const std::vector<SettingValue> written = section["routes"].one_or_more();
  for (const SettingValue& route : written) {
    if (section.rules().references == References::kDeferred && route.is_mapping()) check_provider_names(section, route);
  }
  if (!section["defaults"].is_sound()) return;
  std::vector<Route> valid;
  for (std::size_t i = 0; i < options.routes.size(); ++i) {
    Route& route = options.routes[i];
    if (written[i].is_sound() && written[i].take(RouteTable::make({route}))) valid.push_back(std::move(route));
  }
  section["routes"].take(RouteTable::make(std::move(valid)));
}

void check_stages(const SettingValue& section) {
  if (!section.is_mapping()) return;
  GatewayOptions options;
  read_section(section, options);
  const std::vector<SettingValue> written = section["routes"].one_or_more();
  std::vector<SettingValue> places;
  std::vector<Route> routes;
  for (std::size_t i = 0; i < options.routes.size() && section["defaults"].is_sound(); ++i) {
    if (!written[i].is_sound()) continue;
    places.push_back(written[i]);
    routes.push_back(std::move(options.routes[i]));
  }
  options.routes.clear();
  if (section.rules().references == References::kDeferred) {
    options = options_for_dry_run(section);
  } else if (!section.is_sound()) {
    return;
  }
  const Result<> whole = build_gateway(options, routes);
  if (whole) return;
  if (const Result<> bare = build_gateway(options, {}); !bare) return section.refuse(bare.error().message());
  // Building stops at the first mistake, so the routes are tried one by one.
  bool is_placed = false;
  for (std::size_t i = 0; i < routes.size(); ++i) {
    const Result<> built = build_gateway(options, {routes[i]});
    if (!built) places[i].refuse(built.error().message());
    is_placed = is_placed || !built;
  }
  if (!is_placed) section.refuse(whole.error().message());
}

std::vector<std::string> keys_that_need_a_restart() {
  SettingShape of_listener;
  Fields fields(of_listener);
  Sections unused;
  for (const Feature& feature : all_features()) {
    if (feature.listener != nullptr) feature.gateway_settings(fields, unused);
  }
  std::vector<std::string> keys{
      "max_body_bytes",         "idle_timeout",     "idle_timeout_ms",           "max_connections",
      "max_concurrent_streams", "max_header_bytes", "max_request_line_bytes",    "max_buffered_bytes",
      "header_timeout",         "body_timeout",     "min_body_bytes_per_second", "write_timeout",
      "max_header_count",       "registry_config"};
  for (const SettingShape& part : of_listener.parts) keys.push_back(part.key);
  return keys;
}

std::string settings_reference() {
  constexpr std::string_view kInRoute = "routes[].";
  std::vector<SettingDescription> rows;
  add_rows(shape_of<GatewayOptions>(), "", rows);
  std::vector<SettingDescription> of_gateway;
  std::vector<SettingDescription> of_route;
  for (SettingDescription& row : rows) {
    const bool in_route = row.path.starts_with(kInRoute);
    if (in_route) row.path.erase(0, kInRoute.size());
    (in_route ? of_route : of_gateway).push_back(std::move(row));
  }
  std::string restart;
  for (const std::string& key : keys_that_need_a_restart()) restart += (restart.empty() ? "`" : ", `") + key + "`";
  return fmt::format(R"(# Gateway keys

`skerry gateway reference` prints this page. [Routing](../operate/gateway/routing.md) shows how the keys work
together, and [the gateway's rules](gateway.md) has the details.

[Durations and sizes](project-file.md) have units, as in `1h30m` and `8MiB`. A
path is relative to the project file. Any value may contain `${{NAME}}` or `${{file:PATH}}`, and a secret may also be
`file:PATH`. An optional mapping accepts `true` for its defaults and `false` for none. Unknown keys are errors.

These keys change only with a restart: {}. So does adding or removing the `tls` section.

## Keys of `gateway`

{}
## Keys of a route

{})",
                     restart, reference_tables(of_gateway), reference_tables(of_route));
}

}  // namespace skerry::platform::gateway
