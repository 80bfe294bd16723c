// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/typed.h"

#include <algorithm>

#include "skerry/http/http_error.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/media_type.h"
#include "skerry/http/multipart.h"

namespace skerry::http::internal {
namespace {

constexpr std::string_view kJsonType = "application/json";
constexpr std::string_view kFormType = "application/x-www-form-urlencoded";
constexpr std::string_view kMultipartType = "multipart/form-data";

/// Returns an error if the body has the wrong content type or is compressed.
std::optional<Error> wrong_body(const Request& request, std::string_view wanted, bool is_wanted) {
  if (!is_wanted) {
    return http_error(415, "expected a body with content-type {}, got {}", wanted,
                      request.headers.get("content-type").value_or("none"));
  }
  const std::optional<std::string_view> coding = request.headers.get("content-encoding");
  if (!coding || equals_ignoring_case(*coding, "identity")) return std::nullopt;
  return http_error(415, "unsupported content-encoding {}", *coding);
}

template <class T>
Task<T> refuse(Error error) {
  co_return std::move(error);
}

Task<Parameters> parse_form(Task<std::string> text) {
  const std::string body = co_await text;
  const Query form = co_await Query::parse(body);
  co_return form.parameters();
}

Task<Parameters> collect_form(MultipartReader form, std::size_t max_bytes) {
  Parameters fields;
  while (std::optional<FormPart> part = co_await form.next()) {
    if (part->file_name) co_return invalid_field(part->name, "unexpected file upload");
    std::string value = co_await form.read_all(max_bytes);
    max_bytes -= value.size();
    fields.emplace_back(std::move(part->name), std::move(value));
  }
  co_return std::move(fields);
}

}  // namespace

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
  if (std::optional<Error> wrong = wrong_body(request, kJsonType, is_json(type)))
    return refuse<std::string>(*std::move(wrong));
  return request.body.read_all(max_bytes);
}

Task<Parameters> read_form_fields(Request& request, std::size_t max_bytes) {
  const std::string type = media_type_of(request.headers);
  const bool is_multipart = type == kMultipartType;
  if (std::optional<Error> wrong = wrong_body(request, kFormType, is_multipart || type == kFormType)) {
    return refuse<Parameters>(*std::move(wrong));
  }
  if (!is_multipart) return parse_form(request.body.read_all(max_bytes));
  Result<MultipartReader> form = MultipartReader::open(request);
  if (!form) return refuse<Parameters>(std::move(form).error());
  return collect_form(*std::move(form), max_bytes);
}

}  // namespace skerry::http::internal
