// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/method_field.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <array>

#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/http/internal/header_spelling.h"
#include "skerry/http/uri.h"

namespace skerry::http::internal {
namespace {

using NamedMethods = std::set<std::string>;

// PHP drops leading blanks, ends a name at a NUL, and reads a dot as an underscore. Brackets make a list.
bool is_method_field(std::string_view name) {
  name = trim_start(name, " \t+[]");
  name = name.substr(0, name.find_first_of(std::string_view(" \t[]\0", 5)));
  return name == "_method" || name == ".method";
}

void add_named_methods(std::string_view value, NamedMethods& methods) {
  static constexpr std::array<std::string_view, 11> kStandard{"GET",   "HEAD",    "PUT",   "PATCH", "DELETE", "OPTIONS",
                                                              "TRACE", "CONNECT", "PURGE", "LINK",  "UNLINK"};
  std::string method = upper_case(value);
  std::erase_if(method, [](char c) { return c < 'A' || c > 'Z'; });
  if (std::ranges::count(kStandard, method) > 0) methods.insert(std::move(method));
}

std::string_view take_until_any(std::string_view& text, std::string_view separators) {
  const std::string_view part = text.substr(0, text.find_first_of(separators));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

void read_form_methods(std::string_view form, NamedMethods& methods) {
  while (!form.empty()) {
    std::string_view value = take_until_any(form, "&;");
    const std::string_view name = take_until(value, '=');
    if (!is_method_field(percent_decode(name.substr(0, name.find("%00"))).value_or(std::string(name)))) continue;
    add_named_methods(percent_decode(value).value_or(""), methods);
  }
}

// Ignores the boundary, on which parsers disagree.
void read_multipart_methods(std::string_view body, NamedMethods& methods) {
  std::string text = lower_case(body);
  std::erase_if(text, [](char c) { return c == '\r' || c == '"' || c == '\'' || c == '\\'; });
  std::size_t end = 0;
  for (std::size_t start = text.find("content-disposition"); start != std::string::npos;
       start = text.find("content-disposition", end)) {
    end = text.find("\n\n", start);
    if (end == std::string::npos) return;
    std::string_view head = std::string_view(text).substr(start, end - start);
    while (!head.empty()) {
      std::string_view name = take_until_any(head, ":;\n");
      if (trim(take_until(name, '=')) != "name" || !is_method_field(name)) continue;
      std::string_view content = std::string_view(text).substr(end + 2);
      add_named_methods(take_until(content, '\n'), methods);
      break;
    }
  }
}

void read_json_methods(std::string_view body, NamedMethods& methods) {
  // The escapes are those of an underscore and of lower-case letters.
  const auto has = [body](std::string_view part) { return body.contains(part); };
  if (!has("\"_method\"") && !has("\\u005") && !has("\\u006") && !has("\\u007")) return;
  const Result<boost::json::value> document = parse_json_value(body);
  if (!document) {
    methods.emplace(kAnyMethod);
  } else if (const auto* field = document->is_object() ? document->get_object().if_contains("_method") : nullptr) {
    add_named_methods(json_text(*field), methods);
  }
}

struct FieldSyntaxes {
  bool form = false;
  bool multipart = false;
  bool json = false;
};

// Rack reads a body without a type as a form, and so a multipart one without a boundary.
FieldSyntaxes field_syntaxes(const Headers& headers) {
  FieldSyntaxes syntaxes{.form = !headers.contains("content-type")};
  for (const auto [name, value] : headers) {
    if (!reads_as_header(name, "content-type")) continue;
    const std::string type = lower_case(value);
    syntaxes.multipart |= type.contains("multipart/");
    syntaxes.form |= type.empty() || type.contains("urlencoded") || syntaxes.multipart;
    // The JSON of gRPC and Connect is framed, and may be an endless stream.
    const bool is_framed =
        (type == "application/grpc+json" || type == "application/connect+json") && !headers.contains("content-length");
    syntaxes.json |= type.contains("/json") || (type.contains("+json") && !is_framed);
  }
  return syntaxes;
}

// Express and others inflate a body before they look for the field.
bool is_encoded(const Headers& headers) {
  bool encoded = false;
  for (const auto [name, value] : headers) {
    encoded |= reads_as_header(name, "content-encoding") && !equals_ignoring_case(value, "identity");
  }
  return encoded;
}

}  // namespace

bool body_may_name_method(const Headers& headers) {
  const FieldSyntaxes syntaxes = field_syntaxes(headers);
  return syntaxes.form || syntaxes.json;
}

std::set<std::string> methods_in_fields(const RequestHead& request, std::string_view body) {
  NamedMethods methods;
  read_form_methods(request.query(), methods);
  const FieldSyntaxes syntaxes = field_syntaxes(request.headers);
  if (!body.empty() && (syntaxes.form || syntaxes.json) && is_encoded(request.headers)) methods.emplace(kAnyMethod);
  if (syntaxes.form) read_form_methods(body, methods);
  if (syntaxes.multipart) read_multipart_methods(body, methods);
  if (syntaxes.json) read_json_methods(body, methods);
  return methods;
}

}  // namespace skerry::http::internal
