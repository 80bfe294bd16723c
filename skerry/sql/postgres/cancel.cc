// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/cancel.h"

#include <poll.h>

#include <array>
#include <cstring>
#include <memory>
#include <optional>

#include "skerry/async/blocking.h"
#include "skerry/net/stream.h"
#include "skerry/sql/pool/socket_watch.h"
#include "skerry/sql/postgres/error.h"
#include "skerry/sql/postgres/libpq.h"
#include "skerry/sql/postgres/wire.h"

namespace skerry::sql::internal::postgres {
namespace {

// The steps may read certificate files, so they run on the blocking pool.
Task<> send_through_libpq(std::shared_ptr<pg_cancel_conn> request) {
  if (!request) co_await Error::resource_exhausted("libpq has no memory for a cancel request");
  const bool is_started = co_await blocking([&] { return libpq().cancel_start(request.get()) != 0; });
  auto step = is_started ? PGRES_POLLING_WRITING : PGRES_POLLING_FAILED;
  SocketWatch watch;
  while (step != PGRES_POLLING_OK) {
    if (step == PGRES_POLLING_FAILED) co_await connect_error(libpq().cancel_error(request.get()));
    co_await watch.attach(libpq().cancel_socket(request.get()));
    co_await watch.wait(step == PGRES_POLLING_READING ? POLLIN : POLLOUT);
    watch.detach();  // the next step may replace the socket
    step = co_await blocking([&] { return libpq().cancel_poll(request.get()); });
  }
}

// How a PGcancel begins in libpq 15 and 16 (see their libpq-int.h), which have no function that returns the key.
struct CancelTarget {
  struct {
    sockaddr_storage bytes;
    socklen_t size;
  } server;
  std::int32_t process;
  std::int32_t key;
};

std::optional<CancelTarget> read_cancel_target(PGconn* connection) {
  PGcancel* opaque = libpq().PQgetCancel(connection);
  if (opaque == nullptr) return std::nullopt;
  CancelTarget target{};
  std::memcpy(&target, opaque, sizeof target);
  libpq().PQfreeCancel(opaque);
  if (target.process != libpq().PQbackendPID(connection) || target.server.size > sizeof target.server.bytes)
    return std::nullopt;
  return target;
}

Task<> send_without_libpq(std::optional<CancelTarget> target) {
  if (!target) co_await Error::failed_precondition("cannot read the cancel key from libpq; install libpq 17 or later");
  const net::Address server(reinterpret_cast<const sockaddr*>(&target->server.bytes), target->server.size);
  const std::unique_ptr<net::Stream> stream = co_await net::connect(server);
  std::string request;
  append_cancel_request(request, target->process, target->key);
  co_await net::write_all(*stream, request);
  // The server answers by closing. A pooler may drop the request if we close first.
  std::array<char, 1> ignored{};
  (void)co_await net::read_some(*stream, ignored).result();
}

}  // namespace

Task<> send_cancel_request(PGconn* connection) {
  if (libpq().cancel_create == nullptr) return send_without_libpq(read_cancel_target(connection));
  return send_through_libpq({libpq().cancel_create(connection), libpq().cancel_finish});
}

}  // namespace skerry::sql::internal::postgres
