// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/follow/layer_target.h"

#include "skerry/base/internal/loose_json.h"
#include "skerry/config/formats/compose.h"
#include "skerry/config/internal/apply_decrypted.h"
#include "skerry/config/registry/keys.h"
#include "skerry/http/uri.h"
#include "skerry/telemetry/log.h"

namespace skerry::config::internal {
namespace {

using skerry::internal::LooseJson;

// Placeholders and other centres deliver secrets in plain text.
void collect_secrets(const boost::json::value& value, LooseJson schema, std::vector<std::string>& secrets) {
  const bool is_secret = schema["writeOnly"].text() == "true";
  if (value.is_object()) {
    for (const auto& member : value.get_object()) {
      const LooseJson field =
          schema["properties"].value().is_null() ? schema["additionalProperties"] : schema["properties"][member.key()];
      collect_secrets(member.value(), is_secret ? schema : field, secrets);
    }
  } else if (value.is_array()) {
    for (const boost::json::value& element : value.get_array())
      collect_secrets(element, is_secret ? schema : schema["items"], secrets);
  } else if (is_secret && !LooseJson(value).text().empty()) {
    secrets.push_back(LooseJson(value).text());
  }
}

}  // namespace

// The service configs of gRPC and the document of a sidecar have fields, but no schema.
LayerTarget::LayerTarget(const Reader& reader, const SubscriptionOptions& options)
    : reader_(reader),
      name_(name_of(options.key)),
      apply_(options.apply),
      schema_(parse_json_value(options.schema).value_or(nullptr)),
      has_fields_(!options.schema.empty() || options.key.group == "grpc" ||
                  (options.key.group == "default" && options.key.data_id == reader.service)),
      is_layer_(options.is_layer) {}

Task<> LayerTarget::apply(std::vector<std::string> layers) {
  Composed composed = co_await compose(layers, schema_, reader_);
  if (is_layer_) co_return co_await apply_(std::move(composed.document));
  if (has_applied_ && composed.document == applied_) co_return;
  std::vector<std::string> secrets;
  collect_secrets(parse_json_value(composed.document.value_or("")).value_or(nullptr), LooseJson(schema_), secrets);
  co_await apply_decrypted(&apply_, composed.document, std::move(secrets));
  for (const std::string& warning : composed.warnings) log::warning("configuration", {{"report", warning}});
  if (has_applied_) log::info("configuration changed", {{"key", name_}, {"change", "config"}});
  applied_ = std::move(composed.document);
  has_applied_ = true;
}

std::filesystem::path copy_path(const std::filesystem::path& folder, const ConfigKey& key) {
  return folder / http::percent_encode(name_of(key));
}

}  // namespace skerry::config::internal
