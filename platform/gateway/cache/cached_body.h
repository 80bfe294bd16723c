// SPDX-License-Identifier: Apache-2.0
//
// CachedBody is a response body in memory, shared by the cache and the clients that are reading it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "skerry/http/body.h"

namespace skerry::platform::gateway {

/// The bytes left for all bodies: those being received, those stored, and evicted ones that are still being sent.
using BodyAllowance = std::atomic<std::int64_t>;

/// Immutable, and therefore thread-safe, once fill() has ended.
class CachedBody : public std::enable_shared_from_this<CachedBody> {
 public:
  explicit CachedBody(std::shared_ptr<BodyAllowance> allowance) : allowance_(std::move(allowance)) {}
  ~CachedBody();
  CachedBody(const CachedBody&) = delete;
  CachedBody& operator=(const CachedBody&) = delete;

  /// Reads `source` to its end. Returns false as soon as `max_bytes` or the allowance is exceeded. Keeps what it has
  /// read, also if it is cancelled.
  Task<bool> fill(http::Body* source, std::uint64_t max_bytes);

  std::size_t size() const { return bytes_.size(); }
  http::Body slice(std::size_t offset, std::size_t size) const;
  /// The bytes that were read, followed by the rest of their source.
  http::Body followed_by(http::Body rest, std::optional<std::uint64_t> total_size) const;

 private:
  const std::shared_ptr<BodyAllowance> allowance_;
  std::string bytes_;
};

}  // namespace skerry::platform::gateway
