// SPDX-License-Identifier: Apache-2.0
//
// The project file's `platform.mtls` and `policies`. docs/operate/security.md is the reference.
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace skerry::platform {

class Fields;
class SettingValue;

/// The identity of the gateway, and of the platform's other calls to services.
inline constexpr const char* kPlatformIdentity = "gateway";
inline constexpr std::size_t kMaxPolicies = 1000;

struct Policy {
  /// Service names or "*". `from` also takes "gateway" and SPIFFE IDs.
  std::vector<std::string> from;
  std::vector<std::string> to;
  std::string path_prefix = {};
  std::vector<std::string> methods = {};

  void declare(Fields& fields);
  bool operator==(const Policy&) const = default;
};

struct MtlsSettings {
  std::string trust_domain = "skerry.local";
  std::chrono::seconds certificate_lifetime = std::chrono::hours(24);
  /// A directory with ca.crt and ca.key. Empty: a CA in the data directory, created at the first start.
  std::filesystem::path authority = {};
  std::vector<Policy> policies = {};

  std::string spiffe_id(const std::string& service) const;
  /// The value of SKERRY_ALLOWED_CALLERS for a service; empty if no policy names it.
  std::string caller_rules(const std::string& service) const;
  /// Refuses, in the file at `root`, each policy that names something other than `services`.
  void check_names(const SettingValue& root, const std::vector<std::string>& services) const;
  void declare(Fields& fields);
};

/// Reads both keys of the project file at `root`. Returns nothing if mutual TLS is off.
std::optional<MtlsSettings> read_mtls_settings(const SettingValue& root);

}  // namespace skerry::platform
