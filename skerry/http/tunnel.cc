// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/tunnel.h"

#include <algorithm>
#include <cerrno>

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
  TunnelEnd(Connection& connection, bool is_transparent) : connection_(connection), is_transparent_(is_transparent) {}
  void join(TunnelEnd& other) {
    other_ = &other;
    other.other_ = this;
  }
  /// Closes the tunnel when both ends have been idle for `max_silence`.
  void limit_silence(std::chrono::milliseconds max_silence) {
    max_silence_ = max_silence;
    heard_ = steady_now();
    connection_.set_deadline(heard_ + max_silence);
  }

  void on_bytes(std::string_view bytes) override {
    heard_ = std::max(heard_, connection_.turn_time());
    if (other_ == nullptr || bytes.empty()) return;
    other_->connection_.output().append(bytes);
    other_->connection_.schedule_flush();
  }
  bool wants_bytes() const override { return other_ != nullptr && other_->connection_.has_room(kMaxTunnelBytes); }
  void on_written() override {
    finish_if_flushed();
    if (other_ != nullptr) other_->connection_.resume_reading();
  }
  /// Bytes received here and not yet written at the other end.
  std::size_t buffered_bytes() const override { return other_ != nullptr ? other_->connection_.unwritten_bytes() : 0; }
  bool on_peer_closed() override {
    if (!is_transparent_ || other_ == nullptr) return true;
    has_ended_ = true;
    other_->finish(Ending::kHalfClose);
    if (other_->has_ended_) {
      other_->connection_.close_after_flush();
      connection_.close_after_flush();
    }
    return false;
  }
  void on_deadline(TimePoint now) override {
    const TimePoint due = std::max(heard_, other_ != nullptr ? other_->heard_ : heard_) + max_silence_;
    if (due <= now) return drain();
    connection_.set_deadline(due);
  }
  /// The tunneled protocol is opaque, so there is no better time to close.
  void drain() override {
    if (is_transparent_ && !connection_.is_closing()) return cut_off();
    connection_.close_after_flush();
  }
  void on_closed() override {
    if (other_ == nullptr) return;
    TunnelEnd& other = *std::exchange(other_, nullptr);
    other.other_ = nullptr;
    const bool is_complete = has_ended_ && other.has_ended_ && connection_.unwritten_bytes() == 0;
    if (!is_transparent_ || is_complete) return other.connection_.close_after_flush();
    if (connection_.read_errno() == EPROTO) {
      // Many programs close TLS without close_notify. A reset would discard the end of what they have sent, so the
      // other side just ends in the same way.
      return other.connection_.stream().tls() ? other.finish(Ending::kClose) : other.connection_.close_after_flush();
    }
    connection_.stream().reset_on_close();
    other.cut_off();
  }

 private:
  enum class Ending : std::uint8_t { kNone, kHalfClose, kClose };

  /// Resets the connection after its output, so that its peer does not take what it has for complete.
  void cut_off() {
    connection_.stream().reset_on_close();
    finish(Ending::kClose);
  }
  void finish(Ending ending) {
    ending_ = std::max(ending_, ending);
    finish_if_flushed();
  }
  void finish_if_flushed() {
    if (ending_ == Ending::kNone || connection_.unwritten_bytes() > 0) return;
    if (std::exchange(ending_, Ending::kNone) == Ending::kClose) return connection_.close_now();
    connection_.stream().shutdown_write();
  }

  Connection& connection_;
  const bool is_transparent_;
  bool has_ended_ = false;
  /// What happens once the output is written.
  Ending ending_ = Ending::kNone;
  TunnelEnd* other_ = nullptr;
  std::chrono::milliseconds max_silence_{0};
  TimePoint heard_;
};

class TunnelUpgrade final : public internal::Upgrade {
 public:
  TunnelUpgrade(internal::UpgradeAnswer answer, TunnelOptions options)
      : answer_(std::move(answer)), options_(std::move(options)) {}

  Task<> run(Connection& client, std::string first_bytes) override {
    Connection service(std::move(answer_.stream), kTunnelWriteTimeout);
    if (options_.is_transparent) {
      for (Connection* side : {&client, &service}) side->set_write_timeout(options_.max_silence);
    }
    const auto near = std::make_shared<TunnelEnd>(client, options_.is_transparent);
    const auto far = std::make_shared<TunnelEnd>(service, options_.is_transparent);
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
  internal::UpgradeAnswer answer = co_await internal::request_upgrade(std::move(head),
                                                                      {.resolver = options.resolver.get(),
                                                                       .tls = options.tls.get(),
                                                                       .connect_timeout = options.connect_timeout,
                                                                       .endpoint = options.endpoint},
                                                                      std::move(options.body));
  Response response = std::move(answer.response);
  if (response.status != 101) co_return std::move(response);
  response.upgrade = std::make_shared<TunnelUpgrade>(std::move(answer), std::move(options));
  co_return std::move(response);
}

}  // namespace skerry::http
