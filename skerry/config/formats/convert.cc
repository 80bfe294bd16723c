// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/convert.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <array>

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"
#include "skerry/config/formats/properties.h"
#include "skerry/config/formats/spring_text.h"
#include "skerry/config/formats/toml.h"
#include "skerry/config/yaml.h"

namespace skerry::config::internal {
namespace {

constexpr std::array<std::string_view, 6> kBooleanWords{"true", "True", "TRUE", "false", "False", "FALSE"};

bool is_json_number(std::string_view text) {
  return text.find_first_not_of("0123456789+-.eE") == std::string_view::npos && parse_json_value(text).has_value();
}

void write_property(JsonWriter& out, std::string_view text, const SchemaSet& schemas) {
  if (schemas.expects("array")) {
    out.begin_array();
    while (!text.empty()) {
      const std::string_view element = text.substr(0, text.find(','));
      write_property(out, without_blanks(element), schemas.element());
      text.remove_prefix(std::min(element.size() + 1, text.size()));
    }
    out.end_array();
  } else if (!schemas.expects("string") && is_json_number(text)) {
    out.raw(text);
  } else if (!schemas.expects("string") && std::ranges::count(kBooleanWords, text) > 0) {
    out.value(text.starts_with('t') || text.starts_with('T'));
  } else {
    out.value(text);
  }
}

// `written` has the shape of `value`, and holds each scalar as its author spelt it if the format allows that.
void write_converted(JsonWriter& out, Format format, const boost::json::value& value, const boost::json::value& written,
                     const SchemaSet& schemas) {
  if (value.is_object()) {
    out.begin_object();
    for (const auto& member : value.get_object()) {
      write_converted(out.key(member.key()), format, member.value(), written.get_object().at(member.key()),
                      schemas.member(member.key()));
    }
    out.end_object();
  } else if (value.is_array()) {
    out.begin_array();
    for (std::size_t i = 0; i < value.get_array().size(); ++i) {
      write_converted(out, format, value.get_array()[i], written.get_array()[i], schemas.element());
    }
    out.end_array();
  } else if (format == Format::kProperties) {
    write_property(out, value.get_string(), schemas);
  } else if (written.is_string() && (value.is_string() || schemas.expects("string"))) {
    out.value(std::string_view(written.get_string()));
  } else if (written.is_string() && is_json_number(written.get_string())) {
    // The gateway reads every scalar as text, so 1.10 must not become 1.1.
    out.raw(written.get_string());
  } else if (value.is_double()) {
    out.value(value.get_double());
  } else {
    out.raw(json_text(value));
  }
}

Error document_too_large(std::string_view what) {
  return Error::invalid_argument("{} is longer than {} bytes; split it", what, kMaxDocumentBytes);
}

// Java projects often have comments in Latin-1 or GBK.
Result<> check_encoding(std::string& text, bool repairs_comments) {
  std::string checked;
  std::string_view rest = text;
  for (int number = 1; !rest.empty(); ++number) {
    const std::string_view line = take_until(rest, '\n');
    if (!is_utf8(line) && !(repairs_comments && trim(line).starts_with('#'))) {
      return fail(Error::invalid_argument("line {}: the document is not UTF-8 text; save it as UTF-8", number));
    }
    append_valid_utf8(checked, line);
    if (!rest.empty() || text.ends_with('\n')) checked += '\n';
  }
  text = std::move(checked);
  return {};
}

Error with_spring_advice(const Error& error, const Document& document) {
  const bool is_springs = document.format == Format::kYaml || document.format == Format::kProperties;
  if (!is_springs || !spring_form(document)) return error;
  return Error::make(error.code(), "{}; to read it as Spring does, begin it with `{}`", error.message(), kSpringMark);
}

}  // namespace

Result<Document> normalize(Document document, bool is_spring) {
  if (document.format == Format::kText && is_utf8(document.text) && !document.text.contains('\0')) {
    document.text = std::string(without_bom(document.text));
  } else {
    Result<std::string> decoded = decode_saved_text(document.text);
    if (!decoded) return fail(std::move(decoded));
    document.text = *std::move(decoded);
  }
  if (document.text.size() > kMaxDocumentBytes) return fail(document_too_large("the document"));
  const Result<> checked = check_encoding(document.text, is_spring || has_spring_mark(document));
  if (!checked) return fail(checked.error());
  return document;
}

Result<std::string> served_form(const Document& document, const SchemaSet& schemas) {
  const Format format = document.format;
  if (format == Format::kText) return document.text;
  if (has_spring_mark(document)) return spring_form(document);
  // Generators often end a file with the start of an empty document.
  const std::string_view trimmed = trim_end(document.text, " \n");
  const std::string_view yaml = trimmed.ends_with("\n---") ? trim_end(trimmed, "-") : std::string_view(document.text);
  const Result<boost::json::value> value = format == Format::kJson   ? parse_json_value(document.text)
                                           : format == Format::kYaml ? parse_yaml(yaml)
                                           : format == Format::kToml ? parse_toml(document.text)
                                                                     : parse_properties(document.text);
  if (!value) return fail(with_spring_advice(value.error(), document));
  if (format == Format::kYaml && value->is_null()) return "{}";
  if (!value->is_structured()) {
    return fail(Error::invalid_argument("expected fields or a list; use the format text for a single value"));
  }
  if (format == Format::kJson) return document.text;
  const Result<boost::json::value> written = format == Format::kYaml ? parse_yaml_as_strings(yaml) : value;
  if (!written) return fail(written.error());
  JsonWriter out;
  write_converted(out, format, *value, *written, schemas);
  if (out.size() > kMaxDocumentBytes) return fail(document_too_large("the JSON form of the document"));
  std::string text = std::move(out).text();
  // Readers have limits of their own, such as the depth.
  if (const Result<boost::json::value> read = parse_json_value(text); !read) return fail(read.error());
  return text;
}

}  // namespace skerry::config::internal
