// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/provider.h"

#include "platform/gateway/auth/forward_auth.h"
#include "platform/gateway/auth/oidc_login.h"
#include "platform/gateway/key_folder.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/stage/setup.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/auth/api_keys.h"
#include "skerry/auth/basic_authenticator.h"
#include "skerry/auth/introspection.h"
#include "skerry/base/internal/text.h"
#include "skerry/net/internal/service_tls_client.h"

namespace skerry::platform::gateway {
namespace {

using MadeProvider = Result<std::shared_ptr<AuthProvider>>;

/// Adapts one of the library's authenticators.
class CredentialsProvider : public AuthProvider {
 public:
  explicit CredentialsProvider(std::shared_ptr<auth::Authenticator> authenticator, std::string secret_header = {})
      : authenticator_(std::move(authenticator)), secret_header_(std::move(secret_header)) {}

  Task<auth::IdentityPtr> authenticate(RequestContext* context, AuthReply* /*reply*/) override {
    return authenticator_->authenticate(auth::Credentials::of(context->request));
  }
  std::string expected() const override { return authenticator_->expected(); }
  std::string challenge(bool rejected) const override { return authenticator_->challenge(rejected); }
  void remove_credentials(http::Headers& headers) const override {
    if (!secret_header_.empty()) headers.remove(secret_header_);
  }

 private:
  const std::shared_ptr<auth::Authenticator> authenticator_;
  const std::string secret_header_;
};

class JwksProvider final : public CredentialsProvider {
 public:
  JwksProvider(std::string name, const std::shared_ptr<auth::JwtAuthenticator>& tokens)
      : CredentialsProvider(tokens), name_(std::move(name)), issuer_(tokens->provider()) {}

  /// Keeps the keys fresh without traffic. It does not start at once, because the issuer may be a service that starts
  /// together with the gateway, and requests fail fast after a failed fetch.
  Task<> run() override {
    for (;;) {
      co_await skerry::internal::pause_between_rounds(kPollInterval);
      issuer_->poll();
    }
  }

  void report(std::vector<MechanismState>& states) const override {
    const std::optional<Error> failure = issuer_->last_failure();
    states.push_back({.kind = "jwks",
                      .name = name_,
                      .state = failure ? "failing" : "ok",
                      .reason = failure ? failure->message() : ""});
  }

 private:
  static constexpr std::chrono::seconds kPollInterval{10};

  const std::string name_;
  auth::IdentityProvider* const issuer_;
};

class ApiKeyProvider final : public CredentialsProvider {
 public:
  ApiKeyProvider(const std::shared_ptr<auth::ApiKeyAuthenticator>& keys, std::string header,
                 std::shared_ptr<skerry::etcd::Client> registry)
      : CredentialsProvider(keys, std::move(header)), keys_(keys.get()), registry_(std::move(registry)) {}

  Task<> run() override {
    if (!registry_)
      co_await Error::failed_precondition("API keys are stored in the registry; start the gateway with --etcd");
    co_await keys_->follow(registry_);
  }

