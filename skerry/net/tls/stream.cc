// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/tls/stream.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/net/tls/error.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::net {
namespace {

/// Bytes encrypted per write attempt: few system calls, and all copies stay in the CPU cache.
constexpr std::size_t kMaxWriteBytes = 32 * 1024;
/// Limit on unsent protocol messages. A peer that triggers responses without reading them is disconnected.
constexpr std::size_t kMaxUnsentAnswers = 64 * 1024;
/// Limit on protocol messages received with no data between them: OpenSSL keeps reading as long as they arrive.
constexpr std::size_t kMaxBytesWithoutData = 64 * 1024;
/// A browser that was sent to the wrong scheme can show this.
constexpr std::string_view kPlainHttpAnswer =
    "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: 42\r\nConnection: close\r\n\r\n"
    "This port speaks TLS: use an https:// URL\n";

/// Other failures of a handshake are only counted, because scanners cause them all day.
void report_refused_certificate(const SSL* connection, const Address& client, HandshakeCounts& counts) {
  const long verdict = SSL_get_verify_result(connection);
  const bool is_missing = ERR_GET_REASON(ERR_peek_error()) == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE;
  if (verdict == X509_V_OK && !is_missing) return;
  if (!counts.refusal_warnings.allows()) return;
  log::warning("refused a TLS client; it needs a valid certificate from one of the client CAs",
               {{"client", client.to_string()},
                {"reason", is_missing ? "it sent no certificate" : X509_verify_cert_error_string(verdict)}});
}

/// OpenSSL's output for one attempt. Shared by a thread's connections: it is sent before the attempt ends.
std::string& written() {
  thread_local std::string bytes;
  return bytes;
}

int append_written(BIO*, const char* bytes, int size) {
  written().append(bytes, static_cast<std::size_t>(size));
  return size;
}

/// Joins the parts, up to kMaxWriteBytes, so small ones share a record. Valid until this thread's next call.
std::string_view joined(std::span<const iovec> parts) {
  if (parts.size() == 1) {
    return {static_cast<const char*>(parts[0].iov_base), std::min(parts[0].iov_len, kMaxWriteBytes)};
  }
  thread_local std::string all;
  all.clear();
  for (const iovec& part : parts) {
    all.append(static_cast<const char*>(part.iov_base), std::min(part.iov_len, kMaxWriteBytes - all.size()));
  }
  return all;
}

}  // namespace

const BIO_METHOD* TlsStream::method() {
  static const BIO_METHOD* const made = [] {
    BIO_METHOD* bio = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "skerry stream");
    BIO_meth_set_write(bio, &append_written);
    BIO_meth_set_read(bio, &TlsStream::read_below);
    BIO_meth_set_ctrl(bio, &TlsStream::control);
    return bio;
  }();
  return made;
}

TlsStream::TlsStream(std::unique_ptr<Stream> below, ConnectionPtr connection, std::shared_ptr<const void> context,
                     std::shared_ptr<HandshakeCounts> counts)
    : Stream(watch_of(*below)),
      below_(std::move(below)),
      context_(std::move(context)),
      connection_(std::move(connection)),
      counts_(std::move(counts)) {
  if (counts_) counts_->begun.fetch_add(1, std::memory_order_relaxed);
  BIO* bio = BIO_new(method());
  SKERRY_CHECK(bio != nullptr, "OpenSSL failed to create a BIO");
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(connection_.get(), bio, bio);
}

TlsStream::~TlsStream() {
  finish_handshake(false);
  send_unsent();
  // Keep the session resumable even without a clean shutdown.
  SSL_set_shutdown(connection_.get(), SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN);
}

int TlsStream::read_below(BIO* bio, char* buffer, int size) {
  auto* self = static_cast<TlsStream*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (self->bytes_without_data_ > kMaxBytesWithoutData) {
    count_tls_limit("no_data");
    self->below_ended_ = {IoResult::State::kFailed, 0, ENOBUFS};
    return -1;
  }
  const IoResult result = self->below_->try_read({buffer, static_cast<std::size_t>(size)});
  self->bytes_without_data_ += result.size;
  if (result.state == IoResult::State::kDone) return static_cast<int>(result.size);
  if (result.state == IoResult::State::kWouldBlock) {
    BIO_set_retry_read(bio);
  } else {
    self->below_ended_ = result;
  }
  return -1;
}

