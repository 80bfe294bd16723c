// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/internal/controls.h"

#include <utility>

#include "skerry/sim/internal/connection.h"

namespace skerry::sim {

void Controls::heal(const Host& from, const Host& to) {
  from.network_.cuts_.erase({from.index(), to.index()});
  for (const std::shared_ptr<Connection>& connection : from.network_.connections()) connection->release();
}

std::shared_ptr<void> Controls::abandon(Host& host, bool told) {
  host.network_.host_ended(host.index(), told);
  using Remains = std::pair<std::unique_ptr<HostNetwork>, std::shared_ptr<Process>>;
  return std::make_shared<Remains>(std::move(host.sockets_), std::move(host.process_));
}

}  // namespace skerry::sim
