// SPDX-License-Identifier: Apache-2.0
//
// Converts between a call's result and the trailers `grpc-status`, `grpc-message` and `grpc-status-details-bin`. An
// Error's code and message are sent unchanged. Its details are sent as google.rpc.ErrorInfo inside google.rpc.Status,
// which clients in other languages can read. Its cause never leaves the process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::grpc {

/// The maximum status message size in bytes, before encoding. Longer messages are truncated at a character boundary,
/// which keeps trailers within the 8 KiB that peers commonly accept.
inline constexpr std::size_t kStatusMessageBytesMax = 2048;
/// Details are omitted if the encoded google.rpc.Status exceeds this size.
inline constexpr std::size_t kStatusDetailsBytesMax = 4096;

/// Percent-encodes '%' and every byte that is not printable ASCII (PROTOCOL-HTTP2, "Status-Message").
std::string encode_status_message(std::string_view message);
/// Reverses encode_status_message. Never fails: invalid escapes are left unchanged.
std::string decode_status_message(std::string_view text);

/// Returns the serialized google.rpc.Status for `grpc-status-details-bin`, before base64 encoding. Empty if the error
/// has no details or they are too large.
std::string encode_status_details(const Error& error);

/// Returns the `grpc-status` value: the code as a decimal number.
std::string_view status_text(Code code);
inline constexpr std::string_view kStatusTextOk = "0";

/// The three trailers as received, nullopt if absent. `details_bin` is still base64-encoded.
struct StatusTrailers {
  std::optional<std::string_view> status;
  std::optional<std::string_view> message;
  std::optional<std::string_view> details_bin;
};

/// Returns success for status "0", otherwise the Error. A non-numeric status becomes UNKNOWN. If `status` is absent,
/// the code is derived from the HTTP status (code_for_http_status).
Result<> status_from_trailers(const StatusTrailers& trailers, int http_status);

/// Returns the code for a response without grpc-status (http-grpc-status-mapping.md); 200 maps to UNKNOWN. Unlike
/// code_from_http_status, it treats 404 as an unknown method and 400 as an internal protocol error.
Code code_for_http_status(int status);

/// Returns the code for a stream that the peer reset (RST_STREAM) with this HTTP/2 error (PROTOCOL-HTTP2, "Errors").
Code code_for_http2_error(std::uint32_t http2_error);

}  // namespace skerry::grpc
