// SPDX-License-Identifier: Apache-2.0
//
// AcmeClient orders certificates from an ACME server (RFC 8555). Use it from one task at a time.
#pragma once

#include <boost/describe/class.hpp>

#include <functional>
#include <string>

#include "platform/gateway/acme/acme_settings.h"
#include "skerry/auth/internal/provider_client.h"
#include "skerry/auth/key.h"

namespace skerry::platform::gateway {

/// What the gateways must present while the server validates a name.
struct AcmeChallenge {
  std::string host;
  std::string token;
  std::string key_authorization;

  bool operator==(const AcmeChallenge&) const = default;
};
BOOST_DESCRIBE_STRUCT(AcmeChallenge, (), (host, token, key_authorization))

class AcmeClient {
 public:
  /// Returns once every gateway presents the challenge.
  using Present = std::function<Task<>(AcmeChallenge)>;

  /// `settings` must outlive this. A null `tls` trusts the system's CAs.
  AcmeClient(const AcmeSettings& settings, std::shared_ptr<net::TlsClient> tls, auth::Key account, Present present);

  /// Returns a new key followed by its certificate chain, as PEM. Registers the account if need be. If the server asks
  /// for a pause, the error has it (skerry/resilience/retry_after.h).
  Task<std::string> obtain(std::string host);

 private:
  Task<> open_account();
  /// Fails with PERMISSION_DENIED if another type of challenge might succeed.
  Task<std::string> order(std::string host, std::string type);
  Task<> authorize(std::string url, std::string host, std::string type);
  /// Has the server check the challenge of the authorization at `url`.
  Task<> validate(std::string url, std::string challenge_url);
  /// Returns the resource's JSON as soon as its status is not `waiting`.
  Task<std::string> await_status(std::string url, std::string waiting);
  /// An empty payload only reads the resource.
  Task<http::Response> post(std::string url, std::string payload);
  /// Fails unless the status is 2xx.
  Task<http::Response> call(std::string method, std::string url, std::string body);

  const AcmeSettings& settings_;
  auth::internal::ProviderClient http_;
  const auth::Key key_;
  /// The account's public key, in the form whose hash is its thumbprint (RFC 7638).
  const std::string jwk_;
  const Present present_;
  std::string nonce_url_;
  std::string order_url_;
  std::string account_url_;
  std::string nonce_;
};

}  // namespace skerry::platform::gateway
