// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/dead_instance.h"

#include <sys/socket.h>

#include <chrono>
#include <memory>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/base/json.h"
#include "skerry/base/unique_fd.h"
#include "skerry/etcd/errors.h"
#include "skerry/net/address.h"
#include "skerry/resilience/backoff.h"

namespace skerry::platform {
namespace {

// Long enough for a caller to connect again to a registry that was down.
constexpr std::chrono::seconds kDeadPortTime{30};
constexpr BackoffPolicy kDeregisterBackoff{.first = std::chrono::milliseconds(200), .max = std::chrono::seconds(5)};

// A socket that does not listen refuses connections. Closed if the address is not one of this machine, or is in use.
UniqueFd reserve_address(const std::string& text) {
  const Result<net::HostPort> parsed = net::HostPort::parse(text);
  if (!parsed) return {};
  const auto address = net::Address::from_ip(parsed->host, parsed->port);
  if (!address) return {};
  UniqueFd socket(::socket(address->data()->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!socket) return {};
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (::bind(socket.get(), address->data(), address->size()) != 0) return {};
  return socket;
}

// Callers keep an instance whose key vanishes from etcd with a weight: it may only have lost its way to the registry.
Task<> deregister_dead(std::shared_ptr<discovery::Registry> registry, discovery::Instance entry) {
  if (const std::shared_ptr<skerry::etcd::Client> store = registry->health_store()) {
    entry.weight = 0;
    const auto put =
        co_await store->put(discovery::instance_key(entry), to_json(entry), {.ignore_lease = true}).result();
    // An etcd that is full still deletes keys.
    const bool can_go_on = put || put.error().code() == Code::kResourceExhausted;
    if (!can_go_on && skerry::etcd::is_transient(put.error())) co_await put.error();
  }
  co_await registry->remove({entry.namespace_, entry.service, entry.id});
}

}  // namespace

Task<> withdraw_dead_instance(SupervisorContext* context, std::string address,
                              std::optional<discovery::Instance> entry) {
  const UniqueFd reserved = reserve_address(address);
  for (Backoff backoff(kDeregisterBackoff); entry; co_await sleep(backoff.next())) {
    const Result<> removed = co_await deregister_dead(context->directory->registry(), *entry).result();
    if (removed || removed.error().code() == Code::kNotFound) break;
    if (skerry::etcd::is_transient(removed.error())) continue;
    context->terminal->say(fmt::format("warning: cannot deregister {}, so it gets calls until its entry expires: {}",
                                       entry->id, removed.error().message()));
    break;
  }
  co_await sleep(kDeadPortTime);
}

}  // namespace skerry::platform
