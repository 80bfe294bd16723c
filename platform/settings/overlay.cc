// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/overlay.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"

namespace skerry::platform {
namespace {

namespace json = boost::json;

// RFC 7396, JSON Merge Patch.
void merge_patch(json::value& target, const json::value& patch) {
  if (!patch.is_object()) {
    target = patch;
    return;
  }
  if (!target.is_object()) target.emplace_object();
  for (const auto& member : patch.get_object()) {
    if (member.value().is_null()) {
      target.get_object().erase(member.key());
    } else {
      merge_patch(target.get_object()[member.key()], member.value());
    }
  }
}

// Nullopt for what the reader of `env` will refuse.
std::optional<json::object> env_as_mapping(const json::value& env) {
  if (env.is_object()) return env.get_object();
  if (!env.is_array()) return std::nullopt;
  json::object mapping;
  for (const json::value& element : env.get_array()) {
    if (!element.is_string()) return std::nullopt;
    std::string_view rest = element.get_string();
    const bool has_value = rest.contains('=');
    json::value& value = mapping[take_until(rest, '=')];
    if (has_value) value = json::string(rest);
  }
  return mapping;
}

void merge_service(json::value& service, json::object patch) {
  json::object& keys = service.get_object();
  if (const std::optional<json::object> own = keys.contains("env") ? env_as_mapping(keys["env"]) : std::nullopt) {
    keys["env"] = *own;
  }
  // In a list, a name without a value passes the variable on, and removes nothing.
  if (patch.contains("env") && patch["env"].is_array() && keys["env"].is_object()) {
    if (const std::optional<json::object> added = env_as_mapping(patch["env"])) {
      for (const auto& variable : *added) keys["env"].get_object()[variable.key()] = variable.value();
      patch.erase("env");
    }
  }
  merge_patch(service, patch);
}

Result<> merge_services(json::array& services, const json::array& patches) {
  for (std::size_t i = 0; i < patches.size(); ++i) {
    const std::string path = fmt::format("services[{}]", i);
    if (index_of_namesake(patches, patches[i]) != i) {
      return fail(invalid_field(path, "expected a mapping with a name that no other entry of this overlay has"));
    }
    const std::optional<std::size_t> index = index_of_namesake(services, patches[i]);
    if (const json::value* removes = patches[i].get_object().if_contains("remove")) {
      if (*removes != "true") return fail(invalid_field(path + ".remove", "expected true"));
      if (!index) return fail(invalid_field(path + ".name", "there is no such service to remove"));
      services.erase(services.begin() + *index);
    } else if (index) {
      merge_service(services[*index], patches[i].get_object());
    } else {
      services.push_back(patches[i]);
    }
  }
  return {};
}

}  // namespace

json::array* listed_services(json::value& project) {
  json::value* services = project.is_object() ? project.get_object().if_contains("services") : nullptr;
  return services != nullptr ? services->if_array() : nullptr;
}

std::optional<std::size_t> index_of_namesake(const json::array& services, const json::value& service) {
  const auto name_in = [](const json::value& one) {
    return one.is_object() ? one.get_object().if_contains("name") : nullptr;
  };
  const json::value* wanted = name_in(service);
  for (std::size_t i = 0; wanted != nullptr && i < services.size(); ++i) {
    if (const json::value* name = name_in(services[i]); name != nullptr && *name == *wanted) return i;
  }
  return std::nullopt;
}

Result<> merge_overlay(json::value& project, const json::value& overlay) {
  if (project.is_null()) project.emplace_object();
  // It may be in the middle of being written, and may be what protects the routes.
  if (overlay.is_null()) return fail(invalid_field("the top level", "the overlay is empty; write {} if that is meant"));
  // The reader refuses a project that is no mapping.
  if (!project.is_object()) return {};
  if (!overlay.is_object())
    return fail(invalid_field("the top level", "expected a mapping with sections of the project file"));
  for (const auto& section : overlay.get_object()) {
    // All its lines may have been commented out, which must not remove the section.
    if (section.value().is_null()) continue;
    json::value& target = project.get_object()[section.key()];
    if (section.key() != "services" || !target.is_array() || !section.value().is_array()) {
      merge_patch(target, section.value());
    } else if (Result<> merged = merge_services(target.get_array(), section.value().get_array()); !merged) {
      return merged;
    }
  }
  return {};
}

}  // namespace skerry::platform
