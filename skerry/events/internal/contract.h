// SPDX-License-Identifier: Apache-2.0
//
// The body of the program that the CMake function skerry_event_contract generates and runs during the build.
#pragma once

#include <string>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/events/schema.h"

namespace skerry::events::internal {

/// Writes the contract as JSON, with one field on each line. Blocks.
Result<> write_contract(const std::string& path, std::vector<EventSchema> schemas);
/// Compares the schemas with the contract. `target` is the build target that writes it. Blocks.
Result<> check_contract(const std::string& path, const std::string& target, const std::vector<EventSchema>& schemas);

/// Takes the arguments `write PATH` or `check PATH TARGET`, prints any error, and returns the exit code.
int contract_main(int argc, char** argv, const std::vector<EventSchema>& schemas);

}  // namespace skerry::events::internal
