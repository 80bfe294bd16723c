// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/document_checks.h"

#include "skerry/base/internal/text.h"
#include "skerry/config/formats/convert.h"
#include "skerry/config/formats/spring_text.h"
#include "skerry/config/yaml.h"

namespace skerry::config::internal {

std::optional<Format> format_by_extension(std::string_view name) {
  const std::string lower = lower_case(name);
  if (lower.ends_with(".json")) return Format::kJson;
  if (lower.ends_with(".yaml") || lower.ends_with(".yml")) return Format::kYaml;
  if (lower.ends_with(".toml")) return Format::kToml;
  if (lower.ends_with(".properties")) return Format::kProperties;
  return std::nullopt;
}

Result<std::string> prepare_document(Document& document, const boost::json::value& schema, bool is_spring) {
  // A centre has made this from many documents.
  if (document.format == Format::kJson && is_spring_form(document.text)) {
    if (document.text.size() > kMaxYamlBytes) {
      return fail(Error::invalid_argument("the properties have more than {} bytes; remove some", kMaxYamlBytes));
    }
    if (const auto parsed = parse_json_value(document.text); !parsed) return fail(parsed.error());
    return document.text;
  }
  is_spring = is_spring && document.format != Format::kText;
  Result<Document> normal = normalize(document, is_spring);
  if (!normal) return fail(normal.error());
  document = *std::move(normal);
  if (is_spring) return spring_form(document);
  const std::vector<boost::json::value> schemas(schema.is_null() ? 0 : 1, schema);
  return served_form(document, SchemaSet(schemas));
}

Result<> refuse_unknown_fields(std::string_view section, const std::vector<std::string>& schemas) {
  std::vector<boost::json::value> parsed;
  for (const std::string& schema : schemas) {
    Result<boost::json::value> one = parse_json_value(schema);
    if (!one) return fail(std::move(one));
    parsed.push_back(*std::move(one));
  }
  const SchemaSet::Problems problems = SchemaSet(parsed).check(parse_json_value(section).value_or(nullptr));
  if (problems.unknown.empty()) return {};
  return fail(Error::invalid_argument("config in the project file: {}", problems.unknown.front()));
}

std::vector<std::string> respelled_keys(const Document& document, std::string_view served) {
  std::vector<std::string> keys;
  if (document.format != Format::kYaml) return keys;
  const Result<boost::json::object> before = flatten(parse_yaml_as_strings(document.text).value_or(nullptr));
  const Result<boost::json::object> after = flatten(parse_json_value(served).value_or(nullptr));
  if (!before || !after) return keys;
  for (const auto& written : *before) {
    const std::string_view text = written.value().get_string();
    const boost::json::value* read = after->if_contains(written.key());
    if (text.find_first_not_of("+0123456789") != std::string_view::npos || read == nullptr) continue;
    if (*read != written.value()) keys.emplace_back(written.key());
  }
  return keys;
}

}  // namespace skerry::config::internal
