// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/api/range_pieces.h"

#include <algorithm>

namespace skerry::platform::etcd {

using etcdserverpb::RangeRequest;

Result<> RangePieces::check(const RangeRequest& request) {
  const bool in_key_order =
      request.sort_order() == RangeRequest::NONE ||
      (request.sort_order() == RangeRequest::ASCEND && request.sort_target() == RangeRequest::KEY);
  if (!in_key_order) return fail(Error::unimplemented("RangeStream does not support custom sort orders"));
  if (has_revision_filter(request)) return fail(Error::unimplemented("RangeStream does not support revision filters"));
  return {};
}

RangePieces::RangePieces(const RangeRequest& request, FoundRange found)
    : found_(std::move(found)), keys_only_(request.keys_only()) {
  const auto limit = static_cast<std::size_t>(std::max<std::int64_t>(request.limit(), 0));
  more_ = limit > 0 && found_.result.kvs.size() > limit;
  if (more_) found_.result.kvs.resize(limit);
}

std::optional<etcdserverpb::RangeResponse> RangePieces::next() {
  if (ended_) return std::nullopt;
  const std::vector<KeyValuePointer>& kvs = found_.result.kvs;
  etcdserverpb::RangeResponse piece;
  for (std::size_t bytes = 0; at_ < kvs.size() && bytes < kFullRangePieceBytes; ++at_) {
    mvccpb::KeyValue& message = *piece.add_kvs();
    fill_message(*kvs[at_], message);
    if (keys_only_) message.clear_value();
    bytes += message.key().size() + message.value().size();
  }
  ended_ = at_ == kvs.size();
  if (ended_) {
    piece.mutable_header()->set_revision(found_.revision);
    piece.set_count(found_.result.count);
    piece.set_more(more_);
  }
  return piece;
}

}  // namespace skerry::platform::etcd
