// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/internal/limited_messages.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/grpc/framing.h"
#include "skerry/http/limit.h"

namespace skerry::grpc::internal {
namespace {

class GrpcMessageReader final : public http::BodyReader {
 public:
  GrpcMessageReader(http::Body body, std::uint64_t max_bytes) : body_(std::move(body)), max_bytes_(max_bytes) {}

  Task<std::optional<std::string>> read() override {
    std::optional<std::string> chunk = co_await body_.read();
    if (chunk) {
      co_await follow(*chunk);
    } else if (prefix_bytes_ > 0) {
      co_return http::http_error(400, "the request ends in the middle of a gRPC message");
    }
    co_return std::move(chunk);
  }
  http::Headers& trailers() override { return trailers_ = body_.trailers(); }
  void set_kept_bytes(std::size_t bytes) override { body_.set_kept_bytes(bytes); }

 private:
  Result<> follow(std::string_view bytes) {
    while (!bytes.empty()) {
      if (prefix_bytes_ < kMessagePrefixBytes) {
        if (Result<> valid = take_prefix_byte(static_cast<unsigned char>(bytes.front())); !valid) return valid;
        bytes.remove_prefix(1);
      } else {
        const std::size_t skipped = std::min<std::uint64_t>(length_, bytes.size());
        length_ -= skipped;
        bytes.remove_prefix(skipped);
      }
      if (prefix_bytes_ == kMessagePrefixBytes && length_ == 0) prefix_bytes_ = 0;
    }
    return {};
  }

  Result<> take_prefix_byte(unsigned char byte) {
    if (prefix_bytes_++ == 0) {
      if (byte <= 1) return {};
      return fail(http::http_error(400, "the request's content type is gRPC, but its body is not"));
    }
    length_ = length_ << 8U | byte;
    if (length_ <= max_bytes_) return {};
    return fail(http::limit_error("max_body_bytes", 413, "a gRPC message is larger than {} bytes", max_bytes_));
  }

  http::Body body_;
  const std::uint64_t max_bytes_;
  /// How much of the current message's prefix has passed.
  std::size_t prefix_bytes_ = 0;
  /// What is left of the message, once its prefix is complete.
  std::uint64_t length_ = 0;
  http::Headers trailers_;
};

}  // namespace

http::Body limit_each_message(http::Body body, std::uint64_t max_message_bytes) {
  body.lift_limits();
  const std::optional<std::uint64_t> size = body.size();
  return http::Body(std::make_unique<GrpcMessageReader>(std::move(body), max_message_bytes), size);
}

}  // namespace skerry::grpc::internal
