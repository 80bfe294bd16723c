// SPDX-License-Identifier: Apache-2.0
//
// ChunkedDecoder decodes the chunked transfer coding (RFC 9112 section 7.1) incrementally and without I/O. It rejects
// ambiguous input: lines must end in CRLF, extensions and their quoted strings must follow the grammar exactly, and
// trailers must have been announced.
//
//   Result<ChunkedDecoder::Step> step = decoder.next(input);
//   if (step) input.remove_prefix(step->consumed);  // step->data is the next part of the body
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/http/headers.h"
#include "skerry/http/http1_limits.h"

namespace skerry::http {

class ChunkedDecoder {
 public:
  struct Step {
    /// The number of input bytes processed. Pass the rest again, followed by any new input.
    std::size_t consumed = 0;
    /// Body bytes, as a view into the input. Empty if the step only read framing.
    std::string_view data = {};
    /// The body, with its trailers, is complete.
    bool done = false;
  };

  /// `limits` must outlive the decoder.
  explicit ChunkedDecoder(const Http1Limits& limits) : limits_(limits) {}

  /// Starts a new body. `announced` is the value of the message's Trailer header, which lists the allowed trailers.
  void reset(std::string_view announced);

  /// Decodes the next part. A step that has no data and is not done needs more input. After an error (status 400, 413
  /// or 431), the connection cannot be read any further.
  Result<Step> next(std::string_view input);

  /// The trailers, complete once a step reports `done`. The caller may move from them.
  Headers& trailers() { return trailers_; }

 private:
  enum class State : std::uint8_t { kSize, kData, kDataEnd, kTrailers, kDone };

  Result<> read_size_line(std::string_view line);
  Result<> read_extensions(std::string_view text);
  Result<> read_trailer(std::string_view line);
  /// Reads one framing line and advances `step.consumed` past it. Returns false if the line is incomplete.
  Result<bool> read_line(std::string_view input, Step& step);

  const Http1Limits& limits_;
  State state_ = State::kSize;
  std::uint64_t chunk_left_ = 0;
  std::uint64_t body_bytes_ = 0;
  std::size_t extension_bytes_ = 0;
  std::size_t trailer_bytes_ = 0;
  /// How many bytes of the current line were already searched for CRLF.
  std::size_t scanned_ = 0;
  std::string announced_;
  Headers trailers_;
};

/// Whether this lower-case header name controls framing, routing or authentication, and is therefore forbidden as a
/// trailer even if announced (RFC 9110 section 6.5.1).
bool is_forbidden_trailer(std::string_view name);

}  // namespace skerry::http
