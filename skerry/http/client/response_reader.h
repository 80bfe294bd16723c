// SPDX-License-Identifier: Apache-2.0
//
// Marks the body of a received response. If that is too large, the handler's own client is not to blame.
#pragma once

#include "skerry/http/body.h"

namespace skerry::http::internal {

class ResponseReader : public BodyReader {};

}  // namespace skerry::http::internal
