// SPDX-License-Identifier: Apache-2.0
//
// A resolver that may stop updating a list while that list is empty, so that unknown names cost nothing in the long
// run. http::Client asks it again for each request that finds no endpoint.
#pragma once

#include "skerry/http/resolver.h"

namespace skerry::http::internal {

class OnDemandResolver : public Resolver {};

}  // namespace skerry::http::internal
