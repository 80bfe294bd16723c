// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <utility>

#include "skerry/async/internal/periodic.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/internal/number.h"

namespace skerry::platform {
namespace {

constexpr int kFeedingsPerTimeout = 3;
constexpr std::chrono::microseconds kMinNotifyInterval = std::chrono::milliseconds(20);
constexpr std::chrono::microseconds kMaxFeedingInterval = std::chrono::minutes(1);

Task<> answer_roll_call() { co_return; }

Task<> call_every_worker(Scope& scope) {
  Runtime& runtime = Runtime::current();
  for (std::size_t i = 0; i < runtime.worker_count(); ++i) scope.go_on(runtime.worker(i), answer_roll_call);
  co_return;
}

}  // namespace

ServiceManager::ServiceManager(Environment variables, std::shared_ptr<Terminal> terminal)
    : terminal_(std::move(terminal)), address_(variables["NOTIFY_SOCKET"]) {
  if (address_.empty()) return;
  socket_ = UniqueFd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const std::string& watched = variables["WATCHDOG_PID"];
  if (!watched.empty() && watched != std::to_string(::getpid())) return;
  watchdog_timeout_ = std::chrono::microseconds(parse_number(variables["WATCHDOG_USEC"]).value_or(0));
}

bool ServiceManager::notify(std::string_view state) {
  if (address_.empty()) return true;
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  const std::size_t copied = address_.copy(address.sun_path, sizeof address.sun_path);
  if (address_.starts_with('@')) address.sun_path[0] = '\0';
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + copied);
  int failure = copied < address_.size() ? ENAMETOOLONG : 0;
  if (failure == 0 && ::sendto(socket_.get(), state.data(), state.size(), MSG_NOSIGNAL,
                               reinterpret_cast<const sockaddr*>(&address), size) < 0) {
    failure = errno;
  }
  if (!std::exchange(has_failed_, failure != 0) && failure != 0) {
    terminal_->say("warning: " + system_error(failure, "cannot notify systemd at NOTIFY_SOCKET " + address_).message());
  }
  return failure != EAGAIN;
}

Task<> ServiceManager::deliver(std::string state) {
  while (!notify(state)) co_await sleep(kMinNotifyInterval);
}

Task<> ServiceManager::feed_watchdog() {
  Event never;
  if (watchdog_timeout_.count() <= 0) co_await never.wait();
  for (;;) {
    co_await with_scope(call_every_worker);
    notify("WATCHDOG=1");
    co_await skerry::internal::pause_between_rounds(
        std::clamp(watchdog_timeout_ / kFeedingsPerTimeout, kMinNotifyInterval, kMaxFeedingInterval));
  }
}

}  // namespace skerry::platform
