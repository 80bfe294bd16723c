// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/proxy_protocol.h"

#include <netinet/in.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <string>
#include <utility>

#include "skerry/telemetry/telemetry.h"

namespace skerry::net {
namespace {

constexpr std::string_view kV1Signature = "PROXY ";
constexpr std::size_t kMaxV1Bytes = 107;

constexpr std::string_view kV2Signature{"\r\n\r\n\0\r\nQUIT\n", 12};
/// The signature, the version and command, the address family and transport, and the length of the rest.
constexpr std::size_t kV2PrefixBytes = 16;
constexpr unsigned kV2Local = 0x20;
constexpr unsigned kV2Proxy = 0x21;
constexpr unsigned kV2Tcp4 = 0x11;
constexpr unsigned kV2Tcp6 = 0x21;
constexpr unsigned kV2MaxFamily = 3;
constexpr unsigned kV2MaxTransport = 2;

using ParsedHeader = Result<std::optional<ProxyHeader>>;

ParsedHeader malformed_header(std::string_view problem) {
  return fail(Error::invalid_argument("invalid PROXY protocol header: {}", problem));
}

std::string_view take_word(std::string_view& line) {
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(word.size() + 1, line.size()));
  return word;
}

std::optional<Address> v1_address(int family, std::string_view ip, std::string_view port) {
  std::uint16_t number = 0;
  const auto [end, error] = std::from_chars(port.begin(), port.end(), number);
  if (error != std::errc() || end != port.end() || ip.contains('\0')) return std::nullopt;
  const Result<Address> address = Address::from_ip(std::string(ip), number);
  if (!address || address->family() != family) return std::nullopt;
  return *address;
}

ParsedHeader parse_v1(std::string_view bytes) {
  const std::size_t end = bytes.substr(0, kMaxV1Bytes).find("\r\n");
  if (end == std::string_view::npos) {
    return bytes.size() < kMaxV1Bytes ? ParsedHeader() : malformed_header("the line is too long");
  }
  ProxyHeader header{.size = end + 2};
  std::string_view line = bytes.substr(0, end).substr(kV1Signature.size());
  const std::string_view protocol = take_word(line);
  if (protocol == "UNKNOWN") return header;
  if (protocol != "TCP4" && protocol != "TCP6") return malformed_header("unknown protocol");
  const int family = protocol == "TCP4" ? AF_INET : AF_INET6;
  const std::string_view source = take_word(line);
  const std::string_view destination = take_word(line);
  header.source = v1_address(family, source, take_word(line));
  header.destination = v1_address(family, destination, line);
  if (!header.source || !header.destination) return malformed_header("invalid address or port");
  return header;
}

/// Both arguments are in network byte order.
Address v2_address(std::string_view ip, std::string_view port) {
  if (ip.size() == sizeof(in_addr)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    std::memcpy(&address.sin_addr, ip.data(), ip.size());
    std::memcpy(&address.sin_port, port.data(), port.size());
    return {reinterpret_cast<const sockaddr*>(&address), sizeof address};
  }
  sockaddr_in6 address{};
  address.sin6_family = AF_INET6;
  std::memcpy(&address.sin6_addr, ip.data(), ip.size());
  std::memcpy(&address.sin6_port, port.data(), port.size());
  return {reinterpret_cast<const sockaddr*>(&address), sizeof address};
}

ParsedHeader parse_v2(std::string_view bytes) {
  if (bytes.size() < kV2PrefixBytes) return std::nullopt;
  const auto field = [bytes](std::size_t offset) -> unsigned {
    return static_cast<unsigned char>(bytes[kV2Signature.size() + offset]);
  };
  const unsigned command = field(0);
  const unsigned protocol = field(1);
  ProxyHeader header{.size = kV2PrefixBytes + (field(2) << 8 | field(3))};
  if (command != kV2Local && command != kV2Proxy) return malformed_header("unknown version or command");
  if (header.size > kMaxProxyHeaderBytes) return malformed_header("the extensions are too large");
  if (bytes.size() < header.size) return std::nullopt;
  if (command == kV2Local) return header;
  if (protocol >> 4 > kV2MaxFamily || (protocol & 0xf) > kV2MaxTransport) return malformed_header("unknown protocol");
  if (protocol != kV2Tcp4 && protocol != kV2Tcp6) return header;
  const std::size_t width = protocol == kV2Tcp4 ? sizeof(in_addr) : sizeof(in6_addr);
  const std::string_view block = bytes.substr(0, header.size).substr(kV2PrefixBytes);
  if (block.size() < 2 * width + 4) return malformed_header("the addresses are truncated");
  header.source = v2_address(block.substr(0, width), block.substr(2 * width, 2));
  header.destination = v2_address(block.substr(width, width), block.substr(2 * width + 2, 2));
  return header;
}

class ProxiedStream final : public Stream {
 public:
  explicit ProxiedStream(std::unique_ptr<Stream> below) : Stream(watch_of(*below)), below_(std::move(below)) {}

