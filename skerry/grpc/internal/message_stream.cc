// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/internal/message_stream.h"

#include <algorithm>
#include <cstring>
#include <limits>

#include "skerry/async/internal/long_turn.h"

namespace skerry::grpc {

Result<std::optional<std::string_view>> MessageStream::buffered_message() {
  // The caller goes on to fill(), which gives way.
  if (skerry::internal::is_turn_overdue()) return std::nullopt;
  auto frame = deframer_.next();
  if (!frame) return fail(std::move(frame));
  if (!*frame) return std::nullopt;
  auto message = frame_message(**frame, encoding_, message_bytes_max_, decompressed_);
  if (!message) return fail(std::move(message));
  return *message;
}

Task<bool> MessageStream::fill() {
  if (skerry::internal::is_turn_overdue()) {
    co_await skerry::internal::give_way();
    co_return true;
  }
  std::optional<std::string> chunk = co_await read_chunk();
  if (!chunk) {
    co_await deframer_.finish();
    co_return false;
  }
  deframer_.feed(std::move(*chunk));
  co_return true;
}

Result<std::string_view> frame_message(const Frame& frame, Compression encoding, std::size_t message_bytes_max,
                                       std::string& storage) {
  if (!frame.compressed) return frame.payload;
  if (encoding == Compression::kIdentity) {
    return fail(Error::internal("compressed gRPC message without a grpc-encoding"));
  }
  auto message = decompress(encoding, frame.payload, message_bytes_max);
  if (!message) return fail(std::move(message));
  storage = std::move(*message);
  return storage;
}

std::string encode_frame(std::string frame, Compression compression) {
  if (compression == Compression::kIdentity) return frame;
  std::string encoded;
  append_frame(encoded, true, compress(compression, std::string_view(frame).substr(kMessagePrefixBytes)));
  return encoded;
}

bool parse_message(google::protobuf::Message& message, std::string_view bytes) {
  if (bytes.size() > static_cast<std::size_t>(std::numeric_limits<int>::max())) return false;
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

Error unreadable_message(const google::protobuf::Message& type) {
  return Error::internal("cannot parse the gRPC message as {}", type.GetTypeName());
}

Error missing_request() { return Error::internal("the client ended the call without sending a request message"); }

Result<> append_message_frame(std::string& out, const google::protobuf::Message& message, std::string_view encoded) {
  const std::size_t length = message.ByteSizeLong() + encoded.size();
  if (length > static_cast<std::size_t>(std::numeric_limits<int>::max())) {
    return fail(Error::resource_exhausted("{} of {} bytes is larger than 2 GiB", message.GetTypeName(), length));
  }
  const std::size_t start = out.size();
  const std::size_t size = start + kMessagePrefixBytes + length;
  out.resize_and_overwrite(size, [&](char* bytes, std::size_t) {
    char* end = std::ranges::copy(message_prefix(false, length), bytes + start).out;
    end = reinterpret_cast<char*>(message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(end)));
    if (!encoded.empty()) std::memcpy(end, encoded.data(), encoded.size());
    return size;
  });
  return {};
}

namespace internal {

Task<> failed_task(Error error) { co_await std::move(error); }

}  // namespace internal

}  // namespace skerry::grpc
