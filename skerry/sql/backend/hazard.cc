// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/hazard.h"

#include "skerry/telemetry/log.h"

namespace skerry::sql::internal {

Error hazard_error(std::string problem) {
  return Error(Code::kFailedPrecondition, std::move(problem)).as_server_fault();
}

void log_hazard(const std::string& problem) {
  log::warning("this SQL may not do what was meant; DatabaseOptions::strict would refuse it", {{"problem", problem}});
}

Result<> report_hazard(bool strict, std::string problem) {
  if (strict) return fail(hazard_error(std::move(problem)));
  log_hazard(problem);
  return {};
}

}  // namespace skerry::sql::internal
