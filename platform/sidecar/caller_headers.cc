// SPDX-License-Identifier: Apache-2.0
#include "platform/sidecar/caller_headers.h"

#include "skerry/auth/identity_headers.h"
#include "skerry/http/internal/header_spelling.h"
#include "skerry/http/internal/trailer_filter.h"
#include "skerry/process/internal/caller_rules.h"

namespace skerry::platform {
namespace {

using http::internal::reads_as_header;
using http::internal::remove_headers_if;

constexpr std::string_view kClientCertHeader = "x-forwarded-client-cert";

bool is_auth_header(std::string_view name) {
  return reads_as_header(name.substr(0, auth::kIdentityHeaderPrefix.size()), auth::kIdentityHeaderPrefix);
}

const net::TlsInfo* tls_of(const http::Request& request) {
  return request.connection ? request.connection->tls.get() : nullptr;
}

}  // namespace

void name_caller(http::Request& request) {
  const net::TlsInfo* tls = tls_of(request);
  // Without mutual TLS of its own, the sidecar may be behind a proxy that describes the client's certificate.
  const bool has_verified = tls != nullptr && tls->peer;
  remove_headers_if(request.headers, [has_verified](std::string_view name) {
    return reads_as_header(name, kCallerHeader) || (has_verified && reads_as_header(name, kClientCertHeader));
  });
  http::internal::remove_trailers_if(request.body, [](std::string_view name) {
    return reads_as_header(name, kCallerHeader) || reads_as_header(name, kClientCertHeader) || is_auth_header(name);
  });
  // An ID that is not a valid header value leaves the caller unnamed.
  if (const auto id = internal::spiffe_id_of(tls)) (void)request.headers.add(kCallerHeader, *id);
}

bool remove_untrusted_auth_headers(http::Request& request, const std::vector<std::string>& trusted) {
  if (!internal::is_unlisted_caller(tls_of(request), trusted)) return false;
  return remove_headers_if(request.headers, is_auth_header);
}

}  // namespace skerry::platform
