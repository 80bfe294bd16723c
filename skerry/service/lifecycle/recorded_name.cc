// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/recorded_name.h"

#include "skerry/base/internal/read_file.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/telemetry/log.h"

namespace skerry::internal {

Result<> check_recorded_name(const std::string& file, const std::string& name) {
  constexpr std::size_t kMaxRecordedNameBytes = 4096;
  Result<std::string> recorded = read_file(file, kMaxRecordedNameBytes);
  if (recorded) {
    if (*recorded == name) return {};
    return fail(Error::failed_precondition(
        "the service has stored its data as {0}, and would not find it as {1}; if this is the right program, add "
        "`SKERRY_DATA_NAME: {0}` to its `env` to keep the data, or delete {2} to start afresh",
        *recorded, name, file));
  }
  if (recorded.error().code() != Code::kNotFound) return fail(std::move(recorded));
  // A full disk must not keep the service down, and the next start tries again.
  if (const Result<> written = disk::internal::replace_file(file, name); !written)
    log::warning("cannot record the name of the service", {{"error", written.error().message()}});
  return {};
}

}  // namespace skerry::internal
