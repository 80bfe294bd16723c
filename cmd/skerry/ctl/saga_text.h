// SPDX-License-Identifier: Apache-2.0
//
// Formats sagas as text; the JSON output is the serialized structs. The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "cmd/skerry/ctl/saga_admin.h"

namespace skerry::cmd {

/// A table; a sentence where there is none.
std::string sagas_text(const std::vector<ListedSaga>& sagas);
/// Everything of the saga, on as many lines as it takes.
std::string saga_text(const ShownSaga& saga);

}  // namespace skerry::cmd
