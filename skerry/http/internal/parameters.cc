// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/parameters.h"

#include <charconv>

#include "skerry/base/internal/text.h"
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

/// Returns "true" or "false" for the other spellings of a bool, and any other text as it is.
std::string_view flag_text(std::string_view text) {
  const std::string word = lower_case(text);
  if (word == "true" || word == "1" || word == "on" || word == "yes") return "true";
  return word == "false" || word == "0" || word == "off" || word == "no" ? "false" : text;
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
    if (name != field.name && !(field.is_list && is_list_name(name, field))) continue;
    if (text.empty() && (!field.may_be_empty || field.wants_content)) continue;
    if (!is_utf8(text)) return fail(invalid_field(field.name, "expected valid UTF-8"));
    if (!found) out.key(field.name);
    if (!found && field.is_list) out.begin_array();
    found = true;
    if (field.is_text) {
      out.value(text);
    } else {
      write_scalar(field.is_flag ? flag_text(text) : text, out);
    }
    if (!field.is_list) return {};
  }
  if (found) out.end_array();
  return {};
}

}  // namespace

Result<> check_single_values(const Parameters& query, std::span<const ParameterField> fields) {
  if (query.size() < 2) return {};
  for (const ParameterField& field : fields) {
    if (field.is_list) continue;
    const std::string* first = nullptr;
    for (const auto& [name, text] : query) {
      if (name != field.name) continue;
      if (first == nullptr) first = &text;
      if (text != *first) return fail(invalid_field(field.name, "expected one value, but got several"));
    }
  }
  return {};
}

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
