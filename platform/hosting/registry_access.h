// SPDX-License-Identifier: Apache-2.0
//
// What the commands share when they use a registry of instances.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "skerry/discovery/directory.h"
#include "skerry/net/tls.h"

namespace skerry::platform {

/// Opens the registry at `url`, or the one in `options.etcd` if `url` is empty. Reads YAML files and the process's
/// variables. Errors name --registry.
Result<std::shared_ptr<discovery::Registry>> open_instance_registry(const std::string& url,
                                                                    discovery::RegistryOptions options);

/// Makes the path of a file: URL absolute, and returns any other URL as it is.
std::string absolute_registry_url(const std::string& url, const std::filesystem::path& folder);

/// A value for DirectoryOptions::on_connection that logs when the registry becomes unreachable, and when it is back.
std::function<void(const Result<>&)> log_registry_outages(std::string url);

/// Runs the health checks and logs their results. A refusal by etcd is logged and ends the task without an error.
Task<> check_health_beside(std::shared_ptr<discovery::Directory> directory, std::shared_ptr<net::TlsClient> tls,
                           std::string host_zone = {});

}  // namespace skerry::platform
