// SPDX-License-Identifier: Apache-2.0
//
// Checks the options of a service or a sidecar without running it. Errors are INVALID_ARGUMENT and name the option.
#pragma once

#include <string>

#include "skerry/base/result.h"
#include "skerry/net/address.h"
#include "skerry/process/options.h"

namespace skerry::platform {

struct ServiceAddresses {
  net::HostPort listen;
  net::HostPort admin;
};

/// Reads the variables that every Service takes. A wildcard address is accepted without an address to advertise.
Result<ServiceAddresses> check_service_variables(const std::string& service, const ReadEnvironment& environment);

}  // namespace skerry::platform
