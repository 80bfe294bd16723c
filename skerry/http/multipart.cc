// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/multipart.h"

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/internal/parameters.h"
#include "skerry/http/limit.h"
#include "skerry/http/media_type.h"
#include "skerry/http/uri.h"

namespace skerry::http {
namespace {

/// Browsers do not escape a backslash, and other clients do. So one that escapes nothing stands for itself.
std::string with_backslashes_escaped(std::string_view disposition) {
  std::string escaped;
  for (std::size_t i = 0; i < disposition.size(); ++i) {
    escaped += disposition[i];
    if (disposition[i] != '\\') continue;
    const std::string_view rest = disposition.substr(i + 1);
    escaped += rest.starts_with('"') || rest.starts_with('\\') ? disposition[++i] : '\\';
  }
  return escaped;
}

/// Prefers `filename*` in UTF-8 (RFC 8187), since .NET puts a MIME word beside it.
std::optional<std::string> file_name_in(const ParameterizedValue& disposition) {
  std::string_view extended = disposition.get("filename*").value_or("");
  if (equals_ignoring_case(take_until(extended, '\''), "utf-8")) {
    take_until(extended, '\'');  // the language
    std::optional<std::string> name = percent_decode(extended);
    if (name && std::ranges::none_of(*name, [](unsigned char c) { return c < ' ' || c == 0x7f; })) return name;
  }
  return disposition.get("filename").transform([](std::string_view name) { return std::string(name); });
}

Result<FormPart> part_of(const Headers& headers) {
  const std::optional<std::string_view> disposition = headers.get("content-disposition");
  Result<ParameterizedValue> value = ParameterizedValue::parse(with_backslashes_escaped(disposition.value_or("")));
  if (!value) return fail(std::move(value));
  const std::optional<std::string_view> name = value->get("name");
  if (value->value != "form-data" || !name) {
    return fail(Error::invalid_argument("malformed form: a part has no name"));
  }
  FormPart part{.name = std::string(*name)};
  if (const std::optional<std::string> file_name = file_name_in(*value)) {
    part.file_name = file_name->substr(file_name->find_last_of("/\\") + 1);
  }
  if (const std::optional<std::string_view> type = headers.get("content-type")) part.content_type = *type;
  return part;
}

}  // namespace

Result<MultipartReader> MultipartReader::open(Request& request, MultipartLimits limits) {
  Result<ParameterizedValue> type = ParameterizedValue::parse(request.headers.get("content-type").value_or(""));
  if (!type || type->value != internal::kMultipartFormType) {
    return fail(http_error(415, "expected a body with content-type {}", internal::kMultipartFormType));
  }
  const std::string_view coding = request.headers.get("content-encoding").value_or("identity");
  if (!internal::equals_ignoring_case(coding, "identity")) {
    return fail(http_error(415, "unsupported content-encoding {}", coding));
  }
  const std::string_view boundary = type->get("boundary").value_or("");
  if (boundary.empty() || boundary.size() > kMaxBoundaryBytes) {
    return fail(Error::invalid_argument("the form has no valid boundary"));
  }
  return MultipartReader(std::exchange(request.body, Body()), boundary, limits);
}

Task<MultipartEvent> MultipartReader::step() {
  while (true) {
    const MultipartEvent event = co_await parser_.next();
    if (event != MultipartEvent::kNeedMore) co_return event;
    const std::optional<std::string> chunk = co_await body_.read();
    if (!chunk) co_return Error::invalid_argument("malformed form: the body is truncated");
    parser_.append(*chunk);
  }
}

Task<std::optional<FormPart>> MultipartReader::next() {
  while (!over_) {
    const MultipartEvent event = co_await step();
    in_part_ = event == MultipartEvent::kPart || event == MultipartEvent::kData;
    over_ = event == MultipartEvent::kEnd;
    if (event == MultipartEvent::kPart) co_return co_await part_of(parser_.headers());
  }
  co_return std::nullopt;
}

Task<std::optional<std::string>> MultipartReader::read() {
  if (!in_part_) co_return std::nullopt;
  const MultipartEvent event = co_await step();
  in_part_ = event == MultipartEvent::kData;
  if (!in_part_) co_return std::nullopt;
  co_return std::string(parser_.data());
}

Task<std::string> MultipartReader::read_all(std::size_t max_bytes) {
  std::string all;
  while (std::optional<std::string> chunk = co_await read()) {
    if (chunk->size() > max_bytes - all.size()) {
      co_return limit_error("read_all", 413, "a part of the form is larger than {} bytes", max_bytes);
    }
    all.append(*chunk);
    body_.set_kept_bytes(all.size());
  }
  body_.set_kept_bytes(0);
  co_return std::move(all);
}

}  // namespace skerry::http
