// SPDX-License-Identifier: Apache-2.0
#include "bench/support/load_connection.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace skerry::bench {
namespace {

constexpr std::size_t kReadBytes = 256 * 1024;
constexpr int kMaxEvents = 64;

UniqueFd connect_to(std::uint16_t port) {
  UniqueFd fd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int on = 1;
  ::setsockopt(fd.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    throw std::runtime_error(fmt::format("cannot connect to port {}", port));
  }
  return fd;
}

}  // namespace

LoadConnection::LoadConnection(std::uint16_t port) : fd_(connect_to(port)) {}

void LoadConnection::send(std::string_view bytes) const {
  if (::send(fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(bytes.size())) {
    throw std::runtime_error("the server disconnected or is not reading");
  }
}

std::string_view LoadConnection::receive() const {
  static std::array<char, kReadBytes> buffer;
  const ssize_t size = ::recv(fd(), buffer.data(), buffer.size(), 0);
  if (size <= 0) throw std::runtime_error("the server has closed the connection");
  return {buffer.data(), static_cast<std::size_t>(size)};
}

Poller::Poller() : epoll_(::epoll_create1(EPOLL_CLOEXEC)) {}

void Poller::add(LoadConnection& connection) {
  epoll_event event{.events = EPOLLIN, .data = {.ptr = &connection}};
  ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, connection.fd(), &event);
}

void Poller::poll(std::chrono::nanoseconds limit) {
  const auto start = std::chrono::steady_clock::now();
  std::array<epoll_event, kMaxEvents> events;
  int count = 0;
  do {
    count = ::epoll_wait(epoll_.get(), events.data(), kMaxEvents, 0);
  } while (count == 0 && (limit.count() < 0 || std::chrono::steady_clock::now() - start < limit));
  for (int i = 0; i < count; ++i) static_cast<LoadConnection*>(events[static_cast<std::size_t>(i)].data.ptr)->read();
}

std::string read_file(const std::string& path) {
  std::ostringstream text;
  if (!(text << std::ifstream(path, std::ios::binary).rdbuf())) throw std::runtime_error("cannot read " + path);
  return std::move(text).str();
}

}  // namespace skerry::bench
