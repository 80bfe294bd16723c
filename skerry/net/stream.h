// SPDX-License-Identifier: Apache-2.0
//
// Stream: a connection that bytes go over both ways, in order. A stream belongs to the worker it was made on and is
// used there alone. Protocols use the non-blocking try_read and try_write with readable() and writable(), which
// allocate nothing; everybody else the tasks read_some and write_all.
//
//   std::unique_ptr<net::Stream> stream = co_await net::connect(address);
//   co_await net::write_all(*stream, "ping");
//   std::size_t size = co_await net::read_some(*stream, buffer);     // 0: the peer has closed
//
// One task may read while another writes; two tasks must not do the same at once. Cancellation ends a wait at once and
// leaves nothing behind in the kernel or in the stream.
#pragma once

#include <sys/uio.h>

#include <cerrno>
#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "skerry/async/internal/ready_wait.h"
#include "skerry/async/task.h"
#include "skerry/base/unique_fd.h"
#include "skerry/net/address.h"

namespace skerry::net {

/// The wait for a descriptor to become ready; see Stream::readable.
using internal::ReadyWait;

/// What one non-blocking attempt did.
struct IoResult {
  enum class State { kDone, kWouldBlock, kEnd, kFailed };
  State state = State::kDone;
  /// Bytes moved; not 0 for kDone.
  std::size_t size = 0;
  /// errno of kFailed.
  int error = 0;
};

/// A part of a file, which is open as long as the slice lives.
struct FileSlice {
  std::shared_ptr<const UniqueFd> file;
  std::uint64_t offset = 0;
  /// Not 0.
  std::uint64_t size = 0;
};

struct TlsInfo;

class Stream {
 public:
  /// `watch` tells when this stream may go on: its own, or that of the stream that it goes over.
  explicit Stream(internal::IoWatch& watch) : watch_(watch) {}
  virtual ~Stream() = default;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  /// Reads what is there, up to the buffer's size. kEnd when the peer has closed its side. Precondition: not empty.
  virtual IoResult try_read(std::span<char> buffer) = 0;
  /// Writes as much as fits, gathered from the parts. After kWouldBlock the next attempt begins with the same bytes,
  /// for a stream that encrypts has them under way already. Precondition: not all empty.
  virtual IoResult try_write(std::span<const iovec> parts) = 0;
  /// The same for bytes that others follow at once: they may go out with those, as one segment.
  virtual IoResult try_write_first(std::span<const iovec> parts) { return try_write(parts); }
  /// Whether the bytes of a file can go out without passing through the caller.
  virtual bool can_send_files() const { return false; }
  /// Sends as much of the slice as fits. kFailed also where the file has become shorter. Precondition:
  /// can_send_files().
  virtual IoResult try_send_file(const FileSlice& slice) {
    (void)slice;
    return {IoResult::State::kFailed, 0, ENOTSUP};
  }
  /// Says to the peer that no more will be written; reading goes on. To be called after all was written.
  virtual void shutdown_write() = 0;
  virtual Address local_address() const = 0;
  virtual Address peer_address() const = 0;
  /// What was agreed on with the peer (skerry/net/tls.h); null without TLS, and before its handshake is complete.
  virtual std::shared_ptr<const TlsInfo> tls() const { return nullptr; }
  /// The Error for an attempt that failed or met the end.
  virtual Error failure(const IoResult& result, std::string_view what) const;

  /// `co_await stream.readable()` after kWouldBlock: until a read may succeed. May end without reason; try again then.
  ReadyWait readable() { return {watch_, ReadyWait::Direction::kRead}; }
  /// The same for writing.
  ReadyWait writable() { return {watch_, ReadyWait::Direction::kWrite}; }

 protected:
  static internal::IoWatch& watch_of(Stream& stream) { return stream.watch_; }
  internal::IoWatch& watch_;
};

/// Reads at least one byte, or gives 0 when the peer has closed. UNAVAILABLE when the connection broke.
Task<std::size_t> read_some(Stream& stream, std::span<char> buffer);

/// Writes everything. The bytes must stay until the task has ended. UNAVAILABLE when the connection broke.
Task<> write_all(Stream& stream, std::string_view bytes);

/// Connects over TCP, or to a Unix domain socket; the stream belongs to the calling worker. UNAVAILABLE when nobody
/// listens there. There is no time limit but the caller's: use with_timeout.
Task<std::unique_ptr<Stream>> connect(Address address);

/// Resolves the name and connects to the first of its addresses that answers.
Task<std::unique_ptr<Stream>> connect(HostPort target);

}  // namespace skerry::net