long TlsStream::control(BIO* bio, int command, long, void*) {
  if (command == BIO_CTRL_FLUSH) return 1;
  if (command != BIO_CTRL_EOF) return 0;
  return static_cast<const TlsStream*>(BIO_get_data(bio))->below_ended_.state != IoResult::State::kDone ? 1 : 0;
}

IoResult TlsStream::write_below(std::string_view& bytes) {
  while (!bytes.empty()) {
    const iovec part{const_cast<char*>(bytes.data()), bytes.size()};
    const IoResult result = below_->try_write({&part, 1});
    if (result.state != IoResult::State::kDone) return result;
    bytes.remove_prefix(result.size);
  }
  return {};
}

void TlsStream::send() {
  std::string_view bytes = written();
  if (unsent_.empty()) {
    write_below(bytes);
    unsent_.append(bytes);
  } else {
    unsent_.append(bytes);
    send_unsent();
  }
  written().clear();
}

IoResult TlsStream::send_unsent() {
  if (unsent_.empty()) return {};
  std::string_view bytes = unsent_;
  const IoResult result = write_below(bytes);
  unsent_.erase(0, unsent_.size() - bytes.size());
  // Free the buffer: unsent data is rare.
  if (unsent_.empty()) std::string().swap(unsent_);
  return result;
}

void TlsStream::finish_handshake(bool succeeded) {
  if (!counts_) return;
  (succeeded ? counts_->succeeded : counts_->failed).fetch_add(1, std::memory_order_relaxed);
  counts_.reset();
  const bool resumed = succeeded && SSL_session_reused(connection_.get()) == 1;
  telemetry::current()
      .metrics()
      .counters("tls_handshakes_total", "Server-side TLS handshakes, by outcome", {"outcome"})
      .with({resumed     ? "resumed"
             : succeeded ? "full"
                         : "failed"})
      .increment();
}

IoResult TlsStream::outcome(int code) {
  switch (SSL_get_error(connection_.get(), code)) {
    case SSL_ERROR_WANT_READ:
      return {IoResult::State::kWouldBlock, 0, 0};
    case SSL_ERROR_ZERO_RETURN:
      return {IoResult::State::kEnd, 0, 0};
    default:
      break;
  }
  if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_HTTP_REQUEST) written().assign(kPlainHttpAnswer);
  if (below_ended_.state == IoResult::State::kFailed) {
    ERR_clear_error();
    return below_ended_;
  }
  // Closing with unread bytes resets the connection, and the peer would miss the alert. From 3.2 on, OpenSSL does not
  // read ahead during the handshake.
  if (SSL_in_init(connection_.get()) == 1) {
    std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> unread;
    below_->try_read(unread);
  }
  if (counts_) report_refused_certificate(connection_.get(), below_->peer_address(), *counts_);
  // EOF without close_notify may be a truncation attack.
  if (!failure_) failure_ = take_tls_error(Code::kUnavailable, "TLS");
  return {IoResult::State::kFailed, 0, EPROTO};
}

