// SPDX-License-Identifier: Apache-2.0
//
// The headers in which a proxy tells a server about a request, and which a client must therefore not be able to set.
// Names count in every spelling (header_spelling.h). Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/http/headers.h"

namespace skerry::platform::gateway {

/// X-Forwarded-*, Forwarded and X-Real-IP.
bool is_forwarding_header(std::string_view name);

/// X-Original-URL and its like, which some servers obey instead of the path that the gateway has authorised.
bool is_override_header(std::string_view name);

/// True-Client-IP and its like, which particular proxies and CDNs send, and frameworks believe.
bool is_vendor_header(std::string_view name);

/// X-HTTP-Method-Override and its like, from which many frameworks take the method.
bool is_method_override(std::string_view name);

/// Whether forwarding removes or overwrites this header, so that a stage must set it in RequestContext::header_edits.
bool is_replaced_when_forwarded(std::string_view name);

/// Only a trusted proxy may send `trusted_headers`, which are in lower case, and nobody may send any other header that
/// is known to name a client, a host, a scheme or a path. Nor `baggage`, which services believe and pass on.
void remove_untrusted_headers(http::Headers& headers, bool from_trusted_proxy,
                              const std::vector<std::string>& trusted_headers);

}  // namespace skerry::platform::gateway
