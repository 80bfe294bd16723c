// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/authenticator.h"

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/http/internal/characters.h"

namespace skerry::auth {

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
  Result<std::string_view> value = header("authorization");
  if (!value) return value;
  if (!http::internal::equals_ignoring_case(value->substr(0, value->find(' ')), scheme)) return std::string_view();
  return trim_start(value->substr(scheme.size()), " ");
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
