// SPDX-License-Identifier: Apache-2.0
//
// The Huffman code of HPACK (RFC 7541 section 5.2 and appendix B).
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace skerry::http::internal {

/// How many bytes `text` becomes.
std::size_t huffman_size(std::string_view text);

/// Appends the encoded text, which is huffman_size(text) bytes long.
void huffman_encode(std::string& out, std::string_view text);

/// Appends the decoded text. False where `code` is none: it holds the end symbol, or its padding is not the beginning
/// of that or longer than 7 bits.
bool huffman_decode(std::string& out, std::string_view code);

}  // namespace skerry::http::internal
