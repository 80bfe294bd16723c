// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/pool/socket_watch.h"

#include <fcntl.h>
#include <poll.h>

#include <cerrno>

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/base/unique_fd.h"

namespace skerry::sql::internal {
namespace {

using skerry::internal::IoWatch;
using skerry::internal::ReadyWait;

Task<> next_edge(IoWatch* watch, ReadyWait::Direction direction) { co_await ReadyWait(*watch, direction); }

}  // namespace

// Watches a duplicate, because libpq closes its descriptor without notice and the number may then be reused.
struct SocketWatch::Registration {
  ~Registration() {
    if (reactor != nullptr) reactor->remove(watch);
  }

  UniqueFd duplicate;
  IoWatch watch;
  skerry::internal::Reactor* reactor = nullptr;
};

SocketWatch::SocketWatch() = default;
SocketWatch::~SocketWatch() { detach(); }

Result<> SocketWatch::attach(int socket) {
  Worker* here = Worker::current();
  if (worker_ == here) return {};
  detach();
  if (is_simulated_) {
    worker_ = here;
    return {};
  }
  auto registration = std::make_unique<Registration>();
  registration->duplicate.reset(::fcntl(socket, F_DUPFD_CLOEXEC, 0));
  if (!registration->duplicate) return fail(system_error(errno, "watch a database connection"));
  registration->watch.fd = registration->duplicate.get();
  if (Result<> added = here->reactor().add(registration->watch); !added) return added;
  registration->reactor = &here->reactor();
  registration_ = std::move(registration);
  worker_ = here;
  return {};
}

IoWatch& SocketWatch::simulate() {
  is_simulated_ = true;
  registration_ = std::make_unique<Registration>();
  return registration_->watch;
}

void SocketWatch::detach() {
  Worker* home = std::exchange(worker_, nullptr);
  if (is_simulated_) return;
  if (home == nullptr || home == Worker::current()) return registration_.reset();
  // Only a reactor's own worker may change it. The task destroys its argument there.
  go_on(*home, "sql detach", [](std::unique_ptr<Registration>) -> Task<> { co_return; }, std::move(registration_));
}

bool SocketWatch::take_input() { return std::exchange(registration_->watch.readable, registration_->watch.hung_up); }

ReadyWait SocketWatch::input() { return {registration_->watch, ReadyWait::Direction::kRead}; }

bool SocketWatch::is_ready(short events) const {
  if (const IoWatch& watch = registration_->watch; is_simulated_)
    return watch.hung_up || (events & POLLOUT) != 0 || ((events & POLLIN) != 0 && watch.readable);
  pollfd request{.fd = registration_->watch.fd, .events = events, .revents = 0};
  int ready = 0;
  do {
    ready = ::poll(&request, 1, 0);
  } while (ready < 0 && errno == EINTR);
  return ready != 0;
}

Task<> SocketWatch::wait(short events) {
  while (!is_ready(events)) {
    if ((events & POLLIN) != 0) registration_->watch.readable = false;
    registration_->watch.writable = false;
    std::vector<Task<>> edges;
    if ((events & POLLIN) != 0) edges.push_back(next_edge(&registration_->watch, ReadyWait::Direction::kRead));
    if ((events & POLLOUT) != 0) edges.push_back(next_edge(&registration_->watch, ReadyWait::Direction::kWrite));
    co_await race(std::move(edges));
  }
}

}  // namespace skerry::sql::internal
