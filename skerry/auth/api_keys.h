// SPDX-License-Identifier: Apache-2.0
//
// API keys. A key has a public ID and 256 random bits, and only its SHA-256 hash is stored. `skerry ctl keys` keeps the
// records in the registry, where ApiKeyAuthenticator follows them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/auth/authenticator.h"
#include "skerry/base/json.h"

namespace skerry::etcd {
class Client;
struct MirrorUpdate;
}  // namespace skerry::etcd

namespace skerry::auth {

/// A record's key in the registry is this prefix followed by its ID. The value is JSON.
inline constexpr std::string_view kApiKeyPrefix = "/skerry/api-keys/";
/// Further records are ignored with a warning.
inline constexpr std::size_t kMaxApiKeys = 1'000'000;

struct ApiKeyRecord {
  std::string subject;
  std::vector<std::string> scopes = {};
  std::vector<std::string> roles = {};
  /// In seconds since 1970.
  std::optional<std::int64_t> expires_at = std::nullopt;
  std::int64_t created_at = 0;
  std::string id = {};
  std::string sha256 = {};
};
BOOST_DESCRIBE_STRUCT(ApiKeyRecord, (), (id, subject, scopes, roles, created_at, expires_at, sha256))

/// Returns a new key, which cannot be recovered later, and sets the record's `id`, `sha256` and `created_at`.
std::string issue_api_key(ApiKeyRecord& record);

class ApiKeyAuthenticator final : public Authenticator {
 public:
  /// `header` is in lower case. In "authorization", the key follows "Bearer".
  explicit ApiKeyAuthenticator(std::string header = "x-api-key") : header_(std::move(header)) {}

  /// Replaces all records.
  void set(const std::vector<ApiKeyRecord>& records);
  /// Keeps the records equal to the registry's until it is cancelled. During an outage, the last ones remain in use.
  Task<> follow(std::shared_ptr<etcd::Client> registry);

  /// Before the first records arrive, waits up to two seconds and then fails with UNAVAILABLE.
  Task<IdentityPtr> authenticate(Credentials credentials) override;
  std::string expected() const override { return "an API key in the " + header_ + " header"; }
  std::string challenge(bool /*rejected*/) const override { return header_ == "authorization" ? "Bearer" : "ApiKey"; }
  CredentialSource credential_source() const override { return {.header = header_}; }

 private:
  struct Entry {
    std::string digest;
    std::optional<std::int64_t> expires_at;
    IdentityPtr identity;
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  static void add(Entries& entries, const ApiKeyRecord& record);
  void apply(const etcd::MirrorUpdate& update);
  Result<IdentityPtr> find(std::string_view key);

  const std::string header_;
  Event loaded_;
  std::shared_mutex mutex_;
  Entries entries_;
};

}  // namespace skerry::auth
