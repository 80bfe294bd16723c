// SPDX-License-Identifier: Apache-2.0
//
// The file in which a Subscription keeps the version that it last accepted: a line of JSON, and then the value as the
// registry holds it, so secrets stay encrypted. Both functions block.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "skerry/base/result.h"

namespace skerry::config::internal {

/// One version of a document.
struct Offer {
  /// Nullopt if the document does not exist.
  std::optional<std::string> value;
  /// 0 if the version has no number.
  std::int64_t version = 0;
  friend bool operator==(const Offer&, const Offer&) = default;
};

/// Creates the file's directory, which only its owner may enter. `source` identifies the registry.
Result<> write_local_copy(const std::filesystem::path& path, const std::string& source, const Offer& offer);

/// Fails with NOT_FOUND if there is no such file or it was written for another `source`, and with DATA_LOSS if it is
/// damaged.
Result<Offer> read_local_copy(const std::filesystem::path& path, const std::string& source);

}  // namespace skerry::config::internal
