// SPDX-License-Identifier: Apache-2.0
//
// The settings of `tls.acme`.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/settings/setting_types.h"

namespace skerry::platform::gateway {

inline constexpr std::string_view kHttpChallenge = "http-01";
inline constexpr std::string_view kTlsChallenge = "tls-alpn-01";
inline constexpr std::string_view kDnsChallenge = "dns-01";

/// Whether the text consists of labels of lower-case letters, digits and dashes, and is no IP address.
bool is_dns_name(std::string_view text);

/// "shop.example" for "*.shop.example" and for itself.
inline std::string_view without_wildcard(std::string_view host) { return host.substr(host.starts_with("*.") ? 2 : 0); }

struct ExternalAccountSettings {
  std::string key_id;
  Secret hmac_key;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const ExternalAccountSettings&) const = default;
};

struct AcmeSettings {
  std::vector<std::string> hosts;
  FilePath storage;
  bool accept_terms = false;
  std::string email;
  std::string directory = "https://acme-v02.api.letsencrypt.org/directory";
  FilePath ca;
  std::vector<std::string> challenges = {std::string(kTlsChallenge), std::string(kHttpChallenge)};
  FilePath dns_command;
  std::chrono::milliseconds dns_delay = std::chrono::minutes(1);
  std::optional<ExternalAccountSettings> external_account;
  Secret shared_secret;
  std::chrono::milliseconds retry_delay = std::chrono::minutes(2);

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const AcmeSettings&) const = default;
};

}  // namespace skerry::platform::gateway
