// SPDX-License-Identifier: Apache-2.0
//
// Middleware that compresses responses with the best encoding that the client accepts (zstd, br or gzip), and
// decompresses request bodies for the handler.
//
//   routes.use(http::compress());
//   routes.use(http::decompress(8 << 20));
//
// Do not compress a response that contains both a secret and attacker-controlled text: even over TLS, the attacker can
// guess the secret from the response's length.
#pragma once

#include <cstddef>
#include <cstdint>

#include "skerry/http/middleware.h"

namespace skerry::http {

/// Smaller responses fit in one packet without compression.
inline constexpr std::size_t kMinCompressedBytes = 1024;

/// Compresses responses of at least `min_bytes` that have a compressible type (skerry/http/media_type.h), unless they
/// are already compressed, partial, or marked "no-transform". Does not delay the chunks that a producer writes. A
/// strong ETag becomes weak, because the bytes change.
Middleware compress(std::size_t min_bytes = kMinCompressedBytes);

/// Decompresses request bodies as the handler reads them. Responds with 413 if the decompressed size exceeds
/// `max_bytes`, 415 for an unsupported encoding, and 400 for corrupt data.
Middleware decompress(std::uint64_t max_bytes);

}  // namespace skerry::http
