// SPDX-License-Identifier: Apache-2.0
#include "tests/support/fault_proxy.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

#include "tests/support/ports.h"

namespace skerry::conformance {

FaultProxy::FaultProxy(std::uint16_t server_port)
    : port_(free_port()), listener_(listen_on_loopback(port_)), acceptor_([=, this] { accept_all(server_port); }) {}

FaultProxy::~FaultProxy() {
  shutdown(listener_.get(), SHUT_RDWR);
  acceptor_.join();
  cut();
}

void FaultProxy::cut() {
  const std::lock_guard lock(mutex_);
  for (Link& link : links_) close(link);
}

void FaultProxy::drop_request(std::string marker) {
  const std::lock_guard lock(mutex_);
  marker_ = std::move(marker);
  delivers_marker_ = false;
}

void FaultProxy::drop_reply_to(std::string marker) {
  const std::lock_guard lock(mutex_);
  marker_ = std::move(marker);
  delivers_marker_ = true;
}

void FaultProxy::ignore_connections(std::size_t count) {
  const std::lock_guard lock(mutex_);
  last_ignored_ = accepted_ + count;
}

void FaultProxy::stall() {
  const std::lock_guard lock(mutex_);
  stalled_ = true;
}

void FaultProxy::resume() {
  const std::lock_guard lock(mutex_);
  stalled_ = false;
  changed_.notify_all();
}

std::size_t FaultProxy::open_connections() const {
  const std::lock_guard lock(mutex_);
  return static_cast<std::size_t>(std::ranges::count(links_, true, &Link::open));
}

std::size_t FaultProxy::accepted_connections() const {
  const std::lock_guard lock(mutex_);
  return accepted_;
}

void FaultProxy::accept_all(std::uint16_t server_port) {
  while (UniqueFd client{accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)}) {
    UniqueFd server = connect_to_loopback(server_port);
    std::list<Link> closed;  // joins their threads after the lock is released
    const std::lock_guard lock(mutex_);
    ++accepted_;
    while (!links_.empty() && !links_.front().open) closed.splice(closed.end(), links_, links_.begin());
    if (!server) continue;
    Link& link = links_.emplace_back(std::move(client), std::move(server));
    link.is_ignored = accepted_ <= last_ignored_;
    link.requests = std::jthread([this, &link] { forward(link, link.client.get(), link.server.get()); });
    link.replies = std::jthread([this, &link] { forward(link, link.server.get(), link.client.get()); });
  }
}

void FaultProxy::forward(Link& link, int from, int to) {
  const int on = 1;
  setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  std::array<char, 64 * 1024> buffer{};
  for (;;) {
    const ssize_t size = recv(from, buffer.data(), buffer.size(), 0);
    if (size <= 0) break;
    if (link.is_ignored) continue;
    const std::string_view bytes(buffer.data(), static_cast<std::size_t>(size));
    if (!admit(link, from == link.client.get(), bytes)) break;
    if (send(to, bytes.data(), bytes.size(), MSG_NOSIGNAL) != size) break;
  }
  const std::lock_guard lock(mutex_);
  close(link);
}

bool FaultProxy::admit(Link& link, bool is_request, std::string_view bytes) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return !stalled_ || !link.open; });
  if (!link.open) return false;
  if (!is_request) return !link.drops_reply;
  if (marker_.empty() || !bytes.contains(marker_)) return true;
  marker_.clear();
  link.drops_reply = true;
  return delivers_marker_;
}

void FaultProxy::close(Link& link) {
  link.open = false;
  shutdown(link.client.get(), SHUT_RDWR);
  shutdown(link.server.get(), SHUT_RDWR);
  changed_.notify_all();
}

}  // namespace skerry::conformance
