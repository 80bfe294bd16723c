// SPDX-License-Identifier: Apache-2.0
//
// A trigger or a sidecar posts events to a path of a program, which trusts whatever arrives there. Callers must not
// reach that path, in any spelling that some web framework takes for it.
#pragma once

#include <string>
#include <string_view>

#include "skerry/http/message.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {

/// Stands for the name of a service where events go to a URL.
inline std::string delivery_origin(const http::Uri& url) { return url.scheme + "://" + url.authority(); }

/// Ignores case, escapes, repeated and final slashes, dot segments and path parameters.
bool is_same_delivery_path(std::string_view one, std::string_view other);

/// Whether a program that receives events at `path` could take the request for one. At the path itself, that is all but
/// a plain GET or HEAD. Below it, that is whatever has the headers of a CloudEvent.
bool may_pass_for_event(const http::Request& request, std::string_view path);

}  // namespace skerry::platform::gateway