 private:
  auth::ApiKeyAuthenticator* const keys_;
  const std::shared_ptr<skerry::etcd::Client> registry_;
};

Result<std::vector<auth::Key>> fixed_jwt_keys(const JwtSettings& settings) {
  const auto as_list = [](Result<auth::Key> key) -> Result<std::vector<auth::Key>> {
    if (!key) return fail(std::move(key));
    return std::vector<auth::Key>{*std::move(key)};
  };
  if (!settings.secret.value.empty()) return as_list(auth::Key::from_secret(settings.secret.value));
  std::vector<auth::Key> keys;
  for (const Secret& text : settings.public_keys) {
    Result<std::vector<auth::Key>> read =
        text.value.starts_with('{') ? auth::Key::from_jwks(text.value) : as_list(auth::Key::from_pem(text.value));
    if (!read) return fail(std::move(read).error().annotate("public_keys (text or file:PATH)"));
    keys.insert(keys.end(), read->begin(), read->end());
  }
  return keys;
}

MadeProvider make_jwt_provider(const std::string& name, const JwtSettings& settings,
                               const auth::ProviderConnection& connection) {
  Result<std::vector<auth::Key>> keys = fixed_jwt_keys(settings);
  if (!keys) return fail(std::move(keys));
  const auto tokens = std::make_shared<auth::JwtAuthenticator>(auth::JwtOptions{.rules = settings.rules,
                                                                                .keys = *std::move(keys),
                                                                                .jwks = settings.jwks,
                                                                                .connection = connection,
                                                                                .source = settings.source});
  if (tokens->provider() == nullptr) return std::make_shared<CredentialsProvider>(tokens);
  return std::make_shared<JwksProvider>(name, tokens);
}

MadeProvider make_auth_provider(const GatewayOptions& options, const std::string& name,
                                const ProviderSettings& settings) {
  const auto& dry_run = options.settings.get<DryRun>();
  if (dry_run.incomplete_providers.contains(name)) return std::make_shared<CredentialsProvider>(nullptr);
  auth::ProviderConnection connection{
      .timeout = settings.timeout, .resolver = options.resolver, .key_folder = options.settings.get<KeyFolder>().path};
  // Under mutual TLS, a provider that is a service accepts only the gateway's identity. Other hosts never see it.
  connection.tls = std::dynamic_pointer_cast<net::internal::ServiceTlsClient>(options.upstream_tls);
  if (!settings.ca.value.empty() && !dry_run.is_on) {
    auto tls = net::TlsClient::make({.ca = settings.ca.value});
    if (!tls) return fail(std::move(tls));
    connection.tls = *std::move(tls);
  }
  if (settings.jwt) return make_jwt_provider(name, *settings.jwt, connection);
  if (settings.oidc)
    return std::make_shared<OidcLogin>(name, *settings.oidc, connection, options.server.http1.max_head_bytes);
  if (settings.forward) return std::make_shared<ForwardAuth>(*settings.forward, connection);
  if (settings.api_key) {
    std::string header = settings.api_key->header;
    make_lower_case(header);
    return std::make_shared<ApiKeyProvider>(std::make_shared<auth::ApiKeyAuthenticator>(header), header,
                                            options.registry);
  }
  if (settings.basic) {
    std::map<std::string, auth::BasicUser> users;
    for (const auto& [user, entry] : settings.basic->users)
      users[user] = {entry.password_hash.value, entry.scopes, entry.roles};
    return std::make_shared<CredentialsProvider>(std::make_shared<auth::BasicAuthenticator>(std::move(users), name),
                                                 "authorization");
  }
  if (const auto& given = settings.introspection) {
    return std::make_shared<CredentialsProvider>(std::make_shared<auth::IntrospectionAuthenticator>(
        auth::IntrospectionOptions{.url = given->url,
                                   .client_id = given->client_id,
                                   .client_secret = given->client_secret.value,
                                   .audience = given->audience,
                                   .cache_ttl = given->cache_ttl,
                                   .claim_names = given->claim_names,
                                   .connection = connection,
                                   .accept_bound_tokens = given->accept_bound_tokens}));
  }
  return std::make_shared<CredentialsProvider>(std::make_shared<auth::CertificateAuthenticator>());
}

}  // namespace

auth::CredentialSource credential_source_of(const std::string& name, const ProviderSettings& settings) {
  if (settings.jwt) return settings.jwt->source;
  if (settings.introspection) return {};
  if (settings.api_key) return {.header = settings.api_key->header};
  if (settings.basic) return {.scheme = "Basic"};
  return {.header = "", .cookie = settings.oidc ? session_cookie_name(name, *settings.oidc) : ""};
}

Result<std::shared_ptr<AuthProvider>> auth_provider(Setup& setup, const std::string& name,
                                                    const ProviderSettings& settings) {
  MadeProvider provider = setup.component<AuthProvider>(
      name, settings, [&] { return make_auth_provider(setup.options(), name, settings); });
  if (!provider) return fail(std::move(provider).error().annotate("gateway.auth." + name));
  return provider;
}

}  // namespace skerry::platform::gateway
