// SPDX-License-Identifier: Apache-2.0
#include "skerry/sim/internal/connection.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "skerry/base/ids.h"
#include "skerry/sim/internal/host_network.h"
#include "skerry/sim/network.h"

namespace skerry::sim {
namespace {

using net::IoResult;

// How long Linux retransmits a SYN before giving up (tcp_syn_retries).
constexpr std::chrono::seconds kOpenLimit{127};
// One in N writes is short, and one in N is split into two packets.
constexpr std::uint64_t kShortWrites = 8;
constexpr std::uint64_t kSplitWrites = 4;

std::string gather(std::span<const iovec> parts, std::size_t limit) {
  std::string bytes;
  for (const iovec& part : parts) {
    bytes.append(static_cast<const char*>(part.iov_base), std::min(part.iov_len, limit - bytes.size()));
  }
  return bytes;
}

std::size_t size_of(std::span<const iovec> parts) {
  std::size_t size = 0;
  for (const iovec& part : parts) size += part.iov_len;
  return size;
}

}  // namespace

Connection::Connection(Network& network, Place client, Place server)
    : network_(network), ends_{End{.place = std::move(client), .open = true}, End{.place = std::move(server)}} {}

void Connection::open() {
  ends_[kClient].watch->writable = false;
  send(kClient, {Packet::Kind::kOpen});
  network_.timeline_.after(kOpenLimit, [weak = weak_from_this()] {
    const std::shared_ptr<Connection> self = weak.lock();
    if (self && !self->ends_[kClient].established) self->fail(kClient, ETIMEDOUT);
  });
}

void Connection::send(Side from, Packet packet) {
  if (ends_[from].host_gone) return;
  const Side to = other(from);
  ends_[to].arriving.push_back(std::move(packet));
  schedule_arrival(to);
}

// One arrival event per packet. The events may be reordered, but the packets stay in order.
void Connection::schedule_arrival(Side to) {
  const Timeline::Time now = network_.timeline_.now();
  Timeline::Time& last = ends_[to].last_arrival;
  last = std::max(last, now + network_.random_delay());
  network_.timeline_.after(std::chrono::floor<Timeline::Delay>(last - now),
                           [self = shared_from_this(), to] { self->arrive(to); });
}

void Connection::arrive(Side to) {
  End& end = ends_[to];
  if (network_.is_cut(ends_[other(to)].place.host, end.place.host)) {
    ++end.held_up;
    return;
  }
  if (end.arriving.empty()) return;
  const Packet packet = std::move(end.arriving.front());
  end.arriving.pop_front();
  network_.timeline_.trace(packet.bytes);
  // A powered-off host does not respond.
  HostNetwork* host = network_.hosts_[end.place.host].up;
  if (host == nullptr) return;
  if (packet.kind == Packet::Kind::kOpen && host->take_connection(shared_from_this())) {
    end.open = end.established = true;
    send(to, {Packet::Kind::kAccepted});
  } else if (end.open) {
    take(to, packet);
  } else if (packet.kind != Packet::Kind::kReset && (packet.kind <= Packet::Kind::kData || end.host_gone)) {
    // The host no longer knows this connection, or the data will never be read.
    end.host_gone = false;
    send(to, {Packet::Kind::kReset});
  }
}

void Connection::take(Side to, const Packet& packet) {
  End& end = ends_[to];
  switch (packet.kind) {
    case Packet::Kind::kOpen:
      break;
    case Packet::Kind::kData:
      return take_data(to, packet.bytes);
    case Packet::Kind::kAccepted:
      end.established = true;
      return internal::set_writable(*end.watch);
    case Packet::Kind::kRead:
      end.unread -= packet.size;
      if (end.watch != nullptr) internal::set_writable(*end.watch);
      return;
    case Packet::Kind::kEnd:
      end.peer_ended = true;
      if (end.watch != nullptr) internal::set_readable(*end.watch);
      return;
    case Packet::Kind::kReset:
      return fail(to, end.established ? ECONNRESET : ECONNREFUSED);
  }
}

void Connection::take_data(Side to, const std::string& bytes) {
  if (network_.happens(network_.options_.break_chance)) return break_off();
  ends_[to].received += bytes;
  if (ends_[to].watch != nullptr) internal::set_readable(*ends_[to].watch);
}

IoResult Connection::read(Side side, std::span<char> buffer) {
  End& end = ends_[side];
  if (end.read == end.received.size()) {
    if (end.error != 0) return {IoResult::State::kFailed, 0, end.error};
    if (end.peer_ended) return {IoResult::State::kEnd, 0, 0};
    end.watch->readable = false;
    return {IoResult::State::kWouldBlock, 0, 0};
  }
  const std::size_t size = end.received.copy(buffer.data(), buffer.size(), end.read);
  end.read += size;
  if (end.read == end.received.size()) {
    end.received.clear();
    end.read = 0;
  }
  // Window updates are infrequent, but are sent before the sender's buffer fills.
  end.read_untold += size;
  if (end.read_untold >= network_.options_.buffer_bytes / 2) {
    send(side, {.kind = Packet::Kind::kRead, .size = std::exchange(end.read_untold, 0)});
  }
  return {IoResult::State::kDone, size, 0};
}

IoResult Connection::write(Side side, std::span<const iovec> parts) {
  End& end = ends_[side];
  if (end.error != 0 || end.write_ended) {
    return {IoResult::State::kFailed, 0, end.error != 0 ? end.error : EPIPE};
  }
  const std::size_t limit = network_.options_.buffer_bytes;
  std::size_t size = std::min(size_of(parts), limit - std::min(limit, end.unread));
  if (size == 0) {
    end.watch->writable = false;
    return {IoResult::State::kWouldBlock, 0, 0};
  }
  if (random_below(kShortWrites) == 0) size = 1 + random_below(size);
  end.unread += size;
  std::string bytes = gather(parts, size);
  if (random_below(kSplitWrites) == 0) {
    const std::size_t first = random_below(size);
    if (first > 0) send(side, {Packet::Kind::kData, bytes.substr(0, first)});
    bytes.erase(0, first);
  }
  send(side, {Packet::Kind::kData, std::move(bytes)});
  return {IoResult::State::kDone, size, 0};
}

void Connection::shutdown_write(Side side) {
  if (std::exchange(ends_[side].write_ended, true) || ends_[side].error != 0) return;
  send(side, {Packet::Kind::kEnd});
}

void Connection::close(Side side) {
  End& end = ends_[side];
  end.watch = nullptr;
  if (!std::exchange(end.open, false) || end.error != 0) return;
  // Data still unread at this end will never be read.
  if (end.read < end.received.size()) {
    send(side, {Packet::Kind::kReset});
  } else {
    shutdown_write(side);
  }
}

void Connection::fail(Side side, int error) {
  End& end = ends_[side];
  if (end.error == 0) end.error = error;
  if (end.watch == nullptr) return;
  internal::set_readable(*end.watch);
  internal::set_writable(*end.watch);
}

std::size_t Connection::open_ends_at(std::size_t host) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(ends_, [&](const End& end) { return end.open && end.place.host == host; }));
}

void Connection::break_off() {
  for (const Side side : {kClient, kServer}) {
    ends_[side].arriving.clear();
    fail(side, ECONNRESET);
  }
}

void Connection::host_ended(std::size_t host, bool told) {
  for (const Side side : {kClient, kServer}) {
    End& end = ends_[side];
    if (end.place.host != host || !end.open) continue;
    if (told && end.error == 0) send(side, {Packet::Kind::kReset});
    end.host_gone = true;
    end.open = false;
    fail(side, ENETDOWN);
  }
}

void Connection::release() {
  for (const Side side : {kClient, kServer}) {
    for (std::size_t left = std::exchange(ends_[side].held_up, 0); left > 0; --left) schedule_arrival(side);
  }
}

}  // namespace skerry::sim
