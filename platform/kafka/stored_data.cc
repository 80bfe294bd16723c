// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/stored_data.h"

#include "platform/kafka/log/durable_log.h"

namespace skerry::platform::kafka {

Result<> check_stored_data(disk::Disk& disk, const std::string& directory) {
  auto opened = log::DurableLog::open(disk, directory + "/log", {});
  if (!opened) return fail(std::move(opened));
  return {};
}

}  // namespace skerry::platform::kafka
