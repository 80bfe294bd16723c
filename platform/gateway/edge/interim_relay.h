// SPDX-License-Identifier: Apache-2.0
//
// Passes an upstream's interim responses, such as 103 Early Hints, on to the client. It applies to every route, so it
// is a local variable of the forwarding task instead of a stage with a coroutine frame of its own.
#pragma once

#include "skerry/http/interim.h"

namespace skerry::platform::gateway {

struct Route;

/// `route` must outlive the result. Has no effect in a background task, such as a mirror or a cache refresh.
http::InterimObserver relay_interim_responses(const Route& route);

}  // namespace skerry::platform::gateway
