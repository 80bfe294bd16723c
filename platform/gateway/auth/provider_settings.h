// SPDX-License-Identifier: Apache-2.0
//
// The entries of `gateway.auth`. Each names one way to authenticate.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/settings/fields.h"
#include "skerry/auth/credential_source.h"
#include "skerry/auth/identity_provider.h"
#include "skerry/auth/jwt.h"

namespace skerry::platform::gateway {

struct JwtSettings {
  auth::JwtRules rules;
  auth::JwksOptions jwks;
  std::vector<Secret> public_keys;
  Secret secret;
  auth::CredentialSource source;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const JwtSettings&) const = default;
};

struct ApiKeySettings {
  std::string header = "x-api-key";

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const ApiKeySettings&) const = default;
};

struct BasicUserSettings {
  Secret password_hash;
  std::vector<std::string> scopes;
  std::vector<std::string> roles;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const BasicUserSettings&) const = default;
};

struct BasicSettings {
  std::map<std::string, BasicUserSettings> users;

  void declare(Fields& fields);
  bool operator==(const BasicSettings&) const = default;
};

struct IntrospectionSettings {
  std::string url;
  std::string client_id;
  Secret client_secret;
  std::string audience;
  std::chrono::milliseconds cache_ttl{30'000};
  auth::ClaimNames claim_names;
  bool accept_bound_tokens = false;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const IntrospectionSettings&) const = default;
};

struct ForwardAuthSettings {
  std::string url;
  std::vector<std::string> request_headers = {"accept", "authorization", "cookie"};
  std::vector<std::string> upstream_headers;
  std::string subject_header;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const ForwardAuthSettings&) const = default;
};

enum class ClientAuthMethod : std::uint8_t { kClientSecretBasic, kClientSecretPost };
BOOST_DESCRIBE_ENUM(ClientAuthMethod, kClientSecretBasic, kClientSecretPost)

/// An empty URL is taken from the discovery document.
struct OidcEndpoints {
  std::string authorization, token, jwks, userinfo, end_session;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const OidcEndpoints&) const = default;
};

struct OidcSettings {
  std::string issuer;
  std::string client_id;
  Secret client_secret;
  std::string redirect_url;
  Secret cookie_secret;
  std::vector<std::string> scopes = {"openid", "profile", "email"};
  bool userinfo = false;
  std::vector<std::string> session_claims;
  std::chrono::milliseconds session_lifetime = std::chrono::hours(8);
  std::string logout_path = "/oauth2/logout";
  std::string post_logout_url;
  std::vector<std::string> trusted_origins;
  auth::ClaimNames claim_names;
  std::vector<std::string> other_origins;
  std::vector<std::string> other_issuers;
  ClientAuthMethod client_auth = ClientAuthMethod::kClientSecretBasic;
  OidcEndpoints endpoints;
  std::map<std::string, std::string> parameters;
  bool refresh = false;
  bool pass_access_token = false;
  bool logout_hint = false;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const OidcSettings&) const = default;
};

/// Further places for a provider's token or key. Each may be empty.
struct CredentialPlaces {
  std::string header, scheme, query, websocket_protocol, cookie;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const CredentialPlaces&) const = default;
};

struct ProviderSettings {
  std::optional<JwtSettings> jwt;
  std::optional<ApiKeySettings> api_key;
  std::optional<BasicSettings> basic;
  bool client_certificate = false;
  std::optional<IntrospectionSettings> introspection;
  std::optional<ForwardAuthSettings> forward;
  std::optional<OidcSettings> oidc;
  std::optional<CredentialPlaces> also_from;
  std::vector<std::string> forward_claims;
  std::chrono::milliseconds timeout = auth::ProviderConnection().timeout;
  FilePath ca;

  void declare(Fields& fields);
  Result<> validate() const;
  bool operator==(const ProviderSettings&) const = default;
};

}  // namespace skerry::platform::gateway
