// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/librdkafka/doorbell.h"

#include <sys/eventfd.h>

#include <cerrno>
#include <system_error>

#include "skerry/async/timeout.h"

namespace skerry::kafka::internal {

Doorbell::Doorbell() : fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)), errno_(fd_ ? 0 : errno) {}

Result<> Doorbell::status() const {
  if (fd_) return {};
  return fail(Error::unavailable("cannot create a Kafka client: {}; check the open file limit",
                                 std::generic_category().message(errno_))
                  .as_server_fault());
}

void Doorbell::ring() { [[maybe_unused]] const auto ignored = ::write(fd_.get(), &kPayload, sizeof kPayload); }

Task<> Doorbell::wait(skerry::internal::ScopedWatch& watch, std::chrono::nanoseconds limit) {
  // A ring and a timeout are equivalent: the waiter rechecks everything.
  Result<> ended = co_await with_timeout(limit, rung(watch)).result();
  if (!ended && ended.error().code() != Code::kDeadlineExceeded) co_await std::move(ended);
}

Task<> Doorbell::rung(skerry::internal::ScopedWatch& watch) {
  std::uint64_t rings = 0;
  while (::read(fd_.get(), &rings, sizeof rings) != sizeof rings) co_await watch.readable();
}

}  // namespace skerry::kafka::internal
