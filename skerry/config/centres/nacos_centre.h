// SPDX-License-Identifier: Apache-2.0
//
// Nacos as a centre. The namespace "public" and the group "default" of a key stand for those of the URL.
#pragma once

#include "skerry/config/internal/centre.h"
#include "skerry/http/internal/server_url.h"

namespace skerry::config::internal {

Result<std::shared_ptr<Centre>> make_nacos_centre(http::internal::ServerUrl url, const Reader& reader);

}  // namespace skerry::config::internal
