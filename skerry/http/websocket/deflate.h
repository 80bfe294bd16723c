// SPDX-License-Identifier: Apache-2.0
//
// WebSocket permessage-deflate (RFC 7692): negotiation, compression and decompression. Without context takeover,
// messages use the worker's shared compressor and need no memory per connection.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/http/websocket_options.h"

namespace skerry::http::internal {

/// The least size at which compressing is worth its time, in bytes.
inline constexpr std::size_t kMinCompressedBytes = 256;

/// Which ends compress a message with regard to those before it.
struct DeflateTerms {
  bool server_keeps_context = true;
  bool client_keeps_context = true;

  friend bool operator==(const DeflateTerms&, const DeflateTerms&) = default;
};

/// The value of Sec-WebSocket-Extensions with which a client offers compression. Precondition: not kOff.
std::string deflate_offer(WebSocketCompression compression);
/// What a server makes of the extensions that a client offers; nullopt where it takes none of them.
std::optional<DeflateTerms> choose_deflate(std::string_view offers, WebSocketCompression compression);
/// The value with which it says so.
std::string deflate_answer(const DeflateTerms& terms);
/// What a client reads in the server's answer, which is not empty. INVALID_ARGUMENT for what was not offered.
Result<DeflateTerms> read_deflate_answer(std::string_view answer);

struct ZlibStream;

/// One direction of a connection. Small where it keeps no context.
class MessageDeflater {
 public:
  explicit MessageDeflater(bool keeps_context);
  ~MessageDeflater();
  /// Appends the message as the payload of a compressed one. Precondition: not empty.
  void deflate(std::string_view message, std::string& output);

 private:
  std::unique_ptr<ZlibStream> own_;
};

class MessageInflater {
 public:
  explicit MessageInflater(bool keeps_context);
  ~MessageInflater();
  enum class Outcome : std::uint8_t { kDone, kMalformed, kTooLarge };
  /// Appends the message that the payload stands for. Never more than `max_bytes`, and a little for kTooLarge.
  Outcome inflate(std::string_view payload, std::string& output, std::size_t max_bytes);

 private:
  std::unique_ptr<ZlibStream> own_;
};

}  // namespace skerry::http::internal
