// SPDX-License-Identifier: Apache-2.0
//
// Content codings (RFC 9110 section 8.4): gzip, brotli and zstd, as streams, and which of them a client takes. Internal
// to http/; services use skerry/http/compress.h.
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

/// All of them, as Accept-Encoding says it.
inline constexpr std::string_view kAllCodings = "zstd, br, gzip";

/// "gzip", "br", "zstd".
std::string_view coding_name(ContentCoding coding);
/// Without regard to case; "x-gzip" is gzip. Nullopt for any other.
std::optional<ContentCoding> coding_from_name(std::string_view name);

/// What a response is best sent in, by the weights of Accept-Encoding (section 12.5.3) and, where the client does not
/// care, zstd before br before gzip. Nullopt: as it is.
std::optional<ContentCoding> choose_coding(const Headers& headers);

class Encoder {
 public:
  enum class Then : std::uint8_t {
    kMore,
    kFlush,   ///< What was written so far can be decoded from what was given so far.
    kFinish,  ///< That was all.
  };
  virtual ~Encoder() = default;
  /// Appends what has come of the data to `out`.
  virtual void write(std::string_view data, Then then, std::string& out) = 0;
};

class Decoder {
 public:
  /// The most that one step gives, so that a little input cannot become a lot of memory.
  static constexpr std::size_t kStepBytes = 64 * 1024;
  virtual ~Decoder() = default;
  /// Takes from the front of `input` and appends to `out`. Both stay as they are when there is more input needed.
  /// INVALID_ARGUMENT for what is not of the coding, and for what stands behind its end.
  virtual Result<> step(std::string_view& input, std::string& out) = 0;
  /// Whether the input may end here.
  virtual bool is_complete() const = 0;
};

std::unique_ptr<Encoder> make_encoder(ContentCoding coding);
std::unique_ptr<Decoder> make_decoder(ContentCoding coding);

/// A compressed body, restored while it is read. Reading fails with RESOURCE_EXHAUSTED (413) beyond `max_bytes`, and
/// with INVALID_ARGUMENT for what is not of the coding or is cut off.
Body decoded(Body body, ContentCoding coding, std::uint64_t max_bytes);

}  // namespace skerry::http::internal
