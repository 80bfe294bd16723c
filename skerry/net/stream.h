// SPDX-License-Identifier: Apache-2.0
//
// An ordered, bidirectional byte stream. A stream is not thread-safe: use it only on the worker that created it. Most
// code uses read_some() and write_all(). Protocol implementations use the non-blocking try_read() and try_write()
// together with readable() and writable(), which do not allocate.
//
//   std::unique_ptr<net::Stream> stream = co_await net::connect(address);
//   co_await net::write_all(*stream, "ping");
//   std::size_t size = co_await net::read_some(*stream, buffer);     // 0: the peer has closed
//
// One task may read while another writes, but concurrent reads or concurrent writes are not allowed. Cancellation ends
// a wait immediately and leaves no pending operation in the kernel or in the stream.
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

/// An awaitable that waits until a file descriptor is ready; see Stream::readable.
using internal::ReadyWait;

/// The result of one non-blocking read or write.
struct IoResult {
  enum class State { kDone, kWouldBlock, kEnd, kFailed };
  State state = State::kDone;
  /// The number of bytes transferred; never 0 for kDone.
  std::size_t size = 0;
  /// The errno value for kFailed.
  int error = 0;
};

/// A byte range of a file. The slice keeps the file open.
struct FileSlice {
  std::shared_ptr<const UniqueFd> file;
  std::uint64_t offset = 0;
  /// In bytes; must not be 0.
  std::uint64_t size = 0;
};

struct TlsInfo;

class Stream {
 public:
  /// `watch` reports readiness. It belongs to this stream or to the underlying stream.
  explicit Stream(internal::IoWatch& watch) : watch_(watch) {}
  virtual ~Stream() = default;
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  /// Reads the available bytes into the buffer, which must not be empty. Returns kEnd once the peer has closed its
  /// side.
  virtual IoResult try_read(std::span<char> buffer) = 0;
  /// Writes as much of the parts as fits; at least one must be non-empty. After kWouldBlock, the next call must start
  /// with the same bytes, because a TLS stream has already encrypted them.
  virtual IoResult try_write(std::span<const iovec> parts) = 0;
  /// Like try_write(), when more bytes follow immediately. Both writes may be sent in one segment.
  virtual IoResult try_write_first(std::span<const iovec> parts) { return try_write(parts); }
  /// Whether the stream can send file contents without the caller reading them.
  virtual bool can_send_files() const { return false; }
  /// Sends as much of the slice as fits. Also returns kFailed if the file was truncated. Requires can_send_files().
  virtual IoResult try_send_file(const FileSlice& slice) {
    (void)slice;
    return {IoResult::State::kFailed, 0, ENOTSUP};
  }
  /// Half-closes the connection; reading is still possible. Call it after all writes have completed.
  virtual void shutdown_write() = 0;
  /// Makes the destructor reset the connection, so that the kernel drops at once what the peer has not read.
  virtual void reset_on_close() {}
  virtual Address local_address() const = 0;
  virtual Address peer_address() const = 0;
  /// The negotiated TLS parameters (skerry/net/tls.h); null without TLS and until the handshake completes.
  virtual std::shared_ptr<const TlsInfo> tls() const { return nullptr; }
  /// Converts a kFailed or kEnd result to an Error. `what` names the operation.
  virtual Error failure(const IoResult& result, std::string_view what) const;

  /// After kWouldBlock, `co_await stream.readable()` waits until a read may succeed. Retry after a spurious wakeup.
  ReadyWait readable() { return {watch_, ReadyWait::Direction::kRead}; }
  /// Like readable(), for writes.
  ReadyWait writable() { return {watch_, ReadyWait::Direction::kWrite}; }

 protected:
  static internal::IoWatch& watch_of(Stream& stream) { return stream.watch_; }
  internal::IoWatch& watch_;
};

/// Reads at least one byte and returns the count, or 0 if the peer has closed. Fails with UNAVAILABLE if the connection
/// breaks. The stream and buffer must outlive the task.
Task<std::size_t> read_some(Stream& stream, std::span<char> buffer);

/// Writes all bytes. Fails with UNAVAILABLE if the connection breaks. The stream and bytes must outlive the task.
Task<> write_all(Stream& stream, std::string_view bytes);

/// Connects over TCP or to a Unix domain socket. The stream belongs to the calling worker. Fails with UNAVAILABLE if
/// the connection is refused. There is no built-in timeout: use with_timeout.
Task<std::unique_ptr<Stream>> connect(Address address);

/// Resolves the name and connects to whichever address responds first (happy_eyeballs.h).
Task<std::unique_ptr<Stream>> connect(HostPort target);

}  // namespace skerry::net
