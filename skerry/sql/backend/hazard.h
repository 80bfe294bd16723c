// SPDX-License-Identifier: Apache-2.0
//
// A hazard is SQL that is valid but changes data in a way that is seldom meant; see DatabaseOptions::strict.
#pragma once

#include <string>

#include "skerry/base/result.h"

namespace skerry::sql::internal {

/// The error of a strict database.
Error hazard_error(std::string problem);
/// Call it from a task, which has a logger.
void log_hazard(const std::string& problem);
/// Fails if `strict`, and otherwise logs.
Result<> report_hazard(bool strict, std::string problem);

}  // namespace skerry::sql::internal
