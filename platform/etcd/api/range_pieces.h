// SPDX-License-Identifier: Apache-2.0
//
// RangePieces splits a range result into several responses for KV.RangeStream. The result shares its versions with the
// store, so only the current piece exists as a message, however large the range is. Together the pieces equal the Range
// response; the last piece carries the header, the count and `more`.
//
//   RangePieces pieces(request, found);
//   while (std::optional<etcdserverpb::RangeResponse> piece = pieces.next()) co_await send(*std::move(piece));
#pragma once

#include <optional>

#include "platform/etcd/state/kv_executor.h"

namespace skerry::platform::etcd {

/// Key and value bytes per piece. The last entry may exceed the limit.
inline constexpr std::size_t kFullRangePieceBytes = std::size_t{1} << 20;

class RangePieces {
 public:
  /// Returns Unimplemented if the sort order or a filter needs the full result.
  static Result<> check(const etcdserverpb::RangeRequest& request);

  /// Precondition: the request passed both checks.
  RangePieces(const etcdserverpb::RangeRequest& request, FoundRange found);

  /// The next piece; nullopt after the last. There is at least one.
  std::optional<etcdserverpb::RangeResponse> next();

 private:
  FoundRange found_;
  bool keys_only_;
  bool more_ = false;
  bool ended_ = false;
  std::size_t at_ = 0;
};

}  // namespace skerry::platform::etcd
