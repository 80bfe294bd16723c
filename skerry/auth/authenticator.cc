// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/authenticator.h"

#include <algorithm>

#include "skerry/auth/internal/credential_schemes.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/cookie.h"
#include "skerry/http/internal/characters.h"

namespace skerry::auth {
namespace {

Result<std::string_view> after_scheme(Result<std::string_view> value, std::string_view scheme) {
  if (!value) return value;
  if (!http::internal::equals_ignoring_case(value->substr(0, value->find(' ')), scheme)) return std::string_view();
  return trim_start(value->substr(scheme.size()), " ");
}

}  // namespace

Credentials Credentials::of(const http::Request& request) {
  const net::TlsInfo* tls = request.connection ? request.connection->tls.get() : nullptr;
  return {.headers = &request.headers, .certificate = tls != nullptr && tls->peer ? &*tls->peer : nullptr};
}

Result<std::string_view> Credentials::header(std::string_view name) const {
  std::optional<std::string_view> found;
  for (const http::Headers::Field field : *headers) {
    if (field.name != name) continue;
    if (found) return fail(Error::unauthenticated("the request has several {} headers; send only one", name));
    found = field.value;
  }
  return found.value_or("");
}

Result<std::string_view> Credentials::authorization(std::string_view scheme) const {
  return after_scheme(header("authorization"), scheme);
}

BearerAuthenticator::BearerAuthenticator(CredentialSource source)
    : token_source_(internal::normalized(std::move(source))) {}

std::string BearerAuthenticator::expected() const {
  const auto& [header, scheme, cookie] = token_source_;
  if (header.empty()) return fmt::format("the cookie {}", cookie);
  std::string text = header == "authorization" && scheme == "Bearer"
                         ? "a bearer token"
                         : fmt::format("the header {}: {}{}TOKEN", header, scheme, scheme.empty() ? "" : " ");
  if (!cookie.empty()) text += " or the cookie " + cookie;
  return text;
}

std::string BearerAuthenticator::challenge(bool rejected) const {
  return (token_source_.scheme.empty() ? "Bearer" : token_source_.scheme) +
         (rejected ? R"( error="invalid_token")" : "");
}

Result<std::string_view> BearerAuthenticator::presented_token(Credentials credentials) const {
  const auto& [header, scheme, cookie] = token_source_;
  Result<std::string_view> token = credentials.header(header);
  if (!scheme.empty()) token = after_scheme(std::move(token), scheme);
  if (!token || !token->empty() || cookie.empty()) return token;
  bool is_found = false;
  for (const auto& [name, value] : http::parse_cookies(*credentials.headers)) {
    if (name != cookie) continue;
    if (is_found) return fail(Error::unauthenticated("the request has several {} cookies; send only one", name));
    is_found = true;
    token = value;
  }
  return token;
}

Task<IdentityPtr> CertificateAuthenticator::authenticate(Credentials credentials) {
  const net::TlsIdentity* peer = credentials.certificate;
  if (peer == nullptr) co_return IdentityPtr();
  Identity identity{.subject = peer->uris.empty() ? peer->common_name : peer->uris.front()};
  if (identity.subject.empty() && !peer->dns_names.empty()) identity.subject = peer->dns_names.front();
  if (identity.subject.empty())
    co_return Error::unauthenticated("the client certificate has no URI, common name or DNS name");
  identity.claims = {{"subject_dn", {peer->subject}},
                     {"common_name", {peer->common_name}},
                     {"dns_names", peer->dns_names},
                     {"uris", peer->uris}};
  co_return std::make_shared<const Identity>(std::move(identity));
}

}  // namespace skerry::auth
