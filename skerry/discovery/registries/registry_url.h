// SPDX-License-Identifier: Apache-2.0
//
// The parts of a registry URL: SCHEME://[HOST[:PORT],...][/PATH][?NAME=VALUE&...].
#pragma once

#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/discovery/registries/service_limit.h"
#include "skerry/net/address.h"
#include "skerry/net/tls.h"

namespace skerry::discovery {

struct RegistryUrl {
  std::string scheme;
  /// A missing port is 0.
  std::vector<net::HostPort> servers;
  /// Without the leading slash.
  std::string path;
  std::map<std::string, std::string> parameters;

  /// The errors never quote a parameter's value.
  static Result<RegistryUrl> parse(std::string_view text);

  /// Fails with INVALID_ARGUMENT if there is any other parameter.
  Result<> allow_only(std::initializer_list<std::string_view> names) const;
  std::string parameter(const std::string& name, std::string fallback = {}) const;
  void set_default_port(std::uint16_t port);
  /// Reads the parameter max_services.
  Result<ServiceLimit> service_limit() const;
  /// Reads the files that the parameters ca_file, cert_file and key_file name.
  Result<std::shared_ptr<net::TlsClient>> tls() const;
};

/// Reads a file that people edit, or a secret, and normalizes its encoding and line ends. Blocks.
Result<std::string> read_registry_file(const std::string& path);
/// The same without white space at the ends.
Result<std::string> read_token_file(const std::string& path);

}  // namespace skerry::discovery
