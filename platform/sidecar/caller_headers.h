// SPDX-License-Identifier: Apache-2.0
//
// The program behind a sidecar sees no certificate, only headers. These functions make the headers that describe the
// caller agree with the certificate that the sidecar has verified.
//
// Under mutual TLS, x-skerry-caller is the caller's SPIFFE ID, and x-forwarded-client-cert is removed. Other spellings,
// such as X_Skerry_Caller, count as the same header. Without mutual TLS, x-skerry-auth-* and x-forwarded-client-cert
// arrive as they were sent. Trailers with any of these names are always removed, since some servers read them as
// headers.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/http/message.h"

namespace skerry::platform {

/// The caller's verified SPIFFE ID.
inline constexpr std::string_view kCallerHeader = "x-skerry-caller";

/// Sets kCallerHeader, and removes what the caller itself claims about its certificate.
void name_caller(http::Request& request);

/// Removes the gateway's x-skerry-auth-* headers if the caller has a SPIFFE ID that is not among `trusted`, which has
/// IDs, last segments of IDs, or "*". Returns whether there were any to remove.
bool remove_untrusted_auth_headers(http::Request& request, const std::vector<std::string>& trusted);

}  // namespace skerry::platform
