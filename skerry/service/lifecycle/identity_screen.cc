// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/identity_screen.h"

#include "skerry/auth/identity_headers.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/internal/header_spelling.h"
#include "skerry/process/internal/caller_rules.h"
#include "skerry/telemetry/log.h"

namespace skerry::internal {

IdentityScreen::IdentityScreen(std::string_view trusted) {
  if (trusted.empty()) trusted = "gateway";
  while (!trusted.empty()) trusted_.emplace_back(trim(take_until(trusted, ',')));
}

void IdentityScreen::screen(http::Request& request) {
  const net::TlsInfo* tls = request.connection ? request.connection->tls.get() : nullptr;
  if (!is_unlisted_caller(tls, trusted_)) return;
  bool names_user = false;
  http::internal::remove_headers_if(request.headers, [&](std::string_view name) {
    if (!name.starts_with(auth::kIdentityHeaderPrefix)) return false;
    names_user = true;
    return true;
  });
  if (!names_user || has_warned_.exchange(true)) return;
  log::warning("removing x-skerry-auth-* headers from a caller that SKERRY_AUTH_HEADERS_FROM does not list",
               {{"caller", spiffe_id_of(tls).value_or("")}});
}

}  // namespace skerry::internal
