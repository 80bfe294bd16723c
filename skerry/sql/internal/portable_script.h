// SPDX-License-Identifier: Apache-2.0
//
// Lets Skerry's modules define their tables once for all engines.
#pragma once

#include <string_view>

#include "skerry/sql/transaction.h"

namespace skerry::sql::internal {

/// Compares text by its bytes, trailing spaces included. MySQL reads the first comment and MariaDB the second.
inline constexpr const char* kMysqlCollation = "/*!80017 utf8mb4_0900_bin */ /*M! utf8mb4_nopad_bin */";

/// Runs a script with placeholders. Column types: {int64}, {blob}, {text}, and {serial} for a primary key whose values
/// ascend and are never reused. Table options: {strict}, and {clustered} for a strict table that is stored in key
/// order.
///
/// A MySQL index holds 3,072 bytes, so indexed columns have their own types. {name} has up to 255 characters and takes
/// 1,020 bytes. {key} and {blob_key} have up to 1,024 bytes, and {short_key} 500; MySQL returns these three as a Blob.
///
/// MySQL cannot roll the script back, so there it skips the tables, columns and indexes that exist.
Task<> portable_script(Transaction& tx, std::string_view script);

}  // namespace skerry::sql::internal
