// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/openapi.h"

#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <mutex>
#include <set>
#include <unordered_map>

#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/grpc/rest/json_schema.h"
#include "skerry/grpc/rest/route_operation.h"
#include "skerry/grpc/rest/routes.h"
#include "skerry/grpc/rest/struct_schema.h"
#include "skerry/grpc/wire/descriptors.h"
#include "skerry/http/error_format.h"

namespace skerry::grpc {
namespace {

using boost::json::array;
using boost::json::object;
using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::MethodDescriptor;
using http::internal::RouteSignature;

/// The HTTP methods allowed on an OpenAPI path.
constexpr std::array<std::string_view, 8> kMethods{"get", "put", "post", "delete", "options", "head", "patch", "trace"};

/// "/files/{path...}" as "/files/{path}".
std::string openapi_path(std::string_view pattern) {
  std::string path;
  while (true) {
    const std::size_t open = pattern.find('{');
    path += pattern.substr(0, open);
    if (open == std::string_view::npos) return path;
    const std::size_t close = std::min(pattern.find('}', open), pattern.size() - 1);
    std::string_view name = pattern.substr(open + 1, close - open - 1);
    if (name.ends_with("...")) name.remove_suffix(3);
    path += fmt::format("{{{}}}", name);
    pattern.remove_prefix(close + 1);
  }
}

/// The name of a field's variable in a path template's pattern.
std::string pattern_name(std::string field) {
  std::ranges::replace(field, '.', '_');
  return field;
}

/// The names in braces, each with its schema from `schema_of`.
template <class SchemaOf>
array path_parameters(std::string_view path, SchemaOf schema_of) {
  array parameters;
  for (std::size_t open = path.find('{'); open != std::string_view::npos; open = path.find('{')) {
    path.remove_prefix(open + 1);
    const std::string_view name = path.substr(0, path.find('}'));
    parameters.push_back(object{{"name", name}, {"in", "path"}, {"required", true}, {"schema", schema_of(name)}});
  }
  return parameters;
}

/// The path with parameter names removed.
std::string shape_of(std::string_view path) {
  std::string shape;
  for (bool inside = false; const char c : path) {
    inside = inside && c != '}';
    if (!inside) shape += c;
    inside = inside || c == '{';
  }
  return shape;
}

/// Gives the path parameters, which come first, the names that they have in `path`.
void rename_parameters(object& operation, std::string_view path) {
  std::size_t i = 0;
  for (std::size_t open = path.find('{'); open != std::string_view::npos; open = path.find('{', open + 1)) {
    const std::string_view name = path.substr(open + 1, path.find('}', open) - open - 1);
    operation["parameters"].as_array().at(i++).as_object()["name"] = name;
  }
}

object content(boost::json::value schema) {
  // Only google.api.HttpBody is binary: a body of any content type.
  const boost::json::value* format = schema.as_object().if_contains("format");
  const bool is_binary = format != nullptr && format->as_string() == "binary";
  const std::string_view type = is_binary ? "*/*" : "application/json";
  return {{"content", object{{type, object{{"schema", std::move(schema)}}}}}};
}

object responses(boost::json::value schema) {
  object success = content(std::move(schema));
  success["description"] = "OK";
  return {{"200", std::move(success)}};
}

/// Services that gRPC's own tools call: health and reflection.
bool is_for_tools(const MethodDescriptor& method) { return method.full_name().starts_with("grpc."); }

class Document {
 public:
  Document(const Dispatcher& dispatcher, const http::Routes& routes, std::string_view title)
      : routes_(routes), schemas_(dispatcher.comments()), structs_(std::string(title)) {
    for (const RouteSignature& signature : routes.signatures()) {
      ids_.insert(signature.operation_id);
      // A struct that is both sent and received keeps its plain name for the response, whatever the routes' order.
      for (const RouteSignature::Success& success : signature.successes) {
        if (success.body != nullptr) structs_.of_response(success.body);
      }
    }
    object error = content(object{{"$ref", "#/components/schemas/Error"}});
    if (const http::ErrorFormat* format = routes.error_format()) {
      // Named after the service, because the gateway merges the components of all services.
      errors_ = {.name = fmt::format("{}.Error", title), .invalid_status = format->options.invalid_status};
      const object schema = format->shape != nullptr ? structs_.of_response(format->shape) : object();
      error["content"] = object{{format->content_type, object{{"schema", schema}}}};
    }
    error["description"] = "The call failed";
    components_["responses"].emplace_object()[errors_.name] = std::move(error);
  }

  void add_method(const MethodDescriptor& method) {
    std::vector<HttpRule> rules = http_rules(method);
    if (rules.empty()) {
      rules.push_back({"POST", fmt::format("/{}/{}", method.service()->full_name(), method.name()), "*"});
    }
    for (std::size_t i = 0; i < rules.size(); ++i) {
      // Each binding is a separate operation and needs a unique id.
      add_rule(method, rules[i], std::string(method.full_name()) + (i == 0 ? "" : fmt::format("_{}", i + 1)));
    }
  }

  void add_route(const http::RouteName& route, const RouteSignature& signature) {
    const std::string path = openapi_path(route.pattern);
    object operation;
    operation["operationId"] = signature.operation_id.empty() ? unused_id(route.method, path) : signature.operation_id;
    if (const std::string_view tag = default_tag(path); !tag.empty())
      operation["tags"].emplace_array().emplace_back(tag);
    array parameters = path_parameters(path, [&](std::string_view name) {
      for (const auto& field : signature.path) {
        if (field.key == name) return structs_.of_parameter(field);
      }
      return object{{"type", "string"}};
    });
    if (!parameters.empty()) operation["parameters"] = std::move(parameters);
    describe_handler(operation, signature, structs_);
    describe_middleware(operation, signature, errors_, components_);
    add_operation(route.method, path, std::move(operation));
  }

