// SPDX-License-Identifier: Apache-2.0
//
// Streams for those who read a client's hello before they decide who gets the connection.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "skerry/net/stream.h"

namespace skerry::platform::gateway {

class DelegatingStream : public net::Stream {
 public:
  explicit DelegatingStream(std::unique_ptr<net::Stream> inner) : Stream(watch_of(*inner)), inner_(std::move(inner)) {}

  net::IoResult try_write(std::span<const iovec> parts) override { return inner_->try_write(parts); }
  void shutdown_write() override { inner_->shutdown_write(); }
  void reset_on_close() override { inner_->reset_on_close(); }
  net::Address local_address() const override { return inner_->local_address(); }
  net::Address peer_address() const override { return inner_->peer_address(); }
  Error failure(const net::IoResult& result, std::string_view what) const override {
    return inner_->failure(result, what);
  }

 protected:
  std::unique_ptr<net::Stream> inner_;
};

/// Reads the hello a second time.
class ReplayingStream final : public DelegatingStream {
 public:
  ReplayingStream(std::unique_ptr<net::Stream> inner, std::string read)
      : DelegatingStream(std::move(inner)), read_(std::move(read)) {
    watch_.readable = true;
  }

  net::IoResult try_read(std::span<char> buffer) override {
    if (read_.empty()) return inner_->try_read(buffer);
    const std::size_t size = read_.copy(buffer.data(), buffer.size());
    read_.erase(0, size);
    read_.shrink_to_fit();
    return {net::IoResult::State::kDone, size, 0};
  }

 private:
  std::string read_;
};

}  // namespace skerry::platform::gateway
