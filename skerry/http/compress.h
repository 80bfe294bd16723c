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
/// The limit that compress() uses; see compress_with_limit().
inline constexpr std::size_t kDefaultMaxEncoders = 32;

/// Compresses responses of at least `min_bytes` that have a compressible type (skerry/http/media_type.h), unless they
/// are already compressed, partial, or marked "no-transform". Does not delay the chunks that a producer writes. A
/// strong ETag becomes weak, because the bytes change.
Middleware compress(std::size_t min_bytes = kMinCompressedBytes);
/// A streamed or large response keeps an encoder of up to 3 MB until it ends. While the whole process has
/// `max_encoders` of them, further responses get gzip with a 30 KB encoder, or no compression if their clients do not
/// accept gzip. Each of those counts as a hit of the limit `max_encoders` (skerry/http/limit.h).
Middleware compress_with_limit(std::size_t min_bytes, std::size_t max_encoders);

/// Decompresses request bodies as the handler reads them. Responds with 413 if the decompressed size exceeds
/// `max_bytes`, 415 for an unsupported encoding, and 400 for corrupt data. Without it, FromJson, FromForm and
/// MultipartReader answer 415 to a body that has a Content-Encoding, and Request::body has the bytes as they were sent.
Middleware decompress(std::uint64_t max_bytes);

}  // namespace skerry::http