  IoResult try_read(std::span<char> buffer) override {
    while (header_.size == 0) {
      if (error_) return {IoResult::State::kFailed, 0, EPROTO};
      const IoResult result = below_->try_read(buffer.first(std::min(buffer.size(), kMaxProxyHeaderBytes)));
      if (result.state != IoResult::State::kDone) return result;
      unread_.append(buffer.data(), result.size);
      take_header();
    }
    if (unread_.empty()) return below_->try_read(buffer);
    const std::size_t size = unread_.copy(buffer.data(), buffer.size());
    unread_.erase(0, size).shrink_to_fit();
    return {IoResult::State::kDone, size, 0};
  }
  IoResult try_write(std::span<const iovec> parts) override { return below_->try_write(parts); }
  IoResult try_write_first(std::span<const iovec> parts) override { return below_->try_write_first(parts); }
  bool can_send_files() const override { return below_->can_send_files(); }
  IoResult try_send_file(const FileSlice& slice) override { return below_->try_send_file(slice); }
  void shutdown_write() override { below_->shutdown_write(); }
  void reset_on_close() override { below_->reset_on_close(); }
  Address local_address() const override {
    return header_.destination ? *header_.destination : below_->local_address();
  }
  Address peer_address() const override { return header_.source ? *header_.source : below_->peer_address(); }
  Error failure(const IoResult& result, std::string_view what) const override {
    return error_ ? *error_ : below_->failure(result, what);
  }

 private:
  void take_header() {
    ParsedHeader parsed = parse_proxy_header(unread_);
    if (!parsed) {
      error_ = std::move(parsed).error();
      telemetry::current()
          .metrics()
          .counter("proxy_protocol_errors_total", "Number of connections with a missing or invalid PROXY header")
          .increment();
    } else if (*parsed) {
      header_ = **parsed;
      unread_.erase(0, header_.size);
    }
  }

  const std::unique_ptr<Stream> below_;
  /// The incomplete header, and later the bytes that arrived with it.
  std::string unread_;
  ProxyHeader header_;
  std::optional<Error> error_;
};

}  // namespace

Result<std::optional<ProxyHeader>> parse_proxy_header(std::string_view bytes) {
  if (bytes.starts_with(kV1Signature)) return parse_v1(bytes);
  if (bytes.starts_with(kV2Signature)) return parse_v2(bytes);
  if (kV1Signature.starts_with(bytes) || kV2Signature.starts_with(bytes)) return std::nullopt;
  return fail(Error::invalid_argument("the PROXY protocol header is missing; enable it in the load balancer"));
}

std::unique_ptr<Stream> accept_proxied(std::unique_ptr<Stream> stream) {
  return std::make_unique<ProxiedStream>(std::move(stream));
}

}  // namespace skerry::net
