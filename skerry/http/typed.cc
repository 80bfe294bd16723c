// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/typed.h"

#include <algorithm>

#include "skerry/base/internal/error_list.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/conditional.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/media_type.h"

namespace skerry::http::internal {
namespace {

constexpr std::string_view kJsonType = "application/json";

Task<std::string> refuse_text(Error error) { co_return std::move(error); }

}  // namespace

std::optional<Error> wrong_body(const Request& request, std::string_view wanted, bool is_wanted) {
  if (!is_wanted) {
    return http_error(415, "expected a body with content-type {}, got {}", wanted,
                      request.headers.get("content-type").value_or("none"));
  }
  const std::optional<std::string_view> coding = request.headers.get("content-encoding");
  if (!coding || equals_ignoring_case(*coding, "identity")) return std::nullopt;
  return http_error(415, "unsupported content-encoding {}", *coding);
}

std::size_t parsed_body_limit(const Request& request) {
  const auto* limit = request.attached<ParsedBodyLimit>();
  return limit != nullptr ? limit->max_bytes : kMaxBoundBodyBytes;
}

Result<> check_variables(const Request& request, std::span<const ParameterField> fields) {
  for (const ParameterField& field : fields) {
    const bool found =
        std::ranges::any_of(request.parameters, [&](const auto& one) { return one.first == field.name; });
    if (!found && !field.is_optional) {
      return fail(Error::internal("the route {} has no variable {}", request.route, field.name));
    }
  }
  return {};
}

Task<std::string> read_json_text(Request& request, std::size_t max_bytes) {
  const std::string type = media_type_of(request.headers);
  if (std::optional<Error> wrong = wrong_body(request, kJsonType, is_json(type))) return refuse_text(*std::move(wrong));
  return request.body.read_all(max_bytes);
}

Parameters header_parameters(const Headers& headers, std::span<const ParameterField> fields) {
  Parameters parameters;
  for (const ParameterField& field : fields) {
    const std::string wanted = header_name(field.name);
    std::optional<std::string> joined;
    for (const auto [name, value] : headers) {
      if (name == wanted) joined = joined ? fmt::format("{}, {}", *joined, value) : std::string(value);
    }
    if (!joined) continue;
    if (const auto date = field.is_text && !field.may_be_empty ? parse_http_date(*joined) : std::nullopt)
      joined = format_rfc3339<std::chrono::seconds>(*date);
    if (!field.is_list) parameters.emplace_back(field.name, *joined);
    for (std::string_view rest = *joined; field.is_list && !rest.empty();) {
      const std::string_view element = take_list_member(rest);
      if (!element.empty()) parameters.emplace_back(field.name, element);
    }
  }
  return parameters;
}

Error with_header_names(const Error& error) {
  std::vector<skerry::internal::FieldError> fields = skerry::internal::field_errors(error);
  if (fields.empty() || error.code() != Code::kInvalidArgument || error.has_private_message()) return error;
  for (skerry::internal::FieldError& each : fields) each.field = header_name(each.field);
  return skerry::internal::with_other_details(skerry::internal::error_list(fields, false), error);
}

}  // namespace skerry::http::internal
