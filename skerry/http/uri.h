// SPDX-License-Identifier: Apache-2.0
//
// Strict parsing of URIs ("http://host:port/path?query"), paths and query strings. Nothing is repaired: text that RFC
// 3986 does not allow is INVALID_ARGUMENT. Each component is percent-decoded once, where it is used; a whole URI is
// never decoded.
//
//   Result<Uri> uri = Uri::parse("http://127.0.0.1:8080/api/products?limit=20");
//   Result<Query> query = Query::parse(uri->query);
//   query->get("limit");                       // "20"
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::http {

/// The maximum length of a URI or request target.
inline constexpr std::size_t kMaxUriBytes = 64 * 1024;

/// The scheme's default port: 443 for https, 80 for http.
constexpr std::uint16_t default_port(std::string_view scheme) { return scheme == "https" ? 443 : 80; }

/// An absolute http or https URI. User information and fragments are rejected, because neither is ever sent.
struct Uri {
  std::string scheme = "http";
  /// The host in lower case; an IPv6 literal without its brackets.
  std::string host = {};
  /// The explicit port, or the scheme's default (80 or 443).
  std::uint16_t port = 80;
  /// The path, percent-encoded; at least "/".
  std::string path = "/";
  /// The query, percent-encoded and without its '?'; empty when there is none.
  std::string query = {};

  /// Parses an absolute URI (RFC 3986 sections 3 and 4.3). Fails with INVALID_ARGUMENT for anything else.
  static Result<Uri> parse(std::string_view text);

  /// Resolves a reference, such as `Location: ../orders?page=2`, against this URI (RFC 3986 section 5.2) and drops its
  /// fragment. Fails with INVALID_ARGUMENT if the result is invalid or the path escapes the root.
  Result<Uri> resolve(std::string_view reference) const;

  /// Host and port for the Host header or :authority. Omits a default port and puts an IPv6 address in brackets.
  std::string authority() const;
  /// Path and query: the target of a request.
  std::string target() const;
  std::string to_string() const;

  friend bool operator==(const Uri&, const Uri&) = default;
};

/// The host and port in a Host header or :authority: "localhost:8080", "[::1]:80", "example.org".
struct Authority {
  /// In lower case; an IPv6 literal without its brackets.
  std::string host;
  std::optional<std::uint16_t> port;

  /// Parses RFC 3986 section 3.2, without user information. Fails with INVALID_ARGUMENT for an empty host, an invalid
  /// character, or a port that is not a number from 1 to 65535.
  static Result<Authority> parse(std::string_view text);

  friend bool operator==(const Authority&, const Authority&) = default;
};

/// Whether `Authority::parse` accepts the text; allocates nothing.
bool is_valid_authority(std::string_view text);

/// The decoded parameters of a query string (application/x-www-form-urlencoded), in order. '+' means a space.
class Query {
 public:
  /// The maximum number of parameters in one query.
  static constexpr std::size_t kMaxParameters = 1000;

  /// Fails with INVALID_ARGUMENT for a malformed escape or more than kMaxParameters. A pair without '=' has an empty
  /// value; empty pairs are skipped.
  static Result<Query> parse(std::string_view text);

  /// Returns the first value with this case-sensitive name, or nullopt. The view points into this object.
  std::optional<std::string_view> get(std::string_view name) const;
  /// Returns all values with this name, in order.
  std::vector<std::string_view> get_all(std::string_view name) const;
  const std::vector<std::pair<std::string, std::string>>& parameters() const { return parameters_; }

  /// Appends a parameter.
  void add(std::string name, std::string value) { parameters_.emplace_back(std::move(name), std::move(value)); }
  /// The encoded form, without a '?'.
  std::string to_string() const;

 private:
  std::vector<std::pair<std::string, std::string>> parameters_;
};

/// Encodes the parameters and appends them to the URI's query:
///
///   add_query("http://library/books", {{"author", "Woolf & Co"}});
std::string add_query(std::string uri, std::initializer_list<std::pair<std::string_view, std::string_view>> parameters);

/// Decodes percent-encoded text (RFC 3986 section 2.1), leaving '+' unchanged. Returns nullopt for a malformed escape.
std::optional<std::string> percent_decode(std::string_view text);

/// Percent-encodes everything except the unreserved characters (RFC 3986 section 2.3).
std::string percent_encode(std::string_view bytes);

/// Resolves "." and ".." segments (RFC 3986 section 5.2.4), including escaped ones ("%2e"), so that prefix checks
/// cannot be bypassed. Changes nothing else. Fails with INVALID_ARGUMENT if the path does not start with '/', escapes
/// the root, or has a malformed escape.
Result<std::string> normalize_path(std::string_view path);

}  // namespace skerry::http
