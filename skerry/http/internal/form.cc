// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/form.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "skerry/base/utf8.h"
#include "skerry/http/http_error.h"
#include "skerry/http/limit.h"
#include "skerry/http/media_type.h"
#include "skerry/http/multipart.h"
#include "skerry/http/typed.h"
#include "skerry/http/upload.h"
#include "skerry/http/uri.h"

namespace skerry::http::internal {
namespace {

constinit thread_local std::vector<FormFile>* form_files = nullptr;

/// Returns the field of a form's part if it is one for files.
const ParameterField* file_field(std::span<const ParameterField> fields, std::string_view name) {
  const auto found = std::ranges::find_if(fields, [name](const ParameterField& field) {
    return field.is_file && (name == field.name || (field.is_list && is_list_name(name, field)));
  });
  return found == fields.end() ? nullptr : &*found;
}

Result<> add_text(Form& form, std::span<const ParameterField> fields, std::string name, std::string value) {
  const ParameterField* file = file_field(fields, name);
  if (file == nullptr) form.fields.emplace_back(std::move(name), std::move(value));
  if (file == nullptr || value.empty()) return {};  // NOLINT(bugprone-use-after-move): only moved without a file
  return fail(invalid_field(file->name, "expected a file; send the form as multipart/form-data, with a file name"));
}

Result<> add_file(Form& form, const ParameterField& field, FormPart part, std::string bytes) {
  // A browser sends this for an input in which no file was chosen.
  if (part.file_name->empty() && bytes.empty()) return {};
  if (!field.is_list && std::ranges::count(form.files, field.name, &FormFile::field) > 0)
    return fail(invalid_field(field.name, "expected only one file"));
  append_valid_utf8(form.fields.emplace_back(field.name, "").second, *part.file_name);
  form.files.push_back({std::string(field.name), std::move(part.content_type), std::move(bytes)});
  return {};
}

Task<Form> read_encoded_form(Task<std::string> text, std::span<const ParameterField> fields) {
  const std::string body = co_await text;
  const Query query = co_await Query::parse(body);
  Form form;
  for (const auto& [name, value] : query.parameters()) co_await add_text(form, fields, name, value);
  co_return std::move(form);
}

Task<Form> read_multipart_form(MultipartReader reader, std::size_t max_bytes, std::span<const ParameterField> fields) {
  Form form;
  std::size_t left = max_bytes;
  while (std::optional<FormPart> part = co_await reader.next()) {
    const ParameterField* file = file_field(fields, part->name);
    if (part->file_name && file == nullptr) co_return invalid_field(part->name, "unexpected file upload");
    Result<std::string> read = co_await reader.read_all(left).result();
    if (!read && read.error().detail(kLimitDetail) == "read_all")
      co_return limit_error("read_all", 413, "the form is larger than {} bytes", max_bytes);
    std::string bytes = co_await std::move(read);
    left -= bytes.size();
    if (part->file_name) {
      co_await add_file(form, *file, *std::move(part), std::move(bytes));
    } else {
      co_await add_text(form, fields, std::move(part->name), std::move(bytes));
    }
  }
  co_return std::move(form);
}

Task<Form> refuse_form(Error error) { co_return std::move(error); }

}  // namespace

Task<Form> read_form_body(Request& request, std::size_t max_bytes, std::span<const ParameterField> fields) {
  const std::string type = media_type_of(request.headers);
  const bool is_multipart = type == kMultipartFormType;
  if (std::optional<Error> wrong = wrong_body(request, form_type(fields), is_multipart || type == kEncodedFormType))
    return refuse_form(*std::move(wrong));
  if (!is_multipart) return read_encoded_form(request.body.read_all(max_bytes), fields);
  Result<MultipartReader> reader = MultipartReader::open(request);
  if (!reader) return refuse_form(std::move(reader).error());
  return read_multipart_form(*std::move(reader), max_bytes, fields);
}

FormFiles::FormFiles(std::vector<FormFile>& files) : previous_(std::exchange(form_files, &files)) {}
FormFiles::~FormFiles() { form_files = previous_; }

}  // namespace skerry::http::internal

namespace skerry::internal {

Result<http::Upload> StandardMapping<http::Upload>::decode(std::string_view) {
  return fail(Error::invalid_argument("expected a file in a multipart form"));
}

Result<> StandardMapping<http::Upload>::read(const JsonPlace& place, http::Upload& out) {
  Result<std::string> name = read_string(place);
  if (!name) return fail(std::move(name));
  if (http::internal::form_files != nullptr && place.parent != nullptr) {
    const std::string_view field = place.in_array ? place.parent->key : place.key;
    std::size_t index = 0;
    for (http::internal::FormFile& file : *http::internal::form_files) {
      if (file.field != field || index++ != place.index) continue;
      out = {*std::move(name), std::move(file.content_type), std::move(file.bytes)};
      return {};
    }
  }
  return fail(at_place(place, decode(*name).error()));
}

}  // namespace skerry::internal
