// SPDX-License-Identifier: Apache-2.0
//
// Path normalisation for routing. Paths are forwarded unchanged, and servers disagree about "%2F", "//" and ";x". The
// gateway therefore computes how a server might interpret a path, and rejects the path if an interpretation leaves the
// route.
//
//   routing_key("/%61pi/a%2fb");         // "/api/a%2Fb"
//   other_readings("/api/a%2Fb");        // {"/api/a/b"}
//   other_readings("/api/../metrics");   // INVALID_ARGUMENT
//
// Pure functions, fuzzed by path_fuzzer.cc.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform::gateway {

/// The form in which paths and prefixes are compared. Escapes are decoded, except those of '/', '\\', ';' and '%',
/// which get upper-case digits. A malformed escape is kept.
std::string routing_key(std::string_view path);

/// The routing keys of the path for a server that splits at encoded slashes and backslashes, merges slashes, and drops
/// path parameters and control characters. A server that does only some of this matches no longer prefix than one of
/// these readings does. Empty for a path with none of these features. INVALID_ARGUMENT for a path that could lead
/// anywhere: one with a dot segment in any reading, a leading "//", a backslash, a NUL or a malformed escape.
Result<std::vector<std::string>> other_readings(std::string_view path);

/// Whether a routing key mixes several of those features. A server that handles only some of them sees a number of
/// segments that no reading has, which matters to patterns with variables.
bool has_partial_readings(std::string_view key);

/// The names in a query as a lenient server reads them: for PHP, "+id", "id[]" and "id%00x" all set `id`.
std::vector<std::string> lenient_query_names(std::string_view query);

/// The host of an authority, without the port and a final dot.
std::string_view host_name(std::string_view authority);

/// Normalizes a route prefix: decodes unnecessary escapes and upper-cases the rest (RFC 3986 section 6.2.2). Returns
/// INVALID_ARGUMENT for ambiguous paths: dot segments in any encoding ("..", "%2e.", "..;x"), an empty segment other
/// than the last, an encoded or plain backslash, an encoded slash, an encoded control character, a malformed escape, or
/// a missing leading '/'.
Result<std::string> canonical_path(std::string_view path);

/// Whether the path is an admin endpoint that must not be exposed: /metrics, /health, /ready, /debug and
/// everything below them, ignoring case and path parameters (";x"). Precondition: the path is canonical or a
/// routing key.
bool is_internal_path(std::string_view canonical);
/// Likewise for /health and /ready alone.
bool is_health_path(std::string_view canonical);

}  // namespace skerry::platform::gateway
