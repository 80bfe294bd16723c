// SPDX-License-Identifier: Apache-2.0
//
// An Authenticator verifies one kind of credentials. The gateway and services use the same ones; guard.h applies one to
// HTTP routes and gRPC methods.
#pragma once

#include <string>
#include <string_view>

#include "skerry/async/task.h"
#include "skerry/auth/credential_source.h"
#include "skerry/auth/identity.h"
#include "skerry/http/message.h"

namespace skerry::auth {

/// The parts of a request that can identify its sender. They must outlive the task that checks them.
struct Credentials {
  const http::Headers* headers = nullptr;
  /// The client certificate that the listener has verified, or null.
  const net::TlsIdentity* certificate = nullptr;

  static Credentials of(const http::Request& request);
  /// Returns the value of a lower-case header, or an empty view. Fails with UNAUTHENTICATED if it is repeated, because
  /// the next server might read the other value.
  Result<std::string_view> header(std::string_view name) const;
  /// Returns what follows `scheme` in the Authorization header, or an empty view. Fails like header().
  Result<std::string_view> authorization(std::string_view scheme) const;
};

/// Implementations must be thread-safe.
class Authenticator {
 public:
  virtual ~Authenticator() = default;
  /// Returns null if there are no credentials of this kind. Fails with UNAUTHENTICATED if they are invalid, and with
  /// UNAVAILABLE if they cannot be checked now. Messages are safe to show to the caller.
  virtual Task<IdentityPtr> authenticate(Credentials credentials) = 0;
  /// What a caller should send, such as "a bearer token".
  virtual std::string expected() const = 0;
  /// The WWW-Authenticate header of a 401 response, or empty. `rejected` means that the caller did send credentials.
  virtual std::string challenge(bool /*rejected*/) const { return {}; }
  /// Where the credentials are, for the OpenAPI document. By default, in neither a header nor a cookie.
  virtual CredentialSource credential_source() const { return {.header = ""}; }
};

/// The base of authenticators that read a bearer token (RFC 6750), by default from `Authorization: Bearer`.
class BearerAuthenticator : public Authenticator {
 public:
  BearerAuthenticator() : BearerAuthenticator(CredentialSource()) {}
  explicit BearerAuthenticator(CredentialSource source);

  std::string expected() const override;
  std::string challenge(bool rejected) const override;
  CredentialSource credential_source() const override { return token_source_; }

 protected:
  /// Returns the token, or an empty view. Fails with UNAUTHENTICATED if its header or cookie is repeated.
  Result<std::string_view> presented_token(Credentials credentials) const;

 private:
  CredentialSource token_source_;
};

/// Identifies callers by their client certificate. The subject is its first URI name, or else its common name, or else
/// its first DNS name. The claims are `subject_dn`, `common_name`, `dns_names` and `uris`.
class CertificateAuthenticator final : public Authenticator {
 public:
  Task<IdentityPtr> authenticate(Credentials credentials) override;
  std::string expected() const override { return "a client certificate"; }
};

}  // namespace skerry::auth
