// SPDX-License-Identifier: Apache-2.0
//
// Where a system keeps its service token, and how clients log in with it (docs/operate/security.md).
#pragma once

#include <filesystem>
#include <string>

#include "skerry/base/result.h"
#include "skerry/kafka/properties.h"

namespace skerry::platform {

/// The user of the embedded registry and broker whose password is the token.
inline constexpr const char* kServiceUser = "skerry";

/// Reads DATA/service-token. NOT_FOUND if there is no such file. Blocks.
Result<std::string> read_service_token(const std::filesystem::path& data);
/// Writes that file, readable only by its owner. Does nothing for an empty token. Blocks.
Result<> store_service_token(const std::filesystem::path& data, const std::string& token);

/// The value for SKERRY_ETCD_USER.
std::string registry_login(const std::string& token);
/// Adds the properties of the login that are not set yet, unless `token` is empty.
skerry::kafka::Properties with_broker_login(skerry::kafka::Properties properties, const std::string& token);
/// An entry for OTEL_EXPORTER_OTLP_HEADERS.
std::string otlp_login(const std::string& token);

}  // namespace skerry::platform
