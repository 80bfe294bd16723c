// SPDX-License-Identifier: Apache-2.0
//
// Moves a token or a key from where a client has put it to the header that its provider reads. Browsers cannot set
// headers on a WebSocket or an EventSource. The upstream sees a request as if it had come with that header.
#pragma once

#include <string>
#include <string_view>

#include "platform/gateway/auth/provider_settings.h"
#include "skerry/http/head.h"

namespace skerry::platform::gateway {

/// A credential that is already in `usual` takes precedence, but all places are cleared. Returns the subprotocol with
/// which to accept a WebSocket if the upstream chooses none, or else nothing. Fails with UNAUTHENTICATED if a place has
/// several values.
Result<std::string> gather_credential(const CredentialPlaces& places, auth::CredentialSource usual,
                                      http::RequestHead& request);
void remove_query_credential(const CredentialPlaces& places, http::RequestHead& request);

}  // namespace skerry::platform::gateway
