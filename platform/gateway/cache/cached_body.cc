// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/cache/cached_body.h"

#include <utility>

namespace skerry::platform::gateway {
namespace {

/// Larger bodies are sent in chunks, so that a slow client does not hold a copy.
constexpr std::size_t kCachedChunkBytes = 64 * 1024;

class CachedBodyReader final : public http::BodyReader {
 public:
  CachedBodyReader(std::shared_ptr<const CachedBody> owner, std::string_view bytes, http::Body rest)
      : owner_(std::move(owner)), bytes_(bytes), rest_(std::move(rest)) {}

  Task<std::optional<std::string>> read() override {
    if (bytes_.empty()) {
      owner_.reset();
      co_return co_await rest_.read();
    }
    std::string chunk(bytes_.substr(0, kCachedChunkBytes));
    bytes_.remove_prefix(chunk.size());
    co_return std::move(chunk);
  }
  http::Headers& trailers() override {
    if (trailers_.empty()) trailers_ = rest_.take_trailers();
    return trailers_;
  }

 private:
  std::shared_ptr<const CachedBody> owner_;
  std::string_view bytes_;
  http::Body rest_;
  http::Headers trailers_;
};

}  // namespace

CachedBody::~CachedBody() { *allowance_ += std::ssize(bytes_); }

Task<bool> CachedBody::fill(http::Body* source, std::uint64_t max_bytes) {
  while (size() <= max_bytes && *allowance_ >= 0) {
    const std::optional<std::string> chunk = co_await source->read();
    if (!chunk) {
      bytes_.shrink_to_fit();
      co_return true;
    }
    *allowance_ -= std::ssize(*chunk);
    bytes_.append(*chunk);
  }
  co_return false;
}

http::Body CachedBody::slice(std::size_t offset, std::size_t size) const {
  const std::string_view bytes = std::string_view(bytes_).substr(offset, size);
  if (size <= kCachedChunkBytes) return std::string(bytes);
  return http::Body(std::make_unique<CachedBodyReader>(shared_from_this(), bytes, http::Body()), size);
}

http::Body CachedBody::followed_by(http::Body rest, std::optional<std::uint64_t> total_size) const {
  return http::Body(std::make_unique<CachedBodyReader>(shared_from_this(), bytes_, std::move(rest)), total_size);
}

}  // namespace skerry::platform::gateway
