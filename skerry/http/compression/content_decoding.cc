// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/sleep.h"
#include "skerry/http/compression/content_coding.h"
#include "skerry/http/limit.h"

namespace skerry::http::internal {
namespace {

/// A compressed body, restored while it is read.
class DecodingReader final : public BodyReader {
 public:
  DecodingReader(Body body, ContentCoding coding, std::uint64_t max_bytes)
      : body_(std::move(body)), decoder_(make_decoder(coding)), max_bytes_(max_bytes) {}

  Task<std::optional<std::string>> read() override {
    if (at_ < chunk_.size()) co_await yield();
    while (true) {
      std::string out;
      std::string_view rest = std::string_view(chunk_).substr(at_);
      const std::size_t before = rest.size();
      co_await decoder_->step(rest, out);
      at_ = chunk_.size() - rest.size();
      if (out.size() > max_bytes_ - given_) {
        co_return limit_error("decompress", 413, "the body is larger than {} bytes when it is decompressed",
                              max_bytes_);
      }
      given_ += out.size();
      if (!out.empty()) co_return std::move(out);
      if (!rest.empty() && rest.size() < before) continue;
      std::optional<std::string> next = co_await body_.read();
      if (!next) {
        trailers_ = body_.take_trailers();
        if (!decoder_->is_complete()) co_return Error::invalid_argument("the compressed body is cut off");
        co_return std::nullopt;
      }
      chunk_.erase(0, at_);
      chunk_.append(*next);
      at_ = 0;
    }
  }
  Headers& trailers() override { return trailers_; }
  void set_kept_bytes(std::size_t bytes) override { body_.set_kept_bytes(bytes); }

 private:
  Body body_;
  std::unique_ptr<Decoder> decoder_;
  const std::uint64_t max_bytes_;
  std::uint64_t given_ = 0;
  std::string chunk_;
  std::size_t at_ = 0;
  Headers trailers_;
};

}  // namespace

Body decoded(Body body, ContentCoding coding, std::uint64_t max_bytes) {
  return Body(std::make_unique<DecodingReader>(std::move(body), coding, max_bytes));
}

}  // namespace skerry::http::internal
