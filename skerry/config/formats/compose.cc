// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/compose.h"

#include <algorithm>
#include <ranges>

#include "skerry/base/internal/saved_text.h"
#include "skerry/config/formats/spring_binder.h"
#include "skerry/config/formats/spring_placeholders.h"
#include "skerry/config/formats/spring_profiles.h"
#include "skerry/config/formats/spring_text.h"

namespace skerry::config::internal {
namespace {

struct ActiveLayer {
  boost::json::value fields;
  bool is_spring = false;
};

Result<> add_active_sections(const boost::json::array& sections, const Reader& reader, std::vector<ActiveLayer>& active,
                             std::vector<std::string>& warnings) {
  for (const boost::json::value& section : sections) {
    const boost::json::object& properties = section.get_object();
    const Result<bool> is_active = is_section_active(properties, reader);
    if (!is_active) return fail(is_active.error());
    if (!*is_active) continue;
    if (Result<> checked = check_activations(properties, reader); !checked) return checked;
    if (properties.contains("spring.config.import") || properties.contains("spring.config.import[0]")) {
      warnings.emplace_back("spring.config.import is ignored; list those documents in SKERRY_CONFIG as shared=A,B");
    }
    active.push_back({section, true});
  }
  return {};
}

Result<std::string> merge_active(const std::vector<ActiveLayer>& active, const boost::json::value& schema,
                                 const Reader& reader) {
  Placeholders placeholders(reader);
  for (const ActiveLayer& layer : active) {
    const Result<boost::json::object> flat = flatten(layer.fields);
    if (!flat) return fail(flat.error());
    placeholders.add(*flat, !layer.is_spring);
  }
  const ResolveText resolve = [&](std::string_view text) -> Result<std::optional<std::string>> {
    Result<std::string> resolved = placeholders.resolve(text);
    if (!resolved) return fail(resolved.error());
    return std::optional(*std::move(resolved));
  };
  // The strongest first, because a placeholder that is overridden needs no value.
  std::vector<boost::json::value> bound;
  boost::json::value stronger = boost::json::object();
  for (const ActiveLayer& layer : active | std::views::reverse) {
    Result<boost::json::value> fields = layer.fields;
    if (layer.is_spring) fields = bind_section(layer.fields.get_object(), schema, stronger, resolve);
    if (!fields) return fail(fields.error());
    bound.push_back(*fields);
    merge_json(*fields, stronger);
    stronger = *std::move(fields);
  }
  // Once more from below, so that a null between two objects hides the lower one.
  boost::json::value merged = boost::json::object();
  for (const boost::json::value& fields : bound | std::views::reverse) merge_json(merged, fields);
  return json_text(merged);
}

}  // namespace

Result<Composed> compose(const std::vector<std::string>& layers, const boost::json::value& schema,
                         const Reader& reader) {
  Composed composed;
  if (layers.empty()) return composed;
  std::vector<ActiveLayer> active;
  for (const std::string& layer : layers) {
    const Result<boost::json::value> parsed = parse_json_value(without_bom(layer));
    if (const boost::json::array* sections = parsed ? spring_sections(*parsed) : nullptr) {
      if (Result<> added = add_active_sections(*sections, reader, active, composed.warnings); !added)
        return fail(added.error());
    } else if (layers.size() > 1 && parsed && parsed->is_object()) {
      active.push_back({*parsed, false});
    } else if (&layer == &layers.back() && (layers.size() == 1 || schema.is_null())) {
      return Composed{.document = layer};
    } else if (!schema.is_null()) {
      return fail(Error::invalid_argument("a document that is merged with others must be a JSON object"));
    } else {
      active.clear();
    }
  }
  Result<std::string> merged = merge_active(active, schema, reader);
  if (!merged) return fail(merged.error());
  composed.document = *std::move(merged);
  return composed;
}

SchemaSet::Problems check_served_form(const boost::json::value& served,
                                      const std::vector<boost::json::value>& schemas) {
  const SchemaSet set(schemas);
  const boost::json::array* sections = spring_sections(served);
  if (sections == nullptr) return set.check(served);
  const Reader nobody;
  Placeholders placeholders(nobody);
  for (const boost::json::value& section : *sections) placeholders.add(section.get_object(), false);
  SchemaSet::Problems problems;
  for (const boost::json::value& section : *sections) {
    const Result<bool> is_active = is_section_active(section.get_object(), nobody);
    if (!is_active) problems.invalid.push_back(is_active.error().message());
    for (const boost::json::value& schema : schemas) {
      bool is_complete = true;
      const ResolveText resolve = [&](std::string_view text) -> Result<std::optional<std::string>> {
        if (!text.contains("${")) return std::optional(std::string(text));
        is_complete = false;
        // A secret must not be exposed as the default of a placeholder either.
        const Result<std::string> by_default = placeholders.resolve(text);
        return by_default ? std::optional(*by_default) : std::nullopt;
      };
      const Result<boost::json::value> bound = bind_section(section.get_object(), schema, nullptr, resolve);
      if (!bound) problems.invalid.push_back(bound.error().message());
      if (!bound) continue;
      const SchemaSet::Problems found = set.check(*bound);
      std::ranges::copy(found.exposed, std::back_inserter(problems.exposed));
      if (is_complete) std::ranges::copy(found.invalid, std::back_inserter(problems.invalid));
    }
  }
  return problems;
}

}  // namespace skerry::config::internal
