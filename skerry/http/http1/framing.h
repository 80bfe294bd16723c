// SPDX-License-Identifier: Apache-2.0
//
// Line parsing and framing rules shared by HTTP/1 requests, responses and trailers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/http/headers.h"
#include "skerry/http/http1_limits.h"

namespace skerry::http::internal {

struct LineLimit {
  std::size_t bytes;
  int status;
  /// The option that sets it.
  std::string_view name;
};
/// Returns the first line without its CRLF, or nullopt if it is incomplete. `scanned` records the search position so
/// that slowly arriving input is not rescanned; it is reset when a line is found. Fails with InvalidArgument (400) for
/// a bare LF, and with limit.status if the line exceeds limit.bytes.
Result<std::optional<std::string_view>> find_line(std::string_view input, std::size_t& scanned, const LineLimit& limit);

struct FieldLine {
  std::string_view name;
  std::string_view value;
};

/// Parses a field line (RFC 9112 section 5): a token, immediately followed by a colon, and a value without control
/// characters. Rejects a leading space (obs-fold).
Result<FieldLine> parse_field_line(std::string_view line);

/// Parses a field line and appends it to `headers`.
Result<> append_field_line(std::string_view line, Headers& headers);

/// How the end of a body is found (RFC 9112 section 6.3).
struct Framing {
  bool chunked = false;
  std::optional<std::uint64_t> content_length = std::nullopt;
};

/// Parses Content-Length: digits only, at most kMaxContentLengthDigits. Fails with 400 otherwise.
Result<std::uint64_t> parse_content_length(std::string_view value);

/// Parses Content-Length and Transfer-Encoding. Rejects: both together, non-numeric or conflicting Content-Length
/// values, any transfer coding except a single "chunked" (501 for an unknown coding followed by chunked), and any
/// transfer coding in HTTP/1.0.
Result<Framing> read_framing(const Headers& headers, bool http10);

/// Whether the version and Connection header allow reusing the connection.
bool wants_keep_alive(const Headers& headers, bool http10);

/// Whether any comma-separated header called `name` contains `member` (case-insensitive).
bool list_contains(const Headers& headers, std::string_view name, std::string_view member);

/// Whether a comma-separated list contains `member` (case-insensitive).
bool list_contains(std::string_view list, std::string_view member);

}  // namespace skerry::http::internal
