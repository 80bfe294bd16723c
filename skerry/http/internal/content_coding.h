// SPDX-License-Identifier: Apache-2.0
//
// Streaming gzip, brotli and zstd codecs (RFC 9110 section 8.4), and Accept-Encoding negotiation. Services use
// skerry/http/compress.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/http/body.h"
#include "skerry/http/headers.h"

namespace skerry::http::internal {

enum class ContentCoding : std::uint8_t { kGzip, kBrotli, kZstd };

/// The Accept-Encoding value that lists all supported codings.
inline constexpr std::string_view kAllCodings = "zstd, br, gzip";

/// "gzip", "br", "zstd".
std::string_view coding_name(ContentCoding coding);
/// Case-insensitive; "x-gzip" means gzip. Returns nullopt for an unknown name.
std::optional<ContentCoding> coding_from_name(std::string_view name);

/// Chooses by the weights in Accept-Encoding (section 12.5.3); ties prefer zstd, then br, then gzip. Returns nullopt
/// for no compression.
std::optional<ContentCoding> choose_coding(const Headers& headers);
/// Whether Accept-Encoding allows this coding at all.
bool accepts_coding(const Headers& headers, ContentCoding coding);

class Encoder {
 public:
  enum class Then : std::uint8_t {
    kMore,
    kFlush,   ///< Makes all input so far decodable from the output so far.
    kFinish,  ///< Ends the stream.
  };
  virtual ~Encoder() = default;
  /// Compresses `data` and appends the available output to `out`.
  virtual void write(std::string_view data, Then then, std::string& out) = 0;
};

class Decoder {
 public:
  /// The maximum output per step, which bounds the memory that a decompression bomb can use.
  static constexpr std::size_t kStepBytes = 64 * 1024;
  virtual ~Decoder() = default;
  /// Consumes from the front of `input` and appends to `out`; changes neither if more input is needed. Fails with
  /// INVALID_ARGUMENT for corrupt or trailing data.
  virtual Result<> step(std::string_view& input, std::string& out) = 0;
  /// Whether the input may end here.
  virtual bool is_complete() const = 0;
};

std::unique_ptr<Encoder> make_encoder(ContentCoding coding);
/// A gzip encoder that needs about 30 KB, where the others need up to 3 MB. It compresses less well.
std::unique_ptr<Encoder> make_small_gzip_encoder();
std::unique_ptr<Decoder> make_decoder(ContentCoding coding);

/// Returns a body that decompresses as it is read. Reading fails with RESOURCE_EXHAUSTED (413) beyond `max_bytes`, and
/// with INVALID_ARGUMENT for corrupt or truncated data.
Body decoded(Body body, ContentCoding coding, std::uint64_t max_bytes);

}  // namespace skerry::http::internal
