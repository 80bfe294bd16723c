// SPDX-License-Identifier: Apache-2.0
//
// What a service prints for --describe, as one line of JSON, and how the platform asks for it. A later release may add
// members; any other change needs a new version.
#pragma once

#include <string>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::internal {

/// With the value 1, it stands for --describe, also in a program that reads its own flags. With kDescribeNothing, the
/// program exits before main(), which shows that it can be loaded.
inline constexpr const char* kDescribeVariable = "SKERRY_DESCRIBE";
inline constexpr const char* kDescribeNothing = "nothing";
/// In the file of each program that knows the variable. Any other would start to serve.
inline constexpr const char* kDescribeMark = "@(#) this program answers SKERRY_DESCRIBE";

struct ProgramDescription {
  int skerry_description = 1;
  std::string name = {};
  /// False if on_start hooks, which do not run for a description, may add to it.
  bool complete = false;
  /// Why the service would refuse to start, or empty.
  std::string error = {};
  /// It gets no command line.
  bool guest = false;
  bool database = false;
  bool migrations = false;
  bool slot = false;
  std::vector<std::string> routes = {};
  std::vector<std::string> grpc_services = {};
  /// The targets of its gRPC clients.
  std::vector<std::string> calls = {};
  std::vector<std::string> jobs = {};
  std::vector<std::string> pools = {};
  std::vector<std::string> resources = {};
};
BOOST_DESCRIBE_STRUCT(ProgramDescription, (),
                      (skerry_description, name, complete, error, guest, database, migrations, slot, routes,
                       grpc_services, calls, jobs, pools, resources))

}  // namespace skerry::internal
