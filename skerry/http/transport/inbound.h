// SPDX-License-Identifier: Apache-2.0
//
// Inbound buffers a received body between its connection and the reading task, for server and client in both HTTP
// versions. It outlives the connection if the application still holds the body.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/async/task.h"
#include "skerry/http/body.h"
#include "skerry/http/transport/signal.h"

namespace skerry::http::internal {

/// Callbacks that notify the connection of reader activity.
class InboundSource {
 public:
  /// The reader has taken that many bytes; more may come.
  virtual void on_consumed(std::size_t bytes) = 0;
  /// The reader is waiting on an empty buffer.
  virtual void on_wanted() = 0;
  /// The reader enforces its own body limits.
  virtual void on_limits_lifted() {}
  /// The reader retains `bytes` of consumed data, until the next call or the end of the body.
  virtual void on_kept(std::size_t bytes) { (void)bytes; }
  /// The rest of the body will not be read.
  virtual void on_abandoned() = 0;

 protected:
  ~InboundSource() = default;
};

class Inbound {
 public:
  explicit Inbound(InboundSource* source) : source_(source) {}
  Inbound(const Inbound&) = delete;
  Inbound& operator=(const Inbound&) = delete;

  // Called by the connection.

  void push(std::string_view data);
  void end(Headers trailers);
  /// Buffered data stays readable; then reads fail with `error`. The first end or failure wins.
  void fail(Error error);
  /// Stops notifying the connection, which is closed or done with the body.
  void detach(Error error);
  std::size_t buffered_bytes() const { return data_.size(); }
  bool is_over() const { return ended_ || error_; }
  bool has_waiter() const { return arrived_.has_waiter(); }
  /// Returns and clears all buffered data without notifying the source.
  std::string take_buffered() { return std::exchange(data_, std::string()); }

  // Called by the reader.

  Task<std::optional<std::string>> read();
  Headers& trailers() { return trailers_; }
  void lift_limits() {
    if (source_ != nullptr) source_->on_limits_lifted();
  }
  void set_kept_bytes(std::size_t bytes) {
    if (source_ != nullptr) source_->on_kept(bytes);
  }
  void abandon();

 private:
  InboundSource* source_;
  std::string data_;
  Headers trailers_;
  std::optional<Error> error_;
  bool ended_ = false;
  Signal arrived_;
};

/// The reader that a Body holds.
class InboundReader final : public BodyReader {
 public:
  explicit InboundReader(std::shared_ptr<Inbound> inbound) : inbound_(std::move(inbound)) {}
  ~InboundReader() override { inbound_->abandon(); }
  Task<std::optional<std::string>> read() override { return inbound_->read(); }
  Headers& trailers() override { return inbound_->trailers(); }
  void lift_limits() override { inbound_->lift_limits(); }
  void set_kept_bytes(std::size_t bytes) override { inbound_->set_kept_bytes(bytes); }

 private:
  std::shared_ptr<Inbound> inbound_;
};

}  // namespace skerry::http::internal
