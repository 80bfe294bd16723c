// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/reload/documents.h"

#include "platform/gateway/reload/migration.h"
#include "platform/gateway/reload/registry_config.h"
#include "platform/settings/project_sections.h"
#include "platform/settings/project_source.h"
#include "platform/settings/settings_document.h"

namespace skerry::platform::gateway {
namespace {

boost::json::value member_or_null(const boost::json::value& mapping, std::string_view key) {
  const boost::json::value* member = mapping.is_object() ? mapping.get_object().if_contains(key) : nullptr;
  return member != nullptr ? *member : boost::json::value();
}

/// The keys that need a restart, with one spelling for each number, size and duration, and with their defaults.
boost::json::value restart_values(const boost::json::value& section) {
  boost::json::object values;
  boost::json::object scalars;
  for (const std::string& key : keys_that_need_a_restart()) {
    values[key] = member_or_null(section, key);
    if (values[key].is_string() && !std::string_view(values[key].get_string()).contains('$'))
      scalars[key] = values[key];
  }
  const SettingsDocument document(scalars);
  GatewayOptions options;
  read_setting(document.root(), options);
  SettingShape shape;
  describe_setting(shape, options);
  for (const SettingShape& part : shape.parts) {
    const bool is_read = scalars.contains(part.key) || values[part.key].is_null();
    if (is_read && !part.default_value.empty()) values[part.key] = part.default_value;
  }
  if (scalars.contains("idle_timeout_ms")) values.erase("idle_timeout_ms");
  values["tls"] = member_or_null(section, "tls");
  return values;
}

std::string differing_restart_keys(const boost::json::value& before, const boost::json::value& after) {
  std::string keys;
  for (const std::string& key : keys_that_need_a_restart()) {
    if (member_or_null(before, key) != member_or_null(after, key)) keys.append(keys.empty() ? "" : ", ").append(key);
  }
  if (member_or_null(before, "tls").is_object() != member_or_null(after, "tls").is_object())
    keys.append(keys.empty() ? "" : ", ").append("tls");
  return keys;
}

}  // namespace

Error missing_gateway_section() {
  return Error::invalid_argument("the gateway section is missing; write gateway: {{}} to remove all routes");
}

Result<boost::json::value> read_gateway_section(const std::string& file, bool may_be_missing) {
  const Result<ProjectSource> source = read_project_source(file);
  if (!source) return fail(source.error());
  const Result<SettingsDocument> project = SettingsDocument::from_yaml(source->text);
  if (!project) return fail(project.error());
  // A key that has lost its indentation is missing from the section, and may be the one that protects the routes.
  project->root().expect_keys({kProjectSections.begin(), kProjectSections.end()}, {}, kFreeSectionPrefix);
  if (Result<> valid = project->check(); !valid) return fail(std::move(valid));
  boost::json::value section = project->root()["gateway"].json();
  if (section.is_null() && !may_be_missing) return fail(missing_gateway_section());
  return section;
}

Result<GatewayOptions> read_layered_settings(boost::json::value section, const boost::json::value& document,
                                             SettingsSource source, GatewayOptions base,
                                             std::vector<std::string>* migrations) {
  Result<GatewayOptions> of_file = read_settings(section, source, base);
  if (!of_file || document.is_null()) return of_file;
  if (!document.is_object())
    return fail(Error::invalid_argument("expected a mapping with keys of the gateway section, such as routes"));
  const std::string keys = document.get_object().contains("tls") ? "tls" : differing_restart_keys({}, document);
  if (!keys.empty()) return fail(Error::invalid_argument("{}: only the project file can set this", keys));
  if (!section.is_object()) section.emplace_object();
  const auto& registry = of_file->settings.get<RegistryConfigKeys>().registry_config;
  // Either spelling in the document replaces both in the file.
  for (const auto& member : document.get_object()) {
    const std::string key(std::string_view(member.key()));
    section.as_object().erase(key.ends_with("_ms") ? key.substr(0, key.size() - 3) : key + "_ms");
  }
  for (const auto& member : document.get_object()) {
    const std::string_view key = member.key();
    section.as_object()[key] = member.value();
    if (!registry || !registry->allow_local_references) source.remote_keys.emplace_back(key);
  }
  if (migrations != nullptr) *migrations = migrate_section(section, source);
  if (source.warnings != nullptr) source.warnings->clear();
  return read_settings(section, source, std::move(base));
}

std::string changes_that_need_a_restart(const boost::json::value& before, const boost::json::value& after) {
  if (differing_restart_keys(before, after).empty()) return {};
  return differing_restart_keys(restart_values(before), restart_values(after));
}

}  // namespace skerry::platform::gateway
