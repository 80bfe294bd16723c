// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/sidecar/caller_headers.h"

#include <algorithm>

#include "skerry/auth/identity_headers.h"
#include "skerry/process/internal/caller_rules.h"

namespace skerry::cmd {
namespace {

const net::TlsInfo* tls_of(const http::Request& request) {
  return request.connection ? request.connection->tls.get() : nullptr;
}

/// `matches` gets each name as the program might read it. Returns whether any header was removed.
template <class Matches>
bool remove_headers_if(http::Headers& headers, const Matches& matches) {
  std::vector<std::string> names;
  for (const http::Headers::Field field : headers) {
    if (matches(internal::folded_header_name(field.name))) names.emplace_back(field.name);
  }
  for (const std::string& name : names) headers.remove(name);
  return !names.empty();
}

}  // namespace

void name_caller(http::Request& request) {
  const net::TlsInfo* tls = tls_of(request);
  // Without mutual TLS of its own, the sidecar may be behind a proxy that describes the client's certificate.
  const bool has_verified = tls != nullptr && tls->peer;
  remove_headers_if(request.headers, [has_verified](std::string_view name) {
    return name == kCallerHeader || (has_verified && name == "x-forwarded-client-cert");
  });
  // An ID that is not a valid header value leaves the caller unnamed.
  if (const auto id = internal::spiffe_id_of(tls)) (void)request.headers.add(kCallerHeader, *id);
}

bool remove_untrusted_auth_headers(http::Request& request, const std::vector<std::string>& trusted) {
  const std::optional<std::string_view> id = internal::spiffe_id_of(tls_of(request));
  const auto names_caller = [&id](std::string_view entry) {
    return entry == "*" || entry == *id || entry == id->substr(id->rfind('/') + 1);
  };
  if (!id || std::ranges::any_of(trusted, names_caller)) return false;
  return remove_headers_if(request.headers,
                           [](std::string_view name) { return name.starts_with(auth::kIdentityHeaderPrefix); });
}

}  // namespace skerry::cmd
