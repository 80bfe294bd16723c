// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/rest/call.h"

#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <memory>
#include <ranges>

#include "skerry/base/json.h"
#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/json.h"
#include "skerry/http/http_error.h"
#include "skerry/http/media_type.h"
#include "skerry/http/uri.h"

namespace skerry::grpc {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

/// Also checks the fields, because a descriptor may come from another server.
bool is_http_body(const Descriptor& type) {
  const auto has_string = [&](int number) {
    const FieldDescriptor* field = type.FindFieldByNumber(number);
    return field != nullptr && field->cpp_type() == FieldDescriptor::CPPTYPE_STRING && !field->is_repeated();
  };
  return type.full_name() == "google.api.HttpBody" && has_string(1) && has_string(2);
}

const FieldDescriptor* find_field(const Descriptor& type, std::string_view name) {
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor* field = type.field(i);
    if (field->name() == name || field->json_name() == name) return field;
  }
  return nullptr;
}

Error no_such_field(const Descriptor& type, std::string_view path) {
  return Error::invalid_argument("{} has no field '{}' that a parameter can set", type.full_name(), path)
      .with_detail("field", std::string(path));
}

/// Adds a parameter to a document for the message: "sub.name" and "x" to {"sub":{"name":"x"}}.
Result<> put_parameter(const Descriptor& type, std::string_view path, std::string_view text,
                       boost::json::object& document) {
  const Descriptor* message = &type;
  boost::json::object* object = &document;
  std::size_t depth = 0;
  for (std::string_view rest = path;;) {
    const std::size_t dot = rest.find('.');
    const FieldDescriptor* field = message == nullptr ? nullptr : find_field(*message, rest.substr(0, dot));
    if (field == nullptr || ++depth > kMaxJsonDepth) return fail(no_such_field(type, path));
    boost::json::value& value = (*object)[field->json_name()];
    if (dot == std::string_view::npos) {
      // Protobuf accepts strings for all other types.
      const bool is_true = text == "true";
      const bool is_flag = field->cpp_type() == FieldDescriptor::CPPTYPE_BOOL && (is_true || text == "false");
      boost::json::value scalar = is_flag ? boost::json::value(is_true) : boost::json::value(text);
      if (!field->is_repeated()) {
        value = std::move(scalar);
      } else if (value.is_array()) {
        value.as_array().push_back(std::move(scalar));
      } else {
        value = boost::json::array{std::move(scalar)};
      }
      return {};
    }
    if (field->is_repeated()) return fail(no_such_field(type, path));
    if (!value.is_object()) value = boost::json::object();
    object = &value.as_object();
    message = field->message_type();
    rest.remove_prefix(dot + 1);
  }
}

/// Clears a field bound by the path, so that the body's value cannot survive when the path holds the default.
void clear_field(Message& message, std::string_view path) {
  const std::size_t dot = path.find('.');
  const FieldDescriptor* field = find_field(*message.GetDescriptor(), path.substr(0, dot));
  if (field == nullptr) return;
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  if (dot == std::string_view::npos) return reflection.ClearField(&message, field);
  if (field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE || field->is_repeated()) return;
  if (reflection.HasField(message, field))
    clear_field(*reflection.MutableMessage(&message, field), path.substr(dot + 1));
}

/// Field 1 and 2 of google.api.HttpBody.
void set_http_body(Message& body, std::string content_type, std::string data) {
  const Descriptor& type = *body.GetDescriptor();
  body.GetReflection()->SetString(&body, type.FindFieldByNumber(1), std::move(content_type));
  body.GetReflection()->SetString(&body, type.FindFieldByNumber(2), std::move(data));
}

}  // namespace

RestCall::RestCall(const MethodDefinition& definition, const HttpBinding& binding, http::Request& request,
                   const ServerOptions& options)
    : JsonCall(definition, request, options),
      binding_(binding),
      path_(request.path()),
      query_(request.query()),
      content_type_(request_headers().get("content-type").value_or("")) {}

Result<> RestCall::read_body(std::string_view body, Message& message) const {
  const std::string& name = binding_.rule.body;
  if (name.empty() || body.empty()) return {};
  const FieldDescriptor* field = name == "*" ? nullptr : find_field(*message.GetDescriptor(), name);
  Message* target = &message;
  if (field != nullptr && field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE && !field->is_repeated()) {
    target = message.GetReflection()->MutableMessage(&message, field);
  }
  if (is_http_body(*target->GetDescriptor())) {
    set_http_body(*target, content_type_, std::string(body));
    return {};
  }
  // Require the JSON content type: a cross-origin page can send other types without a preflight.
  if (!http::is_json(http::media_type_of(request_headers()))) {
    return fail(http::http_error(415, "unsupported content-type; use application/json"));
  }
  if (field == nullptr) return message_from_json(body, message);
  // Parse the body on its own first, so that it cannot inject other fields.
  if (const auto value = parse_json_value(body); !value) return fail(value.error());
  return message_from_json(fmt::format("{{\"{}\":{}}}", field->json_name(), body), message);
}

Result<std::string> RestCall::request_frame(std::string_view body) const {
  const std::unique_ptr<Message> message(definition().request->New());
  if (Result<> read = read_body(body, *message); !read) return fail(std::move(read));
  const Descriptor& type = *message->GetDescriptor();
  boost::json::object document;
  const Result<http::Query> query = http::Query::parse(query_);
  if (!query) return fail(query.error());
  // If the body maps to the whole request, no fields remain for the query.
  if (binding_.rule.body != "*") {
    for (const auto& [name, value] : query->parameters()) {
      if (Result<> put = put_parameter(type, name, value, document); !put) return fail(std::move(put));
    }
  }
  for (const auto& [name, value] : binding_.path.values(path_)) {
    clear_field(*message, name);
    if (Result<> put = put_parameter(type, name, value, document); !put) return fail(std::move(put));
  }
  std::string frame;
  const std::unique_ptr<Message> parameters(definition().request->New());
  Result<> done = message_from_json(json_text(document), *parameters);
  if (done) {
    message->MergeFrom(*parameters);
    done = append_message_frame(frame, *message);
  }
  if (!done) return fail(std::move(done));
  return frame;
}

Result<JsonCall::Text> RestCall::response_text(std::string_view frame) const {
  const Descriptor& type = *definition().response->GetDescriptor();
  if (is_http_body(type)) {
    const std::unique_ptr<Message> body(definition().response->New());
    if (!parse_message(*body, frame.substr(kMessagePrefixBytes))) return fail(unreadable_message(*body));
    const google::protobuf::Reflection& reflection = *body->GetReflection();
    return Text{reflection.GetString(*body, type.FindFieldByNumber(2)),
                reflection.GetString(*body, type.FindFieldByNumber(1))};
  }
  Result<Text> whole = JsonCall::response_text(frame);
  const FieldDescriptor* field = find_field(type, binding_.rule.response_body);
  if (!whole || field == nullptr) return whole;
  const Result<boost::json::value> value = parse_json_value(whole->text);
  if (!value) return fail(value.error());
  const boost::json::value* part = value->as_object().if_contains(field->json_name());
  return Text{part != nullptr ? json_text(*part) : "null"};
}

}  // namespace skerry::grpc
