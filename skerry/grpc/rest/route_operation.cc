// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/rest/route_operation.h"

#include <algorithm>
#include <set>
#include <utility>

#include "skerry/base/internal/text.h"
#include "skerry/http/internal/parameters.h"

namespace skerry::grpc {
namespace {

using http::internal::RouteSignature;

/// Middleware and the handler may read the same parameter, which OpenAPI must list once.
void add_parameter_once(boost::json::object& operation, boost::json::object parameter) {
  boost::json::value& all = operation["parameters"];
  if (!all.is_array()) all.emplace_array();
  const auto is_same = [&](const boost::json::value& other) {
    return other.at("name") == parameter.at("name") && other.at("in") == parameter.at("in");
  };
  if (std::ranges::none_of(all.as_array(), is_same)) all.as_array().push_back(std::move(parameter));
}

boost::json::object success_response(const RouteSignature::Success& success, StructSchemas& structs) {
  using boost::json::object;
  object response{{"description", http::reason_phrase(success.status)}};
  if (success.body != nullptr) {
    response["content"] = object{{"application/json", object{{"schema", structs.of_response(success.body)}}}};
  }
  if (success.status == 201 || success.status == 202 || (success.status / 100 == 3 && success.status != 304)) {
    response["headers"] = object{{"Location", object{{"schema", object{{"type", "string"}}}}}};
  }
  return response;
}

}  // namespace

std::string default_operation_id(std::string_view method, std::string_view path) {
  std::string id = lower_case(method);
  if (path.starts_with("/api/")) path.remove_prefix(4);
  if (path == "/") return id + "Root";
  for (bool starts_word = true; const char c : path) {
    const bool is_kept = to_lower(c) != to_upper(c) || (c >= '0' && c <= '9');
    if (c == '{') id += "By";
    if (is_kept) id += starts_word ? to_upper(c) : c;
    starts_word = !is_kept;
  }
  return id;
}

std::string_view default_tag(std::string_view path) {
  while (!path.empty()) {
    const std::string_view segment = take_until(path, '/');
    const bool is_version = segment.starts_with('v') && segment.find_first_of("0123456789") == 1;
    if (!segment.empty() && segment != "api" && !is_version && !segment.contains('{')) return segment;
  }
  return {};
}

/// Whether a blank value counts as absent although the field's rules, and so its schema, would refuse it.
bool ignores_blank(const http::internal::FieldShape& field) {
  return field.constraints != nullptr && field.shape().kind == http::internal::TypeShape::Kind::kOptional &&
         http::internal::wants_content(*field.constraints);
}

void describe_handler(boost::json::object& operation, const RouteSignature& signature, StructSchemas& structs) {
  using boost::json::object;
  if (!signature.tags.empty()) operation["tags"] = boost::json::array(signature.tags.begin(), signature.tags.end());
  if (!signature.summary.empty()) operation["summary"] = signature.summary;
  if (!signature.description.empty()) operation["description"] = signature.description;
  if (signature.is_deprecated) operation["deprecated"] = true;
  for (const http::internal::FieldShape& field : signature.query) {
    object parameter{
        {"name", field.key}, {"in", "query"}, {"required", field.is_required}, {"schema", structs.of_parameter(field)}};
    if (!field.is_required && ignores_blank(field)) parameter["allowEmptyValue"] = true;
    add_parameter_once(operation, std::move(parameter));
  }
  for (const http::internal::FieldShape& field : signature.headers) {
    add_parameter_once(operation, {{"name", http::internal::header_name(field.key)},
                                   {"in", "header"},
                                   {"required", field.is_required},
                                   {"schema", structs.of_parameter(field)}});
  }
  if (signature.body != nullptr) {
    const object schema = structs.of(signature.body, signature.rejects_unknown_fields);
    const object content{{signature.body_type, object{{"schema", schema}}}};
    operation["requestBody"] = object{{"required", true}, {"content", content}};
  }
  object& responses = operation["responses"].emplace_object();
  for (const RouteSignature::Success& success : signature.successes) {
    responses[std::to_string(success.status)] = success_response(success, structs);
  }
  if (responses.empty()) responses["default"] = object{{"description", "The route's response"}};
}

void describe_middleware(boost::json::object& operation, const RouteSignature& signature, const ErrorResponses& errors,
                         boost::json::object& components) {
  using boost::json::object;
  for (const RouteSignature::Parameter& parameter : signature.parameters) {
    add_parameter_once(operation, {{"name", parameter.name},
                                   {"in", parameter.in},
                                   {"description", parameter.description},
                                   {"required", parameter.is_required},
                                   {"schema", parse_json_value(parameter.schema_json).value()}});
  }
  std::set<int> statuses(signature.error_statuses.begin(), signature.error_statuses.end());
  if (operation.contains("parameters") || operation.contains("requestBody")) statuses.insert(errors.invalid_status);
  for (const RouteSignature::Authentication& guard : signature.authentications) {
    if (!guard.is_read) continue;
    http::internal::add_security(operation, components, guard.schemes, guard.is_required);
    statuses.insert(401);
    if (guard.has_policy) statuses.insert(403);
  }
  object& responses = operation["responses"].as_object();
  const object error = signature.maps_errors ? object{{"description", "The call failed"}}
                                             : object{{"$ref", "#/components/responses/" + errors.name}};
  for (const int status : statuses) responses.emplace(std::to_string(status), error);
  responses.emplace("default", error);
}

}  // namespace skerry::grpc