  std::string text(std::string_view title) && {
    object schemas = std::move(schemas_).take();
    for (const auto& [name, schema] : std::move(structs_).take()) schemas.emplace(name, schema);
    components_["schemas"] = std::move(schemas);
    object document{{"openapi", "3.0.3"},
                    {"info", object{{"title", title}, {"version", "1"}}},
                    {"paths", std::move(paths_)},
                    {"components", std::move(components_)}};
    return json_text(document);
  }

 private:
  std::string unused_id(std::string_view method, std::string_view path) {
    const std::string wanted = default_operation_id(method == "*" ? "post" : method, path);
    std::string id = wanted;
    for (int number = 2; !ids_.insert(id).second; ++number) id = fmt::format("{}{}", wanted, number);
    return id;
  }

  /// All routes of a method have the same middleware as the one at its gRPC path.
  RouteSignature signature_of(const MethodDescriptor& method) const {
    const std::string path = fmt::format("/{}/{}", method.service()->full_name(), method.name());
    for (std::size_t i = 0; i < routes_.names().size(); ++i) {
      if (routes_.names()[i].pattern == path) return routes_.signatures()[i];
    }
    return {};
  }

  void add_rule(const MethodDescriptor& method, const HttpRule& rule, const std::string& id) {
    const Descriptor& request = *method.input_type();
    const Result<PathTemplate> parsed = PathTemplate::parse(rule.path);
    if (!parsed) return;
    // One parameter per segment, since callers would escape the slashes in a multi-segment parameter.
    const std::string path = openapi_path(parsed->pattern()) + (parsed->verb().empty() ? "" : ":" + parsed->verb());
    const std::vector<std::string> in_path = parsed->fields();
    object operation{{"tags", array{method.service()->full_name()}}, {"operationId", id}};
    schemas_.describe(method.full_name(), operation);
    array parameters = path_parameters(path, [&](std::string_view name) {
      const auto field = std::ranges::find(in_path, name, pattern_name);
      return schemas_.of_path(request, field != in_path.end() ? *field : std::string());
    });
    for (boost::json::value& parameter : schemas_.query_parameters(request, in_path, rule.body)) {
      parameters.push_back(std::move(parameter));
    }
    if (!parameters.empty()) operation["parameters"] = std::move(parameters);
    if (!rule.body.empty()) {
      const FieldDescriptor* field = request.FindFieldByName(rule.body);
      boost::json::value schema = field != nullptr ? schemas_.of_field(*field) : schemas_.of_message(request);
      if (method.client_streaming()) schema = object{{"type", "array"}, {"items", std::move(schema)}};
      operation["requestBody"] = content(std::move(schema));
    }
    const FieldDescriptor* answered = method.output_type()->FindFieldByName(rule.response_body);
    boost::json::value schema =
        answered != nullptr ? schemas_.of_field(*answered) : schemas_.of_message(*method.output_type());
    if (method.server_streaming()) schema = object{{"type", "array"}, {"items", std::move(schema)}};
    operation["responses"] = responses(std::move(schema));
    describe_middleware(operation, signature_of(method), errors_, components_);
    add_operation(rule.method, path, std::move(operation));
  }

  /// For duplicate operations on a path, the first wins.
  void add_operation(std::string_view method, std::string_view path, object operation) {
    const std::string name = lower_case(method == "*" ? "post" : method);
    if (std::ranges::find(kMethods, name) == kMethods.end()) return;
    // Paths that differ only in parameter names are the same path; the first one's names win.
    const std::string& known = path_of_shape_.try_emplace(shape_of(path), path).first->second;
    if (known != path) rename_parameters(operation, known);
    boost::json::value& operations = paths_[known];
    if (!operations.is_object()) operations = object();
    operations.as_object().emplace(name, std::move(operation));
  }

  const http::Routes& routes_;
  JsonSchemas schemas_;
  StructSchemas structs_;
  ErrorResponses errors_;
  std::set<std::string> ids_;
  object components_;
  object paths_;
  std::unordered_map<std::string, std::string> path_of_shape_;
};

Task<http::Response> json_response(std::string text) { co_return http::json(std::move(text)); }

std::string document_of(const http::Routes& routes, const Dispatcher& dispatcher, std::string_view title) {
  Document document(dispatcher, routes, title);
  for (const Dispatcher::Entry& entry : dispatcher.methods()) {
    const MethodDescriptor* method = descriptor_of(entry.definition->method);
    if (method != nullptr && !is_for_tools(*method)) document.add_method(*method);
  }
  const std::vector<RestRoute> calls = rest_routes(dispatcher);
  for (std::size_t i = 0; i < routes.names().size(); ++i) {
    const http::RouteName& route = routes.names()[i];
    const auto is_this = [&](const RestRoute& call) {
      return call.method == route.method && call.pattern == route.pattern;
    };
    const bool is_call = dispatcher.find(route.pattern).definition != nullptr || std::ranges::any_of(calls, is_this);
    if (!is_call) document.add_route(route, routes.signatures()[i]);
  }
  return std::move(document).text(title);
}

/// Built on first request, when all routes are registered.
struct Written {
  std::once_flag once;
  std::string text;
};

}  // namespace

void add_openapi(http::Routes& routes, Server& server, std::string title) {
  const auto written = std::make_shared<Written>();
  (void)routes.add("GET", "/openapi.json", [&, title = std::move(title), written](const http::Request&) {
    std::call_once(written->once, [&] { written->text = document_of(routes, *server.dispatcher(), title); });
    return json_response(written->text);
  });
}

}  // namespace skerry::grpc
