// SPDX-License-Identifier: Apache-2.0
//
// Reads file uploads (multipart/form-data, RFC 7578) part by part as they arrive, so a file of any size can be
// processed in chunks without holding it in memory.
//
//   http::MultipartReader form = co_await http::MultipartReader::open(request);
//   while (std::optional<http::FormPart> part = co_await form.next()) {
//     if (!part->file_name) {
//       fields[part->name] = co_await form.read_all(1000);
//       continue;
//     }
//     while (std::optional<std::string> chunk = co_await form.read()) co_await store.write(std::move(*chunk));
//   }
//
// File names are untrusted client input. They never contain '/' or '\', but are still not safe to store a file under.
//
// To parse a form with small files into a struct, see skerry/http/upload.h.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/http/message.h"
#include "skerry/http/multipart_parser.h"

namespace skerry::http {

struct FormPart {
  std::string name;
  /// The last component of the path that the client sent; nullopt if the part is not a file.
  std::optional<std::string> file_name = std::nullopt;
  /// "text/plain" unless the client specifies a type.
  std::string content_type = "text/plain";
};

class MultipartReader {
 public:
  /// Moves the body out of the request. Fails with 415 if it is not a multipart form, and with 400 if it has no
  /// boundary.
  static Result<MultipartReader> open(Request& request, MultipartLimits limits = {});

  /// Skips the rest of the current part and returns the next one, or nullopt at the end and on every later call. Fails
  /// with INVALID_ARGUMENT for a malformed form, RESOURCE_EXHAUSTED (413) if a limit is exceeded, or like Body::read.
  Task<std::optional<FormPart>> next();
  /// Returns the part's next chunk, which is never empty, or nullopt at the end of the part.
  Task<std::optional<std::string>> read();
  /// Reads the rest of the part. Fails with 413 if it exceeds `max_bytes`.
  Task<std::string> read_all(std::size_t max_bytes);

 private:
  MultipartReader(Body body, std::string_view boundary, MultipartLimits limits)
      : body_(std::move(body)), parser_(boundary, limits) {}
  /// Feeds the parser until it returns an event other than kNeedMore.
  Task<MultipartEvent> step();

  Body body_;
  MultipartParser parser_;
  bool in_part_ = false;
  bool over_ = false;
};

}  // namespace skerry::http
