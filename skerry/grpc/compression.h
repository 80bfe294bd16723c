// SPDX-License-Identifier: Apache-2.0
//
// Per-message compression, as negotiated by `grpc-encoding` and `grpc-accept-encoding`. The size limit applies to the
// decompressed message, and decompression stops as soon as it is exceeded, which protects against decompression bombs.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::grpc {

enum class Compression : std::uint8_t {
  kIdentity,
  kGzip,     // RFC 1952
  kDeflate,  // RFC 1950, the zlib format, like HTTP's "deflate"
};

/// The value sent in `grpc-accept-encoding`.
inline constexpr std::string_view kAcceptEncoding = "identity,gzip,deflate";

/// Returns "identity", "gzip" or "deflate".
std::string_view compression_name(Compression compression);

/// Parses a lowercase compression name. Returns nullopt if it is not supported.
std::optional<Compression> compression_from_name(std::string_view name);

/// Whether the comma-separated `grpc-accept-encoding` value lists the compression. Identity is always accepted.
bool accepts_compression(std::string_view accept_encoding, Compression compression);

/// Returns the compressed message, or a copy for kIdentity.
std::string compress(Compression compression, std::string_view message);

/// Returns the decompressed message. Fails with RESOURCE_EXHAUSTED if it exceeds `message_bytes_max`, and with INTERNAL
/// if `data` is corrupt or truncated.
Result<std::string> decompress(Compression compression, std::string_view data, std::size_t message_bytes_max);

}  // namespace skerry::grpc
