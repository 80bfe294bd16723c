// SPDX-License-Identifier: Apache-2.0
//
// The parts of a registry URL: SCHEME://[HOST[:PORT],...][/PATH][?NAME=VALUE&...].
#pragma once

#include "skerry/discovery/registries/service_limit.h"
#include "skerry/http/internal/server_url.h"

namespace skerry::discovery {

using RegistryUrl = http::internal::ServerUrl;
using http::internal::read_edited_file;
using http::internal::read_token_file;

/// Reads the parameter max_services.
Result<ServiceLimit> service_limit_of(const RegistryUrl& url);

}  // namespace skerry::discovery
