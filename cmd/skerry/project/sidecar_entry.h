// SPDX-License-Identifier: Apache-2.0
//
// A service's `sidecar` setting, which becomes the command line of `skerry sidecar`.
#pragma once

#include <boost/json/fwd.hpp>

#include <filesystem>
#include <string>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::cmd {

struct ServiceEntry;

/// Turns `true` or a mapping into a list of options, and `false` into null. Every scalar is a string. Fails with
/// INVALID_ARGUMENT that names the key.
Result<boost::json::value> read_sidecar_options(const boost::json::value& setting, const std::filesystem::path& folder);

/// The arguments of `skerry` that run the service's command behind a sidecar. Precondition: the service has one.
std::vector<std::string> sidecar_arguments(const ServiceEntry& service);

}  // namespace skerry::cmd
