// SPDX-License-Identifier: Apache-2.0
//
// Reads the services' databases from outside, in no simulated time and without changing their files.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "platform/simulator_engine/stage/stage.h"

struct sqlite3;

namespace skerry::platform::simulator {

Result<std::vector<sql::Row>> read_rows(sqlite3* connection, const std::string& sql,
                                        const std::vector<sql::Value>& arguments = {});

class DatabaseReader {
 public:
  /// NOT_FOUND if the service has no database.
  Result<std::vector<sql::Row>> read(Machine& machine, const std::string& sql,
                                     const std::vector<sql::Value>& arguments = {});
  /// The texts that a query on one of Skerry's tables returns. Empty if the service lacks the table.
  std::vector<std::string> texts(Machine& machine, const std::string& sql, const std::vector<sql::Value>& arguments);
  /// Call it when a process of the machine ends, so that the reader keeps no shared memory alive.
  void close(const Machine& machine);

 private:
  struct Reader {
    /// It has no host.
    Node node;
    sqlite3* connection = nullptr;
  };
  std::map<std::string, Reader> readers_;
};

}  // namespace skerry::platform::simulator
