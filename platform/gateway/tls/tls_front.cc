// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/tls/tls_front.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "platform/gateway/tls/replaying_stream.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {
namespace {

using CurrentTlsHosts = std::function<std::shared_ptr<const TlsHosts>()>;
using IoState = net::IoResult::State;

/// The fatal alert unrecognized_name, as a record.
constexpr std::array<unsigned char, 7> kUnknownNameAlert{21, 3, 3, 0, 2, 2, 112};

/// As the deleter of a TlsInfo, this attaches the rules to it.
struct HandshakeRecord {
  std::shared_ptr<const net::TlsInfo> info;
  ClientRules rules;

  void operator()(const net::TlsInfo*) const {}
};

class ChoosingStream final : public DelegatingStream {
 public:
  ChoosingStream(std::unique_ptr<net::Stream> inner, std::shared_ptr<const CurrentTlsHosts> hosts)
      : DelegatingStream(std::move(inner)), hosts_(std::move(hosts)) {}

  net::IoResult try_read(std::span<char> buffer) override {
    while (!choice_) {
      const net::IoResult read = inner_->try_read(buffer.first(std::min(buffer.size(), kMaxClientHelloBytes)));
      if (read.state != IoState::kDone) return read;
      hello_.append(buffer.data(), read.size);
      if (const std::optional<ClientHello> hello = parse_client_hello(hello_)) choose(*hello);
    }
    if (!choice_->server) return {IoState::kFailed, 0, EPROTO};
    const net::IoResult read = inner_->try_read(buffer);
    // That handshake demands nothing of the client, so it must carry no request.
    return choice_->is_challenge && inner_->tls() ? net::IoResult{IoState::kEnd, 0, 0} : read;
  }
  net::IoResult try_write(std::span<const iovec> parts) override {
    return is_encrypted() ? inner_->try_write(parts) : net::IoResult{IoState::kFailed, 0, ENOTCONN};
  }
  bool can_send_files() const override { return true; }
  net::IoResult try_send_file(const net::FileSlice& slice) override {
    return is_encrypted() ? inner_->try_send_file(slice) : net::IoResult{IoState::kFailed, 0, ENOTCONN};
  }
  std::shared_ptr<const net::TlsInfo> tls() const override {
    std::shared_ptr<const net::TlsInfo> info = is_encrypted() ? inner_->tls() : nullptr;
    if (!info) return nullptr;
    return {info.get(), HandshakeRecord{info, choice_->rules}};
  }

 private:
  bool is_encrypted() const { return choice_ && choice_->server; }

  void choose(const ClientHello& hello) {
    choice_ = (*hosts_)()->choose(hello);
    if (choice_->server) {
      inner_ = choice_->server->accept(std::make_unique<ReplayingStream>(std::move(inner_), std::move(hello_)));
      return;
    }
    std::array alert = kUnknownNameAlert;
    const iovec part{alert.data(), alert.size()};
    inner_->try_write({&part, 1});
    telemetry::current()
        .metrics()
        .counter("gateway_tls_unknown_names_total", "Handshakes for a host name that has no certificate")
        .increment();
  }

  const std::shared_ptr<const CurrentTlsHosts> hosts_;
  std::string hello_;
  std::optional<TlsHosts::Choice> choice_;
};

class TlsFront final : public net::TlsServer {
 public:
  explicit TlsFront(CurrentTlsHosts hosts) : hosts_(std::make_shared<const CurrentTlsHosts>(std::move(hosts))) {}

  std::unique_ptr<net::Stream> accept(std::unique_ptr<net::Stream> stream) override {
    return std::make_unique<ChoosingStream>(std::move(stream), hosts_);
  }
  Result<> update(net::TlsServerOptions) override {
    return fail(Error::failed_precondition("the gateway's TLS changes with its configuration"));
  }
  net::TlsCounters counters() const override { return {}; }

 private:
  const std::shared_ptr<const CurrentTlsHosts> hosts_;
};

}  // namespace

std::shared_ptr<net::TlsServer> make_tls_front(std::function<std::shared_ptr<const TlsHosts>()> current) {
  return std::make_shared<TlsFront>(std::move(current));
}

const ClientRules* handshake_rules_of(const std::shared_ptr<const net::TlsInfo>& connection) {
  const HandshakeRecord* record = std::get_deleter<HandshakeRecord>(connection);
  return record != nullptr ? &record->rules : nullptr;
}

}  // namespace skerry::platform::gateway
