// SPDX-License-Identifier: Apache-2.0
//
// Media types, and a parser for headers that consist of a value followed by parameters, such as Content-Type and
// Content-Disposition.
//
//   auto type = ParameterizedValue::parse("multipart/form-data; boundary=\"x y\"");
//   use(type->value);            // "multipart/form-data"
//   use(type->get("boundary"));  // "x y"
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/http/headers.h"

namespace skerry::http {

/// A header value with parameters (RFC 9110 section 5.6.6).
struct ParameterizedValue {
  /// In lower case.
  std::string value;
  /// Names in lower case, values without quotes.
  std::vector<std::pair<std::string, std::string>> parameters = {};

  /// Fails with INVALID_ARGUMENT for invalid syntax or a duplicate parameter.
  static Result<ParameterizedValue> parse(std::string_view text);
  std::optional<std::string_view> get(std::string_view name) const;
};

/// Returns the Content-Type in lower case and without parameters, or an empty string if the header is missing.
std::string media_type_of(const Headers& headers);

/// Whether a result of media_type_of is application/json or a +json type.
bool is_json(std::string_view media_type);

/// Returns the Content-Type for the file's extension, or "application/octet-stream" if the extension is unknown.
std::string_view content_type_for(std::string_view file_name);

/// Whether content of this type benefits from compression. False for images, archives and other compressed formats.
bool is_compressible(std::string_view media_type);

}  // namespace skerry::http
