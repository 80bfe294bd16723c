// SPDX-License-Identifier: Apache-2.0
//
// Transport moves the bytes of a connection on which libpq has logged in: over the socket itself, or through the TLS or
// GSSAPI encryption that libpq has set up. No call blocks.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>

#include "skerry/base/result.h"

struct pg_conn;

namespace skerry::sql::internal::postgres {

struct Transfer {
  std::size_t bytes = 0;
  /// The socket is drained or full, so that the next call need not come before the reactor reports an edge.
  bool must_wait = false;
  /// The connection has ended or failed.
  bool is_broken = false;
};

class Transport {
 public:
  /// The connection must outlive the transport, and libpq must neither read from it nor send it a command any more.
  static Result<std::unique_ptr<Transport>> take_over(pg_conn* connection);
  virtual ~Transport() = default;

  virtual Transfer read(std::span<char> space) = 0;
  /// The next call must start with the bytes that this one did not take. Those that it took have reached the socket.
  virtual Transfer write(std::string_view bytes) = 0;
  /// Only a simulated transport does so by itself: asks the server to end the running statement, and returns true.
  virtual bool cancel() { return false; }
};

}  // namespace skerry::sql::internal::postgres
