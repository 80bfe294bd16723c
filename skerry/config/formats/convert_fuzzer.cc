// SPDX-License-Identifier: Apache-2.0
//
// Any input, in any format, is either rejected or served as JSON that can be checked against a schema. Any input is
// also tried as Spring's, as a schema, as a key file and as a document with secrets.
#include <cstdint>
#include <string_view>

#include "skerry/base/check.h"
#include "skerry/config/formats/compose.h"
#include "skerry/config/formats/convert.h"
#include "skerry/config/formats/spring_text.h"
#include "skerry/config/secrets.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::config;
  const std::string text(reinterpret_cast<const char*>(data), size);
  std::vector<boost::json::value> schemas;
  schemas.push_back(*internal::parse_schema(R"({"properties":{"a":{"type":"array"},"b":{"type":"string"}}})"));
  if (auto schema = internal::parse_schema(text)) schemas.push_back(*std::move(schema));
  const internal::SchemaSet set(schemas);
  for (const Format format : {Format::kJson, Format::kYaml, Format::kToml, Format::kProperties}) {
    const auto document = internal::normalize({.format = format, .text = text});
    if (const auto spring = document ? internal::spring_form(*document) : skerry::fail(document.error())) {
      (void)internal::compose({*spring, *spring}, schemas.back(), {});
      (void)internal::compose({text, *spring}, nullptr, {});
    }
    const auto served = document ? internal::served_form(*document, set) : skerry::fail(document.error());
    if (!served) continue;
    const auto value = skerry::parse_json_value(*served);
    SKERRY_CHECK(value.has_value(), "a structured document is served as JSON");
    (void)internal::check_served_form(*value, schemas);
  }
  (void)KeyRing::parse(text);
  static const KeyRing keys = *KeyRing::parse(std::string(43, 'A') + '=');
  (void)keys.decrypt(text);
  return 0;
}
