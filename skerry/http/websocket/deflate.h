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

/// The minimum size worth compressing, in bytes.
inline constexpr std::size_t kMinCompressedBytes = 256;

/// Which sides keep their compression context between messages (context takeover).
struct DeflateTerms {
  bool server_keeps_context = true;
  bool client_keeps_context = true;

  friend bool operator==(const DeflateTerms&, const DeflateTerms&) = default;
};

/// The value of Sec-WebSocket-Extensions with which a client offers compression. Precondition: not kOff.
std::string deflate_offer(WebSocketCompression compression);
/// Selects one of the client's extension offers. Returns nullopt if none is acceptable.
std::optional<DeflateTerms> choose_deflate(std::string_view offers, WebSocketCompression compression);
/// The server's Sec-WebSocket-Extensions value for these terms.
std::string deflate_answer(const DeflateTerms& terms);
/// Parses the server's non-empty response. Fails with INVALID_ARGUMENT for terms that were not offered.
Result<DeflateTerms> read_deflate_answer(std::string_view answer);

struct ZlibStream;

/// Compresses one direction of a connection. Uses little memory without context takeover.
class MessageDeflater {
 public:
  explicit MessageDeflater(bool keeps_context);
  ~MessageDeflater();
  /// Appends the compressed payload of `message`. Precondition: not empty.
  void deflate(std::string_view message, std::string& output);

 private:
  std::unique_ptr<ZlibStream> own_;
};

class MessageInflater {
 public:
  explicit MessageInflater(bool keeps_context);
  ~MessageInflater();
  enum class Outcome : std::uint8_t { kDone, kMalformed, kTooLarge };
  /// Appends the decompressed message: at most `max_bytes`, or slightly more on kTooLarge.
  Outcome inflate(std::string_view payload, std::string& output, std::size_t max_bytes);

 private:
  std::unique_ptr<ZlibStream> own_;
};

}  // namespace skerry::http::internal
