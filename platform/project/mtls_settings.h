// SPDX-License-Identifier: Apache-2.0
//
// The project file's `platform.mtls` and `policies`. docs/operate/mtls.md is the reference.
#pragma once

#include <boost/json/fwd.hpp>

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform {

/// The identity of the gateway, and of the platform's other calls to services.
inline constexpr const char* kPlatformIdentity = "gateway";
inline constexpr std::size_t kMaxPolicies = 1000;

struct Policy {
  /// Service names or "*". `from` also takes "gateway" and SPIFFE IDs.
  std::vector<std::string> from;
  std::vector<std::string> to;
  std::string path_prefix = {};
  std::vector<std::string> methods = {};
  static constexpr std::array<std::string_view, 2> kRequiredFields{"from", "to"};
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(Policy, (), (from, to, path_prefix, methods))

struct MtlsSettings {
  std::string trust_domain = "skerry.local";
  std::chrono::seconds certificate_lifetime = std::chrono::hours(24);
  /// A directory with ca.crt and ca.key. Empty: a CA in the data directory, created at the first start.
  std::filesystem::path authority = {};
  std::vector<Policy> policies = {};

  std::string spiffe_id(const std::string& service) const;
  /// The value of SKERRY_ALLOWED_CALLERS for a service; empty if no policy names it.
  std::string caller_rules(const std::string& service) const;
  /// Fails for a policy that names something other than `services`.
  Result<> check_names(const std::vector<std::string>& services) const;
};

/// Removes both keys from a project file whose scalars are all strings. Returns nothing if mutual TLS is off.
Result<std::optional<MtlsSettings>> take_mtls_settings(boost::json::value& project,
                                                       const std::filesystem::path& folder);

}  // namespace skerry::platform
