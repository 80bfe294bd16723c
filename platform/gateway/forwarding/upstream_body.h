// SPDX-License-Identifier: Apache-2.0
//
// UpstreamBody streams an upstream's response body at the client's pace. Destroying it ends the upstream request,
// whether or not the body is complete.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "platform/gateway/forwarding/request_pump.h"
#include "platform/gateway/load_balancing/upstream_attempt.h"
#include "platform/gateway/telemetry/attempt_metrics.h"
#include "skerry/async/timeout.h"
#include "skerry/http/body.h"
#include "skerry/http/client.h"

namespace skerry::platform::gateway {

class UpstreamBody final : public http::BodyReader {
 public:
  struct Parts {
    /// Released last.
    std::shared_ptr<const void> keep;
    UpstreamAttempt attempt;
    /// Response source: `exchange` while the request may still be sending, otherwise `rest`.
    std::shared_ptr<http::Exchange> exchange;
    std::optional<http::Body> rest;
    /// Null when the request was complete.
    std::shared_ptr<RequestPump> pump;
    /// Idle timeout for `read`.
    std::optional<std::chrono::nanoseconds> max_silence;
    /// Told when the idle timeout expires.
    Mechanism* timeouts;
    /// Null for a stream that often ends by breaking.
    std::shared_ptr<InstanceMeter> meter;
    const MeasuredRoute* route;
  };

  explicit UpstreamBody(Parts parts) : parts_(std::move(parts)) {}
  ~UpstreamBody() override {
    if (parts_.pump) parts_.pump->stop();
    if (parts_.exchange) parts_.exchange->cancel();
  }

  Task<std::optional<std::string>> read() override {
    Task<std::optional<std::string>> next = parts_.rest ? parts_.rest->read() : parts_.exchange->read();
    if (!parts_.max_silence) return next;
    return read_in_time(std::move(next));
  }

  http::Headers& trailers() override {
    http::Headers received = parts_.rest ? parts_.rest->take_trailers() : parts_.exchange->trailers();
    if (!received.empty()) trailers_ = std::move(received);
    return trailers_;
  }

 private:
  Task<std::optional<std::string>> read_in_time(Task<std::optional<std::string>> next) {
    Result<std::optional<std::string>> chunk = co_await with_timeout(*parts_.max_silence, std::move(next)).result();
    if (!chunk && chunk.error().code() == Code::kDeadlineExceeded) {
      parts_.timeouts->note("idle_timeout", parts_.attempt.instance()->name + " fell silent during a response");
      count_broken();
    } else if (!chunk && chunk.error().code() != Code::kCancelled && !may_be_caused_by_upload()) {
      parts_.attempt.report_broken_body();
      count_broken();
    }
    co_return co_await std::move(chunk);
  }

  void count_broken() {
    if (const auto meter = std::exchange(parts_.meter, nullptr)) meter->count_broken_body(*parts_.route);
  }

  bool may_be_caused_by_upload() const {
    return parts_.pump && (parts_.pump->failure() || parts_.pump->depends_on_client());
  }

  Parts parts_;
  http::Headers trailers_;
};

/// The body of a response to HEAD, which has a size and no bytes.
class NoBody final : public http::BodyReader {
 public:
  Task<std::optional<std::string>> read() override { co_return std::nullopt; }
  http::Headers& trailers() override { return trailers_; }

 private:
  http::Headers trailers_;
};

}  // namespace skerry::platform::gateway
