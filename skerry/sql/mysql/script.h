// SPDX-License-Identifier: Apache-2.0
//
// Splits a script into statements. It knows DELIMITER, and finds the end of a stored program without it too. Pure.
#pragma once

#include "skerry/sql/migration/script.h"

namespace skerry::sql::internal::mysql {

/// For Transaction::script. Nothing is checked or left out.
std::vector<std::string> split_statements(std::string_view script);
/// For migrations, which may be the output of mysqldump. An error starts with the line.
Result<std::vector<ScriptStatement>> split_migration(std::string_view script);

}  // namespace skerry::sql::internal::mysql
