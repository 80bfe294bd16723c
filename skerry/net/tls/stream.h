// SPDX-License-Identifier: Apache-2.0
//
// TlsStream is one end of a TLS connection over another stream.
//
// OpenSSL never sees a socket. It reads from the underlying stream and writes to a memory buffer, and all records from
// one operation are sent in one system call. OpenSSL therefore never blocks on a write, and reads and writes do not
// interfere.
//
// Invariant: unsent_ holds the bytes that the underlying stream has not accepted, and bytes that may wait for the next
// write. While it contains application data (accepted_), no more is encrypted. That data is reported as written once
// the underlying stream has accepted all of it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "skerry/base/internal/throttle.h"
#include "skerry/net/stream.h"
#include "skerry/net/tls/context.h"

struct bio_method_st;
struct bio_st;

namespace skerry::net {

/// The atomic counters behind TlsCounters.
struct HandshakeCounts {
  std::atomic<std::uint64_t> begun{0};
  std::atomic<std::uint64_t> succeeded{0};
  std::atomic<std::uint64_t> failed{0};
  skerry::internal::Throttle refusal_warnings{std::chrono::seconds(10)};
};

class TlsStream final : public Stream {
 public:
  /// `context` lives as long as the stream. The connection is set to client or server mode. `counts` records the
  /// outcome of a server handshake, which runs during the first reads; null for a client.
  TlsStream(std::unique_ptr<Stream> below, ConnectionPtr connection, std::shared_ptr<const void> context,
            std::shared_ptr<HandshakeCounts> counts);
  ~TlsStream() override;

  IoResult try_read(std::span<char> buffer) override;
  IoResult try_write(std::span<const iovec> parts) override;
  bool can_send_files() const override { return true; }
  /// Reads on this thread: the slice should be in the page cache.
  IoResult try_send_file(const FileSlice& slice) override;
  void shutdown_write() override;
  void reset_on_close() override { below_->reset_on_close(); }
  Address local_address() const override { return below_->local_address(); }
  Address peer_address() const override { return below_->peer_address(); }
  std::shared_ptr<const TlsInfo> tls() const override;
  Error failure(const IoResult& result, std::string_view what) const override;

  /// Client only: performs the handshake with `host`.
  Task<> handshake(std::string host);

 private:
  static int read_below(bio_st* bio, char* buffer, int size);
  static long control(bio_st* bio, int command, long number, void* pointer);
  static const bio_method_st* method();

  /// Writes until the underlying stream accepts no more; leaves the remainder in `bytes`.
  IoResult write_below(std::string_view& bytes);
  /// Sends OpenSSL's output to the underlying stream.
  void send();
  /// Sends data left over from earlier attempts. kDone when none remains.
  IoResult send_unsent();
  /// Resumes a pending write and returns its result; nullopt if there is none.
  std::optional<IoResult> finish_write();
  /// Encrypts and sends, after all earlier attempts are finished.
  IoResult write(std::string_view bytes);
  /// The result of an attempt that returned no bytes.
  IoResult outcome(int code);
  void finish_handshake(bool succeeded);

  const std::unique_ptr<Stream> below_;
  const std::shared_ptr<const void> context_;
  const ConnectionPtr connection_;
  /// Null once the handshake has ended.
  std::shared_ptr<HandshakeCounts> counts_;
  std::string unsent_;
  std::size_t accepted_ = 0;
  /// Bytes read from the underlying stream since the last application data.
  std::size_t bytes_without_data_ = 0;
  /// How reading ended; kDone until then.
  IoResult read_end_{};
  /// The underlying stream's state when it ran out of data.
  IoResult below_ended_{};
  std::optional<Error> failure_;
};

}  // namespace skerry::net
