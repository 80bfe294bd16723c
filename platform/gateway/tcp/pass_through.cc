// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/tcp/pass_through.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <utility>

#include "platform/gateway/tls/client_hello.h"
#include "platform/gateway/tls/replaying_stream.h"

namespace skerry::platform::gateway {
namespace {

struct SharedPort {
  std::shared_ptr<net::TlsServer> tls;
  std::string listener;
  std::shared_ptr<TcpServer> tcp;
};

/// The HTTP server watches the socket until it has destroyed its stream.
struct SocketHandover {
  std::optional<TcpClient> client;
  Event is_released;

  static Task<TcpClient> receive(std::shared_ptr<SocketHandover> self) {
    co_await self->is_released.wait();
    co_return *std::move(self->client);
  }
};

/// To the HTTP server, a connection that is passed through ends before its first byte.
class DivertingStream final : public DelegatingStream {
 public:
  DivertingStream(std::unique_ptr<net::Stream> inner, std::shared_ptr<const SharedPort> port)
      : DelegatingStream(std::move(inner)), port_(std::move(port)) {}
  ~DivertingStream() override {
    if (!handover_) return;
    handover_->client.emplace(std::move(inner_)).first_bytes = std::move(hello_);
    handover_->is_released.set();
  }

  net::IoResult try_read(std::span<char> buffer) override {
    while (!is_terminated_ && !handover_) {
      const net::IoResult read = inner_->try_read(buffer.first(std::min(buffer.size(), kMaxClientHelloBytes)));
      if (read.state != net::IoResult::State::kDone) return read;
      hello_.append(buffer.data(), read.size);
      if (const std::optional<ClientHello> hello = parse_client_hello(hello_)) choose(hello->server_name);
    }
    return is_terminated_ ? inner_->try_read(buffer) : net::IoResult{net::IoResult::State::kEnd, 0, 0};
  }
  net::IoResult try_write(std::span<const iovec> parts) override {
    return is_terminated_ ? inner_->try_write(parts) : kNotConnected;
  }
  bool can_send_files() const override { return is_terminated_ && inner_->can_send_files(); }
  net::IoResult try_send_file(const net::FileSlice& slice) override { return inner_->try_send_file(slice); }
  void shutdown_write() override {
    if (!handover_) inner_->shutdown_write();
  }
  void reset_on_close() override {
    if (!handover_) inner_->reset_on_close();
  }
  std::shared_ptr<const net::TlsInfo> tls() const override { return inner_->tls(); }

 private:
  static constexpr net::IoResult kNotConnected{net::IoResult::State::kFailed, 0, ENOTCONN};

  void choose(std::string_view host) {
    if (std::shared_ptr<const TcpRoute> route = port_->tcp->routes()->find(port_->listener, host)) {
      handover_ = std::make_shared<SocketHandover>();
      port_->tcp->adopt(port_->listener, SocketHandover::receive(handover_), std::move(route));
    } else {
      is_terminated_ = true;
      inner_ = port_->tls->accept(std::make_unique<ReplayingStream>(std::move(inner_), std::move(hello_)));
    }
  }

  const std::shared_ptr<const SharedPort> port_;
  std::string hello_;
  bool is_terminated_ = false;
  std::shared_ptr<SocketHandover> handover_;
};

class PassThroughFront final : public net::TlsServer {
 public:
  explicit PassThroughFront(SharedPort port) : port_(std::make_shared<const SharedPort>(std::move(port))) {}

  std::unique_ptr<net::Stream> accept(std::unique_ptr<net::Stream> stream) override {
    if (!port_->tcp->routes()->has_hosts(port_->listener)) return port_->tls->accept(std::move(stream));
    return std::make_unique<DivertingStream>(std::move(stream), port_);
  }
  Result<> update(net::TlsServerOptions options) override { return port_->tls->update(std::move(options)); }
  net::TlsCounters counters() const override { return port_->tls->counters(); }

 private:
  const std::shared_ptr<const SharedPort> port_;
};

}  // namespace

std::shared_ptr<net::TlsServer> with_pass_through(std::shared_ptr<net::TlsServer> tls, std::string listener,
                                                  std::shared_ptr<TcpServer> tcp) {
  return std::make_shared<PassThroughFront>(SharedPort{std::move(tls), std::move(listener), std::move(tcp)});
}

}  // namespace skerry::platform::gateway
