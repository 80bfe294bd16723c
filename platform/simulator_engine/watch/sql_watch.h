// SPDX-License-Identifier: Apache-2.0
//
// Gives each SQLite connection of the nodes a TransactionWatch.
#pragma once

#include "platform/simulator_engine/watch/transaction_watch.h"

namespace skerry::platform::simulator {

/// Call it once. The listeners must never be destroyed.
void watch_sqlite(const SqlListeners& listeners);

/// The table that a statement writes, or else the first that it reads. Empty for other statements.
std::string_view table_of(std::string_view sql, bool writes);
/// The words of a statement that may be the names of tables.
std::vector<std::string_view> words_of(std::string_view sql);

}  // namespace skerry::platform::simulator
