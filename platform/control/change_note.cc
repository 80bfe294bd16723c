// SPDX-License-Identifier: Apache-2.0
#include "platform/control/change_note.h"

#include <utility>

#include "skerry/base/internal/standard_streams.h"
#include "skerry/process/options.h"

namespace skerry::platform {

std::string ctl_actor() {
  const std::string user = process_variable("USER").value_or("");
  return user.empty() ? "skerry ctl" : user + " (skerry ctl)";
}

Task<> note_change(std::shared_ptr<skerry::etcd::Client> registry, dashboard::RegistryChange change) {
  if (registry == nullptr) co_return;
  change.actor = ctl_actor();
  const Result<> noted = co_await record_registry_change(std::move(registry), std::move(change)).result();
  if (noted) co_return;
  print_to(stderr, "warning: the change is made, but the timeline may miss it: {}; that needs write access to {}\n",
           noted.error().message(), dashboard::kRegistryChangePrefix);
}

}  // namespace skerry::platform
