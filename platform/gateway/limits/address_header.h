// SPDX-License-Identifier: Apache-2.0
//
// A limit by X-Forwarded-For, X-Real-IP or Forwarded means the client's address. A client can write parts of these
// headers, so the limit counts the address that trusted proxies report, never the header's text. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "platform/gateway/gateway_options.h"
#include "platform/gateway/limits/limit_settings.h"
#include "platform/gateway/stage/request_context.h"

namespace skerry::platform::gateway {

/// Which of the three headers the limit names, in lower case. Empty for any other limit.
std::string_view address_header_of(const LimitBy& by);

/// The address that a limit by that header counts.
std::string address_in(std::string_view header, const RequestContext& context, const GatewayOptions& options);

}  // namespace skerry::platform::gateway
