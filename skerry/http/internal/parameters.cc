// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/parameters.h"

#include <charconv>

#include "skerry/base/utf8.h"

namespace skerry::http::internal {
namespace {

template <class Number>
bool write_number(std::string_view text, JsonWriter& out) {
  Number number{};
  const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (problem != std::errc() || end != text.data() + text.size()) return false;
  out.value(number);
  return true;
}

/// Writes the text as a JSON scalar. Unparsable text stays a string, which the mapping rejects.
void write_scalar(std::string_view text, JsonWriter& out) {
  const bool is_number = !text.empty() && text.find_first_not_of("0123456789+-.eE") == std::string_view::npos;
  if (is_number && write_number<std::int64_t>(text, out)) return;
  if (is_number && write_number<std::uint64_t>(text, out)) return;
  if (is_number && write_number<double>(text, out)) return;
  if (text == "true" || text == "false") {
    out.value(text == "true");
  } else {
    out.value(text);
  }
}

Result<> write_field(const Parameters& parameters, const ParameterField& field, JsonWriter& out) {
  bool found = false;
  for (const auto& [name, text] : parameters) {
    if (name != field.name || (text.empty() && !field.may_be_empty)) continue;
    if (!is_utf8(text)) return fail(invalid_field(field.name, "expected valid UTF-8"));
    if (!found) out.key(field.name);
    if (!found && field.is_list) out.begin_array();
    found = true;
    if (field.is_text) {
      out.value(text);
    } else {
      write_scalar(text, out);
    }
    if (!field.is_list) return {};
  }
  if (found) out.end_array();
  return {};
}

}  // namespace

Result<> read_parameters(const Parameters& parameters, std::span<const ParameterField> fields,
                         skerry::internal::JsonVisitor read) {
  JsonWriter object;
  object.begin_object();
  for (const ParameterField& field : fields) {
    if (Result<> written = write_field(parameters, field, object); !written) return written;
  }
  object.end_object();
  return skerry::internal::parse_and_read(std::move(object).text(), JsonOptions(), read);
}

}  // namespace skerry::http::internal
