// SPDX-License-Identifier: Apache-2.0
//
// Hexadecimal, Base64 and CRC-32C. All functions are thread-safe. The decoders accept untrusted input and return
// nullopt if it is malformed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skerry {

/// Encodes each byte as two lower-case hexadecimal digits.
std::string hex_encode(std::string_view bytes);
/// Accepts upper and lower case. Returns nullopt for an odd length or a non-hexadecimal character.
std::optional<std::string> hex_decode(std::string_view text);

/// Base64 with the standard alphabet (RFC 4648 section 4), with or without the `=` padding.
std::string base64_encode(std::string_view bytes, bool padding = true);
/// Accepts padded and unpadded Base64. Returns nullopt for anything else.
std::optional<std::string> base64_decode(std::string_view text);

/// Returns the CRC-32C (Castagnoli, RFC 3720 appendix B.4) of `bytes`. To checksum data in parts, pass the previous
/// result as `seed`: crc32c(second, crc32c(first)).
std::uint32_t crc32c(std::string_view bytes, std::uint32_t seed = 0);

}  // namespace skerry
