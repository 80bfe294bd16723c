// SPDX-License-Identifier: Apache-2.0
//
// The parts of SCHEME://USER:PASSWORD@HOST,HOST/PATH?QUERY for any scheme, and the one place that knows where a
// password may be. Nothing is decoded or validated, because each scheme has its own rules, and "#" is an ordinary
// character. For HTTP, use http::Uri.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry {

/// Views into the text, without the separators. A missing part is empty.
struct Url {
  /// Divides the text as its client does. The login ends at the last "@" before the path or the query; for PostgreSQL,
  /// at the first "@" before the path. Without "://", the text starts with the login or the hosts.
  explicit Url(std::string_view url);
  /// Divides it as someone means it who did not encode the password: the login ends at the last "@", wherever that is.
  static Url unencoded(std::string_view url);

  /// Whatever may be a password, as written: that of the login in both readings, and the values of password parameters,
  /// also in the form "host=db password=x". Without a scheme only parameters count, because "a:b@c" may be anything.
  std::vector<std::string_view> passwords() const;
  /// The text with "***" for these passwords, and for that of a login without a scheme. It hides too much if the path
  /// or the query has an "@", so it is only for showing.
  std::string redacted() const;

  std::string_view text;
  /// With any prefix, as in restic's "rest:https".
  std::string_view scheme;
  /// The login and the hosts.
  std::string_view authority;
  /// The user and the password. As in redis-cli, a single word in a Redis URL is the password.
  std::optional<std::string_view> login;
  std::string_view user;
  std::string_view password;
  /// All that follows the login: the hosts, the path and the query.
  std::string_view location;
  std::string_view hosts;
  std::string_view path;
  std::string_view query;

 private:
  Url(std::string_view url, bool is_unencoded);
};

/// Whether the name, as written, ends in "password" for some client: "sslpassword", "Pass_Word" or "p%61ssword".
bool is_password_parameter(std::string_view name);

}  // namespace skerry
