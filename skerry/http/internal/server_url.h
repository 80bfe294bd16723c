// SPDX-License-Identifier: Apache-2.0
//
// The URL of a registry or a configuration centre: SCHEME://[HOST[:PORT],...][/PATH][?NAME=VALUE&...].
#pragma once

#include <chrono>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/base/result.h"
#include "skerry/net/address.h"
#include "skerry/net/tls.h"

namespace skerry::http::internal {

struct ServerLogin {
  /// Empty if there is no login.
  std::string username;
  std::string password;
  std::string password_file;

  /// Reads the file again, if there is one.
  Task<std::string> current_password() const;
};

struct ServerUrl {
  using Environment = std::function<std::optional<std::string>(const std::string&)>;

  std::string scheme;
  /// A missing port is 0.
  std::vector<net::HostPort> servers;
  /// Without the leading slash.
  std::string path;
  std::map<std::string, std::string> parameters;

  /// The errors never quote a parameter's value.
  static Result<ServerUrl> parse(std::string_view text);

  /// Fails with INVALID_ARGUMENT if there is any other parameter.
  Result<> allow_only(std::initializer_list<std::string_view> names) const;
  std::string parameter(const std::string& name, std::string fallback = {}) const;
  /// A parameter from 1 ms to an hour.
  Result<std::chrono::milliseconds> duration(const std::string& name, std::chrono::milliseconds fallback) const;
  void set_default_port(std::uint16_t port);
  /// Reads the files that the parameters ca_file, cert_file and key_file name.
  Result<std::shared_ptr<net::TlsClient>> tls() const;
  /// The same if the scheme ends in "+https". Otherwise returns null, and refuses those parameters.
  Result<std::shared_ptr<net::TlsClient>> tls_by_scheme() const;
  /// Reads the parameters username and password_file, or else the variables PREFIX_USERNAME and PREFIX_PASSWORD.
  Result<ServerLogin> login(const std::string& prefix, const Environment& environment) const;
};

/// Reads a file that people edit, or a secret, and normalizes its encoding and line ends. Blocks.
Result<std::string> read_edited_file(const std::string& path);
/// The same without white space at the ends.
Result<std::string> read_token_file(const std::string& path);

}  // namespace skerry::http::internal
