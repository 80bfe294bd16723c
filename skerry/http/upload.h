// SPDX-License-Identifier: Apache-2.0
//
// Upload is a file as a member of the struct that FromForm reads; use a std::optional or a std::vector for none or
// several. The whole form is held in memory, up to the limit of limit_parsed_body (skerry/http/middleware.h). For
// larger files, see skerry/http/multipart.h.
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/json.h"

namespace skerry::http {

/// The client chooses `file_name` and `content_type`, so trust neither. A rule for strings applies to the name.
struct Upload {
  /// Valid UTF-8, without '/' and '\'.
  std::string file_name;
  std::string content_type;
  std::string bytes;
};

}  // namespace skerry::http

namespace skerry::internal {

/// The JSON of a form has only the file's name. read() takes the rest from the FormFiles of this thread.
template <>
struct StandardMapping<http::Upload> {
  static constexpr std::string_view kFormat = "binary";
  using HasInvalidDefault = void;
  using IsFile = void;
  static const std::string& encode(const http::Upload& file) { return file.file_name; }
  static Result<http::Upload> decode(std::string_view file_name);
  static Result<> read(const JsonPlace& place, http::Upload& out);
};

}  // namespace skerry::internal
