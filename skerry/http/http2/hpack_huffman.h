// SPDX-License-Identifier: Apache-2.0
//
// The Huffman code of HPACK (RFC 7541 section 5.2 and appendix B).
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace skerry::http::internal {

/// Returns the encoded size of `text` in bytes.
std::size_t huffman_size(std::string_view text);

/// Appends the encoded text, which is huffman_size(text) bytes long.
void huffman_encode(std::string& out, std::string_view text);

/// Appends the decoded text. Returns false if `code` contains EOS, or its padding is longer than 7 bits or not a prefix
/// of EOS.
bool huffman_decode(std::string& out, std::string_view code);

}  // namespace skerry::http::internal
