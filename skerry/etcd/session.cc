// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/session.h"

namespace skerry::etcd::internal {

Task<> revoke_quietly(std::shared_ptr<Client> client, LeaseId lease, std::chrono::milliseconds limit) {
  // With its own shield, a timeout is one more error to ignore and does not fail the session.
  (void)co_await shielded(limit, client->revoke(lease)).result();
}

}  // namespace skerry::etcd::internal
