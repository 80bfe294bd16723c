// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/openapi/api_document.h"

#include <algorithm>
#include <utility>

#include "platform/gateway/auth/provider.h"
#include "skerry/auth/internal/credential_schemes.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/http/internal/error_schema.h"

namespace skerry::platform::gateway {
namespace {

using boost::json::object;

constexpr std::string_view kComponents = "#/components/";

/// The object at the key; null where there is none.
const object* object_at(const object& parent, std::string_view key) {
  const boost::json::value* value = parent.if_contains(key);
  return value != nullptr ? value->if_object() : nullptr;
}

object& make_object_at(object& parent, std::string_view key) {
  boost::json::value& value = parent[key];
  if (!value.is_object()) value = object();
  return value.as_object();
}

/// The component that `value` refers to, or else `value`.
boost::json::value resolved(const boost::json::value& value, const object& components) {
  const boost::json::value* reference = value.is_object() ? value.as_object().if_contains("$ref") : nullptr;
  if (reference == nullptr || !reference->is_string()) return value;
  std::string_view name = reference->as_string();
  if (!name.starts_with(kComponents)) return value;
  name.remove_prefix(kComponents.size());
  const object* those = object_at(components, take_until(name, '/'));
  return those != nullptr && those->contains(name) ? those->at(name) : value;
}

}  // namespace

Result<> ApiDocument::add(std::string_view service, std::string_view text) {
  const Result<boost::json::value> document = parse_json_value(text);
  if (!document) return fail(document.error());
  const object* source = document->if_object();
  const object* paths = source != nullptr ? object_at(*source, "paths") : nullptr;
  if (paths == nullptr) return fail(Error::invalid_argument("invalid OpenAPI document: \"paths\" is missing"));
  for (const auto& [path, operations] : *paths) {
    if (!path.starts_with('/') || !operations.is_object()) continue;
    for (const auto& [method, operation] : operations.as_object()) {
      const RouteTable::Match match = table_.find(upper_case(method), path, request_, listener_);
      if (match.route == nullptr || match.route->service != service || !is_shown_(*match.route)) continue;
      boost::json::value& merged = make_object_at(paths_, path)[method] = operation;
      add_components(operation, *source);
      if (!merged.is_object()) continue;
      make_id_unique(merged.as_object(), service);
      add_authentication(merged.as_object(), *match.route, *source);
      add_gateway_errors(merged.as_object());
    }
  }
  return {};
}

void ApiDocument::add_components(const boost::json::value& user, const object& source) {
  if (const boost::json::array* elements = user.if_array()) {
    for (const boost::json::value& element : *elements) add_components(element, source);
  }
  if (!user.is_object()) return;
  for (const auto& [key, value] : user.as_object()) {
    add_components(value, source);
    if (key != "$ref" || !value.is_string()) continue;
    // "#/components/schemas/shop.Order"
    std::string_view name = value.as_string();
    if (!name.starts_with(kComponents)) continue;
    name.remove_prefix(kComponents.size());
    const std::string_view kind = name.substr(0, name.find('/'));
    name.remove_prefix(std::min(kind.size() + 1, name.size()));
    add_component(kind, name, source);
  }
}

void ApiDocument::add_component(std::string_view kind, std::string_view name, const object& source) {
  const object* all = object_at(source, "components");
  const object* those = all != nullptr ? object_at(*all, kind) : nullptr;
  const boost::json::value* component = those != nullptr ? those->if_contains(name) : nullptr;
  if (component == nullptr || !make_object_at(components_, kind).emplace(name, *component).second) return;
  add_components(*component, source);
}

void ApiDocument::make_id_unique(object& operation, std::string_view service) {
  boost::json::value* given = operation.if_contains("operationId");
  if (given == nullptr || !given->is_string()) return;
  std::string id(given->as_string());
  if (ids_.contains(id)) id = fmt::format("{}_{}", service, id);
  if (ids_.contains(id)) id = fmt::format("{}_{}", id, ids_.size());
  *given = *ids_.insert(std::move(id)).first;
}

void ApiDocument::add_authentication(object& operation, const Route& route, const object& source) {
  if (const boost::json::value* usual = source.if_contains("security")) operation.emplace("security", *usual);
  if (const boost::json::value* own = operation.if_contains("security"); own != nullptr && own->is_array()) {
    for (const boost::json::value& alternative : own->as_array()) {
      if (!alternative.is_object()) continue;
      for (const auto& [name, scopes] : alternative.as_object()) add_component("securitySchemes", name, source);
    }
  }
  const RouteAuth wanted = route.settings.get<RouteAuthKeys>().auth.value_or(RouteAuth());
  if (wanted.any_of.empty()) return;
  bool is_required = operation.erase(http::internal::kCallerRequiredKey) > 0 || !wanted.optional;
  std::vector<http::internal::SecurityScheme> schemes;
  for (const std::string& name : wanted.any_of) {
    const auto provider = auth_.providers.find(name);
    if (provider == auth_.providers.end()) continue;
    const auto own = auth::internal::security_schemes(credential_source_of(name, provider->second));
    // A client with a certificate, for example, needs none of the schemes.
    if (own.empty()) is_required = false;
    schemes.insert(schemes.end(), own.begin(), own.end());
  }
  http::internal::add_security(operation, components_, schemes, is_required);
  object& responses = make_object_at(operation, "responses");
  // The service's own 401 has so far been covered by its default.
  const object* usual = object_at(responses, "default");
  responses.emplace("401",
                    usual != nullptr ? *usual : object{{"description", "The credentials are missing or invalid"}});
}

void ApiDocument::add_gateway_errors(object& operation) {
  if (object_at(operation, "responses") == nullptr) return;
  object& responses = operation["responses"].as_object();
  responses.emplace("default", object{{"description", "The call failed"}, {"content", object()}});
  for (auto& response : responses) {
    const std::string_view status = response.key();
    // Only a service finds a conflict or invalid content.
    if (status == "409" || status == "422") continue;
    if (status == "default" || status.starts_with('4') || status.starts_with('5'))
      allow_gateway_error(response.value());
  }
}

void ApiDocument::allow_gateway_error(boost::json::value& response) {
  static const object kStandard = http::internal::standard_error_schema();
  boost::json::value widened = resolved(response, components_);
  // A response without a schema promises nothing.
  if (!widened.is_object() || object_at(widened.as_object(), "content") == nullptr) return;
  object& content = widened.as_object()["content"].as_object();
  object schema{{"$ref", "#/components/schemas/skerry.GatewayError"}};
  if (const object* json = object_at(content, "application/json")) {
    const boost::json::value* own = json->if_contains("schema");
    if (own == nullptr || resolved(*own, components_) == kStandard) return;
    schema = object{{"anyOf", boost::json::array{*own, schema}}};
  }
  make_object_at(content, "application/json")["schema"] = std::move(schema);
  make_object_at(components_, "schemas").emplace("skerry.GatewayError", kStandard);
  response = std::move(widened);
}

void ApiDocument::miss(std::string_view service) {
  missing_.append(missing_.empty() ? "Services omitted because they returned no OpenAPI document: " : ", ")
      .append(service);
}

std::string ApiDocument::text() && {
  object info{{"title", "gateway"}, {"version", "1"}};
  if (!missing_.empty()) info["description"] = missing_;
  return json_text(object{{"openapi", "3.0.3"},
                          {"info", std::move(info)},
                          {"paths", std::move(paths_)},
                          {"components", std::move(components_)}});
}

}  // namespace skerry::platform::gateway
