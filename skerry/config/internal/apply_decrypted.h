// SPDX-License-Identifier: Apache-2.0
//
// Hands a document to its reader with the secrets in plain text, and keeps them out of the reader's error.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/task.h"

namespace skerry::config::internal {

/// `secrets` are further texts that the error must not quote. FAILED_PRECONDITION if a key is missing.
Task<> apply_decrypted(const std::function<Task<>(std::optional<std::string>)>* apply,
                       std::optional<std::string> document, std::vector<std::string> secrets);

}  // namespace skerry::config::internal
