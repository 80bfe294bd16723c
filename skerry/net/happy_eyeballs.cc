// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/happy_eyeballs.h"

#include <algorithm>

#include "skerry/async/scope.h"
#include "skerry/async/select.h"

namespace skerry::net {

std::vector<Address> interleave_families(const std::vector<Address>& addresses) {
  std::vector<Address> first;
  std::vector<Address> others;
  for (const Address& address : addresses) {
    (address.family() == addresses.front().family() ? first : others).push_back(address);
  }
  std::vector<Address> mixed;
  mixed.reserve(addresses.size());
  for (std::size_t i = 0; i < std::max(first.size(), others.size()); ++i) {
    if (i < first.size()) mixed.push_back(first[i]);
    if (i < others.size()) mixed.push_back(others[i]);
  }
  return mixed;
}

Task<std::unique_ptr<Stream>> connect_any(std::vector<Address> addresses) {
  if (addresses.empty()) co_return Error::unavailable("cannot connect: the address list is empty");
  if (addresses.size() == 1) co_return co_await connect(addresses.front());
  std::unique_ptr<Stream> winner;
  std::optional<Error> last_failure;
  // One slot per attempt, so that reporting a failure never blocks.
  Channel<bool> failed(addresses.size());
  // Ignore the scope's error: it only reports that the losing attempts were cancelled.
  (void)co_await with_scope([&](Scope& scope) -> Task<> {
    for (const Address& next : interleave_families(addresses)) {
      scope.go(
          [&](Address address) -> Task<> {
            Result<std::unique_ptr<Stream>> stream = co_await connect(address).result();
            if (!stream) {
              last_failure = std::move(stream).error();
              co_await failed.send(true);
            } else if (!winner) {
              winner = *std::move(stream);
              scope.cancel();
            }
          },
          next);
      std::optional<bool> one;
      co_await select(failed.on_receive(one), after(kConnectAttemptDelay));
    }
  }).result();
  if (winner) co_return std::move(winner);
  co_return *std::move(last_failure);
}

}  // namespace skerry::net
