// SPDX-License-Identifier: Apache-2.0
//
// The copy on disk of what a centre other than etcd has served. A config server or a mounted Secret delivers secrets in
// plain text without marking them, so the whole copy is encrypted if the process has a key. Both functions block.
#pragma once

#include <filesystem>
#include <string>

#include "skerry/base/result.h"

namespace skerry::config::internal {

/// Fails like read_local_copy(), and with DATA_LOSS if the key is missing.
Result<std::string> read_sealed_copy(const std::filesystem::path& path, const std::string& source);

/// `text` is JSON. `stored` is what the last call for the same `text` returned, or empty. Given that, writes only for
/// another first key.
Result<std::string> write_sealed_copy(const std::filesystem::path& path, const std::string& source,
                                      const std::string& text, const std::string& stored);

}  // namespace skerry::config::internal
