// SPDX-License-Identifier: Apache-2.0
//
// An SQLite file that behaves like a database server. It can be out of reach, a failed statement fails its
// transaction, the body of a transaction may run again, the outcome of a commit may be unknown, and its replica may
// lag.
#pragma once

#include <functional>
#include <memory>

#include "platform/simulator_engine/stage/stage.h"
#include "skerry/sql/backend/backend.h"

namespace skerry::platform::simulator {

/// Call it in the task of an instance. With `replica_file`, it is the replica, which reads from the file that this
/// returns at the time.
Task<std::unique_ptr<sql::internal::Backend>> open_stand_in(const Node* server, sql::DatabaseOptions options,
                                                            std::function<std::string()> replica_file = nullptr);

}  // namespace skerry::platform::simulator
