// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/transport.h"

#include <sys/socket.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <string>
#include <utility>

#include "skerry/base/byte_order.h"
#include "skerry/sql/postgres/libpq.h"

namespace skerry::sql::internal::postgres {
namespace {

class SocketTransport final : public Transport {
 public:
  explicit SocketTransport(int socket) : socket_(socket) {}

  Transfer read(std::span<char> space) override {
    return outcome(space.size(), [&] { return ::recv(socket_, space.data(), space.size(), MSG_DONTWAIT); });
  }
  Transfer write(std::string_view bytes) override {
    return outcome(bytes.size(),
                   [&] { return ::send(socket_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL); });
  }

 private:
  template <class F>
  static Transfer outcome(std::size_t wanted, F call) {
    ssize_t done = call();
    while (done < 0 && errno == EINTR) done = call();
    if (done > 0) return {.bytes = static_cast<std::size_t>(done), .must_wait = std::cmp_less(done, wanted)};
    return {.must_wait = true, .is_broken = done == 0 || errno != EAGAIN};
  }

  const int socket_;
};

class TlsTransport final : public Transport {
 public:
  // Reading ahead saves a system call for the header of each record.
  explicit TlsTransport(SSL* tls) : tls_(tls) { libpq().SSL_set_read_ahead(tls_, 1); }

  Transfer read(std::span<char> space) override {
    Transfer all;
    do {
      libpq().ERR_clear_error();
      const std::span<char> rest = space.subspan(all.bytes);
      add(all, libpq().SSL_read(tls_, rest.data(), record_size(rest.size())));
    } while (!all.must_wait && all.bytes < space.size() && libpq().SSL_has_pending(tls_) != 0);
    // The end is reported again by the next call, after the bytes before it, which may hold its reason.
    if (all.bytes > 0 && all.is_broken) return {.bytes = all.bytes};
    return all;
  }
  Transfer write(std::string_view bytes) override {
    Transfer all;
    while (!all.must_wait && all.bytes < bytes.size()) {
      libpq().ERR_clear_error();
      add(all, libpq().SSL_write(tls_, bytes.data() + all.bytes, record_size(bytes.size() - all.bytes)));
    }
    return all;
  }

 private:
  static int record_size(std::size_t bytes) {
    return static_cast<int>(std::min<std::size_t>(bytes, SSL3_RT_MAX_PLAIN_LENGTH));
  }
  void add(Transfer& all, int result) const {
    if (result > 0) {
      all.bytes += static_cast<std::size_t>(result);
      return;
    }
    const int reason = libpq().SSL_get_error(tls_, result);
    all.must_wait = true;
    all.is_broken = reason != SSL_ERROR_WANT_READ && reason != SSL_ERROR_WANT_WRITE;
    libpq().ERR_clear_error();
  }

  SSL* const tls_;
};

// Each packet is a length of four bytes and a token that gss_wrap() has made.
class GssapiTransport final : public Transport {
 public:
  GssapiTransport(int socket, void* context) : socket_(socket), context_(context) {}

  Transfer read(std::span<char> space) override {
    while (opened_.empty()) {
      const std::size_t wanted = kLengthBytes + announced_length();
      if (wanted > kMaxPacketBytes) return {.is_broken = true};
      if (const std::size_t have = incoming_.size(); have < wanted) {
        incoming_.resize(wanted);
        const Transfer got = socket_.read(std::span(incoming_).subspan(have));
        incoming_.resize(have + got.bytes);
        if (got.must_wait) return {.must_wait = true, .is_broken = got.is_broken};
      } else if (!open_packet()) {
        return {.is_broken = true};
      }
    }
    const std::size_t size = opened_.copy(space.data(), space.size());
    opened_.erase(0, size);
    return {.bytes = size};
  }

  Transfer write(std::string_view bytes) override {
    Transfer all;
    while (all.bytes < bytes.size()) {
      if (outgoing_.empty() && !seal_packet(bytes.substr(all.bytes, kMaxContentBytes))) return {.is_broken = true};
      const Transfer sent = socket_.write(outgoing_);
      outgoing_.erase(0, sent.bytes);
      if (!outgoing_.empty()) return {.bytes = all.bytes, .must_wait = true, .is_broken = sent.is_broken};
      all.bytes += outgoing_content_;
    }
    return all;
  }

 private:
  static constexpr std::size_t kLengthBytes = 4;
  static constexpr std::size_t kMaxPacketBytes = 16 * 1024;
  // Leaves far more room than any mechanism's token adds.
  static constexpr std::size_t kMaxContentBytes = 15 * 1024;

  std::size_t announced_length() const {
    std::string_view start = incoming_;
    return start.size() < kLengthBytes ? 0 : std::byteswap(take_integer<std::uint32_t>(start));
  }

  bool open_packet() {
    GssBuffer token{incoming_.size() - kLengthBytes, incoming_.data() + kLengthBytes};
    GssBuffer content;
    std::uint32_t minor = 0;
    int is_secret = 0;
    const std::uint32_t major = libpq().gss_unwrap(&minor, context_, &token, &content, &is_secret, nullptr);
    incoming_.clear();
    move_to(opened_, content);
    return major == 0 && is_secret != 0;
  }

  bool seal_packet(std::string_view bytes) {
    GssBuffer content{bytes.size(), const_cast<char*>(bytes.data())};
    GssBuffer token;
    std::uint32_t minor = 0;
    int is_secret = 0;
    const std::uint32_t major = libpq().gss_wrap(&minor, context_, 1, 0, &content, &is_secret, &token);
    append_integer(outgoing_, std::byteswap(static_cast<std::uint32_t>(token.length)));
    move_to(outgoing_, token);
    outgoing_content_ = bytes.size();
    return major == 0 && is_secret != 0;
  }

  static void move_to(std::string& out, GssBuffer& buffer) {
    if (buffer.length > 0) out.append(static_cast<const char*>(buffer.value), buffer.length);
    std::uint32_t minor = 0;
    libpq().gss_release_buffer(&minor, &buffer);
  }

  SocketTransport socket_;
  void* const context_;
  std::string incoming_, opened_, outgoing_;
  // How many of the caller's bytes the packet in outgoing_ holds.
  std::size_t outgoing_content_ = 0;
};

}  // namespace

Result<std::unique_ptr<Transport>> Transport::take_over(PGconn* connection) {
  const Libpq& pq = libpq();
  const Error unusable = Error::failed_precondition(
      "libpq encrypts the connection with a library that Skerry cannot use; install a libpq that was built with "
      "OpenSSL, and with MIT Kerberos or Heimdal for gssencmode");
  if (pq.PQsslInUse(connection) != 0) {
    auto* tls = static_cast<SSL*>(pq.PQsslStruct(connection, "OpenSSL"));
    if (tls == nullptr || pq.SSL_write == nullptr) return fail(unusable);
    return std::make_unique<TlsTransport>(tls);
  }
  if (pq.PQgssEncInUse(connection) == 0) return std::make_unique<SocketTransport>(pq.PQsocket(connection));
  if (pq.gss_wrap == nullptr) return fail(unusable);
  return std::make_unique<GssapiTransport>(pq.PQsocket(connection), pq.PQgetgssctx(connection));
}

}  // namespace skerry::sql::internal::postgres
