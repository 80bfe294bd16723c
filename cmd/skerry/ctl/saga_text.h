// SPDX-License-Identifier: Apache-2.0
//
// Formats sagas as text; the JSON output is the serialized structs. The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "platform/operations/saga_admin.h"

namespace skerry::cmd {

/// Formats a table, or a message if the list is empty.
std::string sagas_text(const std::vector<platform::ListedSaga>& sagas);
/// Formats all fields of the saga on multiple lines.
std::string saga_text(const platform::ShownSaga& saga);

}  // namespace skerry::cmd
