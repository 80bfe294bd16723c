// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/tunnel.h"

#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/http/client/upgrade.h"
#include "skerry/http/transport/upgrade.h"

namespace skerry::http {
namespace {

using internal::Connection;

/// The maximum bytes queued for one side before reading from the other is paused.
constexpr std::size_t kMaxTunnelBytes = std::size_t{64} * 1024;
/// The timeout for a service that reads none of the data sent to it.
constexpr std::chrono::milliseconds kTunnelWriteTimeout{30'000};

/// One end of a tunnel: what it receives goes out at the other.
class TunnelEnd final : public internal::ConnectionProtocol {
 public:
  explicit TunnelEnd(Connection& connection) : connection_(connection) {}
  void join(TunnelEnd& other) {
    other_ = &other;
    other.other_ = this;
  }
  /// Closes the tunnel when both ends have been idle for `max_silence`.
  void limit_silence(std::chrono::milliseconds max_silence) {
    max_silence_ = max_silence;
    connection_.set_deadline(steady_now() + max_silence);
  }

  void on_bytes(std::string_view bytes) override {
    heard_ = true;
    if (other_ == nullptr || bytes.empty()) return;
    other_->connection_.output().append(bytes);
    other_->connection_.schedule_flush();
  }
  bool wants_bytes() const override { return other_ != nullptr && other_->connection_.has_room(kMaxTunnelBytes); }
  void on_written() override {
    if (other_ != nullptr) other_->connection_.resume_reading();
  }
  /// Bytes received here and not yet written at the other end.
  std::size_t buffered_bytes() const override { return other_ != nullptr ? other_->connection_.unwritten_bytes() : 0; }
  bool on_peer_closed() override { return true; }
  void on_deadline(TimePoint now) override {
    const bool heard_there = other_ != nullptr && std::exchange(other_->heard_, false);
    if (!std::exchange(heard_, false) && !heard_there) return connection_.close_after_flush();
    connection_.set_deadline(now + max_silence_);
  }
  /// The tunneled protocol is opaque, so there is no better time to close.
  void drain() override { connection_.close_after_flush(); }
  void on_closed() override {
    if (other_ == nullptr) return;
    other_->other_ = nullptr;
    std::exchange(other_, nullptr)->connection_.close_after_flush();
  }

 private:
  Connection& connection_;
  TunnelEnd* other_ = nullptr;
  std::chrono::milliseconds max_silence_{0};
  bool heard_ = false;
};

class TunnelUpgrade final : public internal::Upgrade {
 public:
  TunnelUpgrade(internal::UpgradeAnswer answer, TunnelOptions options)
      : answer_(std::move(answer)), options_(std::move(options)) {}

  Task<> run(Connection& client, std::string first_bytes) override {
    Connection service(std::move(answer_.stream), kTunnelWriteTimeout);
    const auto near = std::make_shared<TunnelEnd>(client);
    const auto far = std::make_shared<TunnelEnd>(service);
    near->join(*far);
    near->limit_silence(options_.max_silence);
    client.set_protocol(near);
    service.set_protocol(far);
    near->on_bytes(first_bytes);
    far->on_bytes(answer_.first_bytes);
    // The service connection outlives the client's until the last bytes are sent.
    co_await shielded(std::chrono::nanoseconds::max(), service.run());
  }

 private:
  internal::UpgradeAnswer answer_;
  const TunnelOptions options_;
};

}  // namespace

Task<Response> open_tunnel(RequestHead head, TunnelOptions options) {
  internal::UpgradeAnswer answer =
      co_await internal::request_upgrade(std::move(head), {.resolver = options.resolver.get(),
                                                           .tls = options.tls.get(),
                                                           .connect_timeout = options.connect_timeout,
                                                           .endpoint = options.endpoint});
  Response response = std::move(answer.response);
  if (response.status != 101) co_return std::move(response);
  response.upgrade = std::make_shared<TunnelUpgrade>(std::move(answer), std::move(options));
  co_return std::move(response);
}

}  // namespace skerry::http