IoResult TlsStream::try_read(std::span<char> buffer) {
  if (read_end_.state != IoResult::State::kDone) return read_end_;
  if (!watch_.readable && SSL_has_pending(connection_.get()) == 0) return {IoResult::State::kWouldBlock, 0, 0};
  ERR_clear_error();
  IoResult result;
  while (result.size < buffer.size()) {
    std::size_t size = 0;
    const std::span<char> rest = buffer.subspan(result.size);
    const int code = SSL_read_ex(connection_.get(), rest.data(), rest.size(), &size);
    if (code != 1) {
      const IoResult end = outcome(code);
      if (end.state != IoResult::State::kWouldBlock) read_end_ = end;
      // Deliver the preceding data before reporting the end.
      if (result.size == 0) result = end;
      break;
    }
    bytes_without_data_ = 0;
    result.size += size;
    if (!watch_.readable && SSL_has_pending(connection_.get()) == 0) break;
  }
  if (counts_ && SSL_is_init_finished(connection_.get()) == 1) {
    finish_handshake(true);
    // Only a session ticket remains; it is sent with the first response.
    if (SSL_version(connection_.get()) == TLS1_3_VERSION) {
      unsent_.append(written());
      written().clear();
    }
  }
  // Send responses to handshake and post-handshake messages.
  if (counts_ || !written().empty()) send();
  if (unsent_.size() <= kMaxUnsentAnswers + (accepted_ > 0 ? kMaxWriteBytes : 0)) return result;
  count_tls_limit("unread_answers");
  return {IoResult::State::kFailed, 0, ENOBUFS};
}

std::optional<IoResult> TlsStream::finish_write() {
  if (accepted_ == 0) return std::nullopt;
  if (const IoResult result = send_unsent(); result.state != IoResult::State::kDone) return result;
  return IoResult{IoResult::State::kDone, std::exchange(accepted_, 0), 0};
}

IoResult TlsStream::write(std::string_view bytes) {
  if (SSL_is_init_finished(connection_.get()) != 1) return {IoResult::State::kFailed, 0, ENOTCONN};
  ERR_clear_error();
  std::size_t size = 0;
  const int code = SSL_write_ex(connection_.get(), bytes.data(), bytes.size(), &size);
  if (code != 1) return outcome(code);
  send();
  if (unsent_.empty()) return {IoResult::State::kDone, size, 0};
  accepted_ = size;
  return {IoResult::State::kWouldBlock, 0, 0};
}

IoResult TlsStream::try_write(std::span<const iovec> parts) {
  if (const std::optional<IoResult> earlier = finish_write()) return *earlier;
  return write(joined(parts));
}

IoResult TlsStream::try_send_file(const FileSlice& slice) {
  if (const std::optional<IoResult> earlier = finish_write()) return *earlier;
  thread_local const std::unique_ptr<char[]> buffer = std::make_unique<char[]>(kMaxWriteBytes);
  const auto wanted = static_cast<std::size_t>(std::min<std::uint64_t>(slice.size, kMaxWriteBytes));
  ssize_t size = 0;
  do {
    size = ::pread(slice.file->get(), buffer.get(), wanted, static_cast<off_t>(slice.offset));
  } while (size < 0 && errno == EINTR);
  // Zero means the file has shrunk, so the announced length cannot be sent.
  if (size <= 0) return {IoResult::State::kFailed, 0, size < 0 ? errno : EIO};
  return write({buffer.get(), static_cast<std::size_t>(size)});
}

void TlsStream::shutdown_write() {
  if (SSL_is_init_finished(connection_.get()) == 1 && !failure_) {
    ERR_clear_error();
    SSL_shutdown(connection_.get());
    send();
  }
  // Any unsent data goes out when the stream closes, which also signals EOF to the peer.
  if (unsent_.empty()) below_->shutdown_write();
}

Task<> TlsStream::handshake(std::string host) {
  while (true) {
    ERR_clear_error();
    const int code = SSL_do_handshake(connection_.get());
    const bool waits = code != 1 && SSL_get_error(connection_.get(), code) == SSL_ERROR_WANT_READ;
    std::optional<Error> failed;
    if (code != 1 && !waits) failed = handshake_error(host);
    send();
    if (failed) co_await std::move(*failed);
    if (code == 1) co_return;
    if (unsent_.empty()) {
      co_await readable();
    } else {
      co_await writable();
      send_unsent();
    }
  }
}

std::shared_ptr<const TlsInfo> TlsStream::tls() const {
  if (SSL_is_init_finished(connection_.get()) != 1) return nullptr;
  return std::make_shared<const TlsInfo>(describe_connection(connection_.get()));
}

Error TlsStream::failure(const IoResult& result, std::string_view what) const {
  return failure_ ? Error(*failure_).annotate(what) : Stream::failure(result, what);
}

}  // namespace skerry::net
