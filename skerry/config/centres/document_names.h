// SPDX-License-Identifier: Apache-2.0
//
// How keys become the names of documents in a centre. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/config/config_key.h"
#include "skerry/config/document.h"
#include "skerry/config/internal/reader.h"

namespace skerry::config::internal {

/// Spring Boot's order, the weakest first: common, order, common-prod, order-prod. A text has no shared documents.
std::vector<ConfigKey> layer_keys(const ConfigKey& key, bool has_fields, const Reader& reader);

/// The name with each extension that it may have, the weakest first.
std::vector<std::string> with_extensions(const std::string& name);
/// Fails if the name has the extension of another format.
Result<std::string> with_extension(const std::string& name, Format format);

/// [[NAMESPACE/]GROUP/]DATA_ID, without the defaults. Fails for a part that is "." or "..".
Result<std::string> short_path(const ConfigKey& key);
/// The key under which a document at this path is read, if there is one.
std::optional<ConfigKey> key_of_path(std::string_view path);

}  // namespace skerry::config::internal
